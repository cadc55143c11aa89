// An imported family moves between two wards, and uses the civil forms.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { fill, follow, inspectBoth, inspectPhone, save, shows, startCluster } from "./harness.mjs";

const [MAN, WIFE, SON, AUNT, GUEST] = ["088", "190", "215", "160", "070"].map(
  (born, at) => `040${born}93000${at}`,
);
const FORMS = [
  "Số phiếu;Đơn vị;Họ và tên;Ngày sinh;Giới tính;Số định danh;Số hộ khẩu;Quan hệ với chủ hộ;" +
    "Mã tỉnh khai sinh;permanent_province;permanent_ward;ethnicity",
  ...[
    `Trần Văn Mẫu;09/03/1988;Nam;${MAN};H1;Chủ hộ`,
    `Lê Thị Hòa;21/11/1990;Nữ;${WIFE};H1;Vợ`,
    `Trần Văn Bé;01/06/2015;Nam;${SON};H1;Con`,
    `Phạm Thị Lan;1960;Nữ;${AUNT};H1;Mẹ`,
    `Vũ Văn Thử;1970;Nam;${GUEST};H2;Chủ hộ`,
  ].map((row, at) => `DC-${at};CA.40;${row};40;40;16681;Thái`),
].join("\n");

const inDays = (days) => new Date(Date.now() + days * 864e5).toLocaleDateString("en-GB");

test("a family", async (t) => {
  const cluster = await startCluster(t);
  const run = (line, ...more) => cluster.banyan(...line.split(" "), ...more);
  const file = join(cluster.dir, "forms.csv");
  await writeFile(file, FORMS);
  await run("--as centre@central import", file);
  await run("pki issue lan --role registrar --area 16681 --dir cluster/pki");
  await run("pki issue mai --role registrar --area 00004 --dir cluster/pki");
  const { BANYAN_CONTEXTS } = cluster.env;
  cluster.env.BANYAN_CONTEXTS = join(cluster.dir, "pki/contexts.toml");
  const [old, ward] = [await cluster.open("lan"), await cluster.open("mai")];
  Object.assign(cluster.env, { BANYAN_CONTEXTS });

  let documents = 0;
  const record = async (pin) => (await cluster.read("person", "get", pin)).person;
  const pathOf = async (pin) => `/console/persons/${(await record(pin)).person_id}`;
  const look = async (page, name) => {
    await inspectBoth(page, name);
    await inspectPhone(page, name);
  };
  const enter = async (values, page = ward) => {
    await fill(page, { "document.number": `${++documents}/2026`, ...values });
    await follow(page, "Continue");
  };
  const add = async (at, pin, relation) => {
    await follow(ward, "Add a member");
    await fill(ward, { [`members[${at}].pin`]: pin });
    if (relation) await fill(ward, { [`members[${at}].relation`]: relation });
  };
  const send = async (values) => {
    await enter(values);
    await shows(ward, /sends a request to the old ward/);
    await follow(ward, "Confirm and save");
    await shows(ward, /Awaiting confirmation/);
  };
  const next = () => old.goto("/console/counter/moves?list=confirm&next=1");

  await t.test("is requested in one form, which opens no record", async () => {
    await ward.goto("/console/counter/household");
    await fill(ward, { pin: MAN, "place.detail": "12 Ngũ Xã", consented: true });
    await add(0, WIFE, "Wife");
    await add(1, WIFE, "Child");
    await enter({});
    assert.match(await ward.innerText('[id="members[1].pin-help"]'), /Lê Thị Hòa.*listed twice/);
    await shows(ward, /Trần Văn Mẫu · 09\/03\/1988/);
    await look(ward, "move-form");
    await send({ "members[1].pin": SON });
    assert.doesNotMatch(await ward.innerText("main"), /Nghệ An/);
    assert.equal((await ward.goto(await pathOf(MAN))).status(), 404);
    await old.goto(await pathOf(SON));
    await shows(old, /12 Ngũ Xã.*awaits confirmation/);
  });

  await t.test("is refused, requested again and confirmed", async () => {
    await old.goto("/console/start");
    await old.getByRole("link", { name: /Moves to confirm/ }).click();
    await shows(old, /Moves to confirm \(1\)/);
    await look(old, "move-list");
    await follow(old, "Move request 1");
    await look(old, "move-task");
    await follow(old, "Refuse");
    await save(old, { reason: "Thiếu ý kiến của chủ hộ" });
    await ward.goto("/console/counter/moves?list=answered");
    await shows(ward, /Refused\s+Thiếu ý kiến của chủ hộ/);
    await follow(ward, "Move request 1");
    await follow(ward, "Start a new request from this one");
    await send({ consented: true });

    await old.goto(`${await pathOf(SON)}/correct?change.religion=on`);
    await enter({}, old);
    const draft = old.url();
    await old.goto("/console/start");
    assert.match(await old.innerText("#drafts"), /Trần Văn Bé/);

    // A page from before a restore names another incarnation.
    await next();
    await old.locator("[name=incarnation]").evaluate((it) => (it.value = "0"));
    await follow(old, "Confirm the move");
    await old.reload();
    await shows(old, /must be started again/);

    await next();
    await follow(old, "Confirm the move");
    await look(old, "move-review");
    await follow(old, "Confirm and save");
    await shows(old, /Everyone in this list was registered/);
    await old.goto(draft);
    await shows(old, /moved to another area/);
    await follow(old, "Discard");
    await old.goto("/console/tasks");
    await shows(old, /Household has no head/);
    await ward.reload();
    await shows(ward, /Closed\s+\d[^\n]* · \S/);
    await follow(ward, "Trần Văn Bé");
    await shows(ward, /12 Ngũ Xã, Phường Ba Đình[^]*Lê Thị Hòa\s+Wife/);
  });

  await t.test("lapses with a death, is withdrawn, and serves a visitor", async () => {
    await ward.goto("/console/counter/join");
    await add(0, AUNT, "Parent");
    await send({ pin: GUEST, relation: "Parent", other_pin: WIFE, consented: true });
    await old.goto("/console/counter/death");
    await save(old, { pin: AUNT, "death.date": inDays(-1), "document.number": "KT-1" });
    await ward.reload();
    await shows(ward, /Lapsed[^]*Phạm Thị Lan[^]*Deceased or missing/);
    await follow(ward, "Start a new request from this one");
    await send({ consented: true });
    await follow(ward, "Withdraw the request");
    await save(ward, { reason: "Chỉ tạm trú" });
    await shows(ward, /Withdrawn/);

    await ward.goto("/console/counter/stay");
    await send({ pin: GUEST, until: inDays(90) });
    await run(`--as centre@central move confirm ${GUEST} --number 5 --office C --document 1`);
    await ward.goto(await pathOf(GUEST));
    await shows(ward, /Temporary residence\s+Phường Ba Đình/);
    const { moves } = await cluster.read("move", "list", "answered");
    const states = moves.map((it) => it.state).join(" ");
    assert.equal(states, "completed withdrawn lapsed completed refused");
  });

  await t.test("registers a birth from the mother's record, with parents by number", async () => {
    await ward.goto(await pathOf(WIFE));
    await follow(ward, "Birth of this person’s child");
    await look(ward, "birth-form");
    await fill(ward, { name: "trần bảo ngọc", birth_date: inDays(-2), sex: "Female" });
    for (const [pin, name, problem] of [
      [WIFE, "", /other sex/],
      ["040088000000", "", /No record has this number/],
      [MAN, "Vũ Văn Thử", /another name/],
    ]) {
      await enter({ "father.pin": pin, "father.name": name });
      assert.match(await ward.innerText('[id="father.pin-help"]'), problem);
    }
    await enter({ "father.name": "", "mother.name": "Lê Thị Hoa" });
    await shows(ward, /Did you mean “Trần Bảo Ngọc”/);
    await look(ward, "birth-review");
    await follow(ward, "Change answers");
    await save(ward, { name: "Trần Bảo Ngọc" });
    const { data, links } = await record(await ward.innerText(".panel strong"));
    assert.deepEqual([data.father.name.full, data.mother.name.full], ["Trần Văn Mẫu", "Lê Thị Hòa"]);
    assert.deepEqual(links.map((it) => it.pin).sort(), [MAN, WIFE]);
  });

  await t.test("takes a walk-in's request, and links a mother whose name is corrected", async () => {
    const birth =
      "--as centre@central --json birth register --name Na --sex female --birth-date 2024-02-03 " +
      `--office C --certificate KS-2 --birth-registration-place 00004 --mother-pin ${WIFE}`;
    const { pin } = JSON.parse(await run(birth, "--mother", "Lê Thị Hoa"));
    assert.equal((await record(pin)).links, undefined);
    await ward.goto(await pathOf(pin));
    await follow(ward, "Correction request");
    await save(ward, { text: "Sai tên mẹ", "document.number": "DN-1" });
    await follow(ward, "Reply");
    await enter({ upheld: "Upheld, without correcting the record", reply: "Đồng ý" });
    await shows(ward, /has not been corrected/);
    await look(ward, "reply-review");
    await follow(ward, "Correct the record first");
    await look(ward, "correction-items");
    await fill(ward, { "change.mother": true });
    await follow(ward, "Continue");
    await enter({ reason: "Thiếu dấu" });
    await shows(ward, /Nothing differs[^]*Sai tên mẹ/);
    await look(ward, "correction-form");
    await save(ward, { "mother.name": "Lê Thị Hòa" });
    const { links, findings } = await record(pin);
    assert.deepEqual([links.map((it) => it.pin), findings], [[WIFE], []]);
    await follow(ward, "Reply");
    await shows(ward, /Corrections since this request[^]*Lê Thị Hoa/);
  });

  await t.test("registers an adult for the first time", async () => {
    await ward.goto("/console/counter");
    await follow(ward, "First registration");
    await look(ward, "first-registration");
    await fill(ward, { name: "Vũ Văn Mới", birth_date: "1995", sex: "Male", "father.pin": GUEST });
    await save(ward, { "birth_registration_place.province": "Hà Tĩnh", "document.number": "DC-9" });
    const { pin, links } = await record(await ward.innerText(".panel strong"));
    assert.deepEqual([pin.slice(0, 6), links[0].pin], ["042095", GUEST]);
  });
});
