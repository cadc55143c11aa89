// Lists and reports of a ward, a province and the centre, and the auditor's view of that work.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";

import {
  fill, follow, inspectBoth, inspectPhone, shows, showsSoon, startCluster,
} from "./harness.mjs";

/** @type {(page: import("playwright-core").Page, name?: string) => Promise<string>} */
async function download(page, name = "Download CSV") {
  const button = page.getByRole("button", { name });
  const [file] = await Promise.all([page.waitForEvent("download"), button.click()]);
  return readFile(await file.path(), "utf8");
}

/** @type {(days: number) => string} The date in Viet Nam, some days from now. */
const day = (days) => new Date(Date.now() + (days * 24 + 7) * 3_600_000).toISOString().slice(0, 10);

test("offices list, print and download, and an auditor sees it", async (t) => {
  const cluster = await startCluster(t, { persons: 1200 });
  const centre = (line) => cluster.banyan("--as", "centre@central", ...line.split(" "));
  let papers = 0;
  const file = (line) => centre(`${line} --office C06 --document D-${++papers}`);
  const born = async (name, place) => {
    const child = `--name ${name} --birth-date 1990-05-17 --sex female --mother Lụa --father Khải`;
    const paper = `--office C06 --certificate B-${++papers} --json`;
    const line = `birth register ${child} --birth-registration-place ${place} ${paper}`;
    return JSON.parse(await centre(line)).pin;
  };
  const [head, twin] = [await born("Nhàn", "00004"), await born("Nhàn", "00004")];
  const [guest, lodger] = [await born("Thoa", "16681"), await born("Xuyến", "16681")];
  await file(`household register ${head} --place 00004:3`);
  await file(`household register ${lodger} --place 16681:5`);
  await file(`stay register ${lodger} --place 00004:7 --from ${day(-1)} --until ${day(90)}`);
  const stay = `--arrived ${day(-5)}T20:00:00+07:00 --until ${day(1)} --reason visit`;
  await file(`stay notify ${guest} --place 00004:9 ${stay}`);
  await cluster.banyan("pki", "issue", "lan@ward", "--area", "00004", "--dir", "cluster/pki");
  cluster.env.BANYAN_CONTEXTS = join(cluster.dir, "pki", "contexts.toml");
  const province = await cluster.open("registrar@central");
  const ward = await cluster.open("lan@ward");
  const numbers = (page) => page.locator(".report-list td:nth-child(3)").allTextContents();

  await t.test("the pages, the printout and the file hold the same residents", async () => {
    await follow(province, "Lists");
    await inspectBoth(province, "list");
    const paged = await numbers(province);
    while (await province.getByRole("button", { name: "Next page" }).count()) {
      await follow(province, "Next page");
      paged.push(...(await numbers(province)));
    }
    assert.ok(paged.length > 50);
    await shows(province, RegExp(`–${paged.length} of ${paged.length}`));
    await follow(province, "Show all for printing");
    assert.deepEqual((await numbers(province)).sort(), paged.sort());
    await centre("person export list.csv --unit 01");
    assert.equal(await download(province), await readFile(join(cluster.scratch, "list.csv"), "utf8"));
    assert.match(await download(province, "Download Excel"), /^PK/);
    assert.match(await download(province, "Download XML"), RegExp(head));
  });

  await t.test("a ward sees its guests, and no other ward", async () => {
    await follow(ward, "Lists");
    await inspectPhone(ward, "list");
    await ward.locator("tr", { hasText: head }).locator("a[href*=household]").click();
    await ward.waitForURL(/household/);
    await inspectBoth(ward, "household");
    await ward.goto("/console/lists/temporary");
    assert.ok((await numbers(ward)).includes(lodger));
    const heads = (await ward.locator(".report-list th").allTextContents()).slice(1);
    const [header, ...rows] = (await download(ward)).trim().split(/\r?\n/);
    assert.equal(header, heads.join(","));
    const lastDay = day(90).split("-").reverse().join("/");
    assert.match(rows.find((it) => it.includes(lodger)), RegExp(`"7, Phường .*${lastDay}`));
    for (const [term, days, listed] of [["ending", 0, false], ["ending", 80, true], ["lapsed", 91, true]]) {
      await ward.goto(`/console/lists/temporary?term=${term}&stays_on=${day(days)}`);
      assert.equal((await numbers(ward)).includes(lodger), listed, `${term} in ${days} days`);
    }
    await file(`stay end ${lodger}`);
    await ward.goto("/console/lists/temporary");
    assert.ok(!(await numbers(ward)).includes(lodger));
    await follow(ward, "Short stays");
    assert.deepEqual(await numbers(ward), [guest]);
    assert.equal(await ward.locator("tbody a").count(), 0);
    assert.match(await download(ward), /Thoa.*notified late/);
    await inspectBoth(ward, "short-stays");
    await fill(ward, { stays_from: day(2), stays_until: day(3) });
    await follow(ward, "Show");
    await shows(ward, /Nobody is on this list/);
    assert.equal((await ward.goto("/console/lists/short-stays?unit=16681")).status(), 403);
  });

  await t.test("reports agree with the command line and link to their lists", async () => {
    await follow(province, "Reports");
    const { total } = await cluster.read("stats", "01", "--month", day(0).slice(0, 7));
    const counts = ["opening", "births", "deaths", "moved_in", "moved_out", "closing"];
    const lastRow = `${counts.map((it) => total[it])},${day(0).slice(0, 7)},[^\\n]+\\n$`;
    assert.match(await download(province), RegExp(lastRow));
    await inspectBoth(province, "monthly");
    await fill(province, { month: "13/2025" });
    await follow(province, "Show");
    await shows(province, /Enter a month/);
    await follow(province, "Data quality");
    await inspectBoth(province, "quality");
    const count = province.locator("a[href*='only=native_place']");
    const expected = Number(await count.innerText());
    await province.goto(await count.getAttribute("href"));
    assert.equal((await numbers(province)).length, expected);

    await follow(ward, "Reports");
    await inspectPhone(ward, "monthly");
    await follow(ward, "Find duplicates");
    await follow(ward, "Compare records");
    await shows(ward, RegExp(`${head}[^]*${twin}|${twin}[^]*${head}`));
    await inspectBoth(ward, "duplicate-scan");
    await follow(ward, "Report");
    assert.ok([head, twin].includes(await ward.inputValue("[name=other_pin]")));
  });

  await t.test("the centre opens every list, and guests follow a reform", async () => {
    const page = await cluster.open("centre@central");
    await file("unit merge 00008 --into 00004 --since 2025-08-01");
    for (const unit of ["", "01"]) {
      await page.goto(`/console/lists/residents?unit=${unit}`);
      const tabs = await page.locator("nav.tabs a").evaluateAll((all) => all.map((it) => it.href));
      for (const tab of tabs) assert.equal((await page.goto(tab)).status(), 200, tab);
    }
    await ward.goto("/console/lists/short-stays");
    assert.deepEqual(await numbers(ward), [guest]);
  });

  await t.test("an auditor filters, exports and verifies", async () => {
    await assert.rejects(file(`stay end ${lodger}`));
    await centre(`person get ${lodger} --purpose =1+1`);
    const page = await cluster.open("auditor@central");
    await fill(page, { pin: lodger, since_ms: "31/02/2026" });
    await follow(page, "Search");
    await shows(page, /Enter a real date/);
    await fill(page, { since_ms: "01/01/2026 08:30" });
    await follow(page, "Search");
    await showsSoon(page, /\d\d:\d\d:\d\d[^]*View a record[^]*=1\+1/);
    assert.match(await download(page), /,'=1\+1,/);
    await inspectBoth(page, "audit-reads");
    await inspectPhone(page, "audit-reads");
    await fill(page, { outcome: "Refused" });
    await follow(page, "Search");
    await follow(page, "Integrity");
    await follow(page, "Verify the log");
    await shows(page, /No record is changed or missing/);
    await inspectBoth(page, "audit-verify");
    await follow(page, "Changes");
    assert.equal(await page.inputValue("#pin"), lodger);
    assert.deepEqual(await page.locator("tbody .tag").allTextContents(), ["Refused"]);
    await shows(page, /No such residence/);
    await inspectBoth(page, "audit-changes");
    await page.goto("/console/audit/changes");
    await follow(page, "Older records");
    const { records } = JSON.parse(await centre("audit list --limit 9999 --json"));
    assert.equal((await download(page)).trim().split("\n").length, records.length + 1);
  });

  await t.test("temporary residents are in the order of their addresses across pages", async () => {
    // More than a page, registered in the opposite order.
    const tenants = [];
    for (let house = 52; house > 0; house--) {
      const pin = await born("Trọ", "16681");
      await file(`household register ${pin} --place 16681:${100 + house}`);
      await file(`stay register ${pin} --place 00004:${house} --from ${day(-1)} --until ${day(90)}`);
      tenants.unshift(pin);
    }
    const check = (pins) => assert.deepEqual(pins.filter((it) => tenants.includes(it)), tenants);
    await ward.goto("/console/lists/temporary");
    const paged = await numbers(ward);
    assert.equal(paged.length, 50);
    while (await ward.getByRole("button", { name: "Next page" }).count()) {
      await follow(ward, "Next page");
      paged.push(...(await numbers(ward)));
    }
    check(paged);
    await follow(ward, "Show all for printing");
    assert.deepEqual(await numbers(ward), paged);
    check((await download(ward)).match(/\d{12}/g));
  });
});
