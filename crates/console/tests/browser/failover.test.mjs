// Forms and links while sites fail.

import assert from "node:assert/strict";
import { test } from "node:test";
import { fill, follow, inspect, shows, showsSoon, startCluster } from "./harness.mjs";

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
  await showsSoon(page, /^(?!This server is cut off)/);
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
