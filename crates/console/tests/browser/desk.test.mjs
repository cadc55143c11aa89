// The start page, long queues, search, scans of imported cards and the record page.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import {
  fill, follow, inspect, inspectBoth, inspectPhone, save, shows, startCluster, visit,
} from "./harness.mjs";

const [HUSBAND, WIFE] = ["001088930001", "001190930002"];
/** More than one chunk of a queue. Each has the same name and an expired card. */
const CROWD = Array.from({ length: 130 }, (_, at) => `001098${940000 + at}`);

/** @type {(days: number) => string} */
const inDays = (days) => new Date(Date.now() + days * 864e5).toISOString().slice(0, 10);

test("an officer's desk", async (t) => {
  const cluster = await startCluster(t, { nodes: 3 });
  const run = (line, ...rest) => cluster.banyan(...line.split(" "), ...rest);
  const write = (line, ...rest) =>
    run(`--as registrar@central --json ${line}`, ...rest, "--office", "01");
  const load = async (command, rows) => {
    await writeFile(join(cluster.scratch, `${command}.csv`), rows.join("\n"));
    await run(`--as centre@central ${command} --office C06`, `${command}.csv`);
  };
  await load("import", [
    "Số phiếu;Họ và tên;Ngày sinh;Giới tính;pin;mobile;Mã tỉnh khai sinh;permanent_province;" +
      "permanent_ward;ethnicity;religion",
    ...[
      `Trần Văn Mẫu;09/03/1988;Nam;${HUSBAND};`,
      `Lê Thị Hòa;21/11/1990;Nữ;${WIFE};0912000111`,
      ...CROWD.map((pin, at) => `Đỗ An;${1 + (at % 25)}/${1 + (at % 12)}/1998;Nam;${pin};`),
    ].map((row, at) => `DC-${at};${row};01;01;00001;Khơ Mú;Công giáo`),
  ]);
  await load("card import", [
    "pin,issued,expires,state,full_name",
    `${WIFE},2021-05-04,,lost,Lê Thị Hòa`,
    `${WIFE},2022-06-07,${inDays(30)},active,Lê Thị Hòa`,
    ...CROWD.map((pin) => `${pin},2017-01-05,,active,Đỗ An`),
  ]);
  const page = await cluster.open("registrar@central");
  const search = async (query, on = page) => {
    await fill(on, { query });
    await follow(on, "Search");
  };
  /** The numbers on all pages of the open list. */
  const listed = async () => {
    const pins = (await page.locator("tbody").allInnerTexts()).join().match(/\d{12}/g) ?? [];
    if ((await page.getByText("Next page").count()) === 0) return pins;
    await follow(page, "Next page");
    return [...pins, ...(await listed())];
  };

  await t.test("a scan is judged as that card, in any province", async () => {
    await run("pki issue lan --role registrar --area 16681 --dir cluster/pki");
    const { BANYAN_CONTEXTS } = cluster.env;
    cluster.env.BANYAN_CONTEXTS = join(cluster.dir, "pki/contexts.toml");
    const stranger = await cluster.open("lan");
    Object.assign(cluster.env, { BANYAN_CONTEXTS });
    const qr = (issued, name = "Lê Thị Hòa") => `${WIFE}||${name}|21111990|Nữ|Hà Nội|${issued}`;
    for (const [on, text, tone, words] of [
      [stranger, qr("07062022"), "good", /is valid/],
      [stranger, qr("04052021"), "bad", /NOT valid(?![^]*lost)/],
      [page, qr("07062022", "Lê Thị Giả"), "bad", /details differ/],
      [page, qr("07062022", "L? Th? H?a"), "warn", /scanner garbled/],
      [page, qr("08062022"), "bad", /NOT in the registry/],
      [page, qr("07062022").slice(0, 30), "warn", /could not be checked/],
      [page, `${CROWD[0]}||Đỗ An|01011998|Nam||05012017`, "bad", /expired/],
      [page, qr("04052021"), "bad", /reported lost/],
    ]) {
      await search(text, on);
      assert.match(await on.innerText(`.verdict.${tone}`), words);
      assert.equal(await on.locator("main .good").count(), Number(tone === "good"));
    }
    await inspectBoth(page, "scan-lost");
    await inspectPhone(stranger, "scan-elsewhere");
  });

  await t.test("the family has each relative once, today and on a past date", async () => {
    const wedding = "--date 2016-02-14 --issued 2016-02-14 --document KH-1";
    await write(`marriage register ${HUSBAND} ${WIFE} ${wedding}`);
    const birth = "birth register --sex female --birth-date 2019-06-05 --certificate 77/2019";
    await write(
      `${birth} --ethnicity 01 --birth-registration-place 00001 --native-place 16681`,
      ...["--name", "Trần Bảo Ngọc", "--mother", "Lê Thị Hòa", "--father", "Trần Văn Mẫu"],
      ...["--mother-pin", WIFE],
    );
    await write(`marriage end ${HUSBAND} ${WIFE} --date 2022-03-01 --document BA-1`);
    await write(`correction request ${WIFE} --document DN-1 --text`, "Sai quê quán");
    await search("77/2019");
    await follow(page, "Trần Bảo Ngọc");
    await shows(page, /Father\s+Trần Văn Mẫu\s+Named only[^]*Mother\s+Lê Thị Hòa/);
    await search("0912 000 111");
    await visit(page, "Lê Thị Hòa", "record");
    await inspectPhone(page, "record");
    await shows(page, /Sai quê quán[^]*Khơ.mú[^]*Catholicism/i);
    const family = await page.innerText("#family");
    assert.match(family, /have ended\s+Former spouse\s+Trần Văn Mẫu/);
    assert.equal(family.match(/Trần/g).length, 2);

    await follow(page, "On a past date");
    for (const [on, expected] of [
      ["31/02/2018", /Enter a full date/],
      ["01/01/1980", /not yet born/],
      ["01/01/2018", /Husband\s+Trần Văn Mẫu(?![^]*Ngọc)/],
    ]) {
      await fill(page, { on });
      await follow(page, "Show");
      await shows(page, expected);
    }
    await inspectBoth(page, "record-past");
  });

  await t.test("search results are paged, and survive Back", async () => {
    await search("do an");
    await shows(page, /Results \(130\)/);
    assert.deepEqual((await listed()).sort(), CROWD);
    await follow(page, "Đỗ An");
    await page.goBack();
    assert.equal(await page.locator("tbody tr").count(), 5);
    await inspectBoth(page, "search-paged");
  });

  await t.test("a camera and one choice capture a file; each check opens the next", async () => {
    for (const pin of CROWD.slice(0, 2)) {
      await page.goto("/console/cards/apply");
      await save(page, { pin, document: pin.slice(6) });
      await shows(page, /Renewal age/);
      await follow(page, "Upload images");
      // A canvas stands in for the camera.
      await page.evaluate(() => {
        const canvas = Object.assign(document.createElement("canvas"), { width: 640, height: 480 });
        const pen = canvas.getContext("2d");
        pen.fillRect(0, 0, 640, 480);
        pen.fillStyle = "white";
        setInterval(() => pen.fillRect(240, 120, 160, 240), 50);
        navigator.mediaDevices.getUserMedia = async () => canvas.captureStream();
      });
      await page.click("text=Use the camera");
      await page.click("text=Take the photo");
      await page.locator(".cropper canvas").waitFor();
      await fill(page, { others: "No print: injured" });
      await inspectPhone(page, "capture-camera");
      await follow(page, "Save images");
      await shows(page, /Images captured/);
    }
    await page.goto("/console/cards?queue=check");
    await follow(page, "Open the next one");
    await follow(page, "Pass and open the next");
    await shows(page, RegExp(`is saved[^]*${CROWD[1]}`));
    await follow(page, "Pass and open the next");
    await shows(page, /is saved[^]*To check \(0\)/);
  });

  await t.test("every count on the start page is the length of its list", async () => {
    await write(`duplicate report ${CROWD[8]} ${CROWD[9]} --reason same --document BC-1`);
    const stay = `--place 00004 --from ${inDays(-40)} --until ${inDays(5)} --document TT-1`;
    await write(`stay register ${HUSBAND} ${stay}`);
    await visit(page, "Today", "start");
    await inspectPhone(page, "start");
    await shows(page, /Tasks due\s+1\s[^]*90 days\s+1\s+Expired\s+130\s[^]*Trần Văn Mẫu/);
    const read = (links) => links.map((it) => [it.href, it.querySelector(".count").textContent]);
    for (const [href, count] of await page.$$eval(".today a", read)) {
      await page.goto(href);
      assert.equal(new Set(await listed()).size, Number(count), href);
    }
    await page.goto("/console/cards?queue=expired");
    await search(CROWD[129]);
    assert.deepEqual(await listed(), [CROWD[129]]);
    await inspectBoth(page, "queue-searched");
    await inspectPhone(page, "queue-searched");
    await page.goto("/console/cards?queue=expired&by=01");
    await shows(page, /Expired \(0\)/);

    const centre = await cluster.open("centre@central");
    await visit(centre, "Tasks due 1", "queue-tasks");
    await centre.goto("/console/tasks?queue=duplicates");
    await shows(centre, /Compare the records/);
    await inspect(centre, "queue-duplicates");
  });

  await t.test("a relative who died later is alive on a past date", async () => {
    await write(`death register ${HUSBAND} --date ${inDays(0)} --document KT-1`);
    await page.goto("/console/counter");
    await search(WIFE);
    assert.match(await page.innerText("#family"), /Deceased/);
    await follow(page, "On a past date");
    await fill(page, { on: "01/01/2018" });
    await follow(page, "Show");
    const family = await page.innerText("#family");
    assert.match(family, /Husband\s+Trần Văn Mẫu/);
    assert.doesNotMatch(family, /Deceased/);
  });
});
