// The centre's administration pages, and an agency's subscriptions.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import {
  fill, follow, inspect, inspectBoth, inspectPhone, save, shows, showsSoon, startCluster,
} from "./harness.mjs";
import { startReceiver } from "./receiver.mjs";

test("administration", async (t) => {
  const cluster = await startCluster(t, { reformed: false });
  const { server, url } = await startReceiver(t, cluster);
  await cluster.banyan("pki", "issue", "hoa@tax", "--role", "agency", "--dir", "cluster/pki");
  cluster.env.BANYAN_CONTEXTS = join(cluster.dir, "pki", "contexts.toml");
  const centre = await cluster.open("centre@central");
  const open = (path) => centre.goto(`/console/admin/${path}`);
  const look = async (name, page = centre) => {
    await inspectBoth(page, name);
    await inspectPhone(page, name);
  };
  const act = async (page, link, values) => {
    await follow(page, link);
    await inspect(page, link.toLowerCase().replaceAll(/\W+/g, "-"));
    await save(page, values);
    await shows(page, /The change was saved/);
  };
  const paper = { "document.number": "12/QĐ" };
  const decide = (link, values = {}, page = centre) => act(page, link, { ...values, ...paper });
  const importRows = async (rows, ...flags) => {
    const head = "Số phiếu;Họ và tên;Ngày sinh;Giới tính;Mã tỉnh khai sinh;Đơn vị";
    const lines = [head, ...rows.map((row) => `${row};CA.01`)];
    await writeFile(join(cluster.scratch, `${rows.length}.csv`), lines.join("\n"));
    await cluster.banyan("--as", "centre@central", "import", `${rows.length}.csv`, ...flags);
  };

  await t.test("a feed's area and limit need an event", async () => {
    await open("purposes");
    await follow(centre, "Add a purpose");
    await fill(centre, {
      "entry.purpose.feed.area.province": "Nghệ An",
      "entry.purpose.feed.daily_limit": "500",
    });
    await follow(centre, "Continue");
    await shows(centre, /Only residents of: This applies only to events/);
    await shows(centre, /Events a day: This applies only to events/);
  });

  await t.test("purposes, organisations and officers", async () => {
    await open("purposes");
    await decide("Add a purpose", {
      "entry.id": "thue",
      "entry.purpose.title": "Quản lý thuế",
      "entry.purpose.legal_basis": "Luật 38/2019/QH14",
      "entry.purpose.released.name": true,
      "entry.purpose.daily_limit": "10.000",
      "entry.purpose.miss_limit": "200",
      "entry.purpose.feed.kinds.PersonRegistered": true,
      "entry.purpose.feed.daily_limit": "500",
      "entry.terms.card_status": true,
    });
    await decide("Edit details", { "entry.purpose.miss_limit": "50" });
    assert.deepEqual(await centre.locator(".timeline dd").allInnerTexts(), ["200 → 50"]);
    await look("purpose");
    await open("organisations");
    await decide("Add an organisation", {
      "entry.id": "cuc-thue",
      "entry.organisation.title": "Cục Thuế",
      "entry.organisation.purposes.thue": true,
    });
    const officer = async (id, role, more) => {
      await open("officers");
      const values = { "entry.officer.organisation": "Cục Thuế", "entry.officer.role": role };
      await decide("Add an officer", { "entry.id": id, ...values, ...more });
    };
    await officer("hoa@tax", "Agency");
    await decide("Suspend access");
    await assert.rejects(cluster.banyan("--as", "hoa@tax", "whoami"), /suspended/);
    await decide("Restore access");
    await officer("lan@ward", "Registrar", {
      "entry.officer.area.province": "Nghệ An",
      "entry.officer.area.ward": "Phường Hưng Bình",
    });
    await officer("an@audit", "Auditor", { "entry.officer.subject": "an-1" });
    assert.equal(await centre.getByText("Approve the account").count(), 0);
    await look("officer");
    const second = await cluster.open("reviewer@central");
    await second.goto("/console/admin");
    await look("officers", second);
    await follow(second, "an@audit");
    await decide("Approve the account", {}, second);
    assert.match(await second.locator(".timeline li").first().innerText(), /Awaiting approval → Active/);
    await decide("Edit details", { "entry.officer.subject": "an-2" }, second);
    await decide("Discard the proposal", {}, second);
    await shows(second, /Sign-in identity\s+an-1\s+Status\s+Active/);
    await open("officers/add");
    await fill(centre, { "entry.id": "lan@ward" });
    await follow(centre, "Continue");
    await shows(centre, /already in use/);
  });

  await t.test("subscriptions and topics", async () => {
    const agency = await cluster.open("hoa@tax");
    await follow(agency, "Subscriptions");
    await act(agency, "Add a subscription", { id: "moi", url: `${url}/events` });
    const secret = async () => {
      const download = agency.waitForEvent("download");
      await agency.getByText("Download the signing secret").click();
      return readFile(await (await download).path(), "utf8");
    };
    const first = await secret();
    assert.match(first, /^whsec_/);
    await act(agency, "Replace the signing secret");
    assert.notEqual(await secret(), first);
    await importRows(["A;Lê Văn Mẫu;01/01/1980;Nam;01"]);
    await showsSoon(agency, /1 waiting, 1 of them set aside/);
    await look("subscriptions", agency);
    await act(agency, "Resend rejected events");
    await act(agency, "Skip an event", { sequence: "1" });
    await open("subscriptions");
    await act(centre, "Pause deliveries");
    await shows(centre, /Paused by the centre/);
    await act(centre, "Resume deliveries");
    await act(centre, "Remove the subscription");

    const received = async () =>
      (await once(server, "/topic", { signal: AbortSignal.timeout(90_000) }))[0];
    await act(agency, "Create a topic", { topic: "tin" });
    const [confirmation] = await Promise.all([
      received(),
      act(agency, "Add a subscription", { id: "t", url: `${url}/topic`, purpose: "Topic: tin" }),
    ]);
    await act(agency, "Confirm the address", { token: confirmation.token });
    const [{ message }] = await Promise.all([
      received(),
      act(agency, "Publish a message", { topic: "tin", text: "Xin chào" }),
    ]);
    assert.equal(message, "Xin chào");
    await act(agency, "Remove the subscription");
    await act(agency, "Delete a topic", { topic: "tin" });
    assert.equal((await agency.goto("/console/admin/officers")).status(), 403);
  });

  await t.test("the log names the added account, and offers accounts and organisations", async () => {
    await centre.goto("/console/audit");
    assert.equal(await centre.locator('#principal-list [value="lan@ward"]').count(), 1);
    await fill(centre, { organisation: "Cục Thuế (cuc-thue)" });
    await centre.goto("/console/audit/changes");
    await shows(centre, /Added: account lan@ward/);
    await look("audit-changes");
  });

  await t.test("card settings", async () => {
    await open("cards");
    await decide("Set a target", { "targets[0].province": "Nghệ An", "targets[0].cards": "1.500" });
    await decide("Edit the holidays", { "holidays[0].days": "30/4, 1/5" });
    await decide("Change the chip size", { chip_bytes: "131072" });
    await decide("Require biometric checks");
    await decide("Suspend biometric checks");
    await shows(centre, /30\/04\/\d+, 01\/05[^]*131,072[^]*Nghệ An\s+1,500/);
    await look("card-settings");
  });

  await t.test("the campaign passes over a record that cannot have a number", async () => {
    const row = (_, at) => `${at};Đỗ An;1/${1 + (at % 12)}/${1930 + (at % 61)};Nam;01`;
    const rows = ["B;Lê Chưa Rõ;01/01/1980;unknown;01", ...Array.from({ length: 510 }, row)];
    await importRows(rows, "--pin-later");
    await open("pins");
    await fill(centre, paper);
    await follow(centre, "Continue");
    await shows(centre, /Waiting records checked: \d+\. Of these, [1-9]\d* would get a number/);
    await follow(centre, "Change answers");
    do await save(centre, paper);
    while (await centre.getByText("More people are waiting").count());
    await shows(centre, /assigned: 510\. .*attention: 1\./);
    await look("campaign");
  });

  await t.test("reforms", async () => {
    const unit = async (code, link, values) => {
      await open(`units?unit=${code}`);
      await decide(link, { ...values, since: "01/08/2025" });
    };
    await open("units/upload");
    await follow(centre, "Use the national merger of July 2025");
    do await save(centre, paper);
    while (await centre.getByText("remaining decisions").count());
    assert.equal(await centre.locator(".unit-list li").count(), 34);
    await open("units/reform?plan=2025-07&since=01/07/2025");
    await shows(centre, /Decisions: 34\. Already saved: 34/);

    await open("units/rename?unit=00004");
    await fill(centre, { "units[0].name": "Phường Ngọc Hà", since: "01/08/2025", ...paper });
    await follow(centre, "Continue");
    await shows(centre, /same name.*\(00008\)[^]*these units: \d[^]*Phường Ba Đình, Hà Nội \(00004\)/);
    await look("reform-review");

    await unit("00004", "Rename", { "units[0].name": "Phường Mẫu" });
    await unit("00004", "Split off a new unit", { "units[0].name": "Xã Thử", "units[0].unit": "99001" });
    await unit("00004", "Merge with other units", { "units[0].heir_of.00008": true });
    await unit("99001", "Move under another unit", { "units[0].above": "Nghệ An" });
    await unit("99001", "Abolish");
    const prefix = { "countries[0].country": "France", "countries[0].number": "998" };
    await decide("Set a country’s ID prefix", prefix);
    const upload = async (row) => {
      await open("units/upload");
      const buffer = Buffer.from(`reform,unit,name,above,heir_of,part_of\n${row}`);
      await centre.setInputFiles("#file", { name: "units.csv", mimeType: "text/csv", buffer });
      await follow(centre, "Continue");
    };
    await upload("1,4,Phường Mới,01,00004,");
    await shows(centre, /Line 2/);
    await inspect(centre, "reform-errors");
    await upload("1,00004,Phường Mới,01,00004,");
    await decide("Continue", { since: "01/08/2025" });
    await look("units");
    await open("units?unit=00008");
    await shows(centre, /Phường Mới, Hà Nội/);

    await open("officers/entry?id=lan@ward");
    await decide("Edit details", { "entry.terms.office": "CA.40" });
    assert.deepEqual(await centre.locator(".timeline dd").allInnerTexts(), ["— → CA.40"]);
  });
});
