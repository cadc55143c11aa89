// Each online procedure, from a phone through agreement and approval to the verified document.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { asCitizen, read } from "./filing.mjs";
import {
  PHONE, countClicks, fill, follow, inspect, inspectBoth, save, shows, showsSoon, startCluster,
} from "./harness.mjs";
import { populate, resident } from "./reviews/people.mjs";
import { day } from "./reviews/sample.mjs";

const MARKUP = `"><img src=x onerror=alert(1)>`;
const WARD = { province: "40", ward: "16681" };
const [WIFE, HUSBAND, ELDER, HOST] = [["female", 1994], ["male", 1990], ["male", 1950], ["female", 1992]]
  .map((it) => resident(...it, WARD.ward));
/** He lives in Hà Nội. */
const TENANT = resident("male", 1989);
const NOBODY = "040090999999";

const typed = (days) => day(days).split("-").reverse().join("/");
const inVinh = (name, detail) => ({
  [`${name}.province`]: "Nghệ An",
  [`${name}.ward`]: "Phường Thành Vinh",
  ...(detail && { [`${name}.detail`]: detail }),
});

test("citizens apply online", async (t) => {
  // A single node has no store for scans.
  const cluster = await startCluster(t, { nodes: 3 });
  await populate(cluster);
  let papers = 0;
  const decide = (line) =>
    cluster.banyan(...`--as centre@central ${line} --office C06 --document CB-${++papers}`.split(" "));
  await decide(`marriage register ${WIFE} ${HUSBAND} --date 2020-02-02 --issued 2020-02-02`);
  await decide(`household register ${HUSBAND} --member ${WIFE}:spouse --member ${ELDER}:parent --place 16681:Số-7 --consented`);
  const ward = await cluster.open("lan@vinh");
  const [phones, names] = [{}, {}];
  for (const pin of [WIFE, HUSBAND, ELDER, HOST, TENANT]) {
    await asCitizen(cluster, pin, "list", {});
    const { person } = await cluster.api("persons/get", { pin });
    phones[pin] = await cluster.open(`citizen-${person.person_id}`, PHONE);
    names[pin] = await phones[pin].innerText("h1");
  }
  const scan = { name: "giay.png", mimeType: "image/png", buffer: await ward.screenshot() };
  const home = (page) => page.goto("/console");
  const list = async (pin) => (await asCitizen(cluster, pin, "list", { consistency: { linearizable: {} } })).applications;

  /**
   * Answers the open page and presses a button. `relation` stands for its list of relations.
   * @param {import("playwright-core").Page} page
   * @param {Record<string, any>} values
   */
  const answer = async (page, { relation, scans, press = "Continue", ...values }) => {
    await fill(page, values);
    if (relation) await page.selectOption("select[name$=relation]", { label: relation });
    if (scans) await page.setInputFiles("#scans", scans);
    await follow(page, press);
  };

  /**
   * Files an application, with one object of `pages` for each page. The review must show every
   * value, and the registry must store `filing`.
   * @returns {Promise<string>} The tracking number.
   */
  const apply = async (pin, form, { pages, review = /./, filing, check = inspect, send = async () => {} }) => {
    const page = phones[pin];
    await home(page);
    await follow(page, await page.innerText(`a[href$="/new/${form}"]`));
    for (const [at, values] of pages.entries()) {
      assert.doesNotMatch(await page.title(), /^Error|^Check your/, await page.innerText("main"));
      assert.equal(await page.locator(".finder").count(), 0);
      await check(page, `apply-${form}-${at + 1}`);
      await answer(page, values);
    }
    await shows(page, /Check your answers(?![^]*There is a problem)/);
    await shows(page, review);
    const text = await page.innerText("main");
    for (const [name, value] of pages.flatMap((values) => Object.entries(values))) {
      if (name === "press") continue;
      const shown = value === true ? names[name.split(".")[1]] : (value.name ?? value);
      assert.ok(text.includes(shown), `the review lacks ${name}: ${text}`);
    }
    await check(page, `apply-${form}-review`);
    await send(page);
    await follow(page, "Send the application");
    await shows(page, /Application sent/);
    const id = await page.innerText(".panel strong");
    await check(page, `apply-${form}-sent`);
    assert.partialDeepStrictEqual((await read(cluster, id)).filing, filing);
    return id;
  };

  /** Opens an application from the citizen's first page, once that shows `pattern`. */
  const open = async (pin, id, pattern) => {
    const page = phones[pin];
    await home(page);
    await showsSoon(page, RegExp(`${pattern.source}.*\\s+${id}`));
    await Promise.all([page.waitForEvent("load"), page.click(`a[href$="${id}"]`)]);
    return page;
  };
  const agree = async (pin, id) => {
    const page = await open(pin, id, /asks for your agreement/);
    await inspect(page, "portal-asked");
    await follow(page, "Agree");
    await follow(page, "Yes, I agree");
    await shows(page, /nothing more to do/);
  };
  const atOffice = async (id) => {
    await read(cluster, id);
    await ward.goto(`/console/applications/${id}`);
  };
  const approve = async (id) => {
    await atOffice(id);
    await follow(ward, "Review and approve");
    if (await ward.locator("[name=acknowledged]").count()) await fill(ward, { acknowledged: true });
    await follow(ward, "Confirm and save");
    assert.match((await read(cluster, id)).state, /approved|transferred/, await ward.innerText("main"));
  };
  const confirmAtOldWard = async (pin, id) => {
    await open(pin, id, /your old ward now has to confirm/);
    await decide(`move confirm ${pin} --number ${(await read(cluster, id)).move_number}`);
  };
  /** Downloads the application's document, and has the office verify it. */
  const verify = async (pin, id, kind, pattern) => {
    const page = await open(pin, id, /signed document/);
    await inspect(page, `portal-approved-${kind}`);
    const [download] = await Promise.all([page.waitForEvent("download"), page.click(`a[data-document=${kind}]`)]);
    await ward.goto("/console/verify");
    await ward.setInputFiles("#verify [type=file]", await download.path());
    assert.equal(await ward.innerText(".document-verdict h2"), "Valid");
    await shows(ward, pattern);
  };

  await t.test("the first page offers what the record allows, and a phone finds the menu", async () => {
    const page = phones[WIFE];
    await shows(page, /What do you want to do\?[^]*Split a household[^]*Register a birth[^]*Who looked/);
    assert.doesNotMatch(await page.innerText("main"), /Renew a temporary|Apply to marry|Religion/);
    assert.equal(await page.innerText("nav.primary .fold"), "Main menu");
    await inspectBoth(page, "portal-home");
    await page.goto("/console/me/applications/new/renewal");
    await shows(page, /Your record does not allow/);
  });

  await t.test("a birth takes 6 pages, is filed once, and is approved in 3 clicks", async () => {
    const pages = [
      { name: "Lê Bảo Ngọc", birth_date: typed(-2), sex: "Female" },
      inVinh("birth_place", "Bệnh viện Sản Nhi"),
      { lives: "In my household: Số-7, Phường Thành Vinh, Nghệ An" },
      { note: MARKUP, scans: scan },
    ];
    // With the review and the tracking number.
    assert.equal(pages.length + 2, 6);
    const id = await apply(WIFE, "birth", {
      pages,
      check: inspectBoth,
      review: RegExp(`${names[HUSBAND]}[^]*Office\\s+Phường Thành Vinh[^]*Who must agree\\s+Head`),
      // The reply to this first attempt is lost.
      send: (page) => page.$eval("main form", async (form) => {
        const body = new URLSearchParams([...new FormData(form), ["step", "confirm"]]);
        await fetch(form.action, { method: "POST", body });
      }),
      filing: {
        procedure: "birth",
        household: { other_pin: WIFE, relation: "child" },
        command: {
          register_birth: {
            name: { family: "Lê", middle: "Bảo", given: "Ngọc" },
            birth_date: day(-2),
            sex: "female",
            birth_place: { ...WARD, detail: "Bệnh viện Sản Nhi" },
            birth_registration_place: WARD,
            mother: { pin: WIFE },
            father: { pin: HUSBAND },
          },
        },
      },
    });
    assert.equal((await list(WIFE)).length, 1);
    const page = phones[WIFE];
    assert.ok((await page.innerText("main")).includes(MARKUP));
    assert.equal(await page.locator("main img").count(), 0);
    const [download] = await Promise.all([page.waitForEvent("download"), page.click("a[href*='?scan=']")]);
    assert.deepEqual(await readFile(await download.path()), scan.buffer);

    await open(HUSBAND, id, /asks for your agreement/);
    assert.doesNotMatch(await phones[HUSBAND].innerText("main"), /onerror|KiB/);
    await home(phones[HUSBAND]);
    await inspectBoth(phones[HUSBAND], "portal-home-asked");
    await agree(HUSBAND, id);
    await home(ward);
    await showsSoon(ward, RegExp(id));
    const clicks = await countClicks(ward);
    for (const name of [id, "Review and approve", "Confirm and save"]) await follow(ward, name);
    assert.equal(await clicks.reset(), 3);
    await verify(WIFE, id, "birth-extract", /Lê Bảo Ngọc/);
    await follow(page, "My record");
    await shows(page, /Children under 18.*\s+Lê Bảo Ngọc/);
  });

  await t.test("errors, Back and Change keep the answers, and a stranger stays unknown", async () => {
    const page = phones[TENANT];
    await home(page);
    await follow(page, "Register a death");
    await answer(page, { pin: "123" });
    await shows(page, /There is a problem[^]*12 digits/);
    await inspectBoth(page, "apply-error");
    await answer(page, { pin: ELDER });
    await answer(page, { "death.date": typed(3) });
    await page.goBack();
    assert.equal(await page.inputValue("[name='death.date']"), typed(3));
    await follow(page, "Back");
    assert.equal(await page.inputValue("[name=pin]"), ELDER);
    for (const values of [{}, {}, inVinh("death.place"), inVinh("place")]) await answer(page, values);

    await answer(page, { scans: { ...scan, buffer: Buffer.from("no image") } });
    await shows(page, /There is a problem[^]*not a JPEG/);
    await page.setInputFiles("#scans", { ...scan, buffer: Buffer.alloc((7 << 20) + 1) });
    await shows(page, /exceeds 7 MiB/);
    // This is larger than a form without files may be.
    const noise = await ward.evaluate(() => {
      const canvas = Object.assign(document.createElement("canvas"), { width: 600, height: 600 });
      const image = new ImageData(Uint8ClampedArray.from({ length: 600 * 600 * 4 }, () => Math.random() * 256), 600);
      canvas.getContext("2d").putImageData(image, 0, 0);
      return canvas.toDataURL().split(",")[1];
    });
    await page.setInputFiles("#scans", { ...scan, name: "lon.png", buffer: Buffer.from(noise, "base64") });
    await follow(page, "Attach, and add another");
    await inspect(page, "apply-attached");
    await follow(page, "Remove: lon.png");
    await answer(page, {});
    await shows(page, /When did they die\?\s+There is a problem/);
    await answer(page, { "death.date": typed(-1) });

    const review = async () => (await page.innerText("main")).replace(/\d{12}/, "");
    const known = await review();
    assert.ok(!known.includes(names[ELDER]) && !known.includes("lon.png"), known);
    await follow(page, "Change: Personal ID number");
    await answer(page, { pin: NOBODY });
    assert.equal(await review(), known);
    await follow(page, "Send the application");
    const id = await page.innerText(".panel strong");
    await atOffice(id);
    await follow(ward, "Refuse");
    await save(ward, { note: "Số định danh không đúng" });
    await open(TENANT, id, /Nothing was registered/);
    await shows(page, /Refused[^]*The office wrote: Số định danh không đúng/);
  });

  await t.test("a host reports guests, which needs no decision", async () => {
    await apply(HOST, "guests", {
      pages: [
        { pin: TENANT, press: "Add a guest who has only a passport" },
        { "guests[1].passport.number": "P1234567", "guests[1].passport.country": "Laos", "guests[1].passport.name": "Noy Test" },
        { until: typed(2) },
        { reason: "Thăm bạn" },
      ],
      review: RegExp(`^(?![^]*${names[TENANT]})[^]*needs no decision`),
      filing: { command: { notify_stay: { place: WARD, until: day(2), reason: "Thăm bạn", host: { pin: HOST } } } },
    });
    await shows(phones[HOST], /Received/);
    assert.equal((await cluster.api("residence/get", { pin: TENANT })).residence.short_stays.length, 1);
  });

  await t.test("a tenant from another ward registers, renews and ends a temporary residence", async () => {
    const place = { ...WARD, detail: "Phòng 3" };
    const stay = await apply(TENANT, "stay", {
      pages: [
        inVinh("place", "Phòng 3"),
        { date: typed(-5), until: typed(40) },
        { "host.name": names[HOST], "host.pin": HOST },
        {},
      ],
      filing: { command: { request_move: { members: [{ pin: TENANT }], place, date: day(-5), until: day(40), host: { pin: HOST } } } },
    });
    await agree(HOST, stay);
    await approve(stay);
    await confirmAtOldWard(TENANT, stay);
    await verify(TENANT, stay, "residence", /Phòng 3/);

    const renewal = await apply(TENANT, "renewal", {
      pages: [{ until: typed(200) }, { "host.pin": HOST }, {}],
      review: /Phòng 3/,
      filing: { procedure: "renewal", command: { request_move: { place, date: day(41), until: day(200), host: { pin: HOST } } } },
    });
    await agree(HOST, renewal);
    await approve(renewal);
    await verify(TENANT, renewal, "residence", RegExp(typed(200)));

    const end = await apply(TENANT, "end-stay", {
      pages: [{ last_day: typed(-1) }, {}],
      filing: { command: { end_stay: { pin: TENANT, from: day(-5), last_day: day(-1) } } },
    });
    await approve(end);
    await verify(TENANT, end, "residence", /^(?![^]*Phòng 3)/);
  });

  await t.test("a couple is invited and married, and he joins her household", async () => {
    const marriage = await apply(TENANT, "marriage", {
      pages: [{ other_pin: HOST }, inVinh("place"), {}],
      review: RegExp(`^(?![^]*${names[HOST]})`),
      filing: { command: { register_marriage: { pin: TENANT, other_pin: HOST, place: WARD } } },
    });
    await agree(HOST, marriage);
    await atOffice(marriage);
    await follow(ward, "Invite the couple");
    await save(ward, { note: "9 giờ sáng thứ Hai" });
    await shows(await open(TENANT, marriage, /Go to the office together/), /9 giờ sáng thứ Hai/);
    await approve(marriage);
    await verify(TENANT, marriage, "marriage-extract", RegExp(names[HOST]));

    const move = await apply(TENANT, "move", {
      pages: [
        { [`who.${TENANT}`]: true },
        { way: "No, I am joining another household" },
        { other_pin: HOST },
        inVinh("ward"),
        { relation: "Husband" },
        { date: typed(0) },
        {},
      ],
      filing: { place: WARD, command: { request_move: { members: [{ pin: TENANT, relation: "spouse" }], other_pin: HOST, date: day(0) } } },
    });
    await agree(HOST, move);
    await approve(move);
    if ((await read(cluster, move)).state === "transferred") await confirmAtOldWard(TENANT, move);
    await verify(TENANT, move, "residence", RegExp(names[HOST]));
  });

  await t.test("a refusal to agree looks like waiting, and the applicant withdraws", async () => {
    const id = await apply(HUSBAND, "move", {
      pages: [
        { [`who.${ELDER}`]: true },
        { way: "Yes, at the new address" },
        inVinh("place", "Số 9 ngõ mới"),
        { head: names[HUSBAND] },
        { date: typed(0) },
        {},
      ],
      filing: { command: { request_move: { members: [{ pin: HUSBAND }, { pin: ELDER, relation: "parent" }], place: { detail: "Số 9 ngõ mới" } } } },
    });
    const elder = await open(ELDER, id, /asks for your agreement/);
    await follow(elder, "Decline");
    await inspectBoth(elder, "portal-decline");
    await follow(elder, "Yes, I decline");
    await shows(elder, /nothing more to do[^]*Declined/);
    const page = await open(HUSBAND, id, /Ask the others to agree/);
    assert.doesNotMatch(await page.innerText("main"), /Declined/);
    await follow(page, "Withdraw the application");
    await answer(page, { note: "Chưa chuyển" });
    await follow(page, "Yes, withdraw it");
    await shows(page, /You withdrew it[^]*Chưa chuyển/);
  });

  await t.test("an absence is approved after the applicant has supplied a paper", async () => {
    const id = await apply(HOST, "absence", {
      pages: [{ absence: "Away for a year or more" }, { "place.province": "Hà Nội" }, { from: typed(1), until: typed(400) }, {}],
      review: /The office will decide by \d\d\/\d\d\/\d{4}/,
      filing: { command: { register_stay: { pin: HOST, absence: "other", place: { province: "01" }, from: day(1), until: day(400) } } },
    });
    await atOffice(id);
    await follow(ward, "Ask for more");
    await save(ward, { note: "Hợp đồng lao động" });
    const page = await open(HOST, id, /The office needs more/);
    await inspectBoth(page, "portal-more-asked");
    await follow(page, "Add a note or papers");
    await shows(page, /Hợp đồng lao động/);
    await answer(page, { scans: scan });
    await follow(page, "Send to the office");
    await shows(page, /With the office[^]*KiB/);
    await approve(id);
    await verify(HOST, id, "residence", RegExp(names[HOST]));
  });

  await t.test("a son registers his father's death", async () => {
    const id = await apply(HUSBAND, "death", {
      pages: [{ who: names[ELDER] }, { "death.date": typed(0) }, inVinh("death.place", "Tại nhà"), {}],
      filing: { place: WARD, command: { record_death: { pin: ELDER, death: { date: day(0), place: { detail: "Tại nhà" } } } } },
    });
    await approve(id);
    await verify(HUSBAND, id, "death-extract", RegExp(names[ELDER]));
  });

  await t.test("a mother and her child form their own household", async () => {
    const { members } = (await cluster.api("residence/get", { pin: WIFE })).residence.household;
    const child = members.find((it) => it.relation === "child").pin;
    names[child] = "Lê Bảo Ngọc";
    const id = await apply(WIFE, "split", {
      pages: [{ [`who.${child}`]: true }, {}],
      review: /Số-7/,
      filing: { procedure: "split", command: { request_move: { members: [{ pin: WIFE }, { pin: child, relation: "child" }] } } },
    });
    await agree(HUSBAND, id);
    await approve(id);
    await verify(WIFE, id, "residence", /Lê Bảo Ngọc/);
  });

  await t.test("several correction requests join the same list", async () => {
    const page = phones[WIFE];
    for (const text of ["Sai quê quán", "Sai dân tộc"]) {
      await home(page);
      await follow(page, "Request a correction");
      await save(page, { text });
    }
    await shows(page, /In progress[^]*Sai dân tộc[^]*Sai quê quán[^]*Finished[^]*Household split[^]*Birth/);
    await inspectBoth(page, "portal-applications");
  });
});
