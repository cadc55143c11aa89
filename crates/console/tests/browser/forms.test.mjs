// Drafts, the Back button and pickers.

import assert from "node:assert/strict";
import { test } from "node:test";
import {
  fill, follow, inspect, inspectBoth, inspectPhone, save, shows, startCluster,
} from "./harness.mjs";

test("Back and reload lose nothing and save nothing, and pickers search by name", async (t) => {
  const cluster = await startCluster(t);
  const page = await cluster.open("registrar@central");
  const name = "Vi Thị Hòa";
  const isKept = async () => assert.equal(await page.inputValue("[name=name]"), name);
  const count = async () => (await cluster.read("person", "scan")).persons.length;
  /** @type {(id: string, typed: string, chosen: RegExp) => Promise<void>} */
  const pick = async (id, typed, chosen) => {
    const box = page.locator(`[id="${id}"]`);
    await box.fill(typed);
    await page.getByRole("option", { name: chosen, selected: true }).waitFor();
    if (id.endsWith("ward")) await inspect(page, "picker");
    await box.press("Enter");
    assert.match(await box.inputValue(), chosen);
  };

  await follow(page, "Birth registration");
  assert.doesNotMatch(await page.innerText('[name="document.kind"]'), /Death/);
  await fill(page, { name });
  await pick("ethnicity", "kho mu", /Khơ.mú/i);
  await pick("native_place.province", "nghe an", /Nghệ An/);
  await pick("native_place.ward", "thanh vinh", /Phường Thành Vinh/);
  await pick("birth_place.province", "outside", /Outside/);
  await pick("birth_place.country", "lao", /Laos/);
  await page.getByText("Kept as a draft", { exact: true }).waitFor();
  await page.reload();
  await isKept();

  // Text that names no choice stops the form instead of being dropped.
  await page.fill("#ethnicity", "zzz");
  await page.getByRole("button", { name: "Continue" }).click();
  await page.locator("#ethnicity:focus:invalid").press("Escape");

  await follow(page, "Continue");
  await inspectBoth(page, "form-errors");
  await shows(page, /Enter the date of birth/);
  await inspectPhone(page, "form-errors");
  await fill(page, { birth_date: "3/2/2024", sex: "Female", "document.number": "KS-1" });
  await follow(page, "Continue");
  await page.goBack();
  assert.equal(await page.inputValue("#birth_date"), "3/2/2024");
  await page.goForward();
  for (const answer of [/Check your answers/, /Laos/, /Viet Nam/, /Khơ.mú/i]) await shows(page, answer);
  await inspectBoth(page, "form-review");
  await inspectPhone(page, "form-review");
  await follow(page, "Change: Date of birth");
  await page.locator("#birth_date:focus").waitFor();

  // No address saves a draft, or shows it to another officer.
  const draft = page.url().replace(/^.*(\/console.*&at=).*/, "$1");
  await page.goto(`${draft}saved`);
  await shows(page, /Check your answers/);
  assert.equal(await count(), 0);
  const other = await cluster.open("centre@central");
  await other.goto(`${draft}review`);
  await shows(other, /no longer available/);
  assert.ok(!(await other.content()).includes(name));

  await page.goto("/console");
  await shows(page, /Your drafts \(1\)[^]*Vi Thị Hòa/);
  await inspectPhone(page, "drafts");
  await Promise.all([page.waitForEvent("load"), page.click("#drafts a")]);
  await isKept();
  await save(page);
  const pin = await page.innerText(".panel strong");
  await follow(page, "Open the record");
  assert.equal(await page.innerText("nav.primary [aria-current]"), "Counter");
  await page.goBack();
  assert.equal(await page.innerText(".panel strong"), pin);
  await page.goBack();
  await shows(page, /already saved/);
  await follow(page, "Show the result");
  await inspectBoth(page, "form-saved");
  await inspectPhone(page, "form-saved");
  assert.equal(await count(), 1);

  await page.goto("/console/counter");
  await fill(page, { query: "vi thi hoa" });
  await follow(page, "Search");
  await follow(page, name);
  await page.goBack();
  await shows(page, new RegExp(pin));
  await inspectPhone(page, "results");

  await page.goto("/console/counter/death");
  await fill(page, { pin: "vi thi hoa 2024" });
  await page.keyboard.press("Enter");
  await page.locator(".finder button[value]:focus").waitFor();
  await inspect(page, "finder");
  await page.keyboard.press("Enter");
  assert.equal(await page.inputValue("#pin"), pin);
  await Promise.all([page.waitForEvent("load"), page.click(".brand")]);
  await shows(page, /Your drafts \(1\)/);
  await follow(page, "Discard");
  assert.equal(await page.locator("#drafts").count(), 0);
  assert.equal(await page.evaluate(() => localStorage.length + sessionStorage.length), 0);

  const plain = await cluster.open("registrar@central", { javaScriptEnabled: false });
  await plain.goto("/console/counter/birth");
  await fill(plain, { name: "Lê Văn Mẫu" });
  await follow(plain, "Continue");
  await plain.goBack();
  await save(plain, { birth_date: "4/2/2024", sex: "Male", "document.number": "KS-2" });
  await shows(plain, /saved[^]*Lê Văn Mẫu/);
});
