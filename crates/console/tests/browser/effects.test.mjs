// What review pages and refusals tell an officer about an imported family.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { fill, follow, inspectBoth, inspectPhone, shows, startCluster } from "./harness.mjs";

const [HUSBAND, WIFE, DOUBLE] = ["001088930001", "001190930002", "001190930003"];
const [GIRL, VISITOR] = ["001320930004", "040070930005"];
const FORMS = [
  "Số phiếu;Đơn vị;Họ và tên;Ngày sinh;Giới tính;Số định danh;Mã tỉnh khai sinh;" +
    "permanent_province;permanent_ward;ethnicity",
  `1;CA;Trần Văn Mẫu;09/03/1988;Nam;${HUSBAND};01;01;00001;Kinh`,
  `2;CA;Lê Thị Hòa;21/11/1990;Nữ;${WIFE};01;01;00001;Kinh`,
  `3;CA;Lê Thị Hòa;21/11/1990;Nữ;${DOUBLE};01;01;00001;Tày`,
  `4;CA;Vũ Bảo An;05/06/2020;Nữ;${GIRL};01;01;00001;Kinh`,
  `5;CA;Lô Văn Xa;04/05/1970;Nam;${VISITOR};40;40;16681;Thái`,
].join("\n");

test("reviews and refusals", async (t) => {
  const cluster = await startCluster(t);
  let documents = 0;
  /** @type {(who: string, ...args: string[]) => Promise<string>} */
  const write = (who, ...args) =>
    cluster.banyan("--as", `${who}@central`, ...args, "--office=C", `--document=${++documents}`);
  /** @type {(pin: string) => Promise<void>} */
  const giveCard = async (pin) => {
    const name = FORMS.split("\n").find((row) => row.includes(pin))?.split(";")[2];
    const list = `pin,issued,full_name\n${pin},2022-03-04,${name}\n`;
    await writeFile(join(cluster.scratch, `${pin}.csv`), list);
    await write("centre", "card", "import", `${pin}.csv`);
  };
  /** @type {(pin: string) => Promise<any>} */
  const record = async (pin) => (await cluster.read("person", "get", pin)).person;
  await writeFile(join(cluster.scratch, "forms.csv"), FORMS);
  await cluster.banyan("--as", "centre@central", "import", "forms.csv");
  const wedding = ["--date=2016-02-14", "--issued=2016-02-14"];
  await write("centre", "marriage", "register", HUSBAND, WIFE, ...wedding);
  const home = ["--place=01/001/00001", `--member=${WIFE}:spouse`, "--date=2020-01-01"];
  await write("centre", "household", "register", HUSBAND, ...home);

  const page = await cluster.open("registrar@central");
  /** @type {(form: string, values: Record<string, string>) => Promise<void>} */
  const review = async (form, values) => {
    await page.goto(`/console/counter/${form}`);
    await fill(page, { ...values, "document.number": `${++documents}` });
    await follow(page, "Continue");
  };

  await t.test("a refusal names the person behind each rule", async () => {
    await review("marriage", { pin: HUSBAND, other_pin: GIRL });
    await shows(page, /^Vũ Bảo An \(\d+\): The minimum age/m);
    await shows(page, /^Trần Văn Mẫu \(\d+\): A person cannot have two spouses/m);
    assert.doesNotMatch(await page.innerText("main"), /BNY-/);
    await inspectBoth(page, "refusal");
  });

  await t.test("a duplicate must be acknowledged, and again when another appears", async () => {
    const birth = { name: "Trần Minh", birth_date: "03/02/2024", sex: "Male", "mother.pin": WIFE };
    await review("birth", birth);
    await shows(page, /Lê Thị Hòa[^]*Trần Minh is linked as child/);
    await follow(page, "Confirm and save");
    await review("birth", birth);
    await shows(page, /may already be registered\s+Trần Minh · 03\/02\/2024/);
    await follow(page, "Confirm and save");
    await shows(page, /Nothing was saved. Compare/);
    await inspectBoth(page, "candidates");
    await inspectPhone(page, "candidates");

    const namesake = "6;CA;Trần Minh;03/02/2024;Nam;;40;40;16681;Thái";
    await writeFile(join(cluster.scratch, "more.csv"), `${FORMS.split("\n")[0]}\n${namesake}\n`);
    await cluster.banyan("--as", "centre@central", "import", "more.csv");
    await fill(page, { acknowledged: true });
    await follow(page, "Confirm and save");
    await shows(page, /changed while you were reviewing[^]*A person in another area/);
    assert.doesNotMatch(await page.innerText(".candidates"), /Nghệ An/);
    assert.equal(await page.isChecked("[name=acknowledged]"), false);
    assert.equal((await cluster.read("person", "scan")).persons.length, 7);
    await fill(page, { acknowledged: true });
    await follow(page, "Confirm and save");
    await shows(page, /Birth registration saved/);
  });

  await t.test("a merge shows the reason, both cards and the one that is revoked", async () => {
    await giveCard(DOUBLE);
    await write("registrar", "duplicate", "report", WIFE, DOUBLE, "--reason=Thu thập hai lần");
    const centre = await cluster.open("centre@central");
    await centre.goto(`/console/persons/${(await record(WIFE)).person_id}/duplicate`);
    await shows(centre, /Thu thập hai lần[^]*No card\s+Active/);
    await inspectBoth(centre, "comparison");
    await inspectPhone(centre, "comparison");
    await follow(centre, "Merge and keep this record");
    await fill(centre, { reason: "Cùng người", "data.ethnicity": "Tày", "document.number": "Q" });
    await follow(centre, "Continue");
    await shows(centre, /Kinh → Tày[^]*card passes to the record that is kept/);
    // Only one of the two equal addresses names its district.
    assert.doesNotMatch(await centre.innerText(".effects"), /records differ/);
    await giveCard(WIFE);
    await follow(centre, "Confirm and save");
    assert.match(await centre.innerText(".irreversible"), /is closed[^]*930003\) is revoked/);
    await inspectBoth(centre, "merge");
    await follow(centre, "Confirm and save");
    assert.equal((await record(DOUBLE)).pin, WIFE);
  });

  await t.test("a death shows the widow, the household and the card", async () => {
    await review("death", { pin: HUSBAND, "death.date": "01/03/2025" });
    await giveCard(HUSBAND);
    await follow(page, "Confirm and save");
    await shows(page, /Nothing was saved[^]*Lê Thị Hòa[^]*left without a head/);
    assert.match(await page.innerText(".irreversible"), /Hard or impossible to undo[^]*dead[^]*marriage[^]*is revoked/);
    await inspectBoth(page, "death");
    await inspectPhone(page, "death");
    assert.ok(await page.isVisible(".button.danger"));
    await follow(page, "Confirm and save");
    await page.locator(".panel").waitFor();
  });

  await t.test("a visitor's death warns without revealing their card", async () => {
    await giveCard(VISITOR);
    const death = { "death.date": "01/03/2025", "death.place.province": "Hà Nội" };
    await review("death", { pin: VISITOR, ...death });
    assert.match(await page.innerText(".irreversible"), /Lô Văn Xa[^]*Any ID card is revoked/);
    assert.doesNotMatch(await page.innerText(".effects"), /file \d|Nghệ An/);
  });
});
