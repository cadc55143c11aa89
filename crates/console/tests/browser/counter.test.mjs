// An invented family goes through every counter page. Each step builds on the ones before.

import assert from "node:assert/strict";
import { test } from "node:test";
import { fill, follow, inspect, inspectBoth, shows, startCluster } from "./harness.mjs";

const [HUSBAND, WIFE, DOUBLE, LODGER] = [
  "001088930001",
  "001190930002",
  "001190930003",
  "001070930004",
];
const FORMS = [
  "Số phiếu;Đơn vị;Họ và tên;Ngày sinh;Giới tính;Số định danh;cmnd;Mã tỉnh khai sinh;" +
    "permanent_province;permanent_ward;native_province;ethnicity;religion;Họ tên mẹ;mother_pin",
  ...[
    `Trần Văn Mẫu;09/03/1988;Nam;${HUSBAND};012345678`,
    `Lê Thị Hòa;21/11/1990;Nữ;${WIFE};`,
    `Lê Thị Hòa;21/11/1990;Nữ;${DOUBLE};`,
    `Vũ Văn Thử;1970;Nam;${LODGER};`,
    "Vũ Văn Sai;31/02/1970;Nam;;",
    ...Array.from({ length: 500 }, (_, at) => `Đỗ An;1/${1 + (at % 12)}/${1930 + (at % 61)};Nam;;`),
  ].map((row, at) => {
    const mother = at === 0 ? "Phạm Thị Lan;001160930005" : ";";
    return `DC-${at};CA.01;${row};01;01;00001;40;Kinh;Không;${mother}`;
  }),
].join("\r\n");

/** @type {(days: number) => string} */
const inDays = (days) => new Date(Date.now() + days * 864e5).toLocaleDateString("en-GB");

test("the counter", async (t) => {
  const cluster = await startCluster(t);
  const page = await cluster.open("registrar@central");
  let documents = 0;

  /** @type {(query: string) => Promise<void>} */
  const search = async (query) => {
    await page.goto("/console/counter");
    await fill(page, { query });
    await follow(page, "Search");
  };
  /** @type {(values: Record<string, string | true>, on?: typeof page) => Promise<void>} */
  const review = async (values, on = page) => {
    await fill(on, { ...values, "document.number": `${++documents}/2026` });
    await follow(on, "Continue");
    await shows(on, /Check your answers/);
  };
  /** @type {typeof review} */
  const save = async (values, on = page) => {
    await review(values, on);
    await follow(on, "Confirm and save");
    await shows(on, /saved/);
  };
  /** @type {(form: string, values: Record<string, string | true>) => Promise<void>} */
  const register = async (form, values) => {
    await page.goto(`/console/counter/${form}`);
    await inspectBoth(page, form);
    await save(values);
    await follow(page, "Open the record");
  };
  /** @type {(ward: string) => Record<string, string>} */
  const place = (ward) => ({ "place.province": "Hà Nội", "place.ward": ward });

  await t.test("imports a file, and continues after a lost response", async () => {
    await follow(page, "Import");
    const file = { name: "phiếu.csv", mimeType: "text/csv", buffer: Buffer.from(FORMS) };
    await page.setInputFiles("#file", file);
    await page.click("text=Preview");
    await page.getByRole("heading", { name: "First 10 of 505 rows" }).waitFor();
    await inspect(page, "import-preview");
    await page.click("text=Check all rows");
    await page.getByText("Check finished").waitFor();
    await shows(page, /504\s+Valid/);
    assert.deepEqual((await cluster.read("person", "scan")).persons, []);

    // The first batch is saved, but its response never reaches the page.
    await page.evaluate(() => {
      const { fetch } = window;
      window.fetch = async (...request) => {
        window.fetch = fetch;
        await fetch(...request);
        throw new TypeError("connection lost");
      };
    });
    await page.click("button[value=import]");
    await page.getByText("Processing has stopped").waitFor();
    await page.click("button[value=import]");
    await page.getByText("Import finished").waitFor();
    await shows(page, /504\s+Imported\s+0\s+Already registered\s+1\s+Rejected/);
    await shows(page, /DC-2\s.*another record\s+6\s+Vũ Văn Sai\s+DC-4\s+Rejected Date of birth/);
    await inspectBoth(page, "import");
  });

  await t.test("finds by number, CMND and name", async () => {
    for (const query of [HUSBAND, "012 345 678"]) {
      await search(query);
      assert.equal(await page.innerText("h1"), "Trần Văn Mẫu");
    }
    await follow(page, "Phạm Thị Lan · 001160930005");
    assert.equal(await page.inputValue("#query"), "001160930005");
    await shows(page, /No one matches/);
    await search("le thi hoa 1990");
    await inspectBoth(page, "search");
    await shows(page, /Results \(2\)/);
    // A scanner types into the focused box.
    await Promise.all([page.waitForEvent("load"), page.keyboard.type(`${LODGER}\n`)]);
    await shows(page, /Vũ Văn Thử/);
    await page.goBack();
    await shows(page, /Find a person/);
  });

  await t.test("reports a duplicate from the queue, and the centre merges it", async () => {
    await follow(page, "Tasks");
    await follow(page, "Possible duplicates 1");
    await inspectBoth(page, "tasks");
    await follow(page, "Compare the records");
    const comparison = new URL(page.url()).pathname;
    await follow(page, "Report as one person");
    await save({ reason: "Thu thập hai lần" });
    const centre = await cluster.open("centre@central");
    await centre.goto(comparison);
    await inspectBoth(centre, "duplicate");
    await follow(centre, "Merge and keep the other");
    await save({ reason: "Cùng một người" }, centre);
    assert.equal((await cluster.read("person", "get", DOUBLE)).person.pin, WIFE);
    await centre.goto(comparison.replace("/duplicate", ""));
    await shows(centre, /merged into another/);

    await register("duplicate", { pin: LODGER, other_pin: WIFE, reason: "Nghi trùng" });
    await centre.goto(`${new URL(page.url()).pathname}/duplicate`);
    await follow(centre, "They are different people");
    await save({ reason: "Khác giới tính" }, centre);
  });

  await t.test("registers a marriage, a child and their household", async () => {
    await register("marriage", { pin: HUSBAND, other_pin: WIFE, date: "14/02/2016" });
    await register("birth", {
      name: "Trần Bảo Ngọc",
      birth_date: "05/06/2019",
      sex: "Female",
      "father.pin": HUSBAND,
    });
    const child = await page.innerText(".person-header strong");
    await follow(page, "Trần Văn Mẫu");
    await follow(page, "Move to a new address");
    await fill(page, { ...place("Phường Ba Đình"), "place.detail": "12 Ngũ Xã" });
    await fill(page, { "members[0].pin": WIFE, "members[0].relation": "Wife" });
    await inspectBoth(page, "household");
    await save({ consented: true });
    await register("join", { pin: child, other_pin: WIFE, relation: "Child", consented: true });
    await shows(page, /12 Ngũ Xã, Phường Ba Đình[^]*Lê Thị Hòa\s+Wife/);
  });

  await t.test("corrects one item, shows it in the history and answers the request", async () => {
    const request = ["correction", "request", HUSBAND, "--text", "Thiếu <b>nhóm máu</b>"];
    await cluster.banyan("--as", "centre@central", ...request, "--office", "C", "--document", "1");
    await page.goto("/console/tasks/requests");
    await shows(page, /Thiếu <b>nhóm máu<\/b>/);
    await inspectBoth(page, "requests");
    await follow(page, "Reply");
    const reply = page.url();
    await follow(page, "Correct the record first");
    await fill(page, { "change.blood_group": true });
    await follow(page, "Continue");
    await inspectBoth(page, "correction");
    await review({ blood_group: "O", reason: "Bổ sung theo yêu cầu" });
    await inspectBoth(page, "review");
    await follow(page, "Confirm and save");
    await page.reload();
    await inspectBoth(page, "saved");
    await shows(page, /Correction saved/);
    await follow(page, "Open the record");
    await inspectBoth(page, "person");
    await follow(page, "History");
    assert.equal(await page.getByRole("heading", { name: "Correction" }).count(), 1);
    assert.match(await page.innerText(".timeline tbody"), /^Blood group\s+—\s+O$/);
    await inspectBoth(page, "history");
    await page.goto(reply);
    await inspectBoth(page, "reply");
    await save({ upheld: "Upheld", reply: "Đã bổ sung" });
    await shows(page, /Correction requests \(0\)/);
  });

  await t.test("registers and ends residences on a phone", async () => {
    await page.setViewportSize({ width: 375, height: 700 });
    const away = { pin: LODGER, ...place("Phường Ngọc Hà"), until: inDays(400) };
    await register("stay", away);
    await shows(page, /Temporary residence\s+Phường Ngọc Hà/);
    await register("end-stay", { pin: LODGER });
    await register("absence", { ...away, absence: "Moving to another area" });
    await shows(page, /Declared absence\s+Phường Ngọc Hà/);
    await inspect(page, "person-phone");
    await register("end-absence", { pin: LODGER });
    await register("end-residence", { pin: LODGER, how: "Settled abroad" });
    await shows(page, /Settled abroad/);
    assert.doesNotMatch(await page.innerText("main"), /Ngọc Hà/);
  });

  await t.test("records a divorce, a death and the household's new head", async () => {
    await register("divorce", { pin: HUSBAND, other_pin: WIFE, how: "Divorce", date: inDays(-9) });
    await shows(page, /Divorced/);
    await register("death", { pin: HUSBAND, "death.date": inDays(-1) });
    await shows(page, /Deceased/);
    await search(WIFE);
    await follow(page, "New head of household");
    await save({ "members[0].relation": "Child", consented: true });
    await follow(page, "Open the record");
    await shows(page, /Lê Thị Hòa\s+Head/);
  });
});
