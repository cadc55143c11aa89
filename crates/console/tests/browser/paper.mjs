// Reads issued documents as a stranger would: with Poppler and ZBar, and on the public page.

import { execFileSync } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const TOOLS = fileURLToPath(new URL("../../../card/tests/tools.sh", import.meta.url));
const { BANYAN_TOOLS, SCREENSHOTS } = process.env;

/**
 * Restarts a cluster with the public page on. Call it before anybody signs in.
 * @param {{ dir: string, banyan: (...args: string[]) => Promise<string> }} cluster
 * @returns {Promise<string>} The page's URL. Open it with `ignoreHTTPSErrors`.
 */
export async function enablePublicPage(cluster) {
  const contexts = await readFile(join(cluster.dir, "contexts.toml"), "utf8");
  const [, origin, port] = /(https:\/\/[\d.]+):(\d+)/.exec(contexts);
  // The harness puts each node's HTTP port 100 above its client port.
  const url = `${origin}:${Number(port) + 100}/verify`;
  await cluster.configure(`[documents]\npublic_page = true\npublic_url = "${url}"`);
  return url;
}

/**
 * Downloads a document from the open page, and scans its first page at 150 dpi.
 * @param {import("playwright-core").Page} page
 * @param {string} kind
 * @returns {Promise<{ file: string, text: string, code: string }>}
 */
export async function print(page, kind) {
  const link = page.locator(`a[data-document="${kind}"]`).first();
  const [download] = await Promise.all([page.waitForEvent("download"), link.click()]);
  const file = await download.path();
  const image = SCREENSHOTS ? join(SCREENSHOTS, `document-${kind}`) : file;
  const run = (...command) => execFileSync(TOOLS, [BANYAN_TOOLS, ...command]).toString().trim();
  run();
  run("pdftoppm", "-png", "-r", "150", "-singlefile", file, image);
  const code = run("zbarimg", "-q", "--nodbus", "--raw", "-Sdisable", "-Sqr.enable", `${image}.png`);
  return { file, code, text: run("pdftotext", "-raw", file, "-").replace(/\s+/g, " ") };
}
