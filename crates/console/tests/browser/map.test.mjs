// The population map: down to a ward, a CSV file, the merger of 2025 and the planner's view.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";

import { fill, follow, inspect, inspectBoth, shows, startCluster } from "./harness.mjs";

test("the map shows the command line's figures for the units in force", async (t) => {
  const cluster = await startCluster(t, { persons: 1500, reformed: false });
  /** @type {(command: string) => Promise<string>} */
  const centre = (command) => cluster.banyan("--as", "centre@central", ...command.split(" "));
  const paper = "--office C06 --document";
  const born = "--name An --birth-date 1990-05-17 --sex female --birth-registration-place 40";
  const birth = `birth register ${born} --office C06 --certificate B-1 --json`;
  const { pin } = JSON.parse(await centre(birth));
  for (const [ward, since] of [["16681", " --date 2021-01-05"], ["00004", ""]]) {
    await centre(`household register ${pin} --place ${ward}:3 ${paper} H-${ward}${since}`);
  }

  const page = await cluster.open("centre@central");
  const response = await page.goto("/console/map");
  assert.ok((await response.body()).length < 250_000);
  assert.equal(await page.locator("svg.map path").count(), 63);
  await shows(page, /Hoàng Sa\s*Trường Sa/);
  await shows(page, /Nghệ An\s+Hà Nội\s+1\b/);
  await inspectBoth(page, "map");

  const [download] = await Promise.all([
    page.waitForEvent("download"),
    page.getByRole("link", { name: /CSV.*Age and sex/ }).click(),
  ]);
  const csv = await readFile(await download.path(), "utf8");
  assert.equal(csv, `\uFEFF${await centre("stats --table ages --csv")}`);

  let { total, parts } = await cluster.read("stats", "40");
  await follow(page, `Nghệ An: ${total.population}`);
  await inspectBoth(page, "map-province");
  while (parts.length > 0) {
    const part = parts.find((it) => it.population > 0);
    await follow(page, part.name);
    await shows(page, new RegExp(`Population today\\s+${part.population}\\s`));
    ({ total, parts } = await cluster.read("stats", part.unit));
  }
  assert.equal(total.unit.length, 5);
  await inspect(page, "map-ward");

  await centre(`unit reform builtin:2025-07 --since 2025-07-01 ${paper} R-1`);
  await follow(page, "Whole country");
  await fill(page, { year: "2020" });
  await follow(page, "Show");
  const { parts: provinces } = await cluster.read("stats", "--year", "2020");
  const labels = provinces.filter((it) => it.unit).map((it) => `${it.name}: ${it.births}`);
  assert.equal(labels.length, 34);
  assert.deepEqual(await page.locator("svg.map title").allTextContents(), labels);
  // Nothing on a past year's page is a figure of today.
  assert.doesNotMatch(await page.innerText(".map-totals"), /Population|today/);
  assert.equal(await page.locator(".pyramid").count(), 0);
  await shows(page, /available only for today[^]*Births, 2020[^]*by year/);
  await follow(page, "Sort highest first: Births");
  const most = Math.max(...provinces.map((it) => it.births));
  assert.equal(await page.locator(".map-units td").first().innerText(), `${most}`);
  await inspectBoth(page, "map-merged");
  assert.equal((await page.goto("/console/map?unit=74")).status(), 400);
  await shows(page, /merged or abolished/);

  const planner = await cluster.open("planner@central", { viewport: { width: 390, height: 800 } });
  await shows(planner, /No flow has 10 or more moves/);
  const counts = planner.locator(".pyramid span, .map-units td:nth-child(2)");
  assert.match(`${(await counts.allTextContents()).join(" ")} `, /^((<10|[\d,]+0) ){71,}$/);
  await inspectBoth(planner, "map-planner");
  assert.ok([403, 404].includes((await planner.goto("/console/persons/1")).status()));
});
