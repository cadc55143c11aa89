// An office imports its own list, attaches scans to a record, and undoes the import.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import * as harness from "./harness.mjs";

const { fill, follow, inspect, inspectBoth, inspectPhone, save, shows, startCluster } = harness;

const LIST = `STT;Họ và tên;NS;Giới tính;Số định danh;Dân tộc;Tôn giáo
1;Trần Văn Mẫu;09/03/1988;Nam;001088930001;Khơ Mú;Công giáo
2;Lê Thị Hòa;21/11/1990;Nữ;001190930002;Kinh;Không
3;Vũ Văn Sai;31/02/1970;Trai gái;001070930004;Kinhh;
4;Hồ Thị Xa;01/05/1975;Nữ;040175930005;Kinh;
`;

/** @type {(name: string, content: string | Buffer) => object} */
const file = (name, content) => ({ name, mimeType: "text/html", buffer: Buffer.from(content) });

/** @type {(page: harness.Page, name: string) => Promise<Buffer>} */
async function download(page, name) {
  const link = page.getByText(name, { exact: true }).last();
  const [saved] = await Promise.all([page.waitForEvent("download"), link.click()]);
  return readFile(await saved.path());
}

/** @type {(page: harness.Page, name: string) => Promise<void>} */
async function look(page, name) {
  await inspectBoth(page, name);
  await inspectPhone(page, name);
}

test("an office's papers", async (t) => {
  const cluster = await startCluster(t, { nodes: 3 });
  const page = await cluster.open("registrar@central");

  /** @type {(step: string, expected: string) => Promise<void>} */
  const press = async (step, expected) => {
    await page.click(`button[value=${step}]`);
    await page.locator("#import-result").getByText(expected).first().waitFor();
  };

  await t.test("a list is imported, and its rejected rows are explained", async () => {
    await page.goto("/console/import?lang=vi");
    await page.setInputFiles("#file", file("mẫu.xlsx", await download(page, "Tải tệp Excel mẫu")));
    await press("preview", "không có dòng dữ liệu");
    await page.setInputFiles("#file", file("danh sách.csv", LIST));
    await press("preview", "Số danh sách");
    await inspect(page, "import-header");
    await fill(page, { list: "DS-1", local: true, "assign.3": "Ngày sinh" });
    await press("preview", "Vũ Văn Sai");
    await inspect(page, "import-rows");
    await press("import", "Đã nhập xong");
    await shows(page, /Vũ Văn Sai\s+DS-1\/4\s.*Ngày sinh: [^]*Hồ Thị Xa.*trung tâm/);
    assert.doesNotMatch(await page.innerText("#import-rejects"), /_|banyan|--|[Mm]ust|male/);
    await inspect(page, "import-done");
    await inspectPhone(page, "import-done");

    const rejected = await download(page, "Tải các dòng bị từ chối");
    await page.goto("/console/import?lang=en");
    await page.setInputFiles("#file", file("rejected.xlsx", rejected));
    await press("preview", "First 1 of 1 rows");
    await shows(page, /Vũ Văn Sai[^]*Date of birth: /);
    await inspect(page, "import-rows");
  });

  await t.test("scans are attached, refused, read and withdrawn", async () => {
    const [image, pdf] = [await page.screenshot({ type: "jpeg" }), await page.pdf()];
    await page.goto("/console/persons/1/history");
    await follow(page, "Attach scans");
    await fill(page, { description: "Phiếu thu thập" });
    await page.setInputFiles("#file", [
      file("page.jpg", image),
      file("again.jpg", image),
      file("form.pdf", pdf),
      file("cut.pdf", pdf.subarray(0, 5000)),
      file("web.png", "<html></html>"),
      file("large.jpg", Buffer.alloc(8 << 20)),
    ]);
    await page.click("#attach .actions button");
    await page.locator("#scans table").waitFor();
    assert.equal(await page.locator("#scans tbody tr").count(), 2);
    await shows(page, /form.pdf: Attached.\s+cut.*damaged.*\s+web.*not a JPEG.*\s+large.*7 MiB/);
    await inspectPhone(page, "scans-sent");
    await look(page, "scans");
    assert.deepEqual(await download(page, "Download"), pdf);
    await follow(page, "View");
    assert.equal(await page.locator("#scan img").evaluate((it) => it.naturalWidth), 1280);
    await inspect(page, "scan-view");
    const source = await page.getAttribute("#scan img", "src");

    // As if the page had been opened before a restore.
    await page.locator("#attach [name=incarnation]").evaluate((it) => (it.value = "99"));
    await page.setInputFiles("#attach [type=file]", [file("form.pdf", pdf)]);
    await page.click("#attach .actions button");
    await page.getByText("This form must be started again").waitFor();
    await page.reload();

    await follow(page, "Withdraw");
    await look(page, "scan-withdraw");
    await save(page, { reason: "Nhầm hồ sơ" });
    await shows(page, /Withdrawn\s+Nhầm hồ sơ/);
    await follow(page, "Open the history");
    await shows(page, /Scans \(1\)/);
    await inspectBoth(page, "scan-history");
    await page.goto(source);
    await shows(page, /Only the centre/);
  });

  await t.test("the list by import leads to the reference that it asks for", async () => {
    await page.goto("/console/lists/import");
    await follow(page, "Choose a reference under “Earlier imports”");
    await follow(page, await page.innerText("tbody a[href*='/lists/import']"));
    await shows(page, /By import[^]*Trần Văn Mẫu/);
  });

  await t.test("the import is undone, except for the record in use", async () => {
    /** @type {(on: harness.Page, step: string, name: string) => Promise<void>} */
    const review = async (on, step, name) => {
      await on.goto("/console/import/list");
      await look(on, `${name}-list`);
      await follow(on, await on.innerText("tbody a"));
      await look(on, `${name}-records`);
      await follow(on, step);
      await fill(on, { reason: "Nhầm danh sách", "document.number": "7/2026" });
      await follow(on, "Continue");
      await look(on, `${name}-review`);
      await shows(on, /Records affected: 1/);
    };
    await review(page, "Ask to undo the import", "undo");
    await shows(page, /left as they are: 1[^]*Trần Văn Mẫu/);
    await follow(page, "Confirm and save");
    await shows(page, /1\s+In force\s+1\s+Awaiting voiding/);
    const centre = await cluster.open("centre@central");
    await review(centre, "Approve and void the records", "approve");
    await follow(centre, "Confirm and save");
    await shows(centre, /1\s+In force\s+0\s+Awaiting voiding\s+1\s+Voided/);
  });

  await t.test("the edited list is imported again, and then corrects a record", async () => {
    const edited = `Họ và tên;Ngày sinh;Giới tính;Số định danh;Tôn giáo
LÊ THỊ HÒA;21/11/1990;Nữ;001190930002;Không
Trần Văn Mẫu;09/03/1988;Nam;001088930001;Phật giáo
`;
    await page.goto("/console/import?lang=en");
    await page.setInputFiles("#file", file("edited.csv", edited));
    await page.click("#import-options summary");
    await fill(page, { list: "DS-1", local: true });
    await press("preview", "First 2 of 2 rows");
    await press("import", "Import finished");
    await shows(page, /1\s+Imported\s+0\s+Already[^]*Trần Văn Mẫu.*differs in: Religion/);
    await follow(page, "Update from a list");
    await page.setInputFiles("#file", file("edited.csv", edited));
    await page.click("#import-options summary");
    await fill(page, { list: "DS-1", local: true, reason: "Rà soát" });
    await press("preview", "Replaces values");
    await shows(page, /Already registered[^]*Replaced: Religion: Catholicism → Buddhism/);
    await inspect(page, "import-update");
    await press("import", "Update finished");
    await shows(page, /1\s+Corrected\s+1\s+Already registered\s+0\s+Rejected/);
    await inspectPhone(page, "import-updated");
  });

  await t.test("the update is listed with the imports, and undone", async () => {
    await page.goto("/console/import/list");
    await shows(page, /Updated from a list/);
    await page.click("tbody a");
    await follow(page, "Undo the update");
    await fill(page, { reason: "Nhầm danh sách", "document.number": "8/2026" });
    await follow(page, "Continue");
    await shows(page, /Records affected: 1/);
    await follow(page, "Confirm and save");
    await shows(page, /0\s+Corrected\s+1\s+Taken back/);
  });
});
