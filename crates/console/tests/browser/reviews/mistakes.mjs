// Samples of corrections, reversals, scans, and the decisions on lists.

import { join } from "node:path";
import { REGISTERED, items } from "./counter.mjs";
import { list, resident } from "./people.mjs";
import { CONDITION, all, api, at, day, form, latest, person, pick, residence } from "./sample.mjs";

const CENTRE = "centre@central";
const reason = "Nhập nhầm";
const change = (pin, names) =>
  `persons/{${pin}}/correct?${names.map((it) => `change.${it}=on`).join("&")}`;
const ITEMS = [...new Set(Object.keys(items(1)).map((it) => it.match(/\w+/)[0]))];
const CONFIRMS = "It confirms unchanged items, and this sample changes every item.";
const [HEAD, MEMBER] = [resident("male", 1962), resident("female", 1964)];

const BELIEVER = resident("female", 1973);

const CORRECTIONS = [
  form("command.CorrectPerson", {
    as: CENTRE,
    open: change(REGISTERED, ITEMS),
    values: { ...items(1), "birth_registration_place.detail": "Bộ phận một cửa", reason, "document.kind": pick("Court decision", "court_decision") },
    omit: { confirms_values: CONFIRMS, since: "A date of birth cannot change from a date." },
    read: person(),
  }),
  form("command.CorrectPerson", {
    before: [
      `household register ${HEAD} --member ${MEMBER}:sibling --place 00008:1 --consented`,
      `stay register ${MEMBER} --place 00070:2 --from ${day(-9)} --until ${day(99)}`,
    ],
    open: change(MEMBER, ["street", "stay_street", "relation"]),
    values: {
      street: at("permanent.place.detail", "Số 1 Kim Mã"),
      stay_street: at("temporary.place.detail", "Số 2 Hàng Gai"),
      relation: pick("Other", "other"),
      relation_text: "Bạn thân",
      reason,
      "document.kind": pick("Residence declaration", "residence_form"),
    },
    omit: { since: "These items are corrected from their registration." },
    read: all(person(MEMBER), residence(MEMBER)),
  }),
  form("command.CorrectPerson", {
    open: change(BELIEVER, ["religion"]),
    values: { religion: "02", reason, since: day(-2), "document.kind": pick("Update form", "update_form") },
    omit: { confirms_values: CONFIRMS },
    read: person(BELIEVER),
  }),
  form("command.CorrectPerson", {
    open: change(BELIEVER, ["nationalities"]),
    values: {
      "nationalities[]": at("nationalities", "VN"),
      confirms_values: CONDITION,
      reason,
      "document.kind": pick("Court decision", "court_decision"),
    },
    omit: { since: "Nothing changes." },
    read: person(BELIEVER),
  }),
];

const [DEAD, VOIDED] = [resident("male", 1945), resident("female", 1946)];
const revert = (pin, version, action) => `persons/{${pin}}/revert/${version}/${action}`;
const decides = at("provenance.command", pick("I decide now", "RevertEvent"));

const REVERSALS = [
  form("mistake.document", {
    before: [`--as registrar@central death register ${DEAD} --date ${day(-5)} --place 00004`],
    open: `persons/{${DEAD}}/document/2`,
    values: { reason },
    read: api("persons/history", { pin: DEAD }),
  }),
  form("mistake.date", {
    as: CENTRE,
    open: revert(DEAD, 2, "date"),
    values: { date: at("death.date", day(-6)), reason, how: decides },
    read: person(DEAD),
  }),
  form("mistake.error", {
    open: revert(DEAD, 2, "error"),
    values: { reason, how: at("provenance.command", pick("Ask another", "RequestRevert")) },
    read: latest(DEAD),
  }),
  form("mistake.decline", {
    as: CENTRE,
    open: revert(DEAD, 2, "decline"),
    values: { reason: "Khai tử đúng người" },
    read: latest(DEAD),
  }),
  form("mistake.reinstate", {
    as: "reviewer@central",
    before: [
      `--as registrar@central person void ${VOIDED} --reason twice`,
      `person void ${VOIDED} --approve --reason twice`,
    ],
    open: revert(VOIDED, 3, "reinstate"),
    values: { reason, how: at("provenance.command", pick("Ask another", "RequestRevert")) },
    read: latest(VOIDED),
  }),
];

const scans = api("attachments/list", { pin: HEAD });

const SCANS = [
  form("scans.withdraw_title", {
    as: CENTRE,
    before: [
      async (cluster) => {
        await cluster.banyan("card", "sample-images", "scans");
        const file = join("scans", "portrait.jpg");
        const source = ["--event", "1", "--office", "C06", "--document", "DC-1"];
        await cluster.banyan("--as", CENTRE, "attachment", "add", HEAD, file, ...source);
      },
    ],
    open: async (cluster) => `scans/{${HEAD}}/1/withdraw/${(await scans(cluster)).attachments[0].id}`,
    values: { reason: at("withdrawn.reason", "Nhầm hồ sơ") },
    read: scans,
  }),
];

const [LISTED, UNDONE] = ["001068950001", "001069950002"];
const row = (born) => `DS-1;CA.01;Lò Văn Nhập;${born};male;${LISTED};01;01;00004;Số 70;Chủ hộ`;
const newest = (updates, step) => async (cluster) =>
  `import/${(await cluster.api("imports/list", { updates })).imports[0].id}/${step}`;
const undone = { values: { reason }, read: latest(UNDONE) };

const REFERRED = ["Sầm Văn Ba", "Kha Văn Bốn", "Vi Văn Năm"];
const referral = (index) => async (cluster) => {
  const { referrals } = JSON.parse(await cluster.banyan("--as", CENTRE, "--json", "import", "--referrals"));
  return referrals.find((it) => it.name === REFERRED[index]);
};
const decide = (index, step) => async (cluster) =>
  `referrals/${(await referral(index)(cluster)).id}/${step}`;
const drafts = api("drafts/list", { kind: "referral" }, (it) =>
  it.drafts.map((draft) => JSON.parse(draft.content)));

const LISTS = [
  form("import.revert", {
    as: CENTRE,
    before: [
      list("registrar@central", [row("2/3/1968")]),
      list(CENTRE, [row("4/3/1968")], "--update", "--reason", "checked"),
    ],
    open: newest(true, "revert"),
    values: { reason },
    read: latest(LISTED),
  }),
  form("import.undo", {
    before: [
      list("registrar@central", [`DS-2;CA.01;Mã Văn Hủy;5/6/1969;male;${UNDONE};01;01;00004;Số 71;Chủ hộ`]),
    ],
    open: newest(false, "undo"),
    ...undone,
  }),
  form("import.withdraw", { open: newest(false, "withdraw"), ...undone }),
  form("import.undo", { open: newest(false, "undo"), ...undone }),
  form("import.approve", { as: CENTRE, open: newest(false, "approve"), ...undone }),
  form("referral.confirm", {
    as: CENTRE,
    before: [
      list("lan@vinh", REFERRED.map((name, index) =>
        `DS-4${index};CA.40;${name};2/3/195${index};male;04205${index}950003;42;40;16681;Số ${index};Chủ hộ`)),
    ],
    open: decide(0, "confirm"),
    read: person("042050950003"),
    also: { name: REFERRED[0] },
  }),
  form("referral.decline", { as: CENTRE, open: decide(1, "decline"), values: { reason }, read: drafts }),
  form("referral.withdraw", {
    as: "lan@vinh",
    open: decide(2, "withdraw"),
    read: async (cluster) => ({ isListed: Boolean(await referral(2)(cluster)) }),
    also: { isListed: false },
  }),
];

export const MISTAKES = [...CORRECTIONS, ...REVERSALS, ...SCANS, ...LISTS];
