// The end of a session, with both ways of signing in.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { fill, follow, inspect, nextLink, save, shows, startCluster } from "./harness.mjs";

/**
 * Leaves a form until the session ends, signs in again and saves it.
 * @param {import("./harness.mjs").Page} page
 * @param {string} given The child's given name.
 * @param {() => Promise<unknown>} signIn
 * @returns {Promise<void>}
 */
async function resume(page, given, signIn) {
  page.setDefaultTimeout(120_000);
  await page.goto("/console/counter/birth");
  await fill(page, { name: `Lê Văn ${given}`, sex: "Male", "document.number": given });
  const warning = page.getByRole("alertdialog");
  await warning.waitFor();
  await inspect(page, "timeout-warning");
  const [extended] = await Promise.all([
    page.waitForResponse((it) => it.request().method() === "POST"),
    warning.getByRole("button", { name: "Stay signed in" }).click(),
  ]);
  assert.ok(Number(await extended.text()) > 30_000);
  await page.getByRole("heading", { name: "Your session has ended" }).waitFor();
  assert.ok(!(await page.content()).includes("Lê Văn"));
  await inspect(page, `timeout-${given}`);
  await signIn();
  await save(page, { birth_date: "3/2/2024" });
  await shows(page, new RegExp(`saved[^]*Lê Văn ${given}`));

  const tab = await page.context().newPage();
  await tab.goto(page.url());
  await follow(page, "Sign out");
  await tab.getByRole("heading", { name: /sign.in/i }).waitFor();
  await page.goBack();
  assert.ok(!(await page.content()).includes("Lê Văn"));
}

test("a timeout warns, hides the page and returns to the draft", async (t) => {
  const cluster = await startCluster(t);
  const centre = "--as centre@central --office C06 --document 1";
  for (const line of [
    "org add police --title Police",
    "org officer add an@police --org police --role registrar --area 01 --subject an",
  ]) {
    await cluster.banyan(...`${line} ${centre}`.split(" "));
  }
  const topology = await readFile(join(cluster.scratch, "topology.toml"), "utf8");
  const origin = `https://${topology.match(/address = "(.*)"/)[1]}:23601`;
  const tools = join(import.meta.dirname, "../../../oidc/tests/tools.sh");
  const provider = spawn(tools, [process.env.BANYAN_TOOLS, origin]);
  t.after(() => provider.kill());
  const [issuer] = await once(createInterface(provider.stdout), "line");
  await writeFile(join(cluster.scratch, "secret"), "a+b:c");
  await cluster.configure(`
    [console]
    idle_timeout = "1m"
    [oidc.officers]
    issuer = "${issuer}"
    audience = "urn:banyan:officers"
    client_id = "officers"
    client_secret_file = "../../../secret"`);

  const linked = await cluster.open("registrar@central", {}, ["--idle-timeout", "1m"]);
  const direct = await cluster.browse(`${origin}/console`, { ignoreHTTPSErrors: true });
  const signIn = async () => {
    await follow(direct, "Officer sign-in");
    await fill(direct, { login: "an" });
    await Promise.all([direct.waitForURL(`${origin}/**`), direct.keyboard.press("Enter")]);
  };
  await Promise.all([
    resume(linked, "Nam", async () => linked.goto(await nextLink.get(linked)())),
    signIn().then(() => resume(direct, "Minh", signIn)),
  ]);
});
