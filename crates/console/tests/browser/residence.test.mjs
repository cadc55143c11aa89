// A residence officer's day in Phường Ba Đình, on families imported before the reform of July 2025.

import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { inflateRawSync } from "node:zlib";

import { fill, follow, inspect, inspectBoth, inspectPhone, shows } from "./harness.mjs";
import { startCluster } from "./harness.mjs";
import { print } from "./paper.mjs";

const [FATHER, MOTHER, SON, BRIDE, LANDLADY, TENANT, PARTNER, GUEST] = [
  "070", "172", "095", "197", "160", "090", "192", "085",
].map((born, at) => `040${born}94000${at}`);
// Trúc Bạch (00004) and Quán Thánh (00013) both became part of Ba Đình.
const [HOME, NEARBY, VINH] = ["01;00004;Số 12 phố Châu Long", "01;00013;8 Đặng Dung", "40;16681;3 Lê Lợi"];
const FORMS = [
  "Số phiếu;Đơn vị;Họ và tên;Ngày sinh;Giới tính;Số định danh;Số hộ khẩu;Quan hệ với chủ hộ;Họ tên mẹ;" +
    "mother_pin;permanent_province;permanent_ward;permanent_detail;Mã tỉnh khai sinh;ethnicity",
  ...[
    `Tô Văn Hùng;09/03/1970;Nam;${FATHER};H06;Chủ hộ;;;${HOME}`,
    `Lâm Thị Hòa;21/11/1972;Nữ;${MOTHER};H06;Vợ;;;${HOME}`,
    `Tô Văn Sơn;01/06/1995;Nam;${SON};H06;Con;Lâm Thị Hòa;${MOTHER};${HOME}`,
    `Bùi Thị Ngọc;08/07/1997;Nữ;${BRIDE};H21;Chủ hộ;;;01;00013;40 Quán Thánh`,
    `Đỗ Thị Sen;05/05/1960;Nữ;${LANDLADY};H22;Chủ hộ;;;${NEARBY}`,
    `Vũ Văn Thử;02/02/1990;Nam;${TENANT};H3;Chủ hộ;;;${VINH}`,
    `Hà Thị Na;03/03/1992;Nữ;${PARTNER};H3;Vợ;;;${VINH}`,
    `Hồ Văn Khách;04/04/1985;Nam;${GUEST};H4;Chủ hộ;;;40;16681;9 Lê Lợi`,
  ].map((row, at) => `DC-${at};CA.40;${row};40;Thái`),
].join("\n");

/** @type {(days: number) => string} The date in Viet Nam, some days from now. */
const inDays = (days) =>
  new Date(Date.now() + days * 864e5).toLocaleDateString("en-GB", { timeZone: "Asia/Ho_Chi_Minh" });

test("a residence officer's day", async (t) => {
  const cluster = await startCluster(t, { reformed: false });
  const centre = (line) => cluster.banyan("--as", "centre@central", ...line.split(" "));
  await writeFile(join(cluster.scratch, "forms.csv"), FORMS);
  await centre("import forms.csv");
  await centre("unit reform builtin:2025-07 --since 2025-07-01 --office C06 --document NQ-2025");
  await cluster.banyan(..."pki issue lan --role registrar --area 00004 --dir cluster/pki".split(" "));
  const { BANYAN_CONTEXTS } = cluster.env;
  cluster.env.BANYAN_CONTEXTS = join(cluster.dir, "pki/contexts.toml");
  const ward = await cluster.open("lan");
  Object.assign(cluster.env, { BANYAN_CONTEXTS });

  let documents = 0;
  const paper = () => ({ "document.number": `CT-${++documents}` });
  const idOf = async (pin) => (await cluster.read("person", "get", pin)).person.person_id;
  const open = async (form, pin) => ward.goto(`/console/counter/${form}?person=${await idOf(pin)}`);
  const review = async (values) => {
    await fill(ward, { ...paper(), ...values });
    await follow(ward, "Continue");
  };
  const value = (name) => ward.inputValue(`[name="${name}"]`);
  const search = async (query) => {
    await ward.goto("/console/counter");
    await fill(ward, { query });
    await follow(ward, "Search");
  };
  const listed = () => ward.locator(".report-list td:nth-child(3)").allTextContents();
  const ending = { term: "Ending within 30 days", stays_on: inDays(20) };
  const list = async (name, filter = {}) => {
    await ward.goto(`/console/lists/${name}`);
    await fill(ward, filter);
    await follow(ward, "Show");
    return listed();
  };
  // Also at the size of a phone, in Vietnamese, whose words are longer.
  const inspectAll = async (name) => {
    for (const next of ["vi", "en"]) {
      await inspect(ward, name);
      await inspectPhone(ward, name);
      await ward.click("#language");
      await ward.locator(`html[lang=${next}]`).waitFor();
    }
    await ward.waitForLoadState();
  };

  await t.test("finds a household by its number and by words of its address", async () => {
    assert.deepEqual(await list("residents", { household: "h6" }), [FATHER, MOTHER, SON]);
    await inspectBoth(ward, "household-by-number");
    assert.deepEqual(await list("residents", { household: "H22" }), [LANDLADY]);
    await search("12 chau long");
    await shows(ward, /Tô Văn Hùng.*Châu Long, Phường Ba Đình/);
    assert.doesNotMatch(await ward.innerText("main"), /Đỗ Thị Sen/);
    await inspectBoth(ward, "household-by-address");
  });

  await t.test("offers to correct the head whom a form names", async () => {
    await ward.goto(`/console/persons/${await idOf(MOTHER)}/correct`);
    await fill(ward, { "change.household": true });
    await follow(ward, "Continue");
    assert.equal(await value("household.head.name"), "Tô Văn Hùng");
    await inspectBoth(ward, "head-form");
  });

  await t.test("a move within the ward keeps the number, and is told once", async () => {
    await open("household", FATHER);
    await fill(ward, { "place.detail": "51 Hàng Bún", consented: true });
    await inspectBoth(ward, "move-form");
    await review();
    await shows(ward, /Its number is H06/);
    const text = await ward.innerText("main");
    assert.doesNotMatch(text, /Member’s ID number/);
    assert.equal(text.match(/Permanent residence:/g).length, 1);
    assert.match(text, /The whole household moves to this address/);
    assert.doesNotMatch(text, /A new household|No members remain/);
    await inspectAll("move-review");
    await follow(ward, "Confirm and save");
    await inspectBoth(ward, "move-saved");
    assert.deepEqual(await list("residents", { household: "H06" }), [FATHER, MOTHER, SON]);
    await shows(ward, /51 Hàng Bún/);
  });

  await t.test("a bride joins, and the review names the head and the relation", async () => {
    await open("join", BRIDE);
    await review({ other_pin: SON, relation: "Wife", consented: true });
    await shows(ward, /household of Tô Văn Hùng[^]*Bùi Thị Ngọc.*Member of the household/);
    await follow(ward, "Change answers");
    await shows(ward, /The head of this household is Tô Văn Hùng/);
    await inspectBoth(ward, "join-form");
    await review({ relation: "Daughter-in-law" });
    await inspectBoth(ward, "join-review");
    await follow(ward, "Confirm and save");
    await follow(ward, "Open the record");
    await shows(ward, /Lâm Thị Hòa\s+Wife[^]*Bùi Thị Ngọc\s+Daughter-in-law/);
    await inspectBoth(ward, "record");
    await open("household", FATHER);
    assert.equal(await value("members[2].relation"), "con dâu");
    await open("head", MOTHER);
    assert.deepEqual([await value("members[0].relation"), await value("members[1].relation")], ["chồng", "4"]);
  });

  await t.test("corrects a mistyped house number for the whole household", async () => {
    await search(FATHER);
    await ward.locator("a[href$='/correct']").first().click();
    await ward.waitForURL(/correct/);
    await inspectBoth(ward, "street-choose");
    await fill(ward, { "change.street": true });
    await follow(ward, "Continue");
    await inspectBoth(ward, "street-form");
    await review({ street: "15 Hàng Bún", reason: "Nhập nhầm số nhà" });
    assert.equal((await ward.innerText("main")).match(/Permanent residence:/g).length, 1);
    await inspectBoth(ward, "street-review");
    await follow(ward, "Confirm and save");
    assert.equal((await list("residents", { household: "H06" })).length, 4);
    assert.equal((await ward.innerText("main")).match(/15 Hàng Bún/g).length, 4);
  });

  await t.test("corrects a member's relation to the head", async () => {
    await ward.goto(`/console/persons/${await idOf(BRIDE)}/correct`);
    await fill(ward, { "change.relation": true });
    await follow(ward, "Continue");
    assert.equal(await value("relation"), "con dâu");
    await shows(ward, /The head of this household is Tô Văn Hùng/);
    await inspectBoth(ward, "relation-form");
    await review({ relation: "Stepchild", reason: "Nhập nhầm quan hệ" });
    await shows(ward, /Check your answers[^]*Stepchild/);
    await inspectBoth(ward, "relation-review");
  });

  await t.test("registers a tenant family with its host", async () => {
    await ward.goto("/console/counter/stay");
    await follow(ward, "Add a member");
    const host = { "host.name": "Đỗ Thị Sen", "host.pin": LANDLADY, "place.detail": "8 Đặng Dung" };
    await fill(ward, { pin: TENANT, "members[0].pin": PARTNER, ...host, until: inDays(40) });
    await inspectBoth(ward, "stay-form");
    await review();
    await inspectAll("stay-review");
    await follow(ward, "Confirm and save");
    await inspectBoth(ward, "stay-saved");
    await centre(`move confirm ${TENANT} --number 1 --office C06 --document XN-1`);
  });

  await t.test("reads, prints and exports the register", async () => {
    assert.deepEqual(await list("temporary"), [TENANT, PARTNER]);
    await shows(ward, RegExp(`8 Đặng Dung, Phường Ba Đình.*${inDays(40)}.*Đỗ Thị Sen`));
    await inspectAll("register");
    assert.deepEqual(await list("temporary", { term: "Lapsed" }), []);
    assert.deepEqual(await list("temporary", ending), [TENANT, PARTNER]);
    await follow(ward, "Show all for printing");
    await ward.emulateMedia({ media: "print" });
    assert.deepEqual(await listed(), [TENANT, PARTNER]);
    await inspect(ward, "register-printout");
    await ward.emulateMedia({ media: null });

    await ward.click("#language");
    await ward.locator("html[lang=vi]").waitFor();
    await ward.waitForLoadState();
    const heads = (await ward.locator(".report-list th").allTextContents()).slice(1);
    const button = ward.getByRole("button", { name: "Excel" });
    const [file] = await Promise.all([ward.waitForEvent("download"), button.click()]);
    await ward.click("#language");
    await ward.locator("html[lang=en]").waitFor();
    const workbook = unzip(await readFile(await file.path()));
    for (const cell of [...heads, PARTNER, "Đỗ Thị Sen"]) assert.ok(workbook.includes(cell), cell);
  });

  await t.test("renews the family's stay, and later ends it", async () => {
    await ward.goto("/console/counter/stay");
    await fill(ward, { pin: TENANT });
    await follow(ward, "Fill in from the current stay, to renew it");
    await inspectBoth(ward, "renew-form");
    await review({ until: inDays(200) });
    await shows(ward, /Đỗ Thị Sen[^]*Vũ Văn Thử[^]*Hà Thị Na/);
    assert.doesNotMatch(await ward.innerText("main"), /Added to the office’s tasks/);
    await inspectBoth(ward, "renew-review");
    await follow(ward, "Confirm and save");
    assert.deepEqual(await list("temporary", ending), []);
    assert.deepEqual(await list("temporary", { stays_on: inDays(100) }), [TENANT, PARTNER]);

    await search(TENANT);
    await inspectBoth(ward, "tenant-record");
    assert.match((await print(ward, "residence")).text, /Đặng Dung/);

    await ward.goto("/console/counter/end-stay");
    await review({ pin: TENANT });
    await shows(ward, /Who else leaves[^]*Hà Thị Na/);
    await inspectBoth(ward, "end-stay-form");
    await follow(ward, "Continue");
    await inspectBoth(ward, "end-stay-review");
    await follow(ward, "Confirm and save");
    assert.deepEqual(await list("temporary"), []);
  });

  await t.test("renews a lapsed stay from its task, with its street", async () => {
    const iso = (days) => inDays(days).split("/").reverse().join("-");
    const stay = `stay register ${GUEST} --place 00004:Số7 --from ${iso(-90)} --until ${iso(-5)}`;
    await centre(`${stay} --office C06 --document TT-1`);
    await ward.goto("/console/tasks");
    await ward.locator(`button[value="${GUEST}"][formaction$="/stay"]`).click();
    assert.equal(await value("place.detail"), "Số7");
  });

  await t.test("takes a notice of two guests, one with only a passport", async () => {
    await ward.goto("/console/counter/short-stay");
    const host = { "host.name": "Nhà nghỉ Hoa Sữa", "place.detail": "2 Ngũ Xã" };
    await fill(ward, { ...host, pin: GUEST, until: inDays(2), reason: "Du lịch" });
    await follow(ward, "Add a guest who has only a passport");
    await fill(ward, {
      "guests[1].passport.number": "19AB12345",
      "guests[1].passport.country": "France",
      "guests[1].passport.name": "Camille Roux",
    });
    await inspectBoth(ward, "guests-form");
    await follow(ward, "Continue");
    await shows(ward, /Check your answers[^]*Hồ Văn Khách[^]*Camille Roux/);
    await inspectBoth(ward, "guests-review");
    await follow(ward, "Confirm and save");
    await inspectBoth(ward, "guests-saved");
    assert.match((await list("short-stays")).join(), RegExp(`${GUEST},Passport 19AB12345`));
    await inspectBoth(ward, "guests-list");
  });

  await t.test("issues a residence paper with the number and the members", async () => {
    await search(BRIDE);
    const { text } = await print(ward, "residence");
    for (const part of [/15 Hàng Bún, Phường Ba Đình/, /H06/, /Tô Văn Hùng/, /Con dâu/]) {
      assert.match(text, part);
    }
  });

  await t.test("a birth takes the mother's ethnic group, and queries an old date", async () => {
    await ward.goto("/console/counter/birth");
    await review({ name: "Tô Bảo An", sex: "Female", birth_date: inDays(-370), "mother.pin": BRIDE });
    await shows(ward, /Thái[^]*at least a year ago[^]*Native place.*is empty/);
  });
});

/** @type {(zip: Buffer) => string} The text of all files of a workbook. */
function unzip(zip) {
  const end = zip.lastIndexOf("PK\x05\x06");
  let text = "";
  for (let at = zip.readUInt32LE(end + 16); zip.readUInt32LE(at) === 0x02014b50; ) {
    const header = zip.readUInt32LE(at + 42);
    const start = header + 30 + zip.readUInt16LE(header + 26) + zip.readUInt16LE(header + 28);
    const data = zip.subarray(start, start + zip.readUInt32LE(at + 20));
    text += zip.readUInt16LE(at + 10) ? inflateRawSync(data) : data;
    at += 46 + zip.readUInt16LE(at + 28) + zip.readUInt16LE(at + 30) + zip.readUInt16LE(at + 32);
  }
  return text;
}
