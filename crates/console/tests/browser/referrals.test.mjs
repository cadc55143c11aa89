// A ward imports its residents, and the centre decides on the rows that only it may register.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import * as harness from "./harness.mjs";

const { fill, follow, inspect, inspectBoth, inspectPhone, save, shows, startCluster } = harness;

const [HEAD, WIFE, LODGER] = ["040080123451", "042182123452", "042058123453"];
/** Only the head was born in the ward. The child has no PIN, and was born in another commune. */
const LIST = [
  "Họ và tên;Ngày sinh;Giới tính;Số định danh;Quan hệ với chủ hộ;" +
    "birth_registration_province;birth_registration_ward",
  `Lô Văn Tám;20/04/1980;Nam;${HEAD};Chủ hộ;40;16681`,
  `Kha Thị Mơ;21/05/1982;Nữ;${WIFE};Vợ;42;`,
  "Lô Thị Bé;22/06/2019;Nữ;;Con;40;16690",
  `Sầm Văn Ba;23/07/1958;Nam;${LODGER};Chủ hộ;42;`,
].join("\n");
const REASON = "Số định danh của người khác";

/** @type {(page: harness.Page, name: string) => Promise<void>} */
async function look(page, name) {
  await inspectBoth(page, name);
  await follow(page, "Tiếng Việt");
  await inspectPhone(page, name);
  await follow(page, "English");
}

test("referred rows", async (t) => {
  const cluster = await startCluster(t);
  const centre = await cluster.open("centre@central");
  await cluster.banyan(..."pki issue lan --role registrar --area 16681 --dir cluster/pki".split(" "));
  const { BANYAN_CONTEXTS } = cluster.env;
  cluster.env.BANYAN_CONTEXTS = join(cluster.dir, "pki/contexts.toml");
  const ward = await cluster.open("lan");
  Object.assign(cluster.env, { BANYAN_CONTEXTS });

  const count = async () => (await cluster.read("person", "scan")).persons.length;
  /** @type {(step: string, expected: string) => Promise<void>} */
  const press = async (step, expected) => {
    await ward.click(`button[value=${step}]`);
    await ward.locator("#import-result").getByText(expected).first().waitFor();
  };
  /** @type {(text: string) => Promise<void>} */
  const preview = async (text) => {
    await ward.goto("/console/import");
    const file = { name: "list.csv", mimeType: "text/csv", buffer: Buffer.from(text) };
    await ward.setInputFiles("#file", file);
    await fill(ward, { list: "DS-1", local: true });
    await press("preview", "First 4 of 4 rows");
  };
  /** @type {(name: string, step: string) => Promise<void>} */
  const decide = async (name, step) => {
    await centre.goto("/console/referrals");
    await follow(centre, name);
    await follow(centre, step);
  };

  await t.test("the ward registers whom it may, and refers the others", async () => {
    await preview(LIST);
    await shows(ward, /Lô Văn Tám.*Valid[^]*Kha Thị Mơ.*For the centre[^]*Lô Thị Bé.*For the centre/);
    await inspect(ward, "referral-preview");
    await press("import", "Import finished");
    await shows(ward, /1\s+Imported\s+0\s+Already registered\s+0\s+Rejected[^]*to confirm: 3\./);
    await inspect(ward, "referral-import");
    await inspectPhone(ward, "referral-import");
    assert.equal(await count(), 1);

    await follow(ward, "See what the centre decides");
    assert.equal(await ward.getByText("Waiting for the centre").count(), 3);
    await look(ward, "referrals-waiting");
    await follow(ward, "Kha Thị Mơ");
    const actions = await ward.locator("main .actions a").allInnerTexts();
    assert.deepEqual(actions, ["Withdraw the row", "Ask to undo the import"]);
  });

  await t.test("the centre finds them from its start page", async () => {
    await centre.goto("/console/start");
    await look(centre, "referrals-start");
    await follow(centre, "Referred rows 3");
    await shows(centre, /Rows \(3\)/);
  });

  await t.test("the centre confirms the wife and the child", async () => {
    await centre.goto("/console/referrals");
    await look(centre, "referrals-queue");
    await follow(centre, "Kha Thị Mơ");
    await shows(centre, new RegExp(`DS-1/3[^]*${WIFE}[^]*21/05/1982[^]*Lô Văn Tám`));
    await look(centre, "referral");
    await follow(centre, "Confirm and register");
    assert.equal(await centre.locator("[name=distinct]").count(), 0);
    await look(centre, "referral-confirm");
    await follow(centre, "Continue");
    await shows(centre, /Check your answers/);
    await look(centre, "referral-review");
    assert.equal(await count(), 1);
    await follow(centre, "Confirm and save");
    await shows(centre, /The change was saved[^]*Rows \(2\)/);

    await decide("Lô Thị Bé", "Confirm and register");
    await save(centre);
    assert.equal(await count(), 3);
  });

  await t.test("the centre declines the lodger, and must say why", async () => {
    await decide("Sầm Văn Ba", "Decline the row");
    await follow(centre, "Continue");
    assert.match(await centre.innerText("main [role=alert]"), /Reason/i);
    await look(centre, "referral-decline");
    await save(centre, { reason: REASON });
    await shows(centre, /No rows are waiting for the centre/);
    assert.equal(await count(), 3);
  });

  await t.test("the ward sees each outcome, and the household", async () => {
    await ward.goto("/console/referrals");
    await shows(ward, new RegExp(`Kha Thị Mơ.*${WIFE}.*Confirmed`));
    await shows(ward, /Lô Thị Bé.*040319\d{6}.*Confirmed/);
    await shows(ward, new RegExp(`Sầm Văn Ba.*Declined ${REASON}`));
    await look(ward, "referrals-decided");
    await follow(ward, "Kha Thị Mơ");
    await follow(ward, "Open the record");
    assert.equal(await ward.innerText("h1"), "Kha Thị Mơ");
    await shows(ward, /Lô Văn Tám[^]*Lô Thị Bé/);
    await inspectBoth(ward, "referral-record");
    const { members } = (await cluster.read("residence", "get", HEAD)).residence.household;
    assert.equal(members.length, 3);
    assert.ok(members.some(({ pin }) => pin === WIFE));
  });

  await t.test("the review of an undo says that confirmed records stay", async () => {
    const [{ id }] = (await cluster.api("imports/list", {})).imports;
    await ward.goto(`/console/import/${id}/undo`);
    await fill(ward, { reason: "Nhầm tệp", "document.number": "QĐ-1" });
    await follow(ward, "Continue");
    await shows(ward, /withdrawn at once: 1[^]*the centre has confirmed: 2\. This does not void/);
  });

  await t.test("the declined row returns only when corrected, and is withdrawn", async () => {
    await preview(LIST);
    await press("import", "Import finished");
    await shows(ward, /0\s+Imported\s+3\s+Already registered\s+1\s+Rejected[^]*has declined this row/);
    await preview(LIST.replace("23/07", "24/07"));
    await press("import", "Import finished");
    await follow(ward, "See what the centre decides");
    await shows(ward, /Sầm Văn Ba\s+24\/07\/1958.*Waiting for the centre/);
    await follow(ward, "Sầm Văn Ba");
    await follow(ward, "Withdraw the row");
    await look(ward, "referral-withdraw");
    await save(ward);
    assert.doesNotMatch(await ward.innerText("main"), /Sầm Văn Ba/);
    await centre.goto("/console/referrals");
    await shows(centre, /No rows are waiting for the centre/);
    assert.equal(await count(), 3);
  });

  await t.test("an import that only referred rows is undone from one of them", async () => {
    await preview(LIST.replace("23/07", "25/07"));
    await press("import", "Import finished");
    await follow(ward, "See what the centre decides");
    await follow(ward, "Sầm Văn Ba");
    await follow(ward, "Ask to undo the import");
    await save(ward, { reason: "Nhầm tệp", "document.number": "QĐ-2" });
    assert.equal(await ward.innerText("h1"), "Referred rows");
    assert.doesNotMatch(await ward.innerText("main"), /Sầm Văn Ba/);
  });

  await t.test("a namesake who was registered meanwhile must be told apart", async () => {
    await preview(LIST);
    await press("import", "Import finished");
    const namesake =
      "form_number;office;full_name;birth_date;sex;birth_registration_province;" +
      "permanent_province;permanent_ward\nDC-1;CA.40;Sầm Văn Ba;23/07/1958;male;42;40;16681";
    await writeFile(join(cluster.scratch, "namesake.csv"), namesake);
    await cluster.banyan("--as", "centre@central", "import", "namesake.csv");
    await decide("Sầm Văn Ba", "Confirm and register");
    await follow(centre, "Continue");
    assert.match(await centre.innerText("main [role=alert]"), /somebody else, tick the box/);
    await look(centre, "referral-namesake");
    await save(centre, { distinct: true });
    await shows(centre, /No rows are waiting for the centre/);
    assert.equal(await count(), 5);
  });
});
