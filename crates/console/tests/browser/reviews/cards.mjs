// Samples of a card's steps, and of the citizen's own forms.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { CITIZEN, resident } from "./people.mjs";
import { api, at, form, person, pick } from "./sample.mjs";

const CENTRE = "centre@central";
const [HOLDER, LOSER] = [resident("male", 1993), resident("male", 1994)];

/** The newest card file, with only the last entry of its history. */
const file = (pin) => api("cards/get", { pin, history: true }, ({ cards }) => {
  const newest = cards.toSorted((one, other) => one.card - other.card).at(-1);
  return { ...newest, history: newest.history.at(-1) };
});

/** A step on the newest file, which leaves it in `state`. */
const step = (name, state, { pin = HOLDER, ...sample }) => ({
  as: CENTRE,
  open: async (cluster) => `cards/${(await file(pin)(cluster)).card}/steps/${name}`,
  read: file(pin),
  also: { state },
  ...sample,
});

const run = (line) => (cluster) => cluster.banyan(...line.split(" "));
const apply = (pin) => `card apply ${pin}`;
const capture = (pin) => run(`--as registrar@central card capture ${pin} --images scans --office CA.01`);
const produce = run("--as centre@central card produce --signer signers/ds.pem --out packages --office C06");
const make = (pin) => [
  capture(pin),
  run(`--as registrar@central card check ${pin} --office CA.01`),
  run(`--as centre@central card approve ${pin} --office C06`),
  produce,
];
const importCard = (pin) => async (cluster) => {
  const { data } = await person(pin)(cluster);
  const list = `pin,issued,state,birth_date\n${pin},2024-08-20,active,${data.birth_date}`;
  await writeFile(join(cluster.scratch, "cards.csv"), list);
  await run("--as centre@central card import cards.csv --office C06")(cluster);
};
const decision = (number) => at("document.number", number);
const serial = (path, print) => async (cluster) =>
  at(path, String((await file(HOLDER)(cluster)).card * 100 + print));

export const CARDS = [
  form("cards.apply", {
    open: "cards/apply",
    values: { pin: HOLDER, ground: pick("First issue", "first_issue"), document: decision("CC01-1") },
    read: file(HOLDER),
  }),
  form("CARD_STEP_WITHDRAW", step("withdraw", "withdrawn", { values: { reason: "Công dân xin rút" } })),
  form("CARD_STEP_RETURN", step("return", "returned", {
    before: [apply(HOLDER), capture(HOLDER)],
    values: { objection: pick("portrait", "portrait"), reason: "Ảnh bị mờ" },
  })),
  form("CARD_STEP_REJECT", step("reject", "rejected", {
    values: { objection: pick("identity", "identity"), reason: "Không rõ nhân thân" },
  })),
  form("CARD_STEP_SPOIL", step("spoil", "approved", {
    before: [run("card new-signer ds --dir signers"), apply(HOLDER), ...make(HOLDER)],
    values: { serial: serial("spoiled_serial", 1), reason: "Chip hỏng" },
  })),
  form("CARD_STEP_DELIVER", step("deliver", "active", {
    before: [produce],
    values: { serial: serial("serial", 2), reason: "Trả tại trụ sở" },
  })),
  form("CARD_STEP_HOLD", step("hold", "held", {
    values: { document: decision("QĐ-21"), reason: "Tạm giam" },
  })),
  form("CARD_STEP_RELEASE", step("release", "active", {
    values: { document: decision("QĐ-22"), reason: "Đã trả tự do" },
  })),
  form("CARD_STEP_REVOKE", step("revoke", "revoked", {
    values: { document: decision("QĐ-23"), reason: "Cấp sai quy định" },
  })),
  form("CARD_STEP_REPORT_LOST", step("report_lost", "lost", {
    pin: LOSER,
    before: [importCard(LOSER)],
    values: { reason: "Mất ở chợ" },
  })),

  form("CARD_STEP_REPORT_LOST", step("report_lost", "lost", {
    as: "citizen-1",
    pin: CITIZEN,
    before: [importCard(CITIZEN)],
    open: async (cluster) => `me/card/${(await file(CITIZEN)(cluster)).card}/lost`,
    values: { reason: "Rơi trên xe buýt" },
  })),
  form("portal.request", {
    as: "citizen-1",
    open: "me/corrections/new",
    values: { text: "Dân tộc của tôi là Thái" },
    read: api("corrections/list", { pin: CITIZEN }),
  }),
];

/** The biometrics journey runs these, because only a matcher makes findings. */
export function decideFindings(name, card, reason) {
  const sample = {
    as: CENTRE,
    open: `cards/${card}/steps/${name}`,
    values: { reason },
    read: api("cards/get", { card, history: true }, (it) => it.cards[0].history.at(-1)),
  };
  return {
    clear: form("CARD_STEP_CLEAR", sample),
    confirm: form("CARD_STEP_CONFIRM", sample),
    resolve: form("CARD_STEP_RESOLVE", sample),
  }[name];
}
