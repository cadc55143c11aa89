// A bride joins her husband's parents, his mother becomes the head, and tenants come and go.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { fill, follow, inspectBoth, save, shows, startCluster } from "./harness.mjs";

const [FATHER, MOTHER, SON, BRIDE, TENANT, PARTNER] = ["070", "172", "095", "197", "090", "192"].map(
  (born, at) => `040${born}94000${at}`,
);
const FORMS = [
  "Số phiếu;Đơn vị;Họ và tên;Ngày sinh;Giới tính;Số định danh;Số hộ khẩu;Quan hệ với chủ hộ;Họ tên mẹ;" +
    "mother_pin;Mã tỉnh khai sinh;permanent_province;permanent_ward;ethnicity",
  ...[
    `Tô Văn Hùng;09/03/1970;Nam;${FATHER};H1;Chủ hộ;;`,
    `Lâm Thị Hòa;21/11/1972;Nữ;${MOTHER};H1;Vợ;;`,
    `Tô Văn Sơn;01/06/1995;Nam;${SON};H1;Con;Lâm Thị Hòa;${MOTHER}`,
    `Bùi Thị Ngọc;08/07/1997;Nữ;${BRIDE};H2;Chủ hộ;;`,
    `Vũ Văn Thử;02/02/1990;Nam;${TENANT};H3;Chủ hộ;;`,
    `Hà Thị Na;03/03/1992;Nữ;${PARTNER};H3;Vợ;;`,
  ].map((row, at) => `DC-${at};CA.40;${row};40;40;16681;Thái`),
].join("\n");

const inDays = (days) => new Date(Date.now() + days * 864e5).toLocaleDateString("en-GB");

test("households and tenants", async (t) => {
  const cluster = await startCluster(t);
  const file = join(cluster.dir, "forms.csv");
  await writeFile(file, FORMS);
  await cluster.banyan("--as", "centre@central", "import", file);
  await cluster.banyan(..."pki issue lan --role registrar --area 16681 --dir cluster/pki".split(" "));
  const { BANYAN_CONTEXTS } = cluster.env;
  cluster.env.BANYAN_CONTEXTS = join(cluster.dir, "pki/contexts.toml");
  const ward = await cluster.open("lan");
  Object.assign(cluster.env, { BANYAN_CONTEXTS });

  let documents = 0;
  const open = async (form, pin) => {
    const { person } = await cluster.read("person", "get", pin);
    await ward.goto(`/console/counter/${form}?person=${person.person_id}`);
  };
  const review = async (values) => {
    await fill(ward, { "document.number": `CT-${++documents}`, ...values });
    await follow(ward, "Continue");
  };
  const value = (name) => ward.inputValue(`[name="${name}"]`);

  await t.test("the review names the head and the relation that is saved", async () => {
    await open("join", BRIDE);
    await review({ other_pin: SON, relation: "Wife", consented: true });
    await shows(ward, /household of Tô Văn Hùng[^]*Bùi Thị Ngọc.*Member of the household/);
    await follow(ward, "Change answers");
    await shows(ward, /The head of this household is Tô Văn Hùng/);
    await review({ relation: "Daughter-in-law" });
    await inspectBoth(ward, "join-review");
    await follow(ward, "Confirm and save");
    await follow(ward, "Open the record");
    await shows(ward, /Lâm Thị Hòa\s+Wife[^]*Bùi Thị Ngọc\s+Daughter-in-law/);
  });

  await t.test("a move keeps the relations and the number, and is told once", async () => {
    await open("household", FATHER);
    assert.equal(await value("members[2].relation"), "con dâu");
    await review({ "place.detail": "5 Lê Lợi", consented: true });
    await shows(ward, /Its number is H1/);
    const text = await ward.innerText("main");
    assert.doesNotMatch(text, /Member’s ID number/);
    assert.equal(text.match(/Permanent residence:/g).length, 1);
  });

  await t.test("a new head's husband and child are suggested", async () => {
    await open("head", MOTHER);
    assert.deepEqual([await value("members[0].relation"), await value("members[1].relation")], ["chồng", "4"]);
  });

  await t.test("tenants are registered, renewed and ended together", async () => {
    await cluster.banyan(..."pki issue mai --role registrar --area 00004 --dir cluster/pki".split(" "));
    cluster.env.BANYAN_CONTEXTS = join(cluster.dir, "pki/contexts.toml");
    const town = await cluster.open("mai");
    Object.assign(cluster.env, { BANYAN_CONTEXTS });
    await town.goto("/console/counter/stay");
    await follow(town, "Add a member");
    const stay = { pin: TENANT, "members[0].pin": PARTNER, "host.name": "Nhà trọ Sen", until: inDays(60) };
    await save(town, { ...stay, "place.detail": "7 Ngũ Xã", "document.number": "TT-1" });
    await cluster.banyan(...`--as centre@central move confirm ${TENANT} --number 1 --office C --document 1`.split(" "));

    await town.goto("/console/counter/stay");
    await fill(town, { pin: TENANT });
    await follow(town, "Fill in from the current stay, to renew it");
    await fill(town, { until: inDays(200), "document.number": "TT-2" });
    await follow(town, "Continue");
    await shows(town, /Nhà trọ Sen[^]*Vũ Văn Thử[^]*Hà Thị Na/);
    assert.doesNotMatch(await town.innerText("main"), /Added to the office’s tasks/);

    await town.goto("/console/counter/end-stay");
    await fill(town, { pin: TENANT, "document.number": "TT-3" });
    await follow(town, "Continue");
    await shows(town, /Who else leaves[^]*Hà Thị Na/);
    await save(town);
    assert.ok(!(await cluster.read("person", "get", PARTNER)).person.data.temporary_residence);
  });

  await t.test("a birth takes the mother's ethnic group, and queries an old date", async () => {
    await ward.goto("/console/counter/birth");
    await review({ name: "Tô Bảo An", sex: "Female", birth_date: inDays(-370), "mother.pin": BRIDE });
    await shows(ward, /Thái[^]*at least a year ago[^]*Native place.*is empty/);
  });
});
