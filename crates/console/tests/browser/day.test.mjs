// One ward's day, in Vietnamese. After the set-up, every job starts with a click on the start page.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { PHONE, fill, follow, inspect, save, shows, startCluster } from "./harness.mjs";
import { enablePublicPage, print } from "./paper.mjs";

const [FATHER, MOTHER, ELDER, WIDOW, MOVER, WIFE, SON] = [
  "088", "190", "050", "153", "085", "187", "215",
].map((born, at) => `040${born}93000${at}`);
const FORMS = [
  "Số phiếu;Ngày lập;Họ và tên;Ngày sinh;Giới tính;Số định danh;Số hộ khẩu;Quan hệ với chủ hộ;" +
    "marital_status;spouse_full_name;spouse_pin;permanent_province;permanent_ward",
  ...[
    `Trần Văn Mẫu;09/03/1988;Nam;${FATHER};H1;Chủ hộ;married;Lê Thị Hòa;${MOTHER}`,
    `Lê Thị Hòa;21/11/1990;Nữ;${MOTHER};H1;Vợ;married;Trần Văn Mẫu;${FATHER}`,
    `Vũ Văn Thử;02/02/1950;Nam;${ELDER};H2;Chủ hộ;married;Phạm Thị Lụa;${WIDOW}`,
    `Phạm Thị Lụa;05/07/1953;Nữ;${WIDOW};H2;Vợ;married;Vũ Văn Thử;${ELDER}`,
    `Hồ Văn Xa;04/04/1985;Nam;${MOVER};H3;Chủ hộ;married;Đỗ Thị Na;${WIFE}`,
    `Đỗ Thị Na;08/08/1987;Nữ;${WIFE};H3;Vợ;married;Hồ Văn Xa;${MOVER}`,
    `Hồ Văn Bé;01/06/2015;Nam;${SON};H3;Con;;;`,
  ].map((row, at) => `DC-${at};15/01/2025;${row};40;16681`),
].join("\n");
const CARDS = `pin,issued,born\n${MOTHER},2024-05-04,1990-11-21\n${ELDER},2024-05-04,1950-02-02\n`;
const CARD_CODE = `${MOTHER}||Lê Thị Hòa|21111990|Nữ|Nghệ An|04052024`;

test("a ward's day", async (t) => {
  const cluster = await startCluster(t);
  const run = (line) => cluster.banyan(...line.split(" "));
  const url = await enablePublicPage(cluster);
  await writeFile(join(cluster.scratch, "forms.csv"), FORMS);
  await writeFile(join(cluster.scratch, "cards.csv"), CARDS);
  await run("--as centre@central import forms.csv --office C06");
  await run("--as centre@central card import cards.csv --office C06");
  await run("pki issue lan@ward --area 16681 --dir cluster/pki");
  await run("pki issue mai@ward --area 00004 --dir cluster/pki");
  cluster.env.BANYAN_CONTEXTS = join(cluster.dir, "pki", "contexts.toml");
  const locale = "vi-VN";
  const ward = await cluster.open("lan@ward", { locale });
  const newWard = await cluster.open("mai@ward", { locale });
  const centre = await cluster.open("centre@central", { locale });
  const today = new Date().toLocaleDateString("en-GB", { timeZone: "Asia/Ho_Chi_Minh" });
  const papers = {};

  /** Returns to the start page, and follows links or buttons from there. */
  const start = async (page, ...names) => {
    await Promise.all([page.waitForEvent("load"), page.locator("nav.primary a").first().click()]);
    for (const name of names) await follow(page, name);
  };
  const search = async (query) => {
    await start(ward);
    await fill(ward, { query });
    await follow(ward, "Tra cứu");
  };
  const birth = async (name, number, parents) => {
    await start(ward, "Đăng ký khai sinh");
    await save(ward, { name, birth_date: today, sex: "Nữ", ...parents, "document.number": number });
    return print(ward, "pin-notice");
  };

  await t.test("a birth ends with a printed notice", async () => {
    papers.notice = await birth("Trần Bảo Ngọc", "KS-1", {
      "mother.pin": MOTHER,
      "father.pin": FATHER,
    });
    const pin = await ward.innerText(".panel strong");
    for (const part of [pin, "Trần Bảo Ngọc", today, "Phường Thành Vinh", "lan@ward"]) {
      assert.ok(papers.notice.text.includes(part), `the notice lacks ${part}`);
    }
    await inspect(ward, "day-birth");
    await follow(ward, "Mở hồ sơ");
    await follow(ward, "Nhập vào hộ gia đình");
    await save(ward, { consented: true, "document.number": "CT-1" });
    await search(pin);
    await shows(ward, /Thành viên trong hộ[^]*Trần Bảo Ngọc\s+Con/);
    await inspect(ward, "day-record");
  });

  await t.test("a death shows its effects, and leaves a task", async () => {
    await search(ELDER);
    await follow(ward, "Đăng ký khai tử");
    await fill(ward, { "death.date": today, "document.number": "KT-1" });
    await follow(ward, "Tiếp tục");
    await shows(ward, /2 → 1[^]*Hộ không còn chủ hộ/);
    assert.match(await ward.innerText(".irreversible"), /Phạm Thị Lụa.*chấm dứt[^]*bị thu hồi/);
    await inspect(ward, "day-death");
    await follow(ward, "Xác nhận và lưu");
    await start(ward, "Việc đến hạn 1");
    await shows(ward, /Phạm Thị Lụa[^]*Hộ chưa có chủ hộ/);
    await inspect(ward, "day-tasks");
  });

  await t.test("a family moves once the ward confirms", async () => {
    await start(newWard, "Thường trú tại chỗ ở mới");
    await fill(newWard, { pin: MOVER, "place.detail": "12 Ngũ Xã", consented: true });
    for (const [at, pin, relation] of [[0, WIFE, "Vợ"], [1, SON, "Con"]]) {
      await fill(newWard, { [`members[${at}].pin`]: pin, [`members[${at}].relation`]: relation });
    }
    await save(newWard, { "document.number": "CT-2" });
    await shows(newWard, /Chờ xác nhận/);
    await start(ward, "Chuyển đi cần xác nhận 1", "Đề nghị chuyển cư trú số 1");
    await follow(ward, "Xác nhận chuyển đi");
    await inspect(ward, "day-move");
    await follow(ward, "Xác nhận và lưu");
    await newWard.reload();
    await follow(newWard, "Hồ Văn Bé");
    await shows(newWard, /12 Ngũ Xã, Phường Ba Đình/);
  });

  await t.test("a card is reported lost, and then refused at the counter", async () => {
    await search(MOTHER);
    await follow(ward, await ward.getByRole("link", { name: "Hồ sơ thẻ số" }).innerText());
    await follow(ward, "Báo mất thẻ");
    await save(ward);
    await follow(ward, "Tiếp nhận hồ sơ cấp thẻ");
    await ward.getByLabel("Số phiếu đề nghị").fill("CC-1");
    await save(ward);
    assert.match((await print(ward, "card-receipt")).text, /Lê Thị Hòa/);
    await search(CARD_CODE);
    assert.match(await ward.innerText(".verdict.bad"), /KHÔNG có giá trị[^]*báo mất/);
    await inspect(ward, "day-lost-card");
  });

  await t.test("a birth entered by mistake is voided", async () => {
    papers.mistake = await birth("Ngô Thị Nhầm", "KS-2");
    await follow(ward, "Mở hồ sơ");
    await follow(ward, "Đề nghị hủy hồ sơ");
    await save(ward, { reason: "Nhập nhầm tờ khai mẫu", "document.number": "DN-1" });
    await start(centre, "Đề nghị hủy hồ sơ 1", "Xem đề nghị hủy");
    await inspect(centre, "day-void");
    await save(centre, { reason: "Đã xác minh", "document.number": "QD-1" });
    await follow(ward, "Mở hồ sơ");
    await shows(ward, /đăng ký nhầm và đã bị hủy/);
  });

  await t.test("the monthly report counts the day, without the mistake", async () => {
    await start(ward);
    await inspect(ward, "day-start");
    await follow(ward, "Báo cáo");
    // Opening count, births, deaths, moves in, moves out, closing count.
    await shows(ward, /Phường Thành Vinh\s+7\s+1\s+1\s+0\s+3\s+4\s/);
    await inspect(ward, "day-report");
    await start(newWard, "Báo cáo");
    await shows(newWard, /Phường Ba Đình\s+0\s+0\s+0\s+3\s+0\s+3\s/);
  });

  await t.test("an outsider verifies both notices without an account", async () => {
    for (const [paper, verdict] of [["notice", "Hợp lệ"], ["mistake", "Không còn giá trị"]]) {
      const { code } = papers[paper];
      assert.ok(code.startsWith(url));
      const outsider = await cluster.browse(code, { ...PHONE, locale, ignoreHTTPSErrors: true });
      const alerts = await outsider.locator("[role=alert] h2").allInnerTexts();
      assert.deepEqual(alerts, ["Bản mẫu", verdict]);
      await inspect(outsider, `day-verify-${paper}`);
    }
  });
});
