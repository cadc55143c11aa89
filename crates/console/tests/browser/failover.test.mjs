// Forms and links while sites fail.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { fill, follow, inspect, save, shows, showsSoon, startCluster } from "./harness.mjs";

const FAMILY = ["001088930001", "001190930002"];
const HEADER =
  "form_number;office;full_name;birth_date;sex;pin;household_number;household_relation;" +
  "birth_registration_province;permanent_province;permanent_ward";
const SYLLABLES = "An Bình Cường Dũng Giang Hải Khoa Long Minh Phúc Quân".split(" ");
/** Enough for three batches. They have no PINs, which would stop a second record by themselves. */
const LISTED = SYLLABLES.flatMap((first) =>
  SYLLABLES.flatMap((second) => SYLLABLES.map((third) => `Đỗ ${first} ${second} ${third}`)),
).slice(0, 1005);

/** @type {(series: string, rows: string[]) => string} A list of residents of Hà Nội. */
const list = (series, rows) =>
  [HEADER, ...rows.map((row, at) => `${series}-${at};CA.01;${row};01;01;00004`)].join("\n");

/**
 * Lets the registry act on a POST to the page's own address, and keeps the answer from the page.
 * @param {import("./harness.mjs").Page} page
 * @param {string} button Selects the button that sends it.
 * @param {number} [after] The POSTs to answer first.
 * @returns {Promise<void>}
 */
async function loseAnswer(page, button, after = 0) {
  const { promise, resolve } = Promise.withResolvers();
  await page.route(page.url(), (route) => {
    if (route.request().method() !== "POST" || after-- !== 0) return route.continue();
    // Chromium stays on a page whose navigation is aborted.
    resolve(route.fetch({ maxRedirects: 0 }).then(() => route.abort("aborted")));
  });
  await Promise.all([promise, page.click(button)]);
}

test("a form survives the loss of the central site and of the quorum", async (t) => {
  const cluster = await startCluster(t, { nodes: 3 });
  const page = await cluster.open("registrar@recovery");
  const centre = await cluster.open("centre@central");

  /** @type {(page: import("./harness.mjs").Page, name: string) => Promise<void>} */
  const review = async (page, name) => {
    await page.goto("/console/counter/birth");
    await fill(page, { name, birth_date: "03/02/2024", sex: "Male", "document.number": "KS-1" });
    if (page === centre) await fill(page, { "birth_registration_place.province": "Hà Nội" });
    await follow(page, "Continue");
  };
  /** @type {(page: import("./harness.mjs").Page) => Promise<string>} */
  const confirm = async (page) => {
    for (let tries = 0; tries < 5 && !(await page.isVisible(".panel")); tries++) {
      await showsSoon(page, /Confirm and save|registration saved/);
      if (await page.isVisible(".panel")) break;
      await follow(page, "Confirm and save");
    }
    await shows(page, /Birth registration saved/);
    return page.innerText(".panel strong");
  };

  await review(centre, "Lê Văn Nháp");
  const draft = centre.url();

  // The node that served the form dies while it holds the confirmation.
  await review(centre, "Lê Văn Một");
  assert.match(await centre.innerText("footer"), /central-1/);
  const crash = async (route) => {
    await cluster.signal("central-1", "SIGSTOP");
    await route.continue();
    await cluster.signal("central-1", "SIGKILL");
  };
  await centre.route(centre.url(), crash, { times: 1 });
  const first = await confirm(centre);
  await follow(centre, "Open the record");
  await shows(centre, /Lê Văn Một/);
  assert.doesNotMatch(await centre.innerText("footer"), /central-1/);

  // A record key does not reveal a person outside the registrar's area.
  assert.equal((await page.goto(new URL(centre.url()).pathname)).status(), 404);

  // Drafts follow their officer to the next node.
  await centre.goto(draft);
  assert.equal(await centre.inputValue("[name=name]"), "Lê Văn Nháp");

  await review(page, "Lê Văn Hai");
  await cluster.signal("da-nang-1", "SIGSTOP");
  await follow(page, "Confirm and save");
  await shows(page, /Your answers are kept[^]*Lê Văn Hai/);
  await inspect(page, "unavailable");

  const reader = await cluster.open("registrar@recovery");
  await fill(reader, { query: first });
  await follow(reader, "Search");
  await shows(reader, /may be out of date[^]*Lê Văn Một[^]*Outside your area/);
  await inspect(reader, "stale");
  await reader.goto("/console/counter/birth");
  await showsSoon(reader, /^This server is cut off/);
  await page.goto("/console");
  await shows(page, /Confirm again[^]*Lê Văn Hai/);

  await cluster.signal("da-nang-1", "SIGCONT");
  await showsSoon(page, /^(?!This server (is cut off|cannot reach))/);
  await Promise.all([page.waitForEvent("load"), page.click("#drafts a")]);
  const second = await confirm(page);
  const { persons } = await cluster.read("person", "scan");
  assert.deepEqual(persons.map((person) => person.pin), [first, second]);

  // With no node at all, a form stays on screen, and its draft outlives the nodes' memory.
  const last = await cluster.open("registrar@recovery", {}, ["--timeout", "3"]);
  await last.goto("/console/counter/birth");
  await fill(last, { name: "Lê Văn Ba" });
  await last.getByText("Kept as a draft", { exact: true }).waitFor();
  for (const node of ["recovery-1", "da-nang-1"]) await cluster.signal(node, "SIGKILL");
  await last.getByRole("button", { name: "Continue" }).click();
  await last.getByText("The server cannot be reached").waitFor();
  await last.reload();
  await shows(last, /The registry cannot be reached\s+Your drafts are kept[^:]*$/);
  await inspect(last, "unreachable");
  await cluster.banyan("cluster", "up", "--dir", cluster.dir);
  await showsSoon(last, /Birth registration/);
  assert.equal(await last.inputValue("[name=name]"), "Lê Văn Ba");
});


test("a draft, a move and an import outlive the leader, and each is stored once", async (t) => {
  const cluster = await startCluster(t, { nodes: 3 });
  const family = list("HO", [
    `Trần Văn Mẫu;09/03/1988;male;${FAMILY[0]};H1;head`,
    `Lê Thị Hòa;21/11/1990;female;${FAMILY[1]};H1;spouse`,
  ]);
  await writeFile(join(cluster.scratch, "family.csv"), family);
  await cluster.banyan("--as", "centre@central", "import", "family.csv");
  const open = () => cluster.open("registrar@central");
  const [drafter, mover, importer] = [await open(), await open(), await open()];

  const records = () =>
    Promise.all(FAMILY.map(async (pin) => (await cluster.read("person", "get", pin)).person));
  const versions = async () => (await records()).map((person) => person.version);
  const names = async () => {
    const scan = "--as centre@central person scan --json --consistency linearizable";
    const pages = (await cluster.banyan(...scan.split(" "))).trim().split("\n");
    return pages.flatMap((page) => JSON.parse(page).persons).map(({ data }) => data.name.full);
  };
  const [head] = await records();
  const moved = (await versions()).map((version) => version + 1);

  await t.test("each is begun under the first leader", async () => {
    await drafter.goto("/console/counter/birth");
    await fill(drafter, { name: "Lê Văn Nháp", birth_date: "03/02/2024" });
    await drafter.getByText("Kept as a draft", { exact: true }).waitFor();

    await mover.goto(`/console/persons/${head.person_id}`);
    await follow(mover, "Move to a new address");
    await fill(mover, {
      "place.ward": "Phường Ba Đình",
      "place.detail": "5 Lê Lợi",
      consented: true,
      "document.number": "CT-1",
    });
    await follow(mover, "Continue");
    await shows(mover, /Check your answers[^]*5 Lê Lợi/);
    await loseAnswer(mover, "button[value=confirm]");
    assert.deepEqual(await versions(), moved);

    await importer.goto("/console/import");
    const rows = LISTED.map((name, at) => `${name};1/${1 + (at % 12)}/${1930 + (at % 61)};male;;;`);
    const buffer = Buffer.from(list("DS", rows));
    await importer.setInputFiles("#file", { name: "list.csv", mimeType: "text/csv", buffer });
    await importer.click("button[value=preview]");
    await importer.getByRole("heading", { name: "First 10 of 1,005 rows" }).waitFor();
    await loseAnswer(importer, "button[value=import]", 1);
    await importer.getByText("Processing has stopped").waitFor();
    await shows(importer, /500 of 1,005 rows/);
    assert.equal((await names()).length, FAMILY.length + 1000);
    await inspect(importer, "failover-import-stopped");
  });

  await t.test("the leader, which served all three, is lost", async () => {
    for (const page of [drafter, mover, importer]) {
      assert.match(await page.innerText("footer"), /central-1/);
    }
    const status = await cluster.banyan("--as", "operator@central", "--json", "cluster", "status");
    assert.equal(JSON.parse(status).leader, "central-1");
    await cluster.signal("central-1", "SIGKILL");
  });

  await t.test("the import goes on from the batch that was not answered", async () => {
    await importer.click("button[value=import]");
    await importer.getByText("Import finished").waitFor();
    await shows(importer, /1,005\s+Imported\s+0\s+Already registered\s+0\s+Rejected/);
    await inspect(importer, "failover-import");
    await importer.goto("/console/import/list");
    assert.equal(await importer.locator("tbody tr", { hasText: "1,005" }).count(), 1);
  });

  await t.test("the move is confirmed again", async () => {
    await follow(mover, "Confirm and save");
    await shows(mover, /saved/);
    await inspect(mover, "failover-move");
  });

  await t.test("the draft is found on another node, and finished", async () => {
    await drafter.goto("/console/start");
    assert.doesNotMatch(await drafter.innerText("footer"), /central-1/);
    const link = drafter.locator("#drafts tr", { hasText: "Lê Văn Nháp" }).getByRole("link");
    await Promise.all([drafter.waitForEvent("load"), link.click()]);
    assert.equal(await drafter.inputValue("[name=name]"), "Lê Văn Nháp");
    await save(drafter, { sex: "Male", "document.number": "KS-1" });
    await shows(drafter, /Birth registration saved/);
    await inspect(drafter, "failover-draft");
  });

  await t.test("each is stored once, and no draft is left", async () => {
    const expected = ["Trần Văn Mẫu", "Lê Thị Hòa", "Lê Văn Nháp", ...LISTED];
    assert.deepEqual((await names()).toSorted(), expected.toSorted());
    assert.deepEqual(await versions(), moved);
    for (const { data } of await records()) {
      assert.equal(data.permanent_residence.detail, "5 Lê Lợi");
    }
    for (const page of [drafter, mover]) {
      await page.goto("/console/start");
      assert.deepEqual(await page.locator("#drafts tbody tr").allInnerTexts(), []);
    }
  });
});
