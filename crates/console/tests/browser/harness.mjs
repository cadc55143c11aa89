// Starts real clusters and opens their console in Chromium. run.sh sets the environment.

import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { randomInt, randomUUID } from "node:crypto";
import { once } from "node:events";
import { appendFile, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { connect } from "node:http2";
import { request } from "node:https";
import { createRequire } from "node:module";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

/** @typedef {import("playwright-core").Page} Page */

// Unlike `import`, `require` searches NODE_PATH.
const require = createRequire(import.meta.url);
const { chromium } = require("playwright-core");
const axe = await readFile(require.resolve("axe-core/axe.min.js"), "utf8");
const { BANYAN, CHROMIUM, SCREENSHOTS } = process.env;

/** Options for `open`. */
export const PHONE = { viewport: { width: 360, height: 740 } };

/** @type {WeakMap<Page, () => Promise<string>>} Reads the next link that `banyan console` prints. */
export const nextLink = new WeakMap();

/** @type {WeakMap<Page, string[]>} Script errors, policy violations and PINs in URLs. */
const faults = new WeakMap();

/** @returns {Promise<number>} A port on 127.0.0.1, which all health listeners share. */
async function freePort() {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address();
  await once(server.close(), "close");
  return port;
}

/**
 * One node at each of the first `nodes` sites, on a loopback network of their own.
 * @param {1 | 3 | 4} nodes The fourth is a provincial learner.
 * @returns {Promise<string>}
 */
async function topology(nodes) {
  const network = `127.${randomInt(1, 255)}.${randomInt(1, 255)}`;
  const sites = [
    ["central", "Hà Nội", "central", "01"],
    ["recovery", "Thành phố Hồ Chí Minh", "recovery", "79"],
    ["da-nang", "Đà Nẵng", "quorum", "48"],
    ["nghe-an", "Nghệ An", "province", "40"],
  ];
  const tables = sites.slice(0, nodes).map(
    async ([name, title, role, province], at) => `
      [[sites]]
      name = "${name}"
      title = "${title}"
      role = "${role}"
      province = "${province}"
      address = "${network}.${at + 1}"
      [[nodes]]
      id = ${at + 1}
      name = "${name}-1"
      site = "${name}"
      health_port = ${await freePort()}
      role = "${role === "province" ? "learner" : "voter"}"`,
  );
  return `
    timing = { heartbeat_ms = 200, election_min_ms = 1500, election_max_ms = 3000 }
    ports = { peer = 23400, client = 23500, http = 23600, add_node_id = true }
    [cluster]
    name = "banyan-browser"
    survival_goal = "${nodes === 1 ? "none" : "site"}"
    preferred_sites = ["central"]
    ${(await Promise.all(tables)).join("")}`;
}

class Cluster {
  /** @type {import("node:child_process").ChildProcess[]} */
  #consoles = [];
  /** @type {import("playwright-core").Browser | undefined} */
  #browser;

  /** @param {string} scratch A temporary folder, which tests may write to. */
  constructor(scratch) {
    this.scratch = scratch;
    this.dir = join(scratch, "cluster");
    this.env = { ...process.env, BANYAN_CONTEXTS: join(this.dir, "contexts.toml") };
  }

  /**
   * @param {...string} args
   * @returns {Promise<string>} Standard output.
   */
  async banyan(...args) {
    const options = { env: this.env, cwd: this.scratch, maxBuffer: 64 << 20 };
    return (await promisify(execFile)(BANYAN, args, options)).stdout;
  }

  /**
   * Reads as the centre, including every acknowledged write.
   * @param {...string} args
   * @returns {Promise<any>}
   */
  async read(...args) {
    const flags = ["--as", "centre@central", "--json", "--consistency", "linearizable"];
    return JSON.parse(await this.banyan(...args, ...flags));
  }

  /**
   * Calls the first node's HTTP API, which is much faster than starting the program.
   * @param {string} path
   * @param {object} body
   * @param {string} [principal]
   * @returns {Promise<any>}
   */
  async api(path, body, principal = "centre@central") {
    const [host] = await this.#addresses();
    const headers = { "content-type": "application/json", "idempotency-key": randomUUID() };
    const options = { method: "POST", headers, ...(await this.#credentials(principal)) };
    const call = request(`https://${host}:23601/api/v1/${path}`, options);
    const [response] = await once(call.end(JSON.stringify(body)), "response");
    const answer = await json(response);
    assert.equal(response.statusCode, 200, `${path}: ${JSON.stringify(answer)}`);
    return answer;
  }

  /** @returns {Promise<string[]>} The address of each site. */
  async #addresses() {
    return (await readFile(join(this.scratch, "topology.toml"), "utf8")).match(/127(\.\d+){3}/g);
  }

  /**
   * @param {string} principal
   * @returns {Promise<{ ca: Buffer, cert: Buffer, key: Buffer }>}
   */
  async #credentials(principal) {
    const files = ["server-ca.pem", `clients/${principal}.pem`, `clients/${principal}.key`];
    const [ca, cert, key] = await Promise.all(files.map((it) => readFile(join(this.dir, "pki", it))));
    return { ca, cert, key };
  }

  /**
   * Signs in through `banyan console`, in English.
   * @param {string} principal
   * @param {import("playwright-core").BrowserContextOptions} [options]
   * @param {string[]} [flags] For `banyan console`.
   * @returns {Promise<Page>}
   */
  async open(principal, options = {}, flags = []) {
    const args = ["--as", principal, "--json", "console", ...flags];
    const child = spawn(BANYAN, args, { env: this.env, stdio: ["pipe", "pipe", "inherit"] });
    this.#consoles.push(child);
    const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
    const link = async () => JSON.parse((await lines.next()).value ?? "{}").url;
    const url = await link();
    assert.ok(url, "banyan console printed no link");
    const page = await this.browse(url, options);
    await page.locator("nav.primary").waitFor({ state: "attached" });
    nextLink.set(page, link);
    return page;
  }

  /**
   * Opens an address in a browser without cookies.
   * @param {string} url
   * @param {import("playwright-core").BrowserContextOptions} [options]
   * @returns {Promise<Page>}
   */
  async browse(url, options = {}) {
    this.#browser ??= await chromium.launch({
      executablePath: CHROMIUM,
      args: ["--disable-gpu", "--disable-quic"],
    });
    const context = await this.#browser.newContext({
      baseURL: new URL(url).origin,
      locale: "en-GB",
      viewport: { width: 1280, height: 800 },
      ...options,
    });
    const page = await context.newPage();
    page.setDefaultTimeout(30_000);
    const seen = [];
    faults.set(page, seen);
    page.on("pageerror", (error) => seen.push(error.message));
    page.on("console", (it) => /Content.Security.Policy/.test(it.text()) && seen.push(it.text()));
    await page.goto(url);
    page.on("framenavigated", (it) => /[/=]\d{12}\b/.test(it.url()) && seen.push(it.url()));
    return page;
  }

  /**
   * Signals a node. After SIGKILL, waits until all its threads have exited.
   * @param {string} node
   * @param {NodeJS.Signals} signal
   * @returns {Promise<void>}
   */
  async signal(node, signal) {
    const state = JSON.parse(await readFile(join(this.dir, "cluster.json"), "utf8"));
    const { pid } = state.nodes[node];
    process.kill(pid, signal);
    if (signal !== "SIGKILL") return;
    for (const end = Date.now() + 30_000; Date.now() < end; await sleep(10)) {
      const status = await readFile(`/proc/${pid}/status`, "utf8").catch(() => "");
      if (!status || /^State:\sZ[^]*^Threads:\s1$/m.test(status)) return;
    }
    assert.fail(`${node} still runs 30 s after SIGKILL`);
  }

  /**
   * Cuts the links between one node and all others, as a drill does. Clients still reach it.
   * @param {number} [id] Without it, every link is restored.
   * @returns {Promise<void>}
   */
  async cutOff(id) {
    const credentials = await this.#credentials("operator@central");
    const sites = await this.#addresses();
    const ids = sites.map((_, at) => at + 1);
    for (const own of ids) {
      const others = ids.filter((other) => (own === id) !== (other === id));
      // A CutLinksRequest in protobuf, for about 14 minutes.
      const message = id ? [...others.flatMap((it) => [0x08, it]), 0x10, 0x80, 0x80, 0x33] : [];
      const session = connect(`https://${sites[own - 1]}:${23500 + own}`, credentials);
      const call = session.request({
        ":method": "POST",
        ":path": "/banyan.v1.ClusterAdmin/CutLinks",
        "content-type": "application/grpc",
      });
      const reply = {};
      for (const part of ["response", "trailers"]) call.on(part, (it) => Object.assign(reply, it));
      await once(call.end(Buffer.from([0, 0, 0, 0, message.length, ...message])).resume(), "close");
      session.close();
      assert.equal(reply["grpc-status"], "0", reply["grpc-message"]);
    }
  }

  /**
   * Restarts every node with one more section in its configuration.
   * @param {string} section
   * @returns {Promise<void>}
   */
  async configure(section) {
    await this.banyan("cluster", "down", "--dir", this.dir);
    for (const node of await readdir(join(this.dir, "nodes"))) {
      await appendFile(join(this.dir, "nodes", node, "node.toml"), `\n${section}\n`);
    }
    await this.banyan("cluster", "up", "--dir", this.dir);
  }

  /** @returns {Promise<void>} */
  async stop() {
    for (const child of this.#consoles) child.kill();
    const down = this.banyan("cluster", "down", "--dir", this.dir, "--grace", "1");
    await Promise.all([down, this.#browser?.close()]);
    await rm(this.scratch, { recursive: true });
  }
}

/**
 * Starts a cluster that stops with the test. `registrar@central` serves Hà Nội. The reform of July
 * 2025 is in force, unless the journey enters it itself.
 * @param {import("node:test").TestContext} t
 * @param {{ nodes?: 1 | 3 | 4, persons?: number, abis?: boolean, reformed?: boolean }} [options]
 * @returns {Promise<Cluster>}
 */
export async function startCluster(
  t,
  { nodes = 1, persons = 0, abis = false, reformed = true } = {},
) {
  const cluster = new Cluster(await mkdtemp(join(tmpdir(), "banyan-browser-")));
  t.after(() => cluster.stop());
  for (const signal of ["SIGINT", "SIGTERM"]) {
    process.once(signal, () => cluster.stop().finally(() => process.exit(1)));
  }
  await writeFile(join(cluster.scratch, "topology.toml"), await topology(nodes));
  const options = ["--dir", cluster.dir, ...(abis ? ["--abis"] : [])];
  await cluster.banyan("cluster", "up", "--topology", "topology.toml", ...options);
  if (persons > 0) {
    await cluster.banyan("synth", "--citizens", `${persons}`, "--dirt", "0", "--out", "forms.csv");
    await cluster.banyan("--as", "centre@central", "import", "forms.csv");
  }
  if (reformed) {
    const reform = "unit reform builtin:2025-07 --since 2025-07-01 --office C06 --document NQ-2025";
    await cluster.banyan("--as", "centre@central", ...reform.split(" "));
  }
  return cluster;
}

/**
 * Fails on a serious accessibility finding, a missing message, sideways scrolling or a fault.
 * @param {Page} page
 * @param {string} name Names the screenshot, if SCREENSHOTS is a folder.
 * @returns {Promise<void>}
 */
export async function inspect(page, name) {
  await page.waitForLoadState();
  if (SCREENSHOTS) {
    const language = await page.getAttribute("html", "lang");
    await page.screenshot({ path: join(SCREENSHOTS, `${name}-${language}.png`), fullPage: true });
  }
  await page.evaluate(axe);
  const found = await page.evaluate(async () => {
    const { violations } = await window.axe.run({ resultTypes: ["violations"], preload: false });
    const serious = violations.filter(({ impact }) => ["serious", "critical"].includes(impact));
    const problems = serious.map(({ id, nodes }) => `${id}: ${nodes[0].html}`);
    const root = document.documentElement;
    if (root.outerHTML.includes("⟦?⟧")) problems.push("a message is missing");
    if (root.scrollWidth > root.clientWidth) problems.push("the page scrolls sideways");
    const isCut = (table) => root.clientWidth < 576 && table.scrollWidth > table.clientWidth;
    if ([...document.querySelectorAll(".table")].some(isCut)) problems.push("a table is cut off");
    return problems;
  });
  assert.deepEqual([...found, ...faults.get(page)].map((problem) => `${name}: ${problem}`), []);
}

/**
 * Inspects a page in English and Vietnamese, and returns to English.
 * @param {Page} page
 * @param {string} name
 * @returns {Promise<void>}
 */
export async function inspectBoth(page, name) {
  for (const next of ["vi", "en"]) {
    await inspect(page, name);
    await page.click("#language");
    await page.locator(`html[lang=${next}]`).waitFor();
  }
  await page.waitForLoadState();
}

/**
 * Inspects a page at the size of a phone, and restores the size.
 * @param {Page} page
 * @param {string} name
 * @returns {Promise<void>}
 */
export async function inspectPhone(page, name) {
  const size = page.viewportSize();
  await page.setViewportSize(PHONE.viewport);
  await inspect(page, `${name}-phone`);
  await page.setViewportSize(size);
}

/**
 * Activates a link or button and waits for the next page.
 * @param {Page} page
 * @param {string} name
 * @returns {Promise<void>}
 */
export async function follow(page, name) {
  const named = { name, exact: true };
  const control = page.getByRole("link", named).or(page.getByRole("button", named)).first();
  const folded = page.locator(".fold[aria-expanded=false]:visible");
  while ((await folded.count()) && !(await control.isVisible())) await folded.first().click();
  const closed = page.locator("details:not([open])", { has: page.getByRole("link", { ...named, includeHidden: true }) });
  if (!(await control.isVisible()) && (await closed.count())) await closed.first().locator("summary").click();
  await Promise.all([page.waitForEvent("load"), control.click()]);
}

/**
 * Counts the mouse clicks on some pages. Typing, Tab and Enter are no clicks.
 * @param {...Page} pages
 * @returns {Promise<{ reset: () => Promise<number> }>} `reset` returns the count so far.
 */
export async function countClicks(...pages) {
  let count = 0;
  const listen = () => addEventListener("pointerdown", () => window.noteClick(), true);
  for (const page of pages) {
    await page.exposeFunction("noteClick", () => count++);
    await page.addInitScript(listen);
    await page.evaluate(listen);
  }
  const reset = async () => {
    // A round trip delivers the clicks that are still on their way.
    for (const page of pages) await page.evaluate(() => 0);
    return [count, (count = 0)][0];
  };
  return { reset };
}

/**
 * Fills controls by their names. A choice is given by its label, and a checkbox by `true`.
 * @param {Page} page
 * @param {Record<string, string | true>} values
 * @returns {Promise<void>}
 */
export async function fill(page, values) {
  for (const [name, value] of Object.entries(values)) {
    const control = page.locator(`[name="${name}"], [name="${name}[]"]`);
    const type = await control.first().evaluate((element) => {
      element.closest("details:not([open])")?.querySelector("summary").click();
      return element.type;
    });
    if (type === "select-one") await control.first().selectOption({ label: value });
    else if (type === "radio") await control.and(page.getByLabel(value, { exact: true })).check();
    else if (type === "checkbox") await control.check();
    else await control.fill(value);
  }
}

/**
 * Asserts on the text of the page's main content.
 * @param {Page} page
 * @param {RegExp} pattern
 * @returns {Promise<void>}
 */
export async function shows(page, pattern) {
  assert.match(await page.innerText("main"), pattern);
}

/**
 * Fills in the open form, reviews it and saves it.
 * @param {Page} page
 * @param {Record<string, string>} [values]
 * @param {{ acknowledge?: boolean }} [options]
 * @returns {Promise<void>}
 */
export async function save(page, values = {}, { acknowledge = false } = {}) {
  await fill(page, values);
  const english = (await page.getAttribute("html", "lang")) === "en";
  await follow(page, english ? "Continue" : "Tiếp tục");
  await shows(page, /Check your answers|Kiểm tra lại thông tin/);
  if (acknowledge) await fill(page, { acknowledged: true });
  await follow(page, english ? "Confirm and save" : "Xác nhận và lưu");
}

/**
 * @param {Page} page
 * @param {string} link
 * @param {string} name
 * @returns {Promise<void>}
 */
export async function visit(page, link, name) {
  await follow(page, link);
  await inspectBoth(page, name);
}

/**
 * Reloads a page until it shows the result of background work.
 * @param {Page} page
 * @param {RegExp} pattern
 * @returns {Promise<void>}
 */
export async function showsSoon(page, pattern) {
  for (let left = 60; left > 0 && !pattern.test(await page.innerText("main")); left--) {
    await page.waitForTimeout(500);
    await page.reload();
  }
  await shows(page, pattern);
}
