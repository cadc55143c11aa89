// An office's applications: the queue, the decisions other than an approval, and the report.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { asCitizen, file, read } from "./filing.mjs";
import {
  countClicks, fill, follow, inspect, inspectBoth, inspectPhone, save, shows, showsSoon, startCluster,
} from "./harness.mjs";
import { populate, resident } from "./reviews/people.mjs";
import { day } from "./reviews/sample.mjs";

const MARKUP = `"><img src=x onerror=alert(1)>`;
const WARD = { province: "40", ward: "16681" };
const local = (sex, year) => resident(sex, year, WARD.ward);
const [MOTHER, GROOM, BRIDE] = [local("female", 1993), local("male", 1990), local("female", 1992)];
const MOVER = resident("male", 1985);

test("an office works through its applications", async (t) => {
  // A single node has no store for scans.
  const cluster = await startCluster(t, { nodes: 3 });
  await populate(cluster);
  const ward = await cluster.open("lan@vinh");
  const wedding = { pin: GROOM, other_pin: BRIDE, date: day(0), place: WARD };
  const marriage = await file(cluster, {
    by: GROOM,
    filing: { procedure: "marriage", command: { register_marriage: wedding } },
  });
  const child = {
    name: { family: "Lê", given: "Mạng" },
    birth_date: day(-2),
    sex: "male",
    birth_registration_place: WARD,
    native_place: WARD,
    ethnicity: "01",
    nationalities: ["VN"],
    mother: { pin: MOTHER },
  };
  const content = (await ward.screenshot()).toString("base64url");
  const { upload } = await asCitizen(cluster, MOTHER, "scans/put", { content });
  const birth = await file(cluster, {
    by: MOTHER,
    note: MARKUP,
    scans: [upload],
    filing: {
      procedure: "birth",
      command: { register_birth: child },
      household: { other_pin: MOTHER, relation: "child" },
    },
  });

  await t.test("the queue is ordered by deadline, and has each correction request", async () => {
    for (const text of ["Sai ngày sinh", "Sai quê quán"]) {
      await ward.goto("/console/counter/request-correction");
      await save(ward, { pin: BRIDE, text, "document.number": "DC02-1" });
    }
    await follow(ward, "Applications");
    await shows(ward, RegExp(`To decide \\(3\\)[^]*${birth}[^]*Sai ngày sinh[^]*Sai quê quán`));
    await inspectBoth(ward, "applications-queue");
    await inspectPhone(ward, "applications-queue");
    await follow(ward, "Correction request");
    await shows(ward, /Sai ngày sinh[^]*Open correction request.*Sai quê quán/);
    await save(ward, { upheld: "Declined", reply: "Ngày sinh đã đúng" });
    await shows(ward, /The reply is saved/);
  });

  await t.test("an application shows its note as text, and its scan", async () => {
    await follow(ward, "Today");
    await shows(ward, /Applications to decide \(2\)/);
    await inspect(ward, "applications-start");
    await follow(ward, birth);
    assert.ok((await ward.innerText("main")).includes(MARKUP));
    await ward.click("summary:text('View')");
    await ward.waitForFunction(() => document.querySelector("main img").naturalWidth > 0);
    assert.equal(await ward.locator("main img").count(), 1);
    await inspectBoth(ward, "application");
    await inspectPhone(ward, "application");
  });

  await t.test("an approval is refused if the application has changed since it was read", async () => {
    await follow(ward, "Review and approve");
    await inspectBoth(ward, "application-review");
    const other = await ward.context().newPage();
    await other.goto(`/console/applications/${birth}`);
    await follow(other, "Ask for more");
    await save(other, { note: "Giấy chứng sinh" });
    await shows(other, /More information needed[^]*Giấy chứng sinh/);
    await other.close();
    const answer = { id: birth, action: "supply", note: "Đã gửi" };
    await asCitizen(cluster, MOTHER, "answer", answer);
    await follow(ward, "Confirm and save");
    await shows(ward, /There is a problem[^]*has changed/);
    assert.equal((await read(cluster, birth)).state, "submitted");
    await follow(ward, "Back to the application");
  });

  await t.test("a birth and its residence are approved in 3 clicks, as one command", async () => {
    await follow(ward, "Today");
    const clicks = await countClicks(ward);
    for (const name of [birth, "Review and approve", "Confirm and save"]) await follow(ward, name);
    assert.equal(await clicks.reset(), 3);
    await shows(ward, RegExp(`Application ${birth} is approved`));
    const pin = await ward.innerText(".panel strong");
    await inspectBoth(ward, "application-approved");
    const { residence } = await cluster.api("residence/get", { pin, consistency: { linearizable: {} } });
    assert.deepEqual(residence.household.members.map((it) => it.pin).sort(), [MOTHER, pin].sort());
    await ward.goto(`/console/counter/birth?application=${birth}`);
    await shows(ward, /Approved/);
    assert.equal(await ward.getByText("Review and approve").count(), 0);
    await follow(ward, "Today");
    assert.equal(await ward.locator("#drafts").count(), 0);
  });

  await t.test("a paper consent brings an application into the queue, and a refusal closes it", async () => {
    await follow(ward, "Applications");
    await follow(ward, "Waiting 1");
    await shows(ward, RegExp(`${marriage}[^]*Waiting for agreement`));
    await follow(ward, "Today");
    await fill(ward, { query: marriage.toLowerCase() });
    await follow(ward, "Search");
    await inspect(ward, "application-waiting");
    await follow(ward, "Record a paper consent");
    await follow(ward, "Continue");
    await shows(ward, /There is a problem/);
    await inspectBoth(ward, "application-consent");
    await save(ward, { note: "Tờ khai ký ngày 5" });
    await shows(ward, /With the office[^]*Invite the couple[^]*Agreed on paper/);
    await follow(ward, "Refuse");
    await save(ward, { note: "Chưa đủ giấy tờ" });
    await shows(ward, /Refused[^]*Chưa đủ giấy tờ/);
    await follow(ward, "Applications");
    await follow(ward, "Closed");
    await shows(ward, RegExp(`${birth}\\s+.*Approved`));
    await shows(ward, RegExp(`${marriage}\\s+.*Refused`));
  });

  await t.test("a move from another province becomes a request to the old ward", async () => {
    const household = { pin: MOVER, place: { ...WARD, detail: "Số 7" }, date: day(0), consented: true };
    const filing = { procedure: "move", command: { register_household: household } };
    const id = await file(cluster, { by: MOVER, filing });
    await follow(ward, "Today");
    for (const name of [id, "Review and approve"]) await follow(ward, name);
    await shows(ward, /Saving sends a request to the old ward/);
    await follow(ward, "Confirm and save");
    await shows(ward, /Waiting for the old ward[^]*Move request 1/);
    await inspect(ward, "application-transferred");
  });

  const centre = await cluster.open("centre@central");
  await t.test("the centre sees each item's ward, and nothing is overdue yet", async () => {
    await follow(centre, "Applications");
    await showsSoon(centre, /Sai quê quán[^]*Phường Thành Vinh/);
    await follow(centre, "Overdue 0");
    await inspectBoth(centre, "applications-overdue");
  });

  await t.test("the report counts the applications, and a planner's figures are rounded", async () => {
    await follow(ward, "Reports");
    await follow(ward, "Online applications");
    await shows(ward, /Birth\s+1\s+1\s+0\s+0\s+1\s+1\s+100\.0%[^]*Marriage\s+1\s+1\s+1\s/);
    await inspectPhone(ward, "applications-report");
    await follow(centre, "Reports");
    await follow(centre, "Online applications");
    await showsSoon(centre, /Nghệ An\s+3\s+3\s+1\s/);
    await inspectBoth(centre, "applications-report");
    const [download] = await Promise.all([centre.waitForEvent("download"), centre.click("[value=csv]")]);
    assert.match(await readFile(await download.path(), "utf8"), /Nghệ An.Birth.1.1.0.0.1.1/);

    await cluster.banyan("pki", "issue", "hoa@central", "--role", "planner", "--dir", "cluster/pki");
    const planner = await cluster.open("hoa@central");
    await follow(planner, "Online applications");
    await shows(planner, /rounded down/);
    await inspect(planner, "applications-report-planner");
    assert.equal((await planner.goto("/console/applications")).status(), 403);
  });
});
