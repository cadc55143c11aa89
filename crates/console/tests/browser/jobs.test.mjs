// Kinship, short stays, ID numbers and the ways to undo a mistake, on imported records.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import {
  fill, follow, inspect, inspectBoth, inspectPhone, shows, startCluster,
} from "./harness.mjs";

const [MAN, WOMAN, DOUBLE, ELDER] = ["001088930001", "001190930002", "001190930003", "001060930004"];
const [CHILD, ORPHAN, GUEST] = ["001224930005", "001323930006", "040085930007"];
const FORMS = [
  "Số phiếu;Đơn vị;Họ và tên;Ngày sinh;Giới tính;Số định danh;Mã tỉnh khai sinh;" +
    "permanent_province;permanent_ward",
  ...[
    `Trần Văn Mẫu;09/03/1988;Nam;${MAN}`,
    `Lê Thị Hòa;21/11/1990;Nữ;${WOMAN}`,
    `Lê Thị Hòa;21/11/1990;Nữ;${DOUBLE}`,
    `Vũ Văn Thử;02/02/1960;Nam;${ELDER}`,
    `Trần Văn Bé;01/02/2024;Nam;${CHILD}`,
    `Đỗ Thị Na;01/02/2023;Nữ;${ORPHAN}`,
    "Ngô Văn Chờ;05/05/1975;Nam;",
  ].map((row, at) => `DC-${at};CA.01;${row};01;01;00001`),
  `DC-9;CA.40;Hồ Văn Khách;04/04/1985;Nam;${GUEST};40;40;16681`,
].join("\n");

/** @type {(days: number) => string} */
const inDays = (days) =>
  new Date(Date.now() + days * 864e5).toLocaleDateString("en-GB", { timeZone: "Asia/Ho_Chi_Minh" });

test("the counter's less frequent jobs", async (t) => {
  const cluster = await startCluster(t);
  await writeFile(join(cluster.scratch, "forms.csv"), FORMS);
  await cluster.banyan("--as", "centre@central", "import", "forms.csv", "--pin-later");
  await cluster.banyan("pki", "issue", "lan@ward", "--area", "00097", "--dir", "cluster/pki");
  cluster.env.BANYAN_CONTEXTS = join(cluster.dir, "pki", "contexts.toml");
  const ward = await cluster.open("lan@ward");
  const province = await cluster.open("registrar@central");
  const centre = await cluster.open("centre@central");
  const [reason, date] = ["Theo kết quả xác minh", inDays(0)];
  let documents = 0;

  const record = async (page, query) => {
    await page.goto("/console/counter");
    await fill(page, { query });
    await follow(page, "Search");
  };
  const link = (page, job) => page.locator(`main a[href^="/console/counter/${job}?"]`);
  /** Saves the open form. A reload must show the same result, although the record has changed. */
  const finish = async (page, job, values) => {
    await fill(page, { ...values, "document.number": `${++documents}/2026` });
    await inspect(page, job);
    await follow(page, "Continue");
    await shows(page, /Check your answers/);
    if (job === "short-stay") await shows(page, /after the legal deadline/);
    if (["void", "part", "short-stay"].includes(job)) await inspectBoth(page, `${job}-review`);
    await follow(page, "Confirm and save");
    const result = await page.innerText(".panel");
    await page.reload();
    assert.equal(await page.innerText(".panel"), result);
  };
  const fromRecord = async (page, pin, job, values = {}) => {
    await record(page, pin);
    await page.goto(await link(page, job).first().getAttribute("href"));
    await finish(page, job, values);
  };
  const fromMenu = async (page, job, pin) => {
    await page.goto(`/console/counter/${job}`);
    if (!pin) return;
    await fill(page, { pin });
    await follow(page, "Continue");
  };
  const state = async (pin) => JSON.stringify(await cluster.read("person", "get", pin));

  await t.test("a record offers what fits", async () => {
    await ward.goto("/console/counter");
    await inspectBoth(ward, "menu");
    await record(ward, CHILD);
    assert.equal(await link(ward, "marriage").count(), 0);
    assert.match(await ward.innerText(".common-jobs"), /Death registration/);
    await ward.click(".record-actions summary");
    assert.match(await ward.innerText(".grave"), /Request to void/);
    await inspectBoth(ward, "actions");
    await fromMenu(ward, "end-adoption", "12");
    await shows(ward, /12 digits/);
    await inspectPhone(ward, "whose");
    await fromMenu(ward, "end-adoption", GUEST);
    await shows(ward, /another area/);
    await fromMenu(ward, "end-adoption", MAN);
    await shows(ward, /no current adoption/);
  });

  await t.test("a link is made from one side and ended from the other", async () => {
    await fromRecord(ward, CHILD, "parentage", { other_pin: MAN });
    await fromRecord(ward, MAN, "end-parentage", { date });
    await fromRecord(ward, ELDER, "guardianship", { pin: ORPHAN });
    await fromRecord(ward, ORPHAN, "end-guardianship", { date });
    await fromRecord(ward, ORPHAN, "adoption", { other_pin: MAN, parents_consent: true });
    await fromRecord(ward, MAN, "end-adoption", { how: "Termination", date });
  });

  await t.test("people without a record", async () => {
    const foreigner = { name: "Jean Exemple", nationality: "France" };
    await fromRecord(province, CHILD, "foreign-parent", { ...foreigner, sex: "Father" });
    await fromRecord(province, MAN, "foreign-marriage", { ...foreigner, name: "Anne Exemple" });
    assert.match(await state(MAN), /Anne/);
    await fromRecord(province, MAN, "end-named-marriage", { how: "Divorce", date });
    await fromMenu(ward, "unidentified-death");
    const body = { sex: "Male", birth_year: "1970", date, description: "Sẹo ở tay trái" };
    await finish(ward, "unidentified-death", body);
  });

  await t.test("a short stay of a guest from another province", async () => {
    await fromMenu(ward, "short-stay");
    await fill(ward, { pin: GUEST, arrived_ms: "hôm qua", until: inDays(3), reason });
    await follow(ward, "Continue");
    await shows(ward, /Enter a real date and a time/);
    await inspectPhone(ward, "short-stay");
    await finish(ward, "short-stay", { arrived_ms: `${inDays(-2)} 9h30`, "place.detail": "Số 5" });
    await shows(ward, /Hồ Văn Khách[^]*after the legal deadline/);
    await fromMenu(ward, "amend-short-stay", GUEST);
    await finish(ward, "amend-short-stay", { until: inDays(5), reason });
    await fromMenu(ward, "withdraw-short-stay", GUEST);
    await shows(ward, new RegExp(`until ${inDays(5)}`));
    await finish(ward, "withdraw-short-stay", { reason });
    await fromMenu(ward, "amend-short-stay", GUEST);
    await shows(ward, /no short stay/);
  });

  await t.test("a host reports two guests, one of whom has only a passport", async () => {
    await fromMenu(ward, "short-stay");
    await fill(ward, { "host.name": "Nhà nghỉ Hoa Sữa", pin: GUEST, until: inDays(2), reason });
    await follow(ward, "Add a guest who has only a passport");
    await fill(ward, {
      "guests[1].passport.number": "19AB12345",
      "guests[1].passport.country": "France",
      "guests[1].passport.name": "Camille Roux",
    });
    await follow(ward, "Continue");
    await shows(ward, /Check your answers[^]*Hồ Văn Khách[^]*Camille Roux/);
    await inspectBoth(ward, "guests-review");
    await follow(ward, "Confirm and save");
    const stay = await ward.innerText("tbody tr:last-child td:last-child");
    await follow(ward, "Next notice from this host");
    assert.equal(await ward.inputValue('[name="host.name"]'), "Nhà nghỉ Hoa Sữa");
    await ward.goto(`/console/counter/withdraw-short-stay?stay=${stay}`);
    await fill(ward, { reason });
    await follow(ward, "Continue");
    await shows(ward, /Check your answers[^]*Camille Roux/);
  });

  await t.test("a ward refers a wrong death, and the province annuls it", async () => {
    await fromRecord(ward, ELDER, "death", { "death.date": date });
    await follow(ward, "Open the record");
    await follow(ward, "Annulment of a death");
    await inspectBoth(ward, "referral");
    await follow(ward, "Record a request");
    await fill(ward, { text: "Khai tử nhầm người", "document.number": "DN-1" });
    await follow(ward, "Continue");
    await follow(ward, "Confirm and save");
    await province.goto("/console/tasks/requests");
    await shows(province, /Vũ Văn Thử/);
    await fromRecord(province, ELDER, "annul-death", { reason });
    assert.match(await state(ELDER), /"alive"/);
  });

  await t.test("a merge is undone, and a record voided", async () => {
    await fromRecord(ward, WOMAN, "duplicate", { other_pin: DOUBLE, reason });
    const versions = [];
    for (const pin of [WOMAN, DOUBLE]) versions.push((await state(pin)).match(/"version":(\d+)/)[1]);
    await cluster.banyan(
      "--as", "reviewer@central", "duplicate", "merge", WOMAN, DOUBLE, "--document", "G-1",
      "--expected-version", versions[0], "--other-version", versions[1], "--reason", reason,
      "--office", "C06",
    );
    await fromRecord(centre, WOMAN, "part", { reason });
    await fromRecord(ward, DOUBLE, "request-void", { reason });
    await fromRecord(ward, DOUBLE, "withdraw-void", { reason });
    await fromRecord(ward, DOUBLE, "request-void", { reason: "Phiếu nhập hai lần" });
    await fromMenu(centre, "void", DOUBLE);
    await shows(centre, /lan@ward[^]*Phiếu nhập hai lần/);
    await finish(centre, "void", { reason });
    assert.match(await state(DOUBLE), /"voided"/);
    assert.match(await state(WOMAN), /"alive"/);
  });

  await t.test("officers and earlier cards", async () => {
    await fromRecord(centre, ELDER, "name-officer", { principal: "thu@ward", reason });
    await fromRecord(centre, ELDER, "end-officer", { reason });
    const card = { "existing.issued": "05/05/2021" };
    await fromRecord(centre, MAN, "earlier-card", card);
    await fromMenu(centre, "remove-earlier-card");
    await finish(centre, "remove-earlier-card", { ...card, pin: MAN, reason });
  });

  await t.test("a first ID number, and a new one after a corrected birth year", async () => {
    await cluster.banyan(
      "--as", "lan@ward", "person", "correct", MAN, "--birth-date", "1987-03-09",
      "--expected-version", (await state(MAN)).match(/"version":(\d+)/)[1],
      "--reason", reason, "--document", "DC02-1", "--office", "CA.01",
    );
    await record(ward, MAN);
    await shows(ward, /centre’s list for a new number/);
    for (const [page, job, values, pin] of [
      [ward, "allot-pin", {}, /001075\d{6}/],
      [centre, "replace-pin", { reason }, /001087\d{6}/],
    ]) {
      await page.goto("/console/tasks?queue=pins");
      await page.goto(await link(page, job).first().getAttribute("href"));
      await finish(page, job, values);
      await shows(page, pin);
    }
  });
});
