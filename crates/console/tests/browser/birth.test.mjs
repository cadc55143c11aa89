// The short journey that `make test-interop` runs.

import assert from "node:assert/strict";
import { test } from "node:test";
import { fill, follow, inspect, shows, startCluster } from "./harness.mjs";

const MARKUP = `"><img src=x onerror=alert(1)>`;

test("a birth is written once, markup stays text, and other roles are refused", async (t) => {
  const cluster = await startCluster(t);
  const page = await cluster.open("registrar@central");
  await follow(page, "Birth registration");
  await fill(page, {
    name: "Lê Thị Mẫu",
    birth_date: "31/02/2024",
    "native_place.province": "Nghệ An",
    "native_place.ward": "Phường Thành Vinh",
    "native_place.detail": MARKUP,
    "document.number": "KS-1",
  });
  await follow(page, "Continue");
  assert.match(await page.innerText("#birth_date-help"), /day must be 1 to 29/);
  assert.match(await page.innerText("#sex-help"), /Choose the sex/);
  assert.match(await page.title(), /^Error: Birth/);
  await inspect(page, "birth-errors");

  await fill(page, { sex: "Female", birth_date: "3/2/2024" });
  await Promise.all([page.waitForEvent("load"), page.keyboard.press("Enter")]);
  await shows(page, /Check your answers[^]*03\/02\/2024/);
  const find = async () => (await cluster.read("person", "scan")).persons;
  assert.deepEqual(await find(), []);

  // Chromium merges a fast double click into one request, so the extra one is sent by script.
  // Its office is ignored, so both are the same command.
  const first = await page.$eval("main form", async (form) => {
    const body = new URLSearchParams([...new FormData(form), ["step", "confirm"], ["office", "C06"]]);
    return (await fetch(form.action, { method: "POST", body })).text();
  });
  await follow(page, "Confirm and save");
  const pin = await page.innerText(".panel strong");
  await shows(page, /Lê Thị Mẫu.*03\/02\/2024[^]*What to do next[^]*Office\s+Hà Nội/);
  assert.ok(first.includes(pin));
  assert.deepEqual((await find()).map((person) => person.pin), [pin]);

  await follow(page, "Open the record");
  assert.ok((await page.innerText("main")).includes(`${MARKUP}, Phường Thành Vinh`));
  assert.equal(await page.locator("main img").count(), 0);
  await inspect(page, "newborn");

  const operator = await cluster.open("operator@central");
  for (const path of [new URL(page.url()).pathname, "/console/counter/birth"]) {
    assert.equal((await operator.goto(path)).status(), 403);
    await shows(operator, /You do not have access/);
  }
});
