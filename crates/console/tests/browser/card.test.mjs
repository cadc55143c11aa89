// A card from application to delivery, then the same citizen's portal and the auditor's view.

import assert from "node:assert/strict";
import { readFile, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import {
  fill, follow, inspect, inspectBoth, save, shows, showsSoon, startCluster, visit,
} from "./harness.mjs";
import { print } from "./paper.mjs";

const NAME = "Lô Thị Ánh";
const ADDRESS = "Số 3 <b>ngõ</b> 12";

test("a card and its holder", async (t) => {
  const cluster = await startCluster(t, { nodes: 3 });
  const run = (line, ...rest) => cluster.banyan(...line.split(" "), ...rest);
  const decide = (line, ...rest) =>
    run(`--as centre@central --json ${line}`, ...rest, "--office", "C06");
  const born = async (name, year) => {
    const data = `--sex female --birth-date ${year}-03-02 --ethnicity 01 --certificate KS-${year}`;
    const places = "--birth-registration-place 00001 --native-place 16681";
    return JSON.parse(await decide(`birth register ${data} ${places} --name`, name)).pin;
  };
  const [pin, sister] = [await born(NAME, 1994), await born("Lô Thị Mẫu", 1998)];
  const household = `household register ${pin} --member ${sister}:sibling --document CT-1`;
  await decide(household, "--place", `00001:${ADDRESS}`);
  await decide("card target 01=4 40=10 --document KH-1");
  await run("card sample-images scans");
  await run("card new-signer ds --dir signers");
  const office = await cluster.open("registrar@central");
  const centre = await cluster.open("centre@central");
  const citizen = await cluster.open("citizen-1", { viewport: { width: 375, height: 700 } });

  /** Types a code of the first card as a scanner does, and returns the verdict. */
  const scanCard = async (page, file, alter = (text) => text) => {
    const folder = (await readdir(join(cluster.scratch, "packages"))).find(Number);
    const text = await readFile(join(cluster.scratch, "packages", folder, file), "utf8");
    await follow(page, "Today");
    await page.focus("#query");
    await Promise.all([page.waitForEvent("load"), page.keyboard.type(`${alter(text.trim())}\n`)]);
    return page.innerText(".verdict");
  };

  await t.test("the office applies, and a bad image does not lose the others", async () => {
    await follow(office, "Cards");
    await visit(office, "New card application", "card-apply");
    await save(office, { pin, document: "CC01-1" });
    await visit(office, "Upload images", "card-capture");
    const scans = join(cluster.scratch, "scans");
    const files = (await readdir(scans)).map((file) => join(scans, file));
    await office.setInputFiles("#all-images", files.filter((it) => !it.includes("left-ring")));
    const bad = { name: "a.jpg", mimeType: "image/jpeg", buffer: Buffer.from("not an image") };
    await office.setInputFiles("#portrait", bad);
    await fill(office, { features: "Sẹo chấm trên mép trái" });
    await follow(office, "Save images");
    assert.match(await office.innerText("#portrait-help"), /Unsupported image format/);
    assert.equal(await office.locator(".slot .tag.good").count(), 12);
    await inspect(office, "card-capture-errors");

    const portrait = files.find((it) => it.includes("portrait"));
    // A phone photo, with a video after the image.
    const buffer = Buffer.concat([await readFile(portrait), Buffer.alloc(9_000_000)]);
    await office.setInputFiles("#portrait", { ...bad, buffer });
    await follow(office, "Save images");
    assert.match(await office.innerText("#left-ring-help"), /Needs an image/);
    await office.setInputFiles("#portrait", portrait);
    // The sitter is at the far left of a wide photo, whose centre would be refused as blank.
    await office.locator(".cropper canvas").waitFor();
    const wide = await office.$eval(".cropper canvas", (face) => {
      const canvas = Object.assign(document.createElement("canvas"), { width: 1200, height: 480 });
      canvas.getContext("2d").drawImage(face, 0, 0, 360, 480);
      return canvas.toDataURL("image/jpeg").split(",")[1];
    });
    await office.setInputFiles("#portrait", { ...bad, buffer: Buffer.from(wide, "base64") });
    await office.locator(".cropper canvas[width='1200']").waitFor();
    await office.press("#crop", "Home");
    assert.equal(await office.$eval(".cropper canvas", (it) => it.style.objectPosition), "0% 0%");
    await inspect(office, "card-capture-crop");
    assert.equal(await office.locator("option", { hasText: "too young" }).count(), 0);
    // A form that was opened before the sixth birthday still has the choice.
    await office.$eval("[name='left-ring.missing']", (list) => list.add(new Option("Stale", "4")));
    await fill(office, { "left-ring.missing": "Stale" });
    await follow(office, "Save images");
    await shows(office, /nobody is too young/);
    assert.doesNotMatch(await office.innerText("main"), /Current state/);
    assert.equal(await office.locator(".slot .tag.good").count(), 13);
    await fill(office, { "left-ring.missing": "No print: injured" });
    const sendFirst = async (form) =>
      (await fetch(form.action, { method: "POST", body: new FormData(form) })).redirected;
    assert.ok(await office.$eval("main form", sendFirst));
    await follow(office, "Save images");
    await shows(office, /Sẹo chấm/);
    const history = await office.locator(".timeline h3").allInnerTexts();
    assert.deepEqual(history, ["Images captured", "Received"]);
  });

  await t.test("a file that is returned for its portrait keeps its prints", async () => {
    await decide(`card return ${pin} --reason blurred --objection portrait`);
    await follow(citizen, "My card");
    await showsSoon(citizen, /returned for correction\s+The portrait is not usable[^]*new photo/);
    assert.doesNotMatch(await citizen.innerText("main"), /blurred/);
    await inspectBoth(citizen, "portal-card-returned");
    await office.goto("/console/cards/1/capture");
    await follow(office, "Save images");
    await shows(office, /Nothing differs from what is already saved/);
    assert.equal(await office.locator(".slot .tag.good").count(), 13);
    const scans = join(cluster.scratch, "scans");
    const portrait = (await readdir(scans)).find((it) => it.includes("portrait"));
    await office.setInputFiles("#portrait", join(scans, portrait));
    await follow(office, "Save images");
    await shows(office, /Images captured[^]*blurred/);
  });

  await t.test("the card is checked, approved, produced and delivered", async () => {
    await visit(office, "Portrait and fingerprints", "card-images");
    const loaded = (images) => images.filter((image) => image.naturalWidth > 0).length;
    assert.equal(await office.$$eval(".gallery img", loaded), 13);
    await follow(office, "Cards");
    await visit(office, "To check 1", "card-queue");
    await visit(office, "Card file 1", "card-file");
    await visit(office, "Check the file", "card-check");
    await follow(office, "Pass the check");
    await office.goto("/console/cards/1/capture");
    await shows(office, /return the file first/);
    assert.equal(await office.locator("[type=file]").count(), 0);
    assert.equal((await office.goto("/console/cards/1/steps/approve")).status(), 403);
    await visit(citizen, "My card", "portal-card-progress");
    assert.equal(await citizen.innerText("[aria-current=step]"), "Approval");

    await follow(centre, "Cards");
    await follow(centre, "Open the next one");
    assert.equal(await centre.$$eval(".gallery img", loaded), 13);
    // The file changes while the approval is open.
    await decide(`card return ${pin} --reason typo`);
    await decide(`card check ${pin}`);
    await follow(centre, "Approve");
    assert.match(await centre.innerText("[role=alert]"), /changed/);
    await follow(centre, "Approve and open the next");
    await shows(centre, /To approve \(0\)/);
    await decide("card produce --signer signers/ds.pem --out packages");
    await office.goto("/console/cards?queue=deliver");
    await showsSoon(office, /Awaiting delivery/);
    await showsSoon(citizen, /ready to collect[^]*Cơ quan đăng ký [^]*Hà Nội/);
    await inspectBoth(citizen, "portal-card-ready");
    await follow(office, "Card file 1");
    await shows(office, /Signer: [0-9a-f]{16}/);
    await follow(office, "Deliver the card");
    await fill(office, { serial: "102" });
    await follow(office, "Continue");
    await shows(office, /serial is not the current one/);
    await save(office, { serial: "00000000101" });
    await inspect(office, "card-active");
    assert.equal((await cluster.read("card", "status", pin)).validity, "valid");
    assert.match(await scanCard(office, "mrz.txt"), /This card is valid\s+The name and date/);
    for (const [file, from, to] of [["qr.txt", "Số 3", "Số 4"], ["mrz.txt", "<ANH", "<ANN"]]) {
      const verdict = await scanCard(office, file, (text) => text.replace(from, to));
      assert.match(verdict, /NOT valid\s+The scanned details differ/);
    }
    assert.equal(await office.locator("img.face").count(), 0);
    assert.match(await scanCard(centre, "qr.txt"), /This card is valid\s+.*address match/);
    await centre.$eval("img.face", (image) => image.decode());
    await inspectBoth(centre, "scan-valid");
    await follow(office, "Cards");
    await visit(office, "Campaign", "card-campaign");
    await shows(office, /Hà Nội\s+0\s+1\s+1\s+4\s+25%/);
    await follow(office, "Matcher");
    await shows(office, /No matcher is configured/);
  });

  await t.test("the citizen sees their record and who looked, and no office page", async () => {
    await decide("purpose add tax --example tax --document QD-1");
    await decide("org add finance --purposes tax --document QD-2 --title", "Bộ Tài chính");
    await decide("org officer add agency@central --org finance --role agency --document QD-3");
    const query = `--as agency@central person query ${pin} --purpose tax --birth-date 1994-03-02`;
    await run(query, "--name", NAME);
    await visit(citizen, "My record", "portal-record");
    await shows(citizen, RegExp(`${pin}[^]*${ADDRESS}[^]*Lô Thị Mẫu`));
    await follow(citizen, "Who looked");
    await showsSoon(citizen, /Bộ Tài chính/);
    await shows(citizen, /Registrar · Hà Nội\s+.*\s+Viewed: .*portrait or fingerprints/);
    await shows(citizen, /National centre\s+.*\s+Viewed: .*\s+Purpose: card production/);
    assert.doesNotMatch(await citizen.innerText("main"), /@central/);
    await inspectBoth(citizen, "portal-accesses");
    for (const path of ["cards", "cards/1", "cards/1/images/100", "start", "audit", "cluster"]) {
      assert.equal((await citizen.goto(`/console/${path}`)).status(), 403, path);
    }
  });

  await t.test("the citizen reports the card lost and requests a correction", async () => {
    await follow(citizen, "My card");
    await visit(citizen, "Report the card lost", "portal-lost");
    await save(citizen);
    await shows(citizen, /no longer valid/);
    await inspectBoth(citizen, "portal-card-lost");
    assert.equal((await cluster.read("card", "get", pin)).cards[0].state, "lost");
    assert.match(await scanCard(office, "qr.txt"), /NOT valid\s+It was reported lost/);
    await follow(office, "Open the record");
    await follow(office, "Apply for a card");
    assert.equal(await office.textContent("[name=ground] :checked"), "Lost card");

    await follow(citizen, "My applications");
    await visit(citizen, "Request a correction", "portal-request");
    await save(citizen, { text: "Dân tộc của tôi là <i>Thái</i>." });
    await shows(citizen, /Waiting[^]*<i>Thái<\/i>/);
    await office.goto("/console/tasks/requests");
    await showsSoon(office, /<i>Thái<\/i>/);
    await follow(office, "Reply");
    await save(office, { upheld: "Declined", reply: "Cần giấy khai sinh.", "document.number": "1" });
    await showsSoon(citizen, /Declined[^]*Cần giấy khai sinh/);
    await inspectBoth(citizen, "portal-corrections");
  });

  await t.test("an office verifies the citizen's confirmation", async () => {
    await citizen.goto("/console/me/documents");
    await office.goto("/console/verify");
    await office.fill("#code", (await print(citizen, "residence")).code);
    await follow(office, "Verify");
    await shows(office, RegExp(`Valid\\n[^]*${NAME}[^]*${pin}[^]*${ADDRESS}[^]*Lô Thị Mẫu`));
  });

  await t.test("an auditor finds the reads and the changes", async () => {
    const auditor = await cluster.open("auditor@central");
    await fill(auditor, { pin, principal: "registrar@central", since_ms: "01/01/2026" });
    await follow(auditor, "Search");
    await showsSoon(auditor, /Released: Card files/);
    assert.doesNotMatch(await auditor.innerText("tbody"), /GetCards|centre@central/);
    await follow(auditor, "Changes");
    await fill(auditor, { principal: "" });
    await follow(auditor, "Search");
    await shows(auditor, RegExp(`citizen-1\\s+Citizen\\s+Report of a lost card\\s+${pin}`));
  });

  await t.test("imported cards show their hold, first renewal day and removal", async () => {
    const rows = `pin,issued,state,full_name\n${sister},2022-04-15,held,Lô Thị Mẫu\n` +
      `${sister},2024-08-20,active,Lô Thị Mẫu\n`;
    await writeFile(join(cluster.scratch, "old.csv"), rows);
    await decide("card import old.csv");
    await run("pki issue citizen-2 --role citizen --dir cluster/pki");
    const { BANYAN_CONTEXTS } = cluster.env;
    cluster.env.BANYAN_CONTEXTS = join(cluster.dir, "pki/contexts.toml");
    const holder = await cluster.open("citizen-2");
    Object.assign(cluster.env, { BANYAN_CONTEXTS });
    await follow(holder, "My card");
    await showsSoon(holder, /Card file 3\s+Hold not released\s+Issued by the earlier system/);
    await inspectBoth(holder, "portal-card-imported");
    await centre.goto("/console/cards/2");
    await showsSoon(centre, /Hold not released/);
    assert.doesNotMatch(await centre.innerText("main"), /Valid until/);
    await inspectBoth(centre, "card-imported");
    await follow(centre, await centre.innerText("a[href$='steps/release']"));
    await save(centre, { document: "QD-9" });

    await decide(`card remove-import ${sister} --issued 2024-08-20 --reason typo`);
    await showsSoon(holder, /^(?![^]*(Card file 3|Hold not))[^]*Card file 2/);
    await centre.reload();
    assert.doesNotMatch(await centre.innerText("main"), /Import removed/);
    await centre.goto("/console/cards/apply?person=2&ground=2");
    await fill(centre, { document: "CC01-2" });
    await follow(centre, "Continue");
    await shows(centre, /two years before its expiry/);
  });

  await t.test("a replacement card starts with the holder's features", async () => {
    await decide(`card apply ${pin} --ground lost --document CC01-3`);
    const { card } = (await cluster.read("card", "get", pin)).cards[0];
    await office.goto(`/console/cards/${card}/capture`);
    assert.equal(await office.inputValue("[name=features]"), "Sẹo chấm trên mép trái");
  });
});
