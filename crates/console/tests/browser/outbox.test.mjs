// A province loses its link, keeps taking applications, and accounts for each one afterwards.

import assert from "node:assert/strict";
import { test } from "node:test";
import { PHONE, fill, follow, inspect, inspectBoth, inspectPhone } from "./harness.mjs";
import { save, shows, showsSoon, startCluster } from "./harness.mjs";
import { enablePublicPage, print } from "./paper.mjs";

const PROVINCE = 4;
const MARKUP = `"><img src=x onerror=alert(1)>`;
const inDays = (days) =>
  new Date(Date.now() + days * 86_400_000).toLocaleDateString("en-GB", { timeZone: "Asia/Ho_Chi_Minh" });
const place = (name, ward) => ({ [`${name}.province`]: "Nghệ An", [`${name}.ward`]: ward });

test("a cut-off province queues applications", async (t) => {
  const cluster = await startCluster(t, { nodes: 4 });
  const url = await enablePublicPage(cluster);
  const family = await cluster.browse(url, { ...PHONE, ignoreHTTPSErrors: true });
  const centre = await cluster.open("centre@central");
  let page = await cluster.open("registrar@nghe-an");
  const items = {};
  let papers = 0;
  let slip;

  const enter = async (page, job, values) => {
    await page.goto(`/console/counter/${job}`);
    await fill(page, { ...values, "document.number": `${++papers}/2026` });
  };
  const child = (name, mother) => ({
    name,
    birth_date: inDays(-9),
    sex: "Female",
    "mother.name": mother,
    ...place("birth_registration_place", "Phường Thành Vinh"),
  });
  // A busy machine delays some requests, but a page that waits for a leader is slow every time.
  const isPrompt = async () => {
    for (let tries = 0; tries < 10; tries++) {
      const start = performance.now();
      assert.ok(await page.evaluate(async () => (await fetch(location.href)).ok));
      if (performance.now() - start < 1500) return;
    }
    assert.fail(`${page.url()} waits for the centre`);
  };
  const queue = async () => {
    await follow(page, "Queue for sending");
    await shows(page, /Waiting, not registered yet/);
    assert.equal(await page.locator(".panel, .good, #pin").count(), 0);
    return page.innerText("#tracking");
  };
  const takeIn = async (job, values) => {
    await enter(page, job, values);
    await follow(page, "Continue");
    return queue();
  };
  const find = async (query) => {
    await page.goto("/console/start");
    await fill(page, { query });
    await follow(page, "Search");
  };
  const check = async (code, verdict) => {
    await family.goto(url);
    await fill(family, { code });
    await family.keyboard.press("Enter");
    await family.getByRole("heading", { name: verdict, exact: true }).waitFor();
  };
  const verify = (...flags) => cluster.banyan("document", "verify", slip.file, ...flags);
  const adult = async (name) => {
    const places = ["permanent_residence", "birth_registration_place"].map((it) => place(it, "Phường Thành Vinh"));
    await enter(page, "register", Object.assign({ name, birth_date: "1950", sex: "Male" }, ...places));
    await save(page);
    return page.innerText(".panel strong");
  };
  const [elder, guest] = [await adult("Lô Văn Cụ"), await adult("Hồ Văn Khách")];

  await t.test("a form that meets the cut is queued under its own key, once", async () => {
    await enter(page, "birth", child("Lê Thị Một", "Vi Thị Mẫu"));
    await follow(page, "Continue");
    assert.doesNotMatch(await page.innerText("main"), /queue/i);
    const [key, form] = [await page.inputValue("[name=key]"), page.url()];
    await cluster.cutOff(PROVINCE);
    await follow(page, "Confirm and save");
    await shows(page, /Queue the form now/);
    assert.equal(await page.inputValue("[name=key]"), key);
    await inspectBoth(page, "outbox-unconfirmed");
    const repeats = await page.$eval("main form", async (form) => {
      const send = async (changes) => {
        const body = new URLSearchParams({ ...Object.fromEntries(new FormData(form)), ...changes });
        return (await fetch(form.action, { method: "POST", body })).text();
      };
      return [await send({ step: "queue" }), await send({ step: "confirm" }), await send({ step: "queue", name: "Lê Thị Khác" })];
    });
    items.first = await queue();
    assert.deepEqual(repeats.map((it) => it.includes(items.first)), [true, true, false]);
    assert.match(repeats[2], /already sent with other answers/);
    await inspectBoth(page, "outbox-waiting");
    // Tracking numbers are random, so the page must fit the widest one.
    await page.$eval("#tracking", (it) => (it.textContent = it.textContent.replace(/\w/g, "W")));
    await inspectPhone(page, "outbox-waiting");
    slip = await print(page, "intake-slip");
    await page.goto(form);
    await shows(page, /This form was queued/);
  });

  await t.test("the slip is signed, and is no registration", async () => {
    assert.match(slip.text, new RegExp(`not a registration.*Lê Thị Một.*${items.first}`));
    assert.doesNotMatch(slip.text, /\d{12}|Valid until/);
    assert.match(await verify(), /NOT a registration[^]*Lê Thị Một/);
    await assert.rejects(verify("--as", "registrar@nghe-an"), { code: 10, stdout: /^SPECIMEN.*\nWaiting/ });
    await check(slip.code, "No outcome yet");
    await inspect(family, "outbox-public-waiting");
    await check(slip.code.replace(".eyJp", ".eyJq"), "Not valid");
  });

  await t.test("a new session is told what can be queued, and no page waits for the centre", async () => {
    page = await cluster.open("registrar@nghe-an");
    await isPrompt();
    await shows(page, /^This server is cut off.*queue births.*in the outbox/);
    await page.goto("/console/counter/marriage");
    await shows(page, /This form cannot be queued/);
    await inspectBoth(page, "outbox-marriage");
    await page.goto("/console/counter/birth");
    await shows(page, /This form can be queued/);
    await inspectBoth(page, "outbox-form");
    await enter(page, "birth", { ...child("Lô Thị Hai", "Hà Thị Thử"), "father.pin": guest });
    await follow(page, "Continue");
    assert.doesNotMatch(await page.innerText("main"), /Confirm and save/);
    await inspectBoth(page, "outbox-review");
    items.second = await queue();
    items.namesake = await takeIn("birth", child("Cao Thị Ba", "Đậu Thị Ví"));
    items.death = await takeIn("death", { pin: elder, "death.date": inDays(-1) });
  });

  await t.test("each kind of form comes back with its answers, to be corrected", async () => {
    const stay = { pin: guest, ...place("place", "Phường Trường Vinh"), "place.detail": MARKUP };
    for (const [job, values, changes] of [
      ["birth", child("Mai Thị Sai", "Lữ Thị Dụ"), { name: "Mai Thị Bốn" }],
      ["short-stay", { ...stay, until: inDays(3), reason: "Thăm con" }, { until: inDays(4) }],
      ["stay", { ...stay, until: inDays(90) }, { until: inDays(99) }],
      ["absence", { ...stay, until: inDays(400), absence: "Moving to another area" }],
      ["death", { pin: guest, "death.date": inDays(0) }],
    ]) {
      const answers = () =>
        page.$eval("main form", (it) => [...new FormData(it)].filter(([name]) => !/^key|told_ms|nationalit/.test(name)));
      await enter(page, job, values);
      const typed = await answers();
      await isPrompt();
      await follow(page, "Continue");
      await isPrompt();
      const wrong = await queue();
      await isPrompt();
      assert.equal(await page.locator("main img").count(), 0);
      await fill(page, { reason: "Nhập sai" });
      await inspect(page, `outbox-${job}`);
      await follow(page, "Withdraw and correct");
      assert.deepEqual(await answers(), typed);
      if (!changes) continue;
      await fill(page, changes);
      await follow(page, "Continue");
      items[job] = await queue();
      assert.notEqual(items[job], wrong);
    }
    await page.goto("/console/start");
    await shows(page, /Needs review\s+0\s+Waiting\s+7/);
    await inspectBoth(page, "outbox-start");
    await follow(page, "Outbox");
    await inspectBoth(page, "outbox-list");
    await inspectPhone(page, "outbox-list");
    await centre.goto("/console/start");
    await follow(centre, "Outboxes of all servers");
    await shows(centre, /Unknown since \d/);
    await inspectBoth(centre, "outbox-nodes");
    await inspectPhone(centre, "outbox-nodes");
    await fill(page, { tracking: "Q-123" });
    await follow(page, "Search");
    await shows(page, /Q followed by 16/);

    const operator = await cluster.open("operator@central", {}, ["--node", "nghe-an-1"]);
    for (const link of ["Outbox", items.first]) {
      await follow(operator, link);
      assert.doesNotMatch(await operator.innerText("main"), /Thị|Print the slip/);
    }
    assert.equal((await operator.goto(`${operator.url()}/slip`)).status(), 403);
  });

  await t.test("what the centre registered meanwhile becomes the office's tasks", async () => {
    await enter(centre, "death", { pin: elder, "death.date": inDays(-2) });
    await save(centre);
    await enter(centre, "birth", child("Cao Thị Ba", "Đậu Thị Ví"));
    await save(centre);
    await cluster.cutOff();
    await page.goto("/console/start");
    await showsSoon(page, /Needs review\s+2\s+Waiting\s+0/);
    await follow(page, "Tasks");
    await follow(page, "Outbox to review 2");
    await inspectBoth(page, "outbox-tasks");

    await follow(page, items.death);
    await shows(page, /Needs review, not registered[^]*Rejected by the national centre/);
    await inspectBoth(page, "outbox-rejected");
    await follow(page, "Withdraw");
    await shows(page, /Enter the reason/);
    await fill(page, { reason: MARKUP });
    await follow(page, "Withdraw");
    await shows(page, /Withdrawn, not registered[^]*onerror/);
    await inspectBoth(page, "outbox-withdrawn");

    await find(items.namesake.toLowerCase());
    await shows(page, /Probably registered already[^]*Cao Thị Ba · .* · \d{12}/);
    await inspectBoth(page, "outbox-duplicate");
    await inspectPhone(page, "outbox-duplicate");
    await fill(page, { not_duplicate: true });
    await follow(page, "Send again");
    await showsSoon(page, /^Registered$/m);
  });

  await t.test("every slip leads to its outcome and its documents", async () => {
    const { persons } = await cluster.read("person", "scan");
    assert.equal(persons.length, 2 + 1 + 4);
    const pins = new Set(persons.map((it) => it.pin));
    for (const number of [items.second, items.namesake, items.birth, slip.code]) {
      await find(number);
      assert.ok(pins.delete(await page.innerText("#pin")));
    }
    await inspectBoth(page, "outbox-accepted");
    const pin = await page.innerText("#pin");
    assert.match((await print(page, "birth-extract")).text, new RegExp(`Lê Thị Một.*${pin}`));
    await follow(page, "Open the record");
    await follow(page, "History");
    await shows(page, /Received .*\d\d:\d\d/);
    await inspectBoth(page, "outbox-history");
    await find(items.stay);
    assert.match((await print(page, "residence")).text, /Trường Vinh/);
    await find(items["short-stay"]);
    await shows(page, /^Registered$/m);

    await centre.goto("/console/verify");
    await fill(centre, { code: slip.code });
    await follow(centre, "Verify");
    await follow(centre, "Open the application");
    assert.equal(await centre.innerText("#pin"), pin);
    const stranger = await cluster.open("registrar@central");
    await stranger.goto(`/console/outbox/${items.first}`);
    assert.doesNotMatch(await stranger.innerText("main"), /Thị|\d{12}/);

    const verdict = JSON.parse(await verify("--as", "centre@central", "--json"));
    assert.deepEqual([verdict.validity, verdict.outbox_state], ["authentic", "accepted"]);
    await check(items.death, "Withdrawn, not registered");
    assert.doesNotMatch(await family.innerText("main"), /Lô Văn|Death/);
    await check(slip.code, "Registered");
    assert.doesNotMatch(await family.innerText("main"), /\d{12}/);
    await family.click("#language");
    await family.getByRole("heading", { name: "Đã đăng ký" }).waitFor();
    await inspect(family, "outbox-public");
  });

  await t.test("a registration that was voided since no longer reads as one", async () => {
    await find(items.first);
    const record = await page.getByRole("link", { name: "Open the record" }).getAttribute("href");
    for (const [officer, job] of [[page, "request-void"], [centre, "void"]]) {
      await enter(officer, `${job}?person=${record.split("/").at(-1)}`, { reason: "Nhập nhầm" });
      await save(officer);
    }
    await find(items.first);
    await showsSoon(page, /since cancelled/);
    assert.equal(await page.locator("#pin, [data-document]").count(), 0);
    await inspectBoth(page, "outbox-cancelled");
    await check(slip.code, "Registered, but since cancelled");
    await assert.rejects(verify("--as", "centre@central"), { code: 3 });
  });
});
