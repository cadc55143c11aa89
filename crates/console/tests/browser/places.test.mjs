// Forms of 2021 after the reform: Bình Định's code passed to Gia Lai, and Ngọc Khánh was split
// between Giảng Võ, which took its code, Ngọc Hà and Láng.

import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";

import { follow, inspectBoth, save, shows, startCluster } from "./harness.mjs";

const [HEAD, WIFE] = ["052088930001", "052190930002"];
const FORMS = [
  "form_number,issued,full_name,birth_date,sex,pin,household_relation,household_number," +
    "birth_registration_province,native_ward,permanent_province,permanent_ward,permanent_detail",
  ...[`Trần Văn Mẫu,1988-03-09,male,${HEAD},head`, `Lê Thị Hòa,1990-11-21,female,${WIFE},spouse`].map(
    (row, at) => `DC-${at},2021-03-04,${row},H1,52,16678,01,00025,Số 12`,
  ),
].join("\n");

test("every reader keeps recorded names, and a successor settles a split ward", async (t) => {
  const cluster = await startCluster(t);
  const run = (line, who = "centre@central") => cluster.banyan("--as", who, ...line.split(" "));
  await writeFile(join(cluster.scratch, "forms.csv"), FORMS);
  await run("import forms.csv --office C06");
  for (const area of ["00008", "00199", "00097"]) {
    await cluster.banyan("pki", "issue", `lan@${area}`, "--area", area, "--dir", "cluster/pki");
  }
  cluster.env.BANYAN_CONTEXTS = join(cluster.dir, "pki", "contexts.toml");
  const assertAccess = async (area, expected) => {
    for (const read of [`scan --unit ${area} --unsettled`, `get ${WIFE}`, "find --name Hòa"]) {
      const shown = await run(`person ${read} --json`, `lan@${area}`).catch((it) => it.stdout);
      assert.equal(shown.includes("Số 12"), expected, `${area}: ${read}`);
    }
  };
  await assertAccess("00199", true);
  await assertAccess("00097", false);

  const doubt = /Ngọc Khánh.*Giảng Võ (or|hoặc) Phường Ngọc Hà (or|hoặc) Phường Láng/;
  await run("person export list.csv --unit 01");
  const list = await readFile(join(cluster.scratch, "list.csv"), "utf8");
  const notice = await run(`document issue pin-notice ${WIFE} --out notice.pdf --json`);
  const ward = await cluster.open("lan@00008");
  await follow(ward, "Lists");
  await follow(ward, "Addresses in split wards");
  await shows(ward, doubt);
  await follow(ward, "Trần Văn Mẫu");
  await inspectBoth(ward, "unsettled");
  for (const text of [list, notice, await ward.innerText("main")]) {
    assert.match(text, doubt);
    assert.match(text, /Bình Định/);
  }
  assert.match(await run(`person get ${WIFE}`), /Bình Định[^]*Ngọc Khánh.*or in/);

  const id = new URL(ward.url()).pathname.split("/").at(-1);
  await ward.goto(await ward.getAttribute(".next-step a", "href"));
  await save(ward, { "document.number": "CT-1" });
  const settled = await run(`document issue residence ${WIFE} --out home.pdf --json`);
  assert.match(settled, /"Số 12, Phường Ngọc Hà, Hà Nội"/);
  await assertAccess("00199", false);

  await ward.goto(`/console/counter/birth?person=${id}`);
  assert.equal(await ward.inputValue('[name="native_place.ward"]'), ".16681");
});
