// Biometric checks against the real matcher, on synthetic prints.

import assert from "node:assert/strict";
import { readFile, readdir } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import {
  fill, follow, inspect, inspectBoth, save, shows, showsSoon, startCluster, visit,
} from "./harness.mjs";
import { decideFindings } from "./reviews/cards.mjs";
import { Driver } from "./reviews/driver.mjs";

/** The right index finger of subject 1. */
const WSQ = fileURLToPath(new URL("../../../fingerprint/tests/synthetic.wsq", import.meta.url));

test("one person, one card", async (t) => {
  const cluster = await startCluster(t, { nodes: 3, abis: true });
  const run = (line, ...rest) => cluster.banyan(...line.split(" "), ...rest);
  const write = (who, line, ...rest) =>
    run(`--as ${who}@central --json ${line}`, ...rest, "--office", "C06");
  const apply = async (name, year) => {
    const data = `--sex female --birth-date ${year}-03-02 --ethnicity 01 --certificate KS-${year}`;
    const places = "--birth-registration-place 00001 --native-place 16681";
    const { pin } = JSON.parse(await write("centre", `birth register ${data} ${places} --name`, name));
    await write("centre", `household register ${pin} --consented --document CT-${year} --place`, "00004:Số 1");
    await write("registrar", `card apply ${pin} --document CC01-${year}`);
    return pin;
  };
  const scan = async (folder, subject, impression) => {
    await run(`card sample-images ${folder} --subject ${subject} --impression ${impression}`);
    const path = join(cluster.scratch, folder);
    return (await readdir(path)).map((file) => join(path, file));
  };
  const [pin, alias] = [await apply("Lô Thị Ánh", 1994), await apply("Vi Thị Mẫu", 1996)];
  const [first, second] = [await scan("first", 1, 1), await scan("second", 1, 2)];
  const stranger = await scan("stranger", 2, 1);
  const office = await cluster.open("registrar@central");
  const centre = await cluster.open("centre@central");
  const driver = new Driver(cluster);
  /** Saves the open form through the driver of the reviews, and shows the file. */
  const decide = async (step, card, reason) => {
    assert.ok(centre.url().includes(`/cards/${card}/steps/${step}`));
    await driver.check(decideFindings(step, card, reason));
    await centre.goto(`/console/cards/${card}`);
  };
  const deliver = async (files, values = {}) => {
    await office.goto("/console/cards/1/delivery");
    await fill(office, { serial: "101", ...values });
    await office.setInputFiles("#all-images", files.filter((it) => it.includes("-index.")));
    await follow(office, "Check and deliver");
  };

  await t.test("a capture with a WSQ print passes", async () => {
    await office.goto("/console/cards/matcher");
    await showsSoon(office, /The matcher is ready[^]*Face matching\s+Off/);
    await inspectBoth(office, "matcher-ready");
    await office.goto("/console/cards/1/capture");
    await office.setInputFiles("#all-images", first);
    await office.setInputFiles("#right-index", WSQ);
    await follow(office, "Save images");
    await showsSoon(office, /Biometrics passed/);
    await write("registrar", `card check ${pin}`);
    await write("centre", `card approve ${pin}`);
    await run("card new-signer ds --dir signers");
    await write("centre", "card produce --signer signers/ds.pem --out packages");
  });

  await t.test("only the holder collects the card", async () => {
    await office.reload();
    await visit(office, "Deliver the card", "delivery");
    await fill(office, { serial: "101" });
    await office.setInputFiles("#left-thumb", first.find((it) => it.includes("portrait")));
    await follow(office, "Check and deliver");
    await shows(office, /Left thumb: .*(not a fingerprint|too faint)/);
    await inspect(office, "delivery-error");
    await deliver([]);
    await shows(office, /fingers or a reason/);
    await deliver(second, { serial: "102" });
    await shows(office, /serial is not the current one[^]*Compare serial 102/);
    assert.doesNotMatch(await office.innerText("[role=alert]"), /Choose the prints again/);
    const otherTab = await office.context().newPage();
    await otherTab.goto("/console/cards/1/delivery");
    await deliver(stranger);
    await shows(office, /Do not hand over the card/);
    await inspect(office, "delivery-refused");

    await centre.goto("/console/cards/1");
    await follow(centre, "Open the review");
    // The reviewer has not seen this second finding, so the decision is refused.
    await fill(otherTab, { serial: "101", reason: "Tay bị <b>bỏng</b>" });
    await follow(otherTab, "Check and deliver");
    await otherTab.close();
    await follow(centre, "Clear the findings");
    await fill(centre, { reason: "Máy quét bẩn" });
    await follow(centre, "Continue");
    assert.match(await centre.innerText("[role=alert]"), /changed/);
    await centre.goto("/console/cards/1/review");
    await shows(centre, /Tay bị <b>bỏng<\/b>[^]*all 2 open findings/);
    await inspect(centre, "review-holder");
    await follow(centre, "Confirm the findings");
    await decide("confirm", 1, "Người khác đến nhận");
    await deliver([], { reason: "Máy quét hỏng" });
    await centre.goto("/console/cards/1/review");
    await follow(centre, "Clear the findings");
    await decide("clear", 1, "Đã đối chiếu hộ chiếu");
    await follow(centre, "Deliver the card");
    assert.equal(await centre.locator("[type=file]").count(), 0);
    await deliver(second);
    assert.equal((await cluster.read("card", "status", pin)).validity, "valid");
  });

  await t.test("the same fingers under another name are reviewed side by side", async () => {
    await write("registrar", `card capture ${alias} --images second`);
    await office.goto("/console/cards/2");
    await showsSoon(office, /must review this file/);
    assert.doesNotMatch(await office.innerText("main"), /Lô Thị Ánh|another person/);
    await inspectBoth(office, "file-in-review");
    for (const path of ["reviews", "2/review", "2/steps/clear"]) {
      assert.equal((await office.goto(`/console/cards/${path}`)).status(), 403, path);
    }
    await follow(centre, "Cards");
    await visit(centre, "To review 1", "review-queue");
    await visit(centre, "Open the review", "review");
    await shows(centre, /Card file 1\s+\d+\.\d\d[^]*face score alone[^]*Vi Thị Mẫu\s+Lô Thị Ánh/);
    const loaded = (images) => images.filter((image) => image.naturalWidth > 100).length;
    assert.equal(await centre.$$eval(".gallery img", loaded), 28);
    await centre.setViewportSize({ width: 375, height: 700 });
    await inspect(centre, "review-phone");
    await follow(centre, "Confirm the findings");
    await follow(centre, "Continue");
    assert.match(await centre.innerText("[role=alert]"), /Give the reason/);
    await save(centre, { reason: "Trùng mười ngón" });
    await shows(centre, /Rejected[^]*Findings confirmed\s+Trùng mười ngón/);
  });

  await t.test("the confirmed duplicate stops the next file until it is resolved", async () => {
    await write("registrar", `card apply ${alias} --document CC01-2`);
    await office.goto("/console/cards/3");
    await shows(office, /Stopped[^]*finding on card file 2 stops this person’s files/);
    assert.doesNotMatch(await office.innerText("main"), /Lô Thị Ánh|another person/);
    await inspectBoth(office, "file-stopped");
    assert.equal((await office.goto("/console/cards/2/steps/resolve")).status(), 403);
    await centre.goto("/console/cards/3");
    await follow(centre, "Open the review");
    await follow(centre, "Resolve the findings");
    await decide("resolve", 2, "Người khác mạo danh");
    await shows(centre, /Findings resolved\s+Người khác mạo danh/);
    await office.goto("/console/cards/3");
    assert.doesNotMatch(await office.innerText("main"), /Stopped/);
  });

  const agency = (line) => run(`--as agency@central biometric ${line} --purpose police`);

  await t.test("the citizen and the auditor see a police search with its case", async () => {
    await run("pki issue chief --role agency --dir cluster/pki");
    for (const line of [
      "purpose add police --example police --disclosure-delay-days 0",
      "org add police --purposes police --title C02",
      "org officer add agency@central --org police --role agency",
      "org officer add chief --org police --role agency",
    ]) {
      await write("centre", `${line} --document QD-1`);
    }
    assert.match(await agency(`verify ${pin} --fingers second`), /^Yes/);
    await assert.rejects(agency(`verify ${pin} --fingers stranger`), { code: 3 });
    await assert.rejects(agency(`verify ${alias} --fingers second`), { code: 4 });
    const search = "--case 117/2026 --fingers second/left-thumb.png";
    await assert.rejects(agency(`identify ${search}`), { code: 7 });
    const chief = "--contexts cluster/pki/contexts.toml --as chief";
    await run(`${chief} biometric approve --officer agency@central --purpose police ${search}`);
    assert.match(await agency(`identify ${search}`), /Lô Thị Ánh[^]*approval by chief/);

    const citizen = await cluster.open("citizen-1");
    await follow(citizen, "Who looked");
    await showsSoon(citizen, /fingerprint search\s+Released: .*\s+Checked: .*\s+Case 117\/2026/);
    await shows(citizen, /came to collect your card/);
    await inspectBoth(citizen, "portal-search");
    const auditor = await cluster.open("auditor@central");
    await auditor.fill("#principal", "agency@central");
    await follow(auditor, "Search");
    await shows(auditor, /Second officer: chief[^]*Case or document: 117\/2026[^]*No match/);
    await inspect(auditor, "audit-search");
  });

  await t.test("files wait while the matcher is down", async () => {
    const matcher = JSON.parse(await readFile(join(cluster.dir, "abis/process.json"), "utf8"));
    process.kill(matcher.pid, "SIGKILL");
    await assert.rejects(agency(`verify ${pin} --fingers second --timeout 2`), { code: 5 });
    await write("registrar", `card capture ${await apply("Hà Thị Na", 1998)} --images stranger`);
    await office.goto("/console/cards/4");
    await shows(office, /Waiting for the matcher/);
    await follow(office, "Matcher status");
    await showsSoon(office, /matcher is unavailable[^]*waiting for the matcher\s+1/);
    await inspectBoth(office, "matcher-down");
  });
});
