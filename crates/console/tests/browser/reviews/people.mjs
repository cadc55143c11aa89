// The persons and users that the samples start from.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";

const rows = [];

/** Adds a resident of a ward to the list, and returns their PIN. */
export function resident(sex, year, ward = "00004") {
  const number = rows.length + 1;
  const province = ward.startsWith("00") ? "01" : "40";
  const century = (year < 2000 ? 0 : 2) + (sex === "female" ? 1 : 0);
  const pin = `0${province}${century}${String(year).slice(2)}${930000 + number}`;
  // Different names and birthdays keep the records from being taken for duplicates.
  const given = ["An", "Bình", "Chi", "Dũng", "Giang", "Hà", "Khánh", "Linh", "Minh"][number % 9];
  const family = ["Trần", "Lê", "Phạm", "Vũ", "Đỗ", "Ngô", "Hồ"][number % 7];
  const born = `${1 + (number % 28)}/${1 + (number % 12)}/${year}`;
  const home = `${province};${ward};Số ${number}`;
  rows.push(`DC-${number};CA.01;${family} ${given};${born};${sex};${pin};${province};${home};Chủ hộ`);
  return pin;
}

/** Adds a second record of the resident who was added last. */
export function double() {
  const cells = rows.at(-1).split(";");
  const pin = `${cells[5].slice(0, 6)}96${cells[5].slice(8)}`;
  rows.push(cells.with(0, `${cells[0]}B`).with(5, pin).with(9, `${cells[9]}B`).join(";"));
  return pin;
}

/** The first record, which is that of the user `citizen-1`. */
export const CITIZEN = resident("female", 1991);

/** A step that imports a list with the columns of `resident`. */
export const list = (principal, lines, ...flags) => async (cluster) => {
  const head =
    "Số phiếu;Đơn vị;Họ và tên;Ngày sinh;Giới tính;Số định danh;Mã tỉnh khai sinh;" +
    "permanent_province;permanent_ward;permanent_detail;Quan hệ với chủ hộ";
  await writeFile(join(cluster.scratch, "list.csv"), [head, ...lines].join("\n"));
  await cluster.banyan("--as", principal, "import", "list.csv", ...flags);
};

export async function populate(cluster) {
  await list("centre@central", rows)(cluster);
  const pki = ["--dir", "cluster/pki"];
  await cluster.banyan("pki", "issue", "lan@vinh", "--area", "16681", ...pki);
  cluster.env.BANYAN_CONTEXTS = join(cluster.dir, "pki", "contexts.toml");
}
