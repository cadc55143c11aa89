// Taking back events and correcting their dates from a history, and withdrawing a reform.

import assert from "node:assert/strict";
import { copyFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { fill, follow, inspectBoth, shows, startCluster } from "./harness.mjs";

const FAMILIES = new URL("../../../import/tests/office/family.csv", import.meta.url);
const [HEAD, WIFE, SON, SINGLE] = ["040060700201", "040162700202", "040090700203", "040058700207"];

test("mistakes are taken back", async (t) => {
  const cluster = await startCluster(t);
  await copyFile(FAMILIES, join(cluster.scratch, "forms.csv"));
  await cluster.banyan("--as", "centre@central", "import", "forms.csv");
  await cluster.banyan("pki", "issue", "lan@ward", "--area", "16681", "--dir", "cluster/pki");
  cluster.env.BANYAN_CONTEXTS = join(cluster.dir, "pki", "contexts.toml");
  const ward = await cluster.open("lan@ward");
  const centre = await cluster.open("centre@central");

  const enter = (who, line) =>
    cluster.banyan("--as", who, ...line.split(" "), "--office", "C06", "--document", "D1");
  const person = async (pin) => (await cluster.read("person", "get", pin)).person;
  const open = async (page, pin, tab = "") =>
    page.goto(`/console/persons/${(await person(pin)).person_id}${tab}`);
  /** Opens a form for the latest event that offers it. */
  const amend = async (page, action) =>
    page.goto(await page.locator(`a[href*="/revert/"][href$=${action}]`).first().getAttribute("href"));
  const review = async (page, values = {}) => {
    await fill(page, { ...values, reason: "Theo kết quả xác minh", "document.number": "QĐ-1" });
    await follow(page, "Continue");
  };
  const save = async (page, result) => {
    await follow(page, "Confirm and save");
    await page.reload();
    await shows(page, result);
  };

  await t.test("a ward takes back a move", async () => {
    const { residence } = await person(SON);
    await enter("lan@ward", `household join ${SON} ${SINGLE} --relation child --consented`);
    await open(ward, SON, "/history");
    await amend(ward, "error");
    await inspectBoth(ward, "form");
    await review(ward);
    await shows(ward, /Members: 3 → 4/);
    await save(ward, /Correction of a mistake/);
    assert.deepEqual((await person(SON)).residence, residence);
    await open(ward, SON, "/history");
    await shows(ward, /was entered in error[^]*Taken back/);
    assert.equal(await ward.locator('a[href*="/revert/"]').count(), 0);
    await inspectBoth(ward, "history");
  });

  await t.test("a ward asks for another date of death, and the centre confirms", async () => {
    await enter("lan@ward", `death register ${HEAD} --date 2025-01-10`);
    await open(ward, HEAD, "/history");
    await amend(ward, "date");
    await review(ward, { date: "02/01/2025" });
    await save(ward, /until another officer confirms/);
    for (const path of ["", "/history"]) {
      await open(ward, HEAD, path);
      assert.equal(await ward.locator('a[href*="/revert/"]:not([href$=decline])').count(), 0);
    }
    await ward.goto("/console/tasks?queue=tasks");
    await shows(ward, /Waiting for another officer or a higher office/);
    await open(centre, HEAD);
    await shows(centre, /Theo kết quả xác minh[^]*is 02\/01\/2025/);
    await inspectBoth(centre, "request");
    await centre.goto("/console/tasks?queue=tasks");
    await follow(centre, "Review and confirm");
    await review(centre);
    await shows(centre, /Mai Thị Bính[^]*10\/01\/2025.* → .*02\/01\/2025/);
    await inspectBoth(centre, "review");
    await save(centre, /Correction of a mistake/);
    assert.equal((await person(HEAD)).death.date, "2025-01-02");
  });

  await t.test("the history leads to the later event that is in the way", async () => {
    const dates = "--date 2026-02-03 --issued 2026-02-03";
    await enter("lan@ward", `marriage register ${WIFE} ${SINGLE} ${dates}`);
    await open(centre, HEAD, "/history");
    await centre.getByText("Why this cannot be taken back").first().click();
    await shows(centre, /A later entry depends[^]*The entry: Marriage/);
    await follow(centre, "Open that entry");
    await shows(centre, /Mai Thị Bính[^]*Marriage/);
  });

  await t.test("a reinstatement is declined, and then confirmed", async () => {
    await enter("lan@ward", `person void ${SON} --reason unknown`);
    await enter("centre@central", `person void ${SON} --reason unknown --approve`);
    for (const [answer, status] of [["decline", "voided"], ["reinstate", "alive"]]) {
      await open(ward, SON);
      await follow(ward, "Reinstate the record");
      await review(ward);
      await save(ward, /until another officer confirms/);
      await centre.goto("/console/tasks?queue=tasks");
      await amend(centre, answer);
      await review(centre);
      await save(centre, /Cao Văn Đinh/);
      assert.equal((await person(SON)).life_status, status);
    }
  });

  await t.test("a ward asks to take back the death of another ward's resident", async () => {
    await cluster.banyan("pki", "issue", "hai@ward", "--area", "16690", "--dir", "cluster/pki");
    await enter("hai@ward", "death register 040085700205 --date 2026-03-04 --place 16690");
    const other = await cluster.open("hai@ward");
    for (const button of ["Correct the document’s number", "Entered in error"]) {
      await other.goto("/console/start");
      await follow(other, button);
      await review(other);
      await shows(other, /Check your answers[^]*Tạ Văn Kỷ[^]*Death registration/);
    }
    await save(other, /until another officer confirms/);
  });

  await t.test("a corrected relation or document number answers a citizen's request", async () => {
    await enter("lan@ward", `household join ${SON} ${SINGLE} --relation child --consented`);
    const corrections = [
      [SON, "correct", "--relation sibling --expected-version", /Relation to the head: /],
      [SINGLE, "correct-document", "1", /right document for version 1/],
    ];
    for (const [pin, command, rest, shown] of corrections) {
      const { person_id: id, version } = await person(pin);
      await ward.goto(`/console/counter/request-correction?person=${id}`);
      await fill(ward, { text: "Ghi nhầm", "document.number": "DN-1" });
      await follow(ward, "Continue");
      await follow(ward, "Confirm and save");
      const flags = command === "correct" ? `${rest} ${version}` : rest;
      await enter("centre@central", `person ${command} ${pin} ${flags} --reason typo`);
      await ward.goto(`/console/tasks/requests/${id}/1`);
      await shows(ward, /Corrections since this request/);
      await shows(ward, shown);
    }
    await open(ward, SINGLE, "/history");
    await shows(ward, /Number corrected to D1 in version/);
  });

  await t.test("a reform is withdrawn", async () => {
    const since = new Date(Date.now() + 300 * 864e5).toISOString().slice(0, 10);
    await enter("centre@central", `unit rename 16681 Nhầm --since ${since}`);
    await centre.goto("/console/admin/units");
    await follow(centre, "Withdraw the reform");
    await review(centre);
    await save(centre, /Nhầm[^]*Withdrawn/);
  });
});
