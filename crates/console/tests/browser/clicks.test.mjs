// The counter's common jobs, from the start page to the last paper, with their clicks counted.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import {
  PHONE, countClicks, fill, follow, inspect, inspectBoth, inspectPhone, save, shows, showsSoon, startCluster,
} from "./harness.mjs";
import { print } from "./paper.mjs";

const [FATHER, MOTHER, SON, GIRL, ELDER, HEIR, BRIDE] = ["088", "190", "215", "320", "050", "080", "185"].map(
  (born, at) => `040${born}93000${at}`,
);
const FORMS = [
  "form_number;issued;full_name;birth_date;sex;pin;household_number;household_relation;marital_status;" +
    "spouse_full_name;spouse_pin;mother_full_name;ethnicity;native_ward;permanent_province;permanent_ward",
  ...[
    `Trần Văn Mẫu;1988-03-09;male;${FATHER};H1;head;married;Lê Thị Hòa;${MOTHER};`,
    `Lê Thị Hòa;1990-11-21;female;${MOTHER};H1;spouse;married;Trần Văn Mẫu;${FATHER};`,
    `Trần Văn Bé;2015-06-01;male;${SON};H1;child;;;;Lê Thị Hòa`,
    `Trần Thị Na;2020-12-31;female;${GIRL};H1;child;;;;Lê Thị Hòa`,
    `Vũ Văn Thử;1950-02-02;male;${ELDER};H2;head;;;;`,
    `Vũ Văn Cả;1980-04-04;male;${HEIR};H2;child;married;Đỗ Thị Lụa;${BRIDE};`,
    `Đỗ Thị Lụa;1985-08-08;female;${BRIDE};H2;child;married;Vũ Văn Cả;${HEIR};`,
  ].map((row, at) => `DC-${at};2021-03-04;${row};01;16678;40;16681`),
].join("\n");

const inDays = (days) =>
  new Date(Date.now() + days * 864e5).toLocaleDateString("en-GB", { timeZone: "Asia/Ho_Chi_Minh" });

/** Starts a cluster with the two families. */
async function start(t, nodes) {
  const cluster = await startCluster(t, { nodes });
  const run = (line, ...more) => cluster.banyan(...line.split(" "), ...more);
  await writeFile(join(cluster.scratch, "forms.csv"), FORMS);
  await run("--as centre@central import forms.csv --office C06");
  const record = async (pin) => (await cluster.read("person", "get", pin)).person;
  const count = async () => (await cluster.read("person", "scan")).persons.length;
  return { cluster, run, record, count };
}

const look = async (page, name) => {
  await inspectBoth(page, name);
  await inspectPhone(page, name);
};

/** Types a number into the start page's search box, which has the focus. */
const open = async (page, pin) => {
  await page.goto("/console/start");
  await page.keyboard.type(pin);
  await Promise.all([page.waitForEvent("load"), page.keyboard.press("Enter")]);
};

test("the counter's common jobs", async (t) => {
  const { cluster, run, record, count } = await start(t, 1);
  await run("pki issue lan@ward --area 16681 --dir cluster/pki");
  await run("pki issue mai@ward --area 00004 --dir cluster/pki");
  cluster.env.BANYAN_CONTEXTS = join(cluster.dir, "pki", "contexts.toml");
  const [ward, newWard] = [await cluster.open("lan@ward"), await cluster.open("mai@ward")];
  const clicks = await countClicks(ward, newWard);
  const birth = async (parent, values) => {
    await open(ward, parent);
    await follow(ward, "Birth of this person’s child");
    await fill(ward, { birth_date: inDays(-3), sex: "Female", ...values });
    await follow(ward, "Continue");
  };

  await t.test("the first screen has search and five jobs, and a record's has its actions", async () => {
    const assertOnFirstScreen = async (selector) => {
      const bottoms = await ward.$$eval(selector, (all) => all.map((it) => it.getBoundingClientRect().bottom));
      assert.ok(bottoms.length >= 5 && Math.max(...bottoms) <= PHONE.viewport.height, `${bottoms}`);
    };
    await look(ward, "start");
    assert.doesNotMatch(await ward.innerText("main"), /Adoption|Tasks due/);
    await ward.setViewportSize(PHONE.viewport);
    await assertOnFirstScreen("#query, .common-jobs a");
    await open(ward, MOTHER);
    await assertOnFirstScreen(".record-actions :is(.common-jobs a, summary)");
    await ward.setViewportSize({ width: 1280, height: 800 });
    await look(ward, "record");
  });

  await t.test("a family of four moves to another ward", async () => {
    await clicks.reset();
    await follow(newWard, "Move to a new address");
    await fill(newWard, { pin: FATHER, "place.detail": "12 Ngũ Xã", consented: true, "document.number": "CT-1" });
    for (const [at, pin] of [MOTHER, SON, GIRL].entries()) {
      await fill(newWard, { [`members[${at}].pin`]: pin });
      await newWard.getByRole("button", { name: at ? "Child" : "Wife", exact: true }).nth(at).click();
    }
    await inspect(newWard, "move");
    await inspectPhone(newWard, "move");
    await save(newWard);
    await shows(newWard, /Awaiting confirmation[^]*Wife[^]*Child[^]*Child/);
    assert.equal(await clicks.reset(), 7);
    await follow(newWard, "Withdraw the request");
    await save(newWard, { reason: "Chưa chuyển" });
  });

  await t.test("a family of four moves within its ward, and gets its paper", async () => {
    await clicks.reset();
    await open(ward, FATHER);
    await follow(ward, "Move to a new address");
    await save(ward, { "place.detail": "5 Lê Lợi", consented: true, "document.number": "CT-2" });
    assert.match((await print(ward, "residence")).text, /5 Lê Lợi.*Lê Thị Hòa.*Trần Văn Bé.*Trần Thị Na/);
    assert.equal(await clicks.reset(), 5);
  });

  await t.test("a birth is one form, with the household and three papers", async () => {
    await birth(MOTHER, { name: "Trần Bảo Ngọc", "joins.with": "The mother’s", "document.number": "KS-1" });
    await shows(ward, /household of Trần Văn Mẫu · 5 Lê Lợi.*head: Child[^]*recent children[^]*Thị Na[^]*Văn Bé/);
    await inspect(ward, "birth-review");
    await inspectPhone(ward, "birth-review");
    const form = await ward.$eval("main form", (it) => [it.action, [...new FormData(it), ["step", "confirm"]]]);
    await follow(ward, "Confirm and save");
    await print(ward, "pin-notice");
    assert.doesNotMatch((await print(ward, "birth-extract")).text, /Cửa Nam|Thành phố Vinh/);
    assert.match((await print(ward, "residence")).text, /Trần Bảo Ngọc.*5 Lê Lợi/);
    assert.equal(await clicks.reset(), 8);
    await look(ward, "birth-saved");

    const child = await record(await ward.innerText(".panel strong"));
    const again = ([url, pairs]) => fetch(url, { method: "POST", body: new URLSearchParams(pairs) }).then((it) => it.text());
    assert.match(await ward.evaluate(again, form), /registered in the household/);
    assert.deepEqual([await count(), (await record(child.pin)).version], [8, child.version]);
  });

  await t.test("an imported child is recognised one day off, by the mother's name alone", async () => {
    await ward.goto("/console/counter/birth");
    await look(ward, "birth");
    await fill(ward, { name: "Trần Thị Na", birth_date: "01/01/2021", sex: "Female", "mother.name": "Lê Thị Hòa" });
    await save(ward, { "document.number": "KS-2" });
    await shows(ward, new RegExp(`may already be registered\\s+Trần Thị Na · 31/12/2020 · ${GIRL}`));
    assert.equal(await count(), 8);
  });

  await t.test("a birth is not saved into a household that has lost its head since the review", async () => {
    await birth(BRIDE, { name: "Vũ Thị Út", "joins.with": "The father’s", "document.number": "KS-3" });
    await shows(ward, /head: Grandchild/);
    await run(`--as centre@central death register ${ELDER} --date 2026-01-10 --office C06 --document KT-1`);
    await follow(ward, "Confirm and save");
    await shows(ward, /not in a household of your area that has a head/);
    assert.equal(await count(), 8);
    await open(ward, HEIR);
    await follow(ward, "New head of household");
    await save(ward, { "members[0].relation": "Wife", consented: true, "document.number": "CT-3" });
    await birth(BRIDE, { name: "Vũ Thị Út", "joins.with": "The father’s", "document.number": "KS-3" });
    await follow(ward, "Confirm and save");
    assert.ok((await record(await ward.innerText(".panel strong"))).residence);
  });

  await t.test("pickers know former names, and former units are for earlier events", async () => {
    await ward.goto("/console/counter/birth");
    const pick = async (id, typed, chosen, key = "Tab") => {
      const box = ward.locator(`[id="birth_place.${id}"]`);
      await box.fill(typed);
      await ward.getByRole("option", { selected: true }).filter({ hasText: chosen }).waitFor();
      if (typed === "Cửa Nam") await inspect(ward, "picker-former");
      await box.press(key);
      assert.ok((await box.inputValue()).includes(chosen), typed);
    };
    for (const typed of ["TP HCM", "tphcm", "Sài Gòn", "BRVT"]) await pick("province", typed, "Hồ Chí Minh");
    await pick("province", "Hà Nam", "Ninh Bình");
    await pick("province", "tỉnh Bình Định", "Gia Lai");
    await pick("province", "HN", "Hà Nội", "Enter");
    await pick("province", "Nghệ An", "Nghệ An");
    await pick("ward", "Cửa Nam", "Phường Thành Vinh");
    await ward.locator('[id="birth_place.ward"]').fill("P. Cửa Nam");
    await ward.locator("li", { hasText: "Cửa Nam (until 30/06/2025)" }).click();
    await fill(ward, { name: "Hồ Văn Xưa", birth_date: "01/07/2025", sex: "Male", "document.number": "KS-4" });
    await follow(ward, "Continue");
    await shows(ward, /no longer existed/);
    await save(ward, { birth_date: "30/06/2025" });
    assert.match((await print(ward, "birth-extract")).text, /Phường Cửa Nam, Thành phố Vinh/);
  });

  await t.test("a renewal starts from the stay on record", async () => {
    const stay = `--from ${inDays(-40)} --until ${inDays(5)} --office C06 --document TT-1`;
    await run(`--as centre@central stay register ${HEIR} ${stay} --place`, "00004:7 Quán Thánh");
    await newWard.goto("/console/tasks");
    await follow(newWard, "Temporary residence");
    assert.equal(await newWard.inputValue('[name="place.detail"]'), "7 Quán Thánh");
    await save(newWard, { until: inDays(300), "document.number": "TT-2" });
    assert.ok((await print(newWard, "residence")).text.includes(inDays(300)));
  });

  await t.test("a correction keeps a colleague's edit, or says that it replaces it", async () => {
    const path = `/console/persons/${(await record(SON)).person_id}/correct?change.name=on&change.other_name=on`;
    const colleague = await cluster.open("centre@central");
    const why = { reason: "Theo sổ gốc", "document.number": "DC-9" };
    const edit = async (values) => {
      await colleague.goto(path);
      await save(colleague, { ...values, ...why });
    };
    await ward.goto(path);
    await edit({ other_name: "Tèo" });
    await fill(ward, { name: "Trần Văn Bảo", ...why });
    await follow(ward, "Continue");
    await shows(ward, /Check your answers[^]*Tèo[^]*these changes stay/);
    await edit({ name: "Trần Văn Bình" });
    await follow(ward, "Confirm and save");
    await shows(ward, /Trần Văn Bình[^]*replaces the new value of: Full name[^]*Nothing was saved/);
    await look(ward, "correction-overlap");
    assert.equal((await record(SON)).data.name.full, "Trần Văn Bình");
    await follow(ward, "Confirm and save");
    await ward.reload();
    await shows(ward, /Correction saved/);
    const { data, version } = await record(SON);
    assert.match(JSON.stringify(data), /Trần Văn Bảo.*Tèo/);
    await ward.reload();
    assert.equal((await record(SON)).version, version);
  });

  await t.test("a widow's record says so", async () => {
    await run(`--as centre@central death register ${FATHER} --date ${inDays(0)} --office C06 --document KT-2`);
    await open(ward, MOTHER);
    await shows(ward, /Marital status\s+Widowed/);
    assert.doesNotMatch(await ward.innerText("main"), /Divorced/);
  });
});

test("a queued birth keeps its household through a restart of the node", async (t) => {
  const { cluster, record, count } = await start(t, 4);
  let page = await cluster.open("registrar@nghe-an");
  await open(page, MOTHER);
  await cluster.cutOff(4);
  await showsSoon(page, /^This server is cut off/);
  const enter = async (days) => {
    await open(page, MOTHER);
    await follow(page, "Birth of this person’s child");
    await fill(page, { name: "Trần Bảo An", birth_date: inDays(days), sex: "Male", "joins.with": "The mother’s" });
    await fill(page, { "document.number": `KS${days}` });
    await follow(page, "Continue");
  };
  await enter(-3);
  await follow(page, "Queue for sending");
  await fill(page, { reason: "Sai ngày" });
  await follow(page, "Withdraw and correct");
  await fill(page, { birth_date: inDays(-4) });
  await follow(page, "Continue");
  await follow(page, "Queue for sending");
  await shows(page, /Waiting, not registered yet[^]*household is kept in your drafts/);
  await look(page, "birth-queued");
  const item = new URL(page.url()).pathname;
  await page.goto("/console/start");
  await shows(page, /Your drafts \(1\)/);
  await follow(page, "Move into a household");
  await shows(page, /Waiting, not registered yet/);
  await enter(-5);
  await shows(page, /already in the outbox/);

  await page.close();
  await cluster.signal("nghe-an-1", "SIGKILL");
  await cluster.banyan("cluster", "up", "--dir", cluster.dir);
  await cluster.cutOff();
  page = await cluster.open("registrar@nghe-an");
  await shows(page, /Your drafts \(2\)/);
  await cluster.banyan("pki", "issue", "tuan@nghe-an", "--area", "40", "--dir", "cluster/pki");
  cluster.env.BANYAN_CONTEXTS = join(cluster.dir, "pki", "contexts.toml");
  const other = await cluster.open("tuan@nghe-an", {}, ["--node", "nghe-an-1"]);
  assert.equal(await other.locator("#drafts").count(), 0);
  await page.goto(item);
  await showsSoon(page, /^Registered$/m);
  const pin = await page.innerText("#pin");
  await follow(page, "Add the child to the household");
  await follow(page, "Confirm and save");
  assert.ok((await record(pin)).residence);
  assert.equal(await count(), 8);
});

test("a household that is refused after the birth is kept as a draft", async (t) => {
  const { cluster, run, record } = await start(t, 1);
  await run("pki issue lan@ward --area 16681 --dir cluster/pki");
  cluster.env.BANYAN_CONTEXTS = join(cluster.dir, "pki", "contexts.toml");
  const ward = await cluster.open("lan@ward");
  await open(ward, BRIDE);
  await follow(ward, "Birth of this person’s child");
  const child = { name: "Vũ Thị Út", birth_date: inDays(-3), sex: "Female" };
  await fill(ward, { ...child, "joins.with": "The father’s", "document.number": "KS-3" });
  await follow(ward, "Continue");

  // The household reaches its limit of 50 members.
  const lodgers = Array.from({ length: 47 }, (_, at) => `0400${40 + at}940000`);
  const rows = lodgers.map(
    (pin, at) =>
      `DT-${at};2021-03-04;Hà Văn Trọ;${1940 + at}-01-01;male;${pin};H2;ở nhờ;Vũ Văn Thử;${ELDER};40;16681`,
  );
  const heading =
    "form_number;issued;full_name;birth_date;sex;pin;household_number;household_relation;" +
    "head_full_name;head_pin;permanent_province;permanent_ward";
  await writeFile(join(cluster.scratch, "lodgers.csv"), [heading, ...rows].join("\n"));
  await run("--as centre@central import lodgers.csv --office C06");
  await follow(ward, "Confirm and save");
  await ward.reload();
  await shows(ward, /Birth registration saved[^]*not in the household yet/);
  await look(ward, "birth-half");
  const pin = await ward.innerText(".panel strong");

  await run(`--as centre@central death register ${lodgers[0]} --date 2026-01-10 --office C06 --document KT-1`);
  await ward.goto(`/console/counter/join?person=${(await record(pin)).person_id}`);
  assert.equal(await ward.inputValue("#other_pin"), BRIDE);
  await ward.goto("/console/start");
  await follow(ward, "Move into a household");
  assert.equal(await ward.inputValue("#pin"), pin);
  await save(ward, {});
  assert.ok((await record(pin)).residence);
});
