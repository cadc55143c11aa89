// Samples of the decisions on online applications.

import assert from "node:assert/strict";
import { file, read } from "../filing.mjs";
import { list, resident } from "./people.mjs";
import { all, at, day, expand, form, person, pick, place, residence } from "./sample.mjs";

const [man, woman] = ["male", "female"].map((sex) => (year, ward) => resident(sex, year, ward));
const USUAL = "The approval cites the usual basis and kind of document, without a date.";
const BY_NUMBER = "A relative with a number takes the name and nationality of the record.";
const LISTED = "The relation is one of the list.";
const where = (ward, detail) => ({ province: "01", ward, detail });

/** The application that the samples are working on. */
let id;
const files = (request) => async (cluster) => (id = await file(cluster, request));

/**
 * The approval of an application with this kind of command. Its `values` are not typed: the form
 * must bring them from the application, and open on its review.
 */
function approval(kind, job, { by, agreed, procedure, command, filing, before = [], ...sample }) {
  const request = { by, agreed, filing: { procedure, command: { [kind]: command }, ...filing } };
  return {
    ...sample,
    name: `approval of ${kind} as ${job}`,
    isApproval: true,
    before: [...(by ? [files(request)] : []), ...before],
    open: () => `counter/${job}?application=${id}`,
    values: { ...sample.values, "document.number": () => id },
    omit: { ...sample.omit, "document.kind": USUAL, "document.issued": USUAL, legal_basis: USUAL },
    read: async (cluster, saved) => {
      assert.equal((await read(cluster, id)).state, "approved");
      return sample.read(cluster, saved);
    },
  };
}

const decision = (step, note, state, more) => ({
  open: () => `applications/${id}/${step}`,
  read: (cluster) => read(cluster, id),
  also: { state },
  ...more,
  values: { note: at("history.note", note), ...more?.values },
});

const [MOTHER, FATHER, DECEASED, GROOM, BRIDE] = [woman(1993), man(1990), man(1941), man(1994), woman(1995)];
const wedding = { pin: GROOM, other_pin: BRIDE, date: day(0), place: where("00004") };

const CIVIL_STATUS = [
  approval("register_birth", "birth", {
    by: MOTHER,
    agreed: [FATHER],
    procedure: "birth",
    command: {
      name: { family: "Hồ", middle: "Thị", given: "Mạng" },
      birth_date: day(-4),
      sex: "female",
      ethnicity: "03",
      nationalities: ["VN"],
      birth_registration_place: where("00004"),
      native_place: { province: "40", ward: "16681", detail: "Xóm 2" },
      birth_place: where("00070", "Bệnh viện D"),
      mother: { pin: MOTHER },
      father: { pin: FATHER },
    },
    filing: { household: { other_pin: FATHER, relation: "child" } },
    values: {
      name: "Hồ Thị Mạng",
      birth_date: day(-4),
      sex: pick("Female", "female"),
      ethnicity: "03",
      "nationalities[]": at("nationalities", "VN"),
      ...place("birth_registration_place", "00004"),
      ...place("native_place", "16681", "Xóm 2"),
      ...place("birth_place", "00070", "Bệnh viện D"),
      "mother.pin": MOTHER,
      "father.pin": FATHER,
      "joins.with": at("members.pin", pick("father", FATHER)),
      "joins.relation": at("members.relation", pick("Child", "child")),
    },
    omit: {
      mother: BY_NUMBER,
      father: BY_NUMBER,
      legal_representative: "The child has parents.",
      "joins.relation_text": LISTED,
    },
    read: async (cluster, pin) => [
      await cluster.api("persons/history", { pin }),
      await cluster.api("residence/get", { pin }),
    ],
  }),
  approval("record_death", "death", {
    by: FATHER,
    procedure: "death",
    command: { pin: DECEASED, death: { kind: "deceased", date: day(-2), place: where("00070", "Bệnh viện E") } },
    filing: { place: where("00004") },
    values: {
      pin: DECEASED,
      "death.kind": pick("Died", "deceased"),
      "death.date": day(-2),
      ...place("death.place", "00070", "Bệnh viện E"),
    },
    read: person(DECEASED),
  }),
  form("applications.consent", decision("consent", "Tờ khai ký ngày 5", "submitted", {
    before: [files({ by: GROOM, filing: { procedure: "marriage", command: { register_marriage: wedding } } })],
    values: { party: at("history.party", pick("Partner", 0)) },
  })),
  form("applications.invite", decision("invite", "Sáng thứ Hai, phòng 2", "invited")),
  approval("register_marriage", "marriage", {
    values: {
      pin: GROOM,
      other_pin: at("links.pin", BRIDE),
      date: at("links.since", day(0)),
      ...place("place", "00004", "", "links.place"),
    },
    read: person(GROOM),
  }),
];

const [HEAD, MEMBER, JOINER, ABSENT] = [man(1971), woman(1974), man(2001), man(2002)];
const [TENANT, COTENANT, LODGER, HOST] = [woman(2000), woman(2003), man(1998), man(1961)];
/** Not registered when the host reports her, so that the report goes to the office. */
const GUEST = "001188939999";
const CONSENTED = { consented: "It is only a condition." };
const related = (prefix, text) => ({
  [`${prefix}relation`]: { ...at("members.relation", pick("Other", "other")), shown: text },
  [`${prefix}relation_text`]: at("members.relation_text", text),
});
const host = { name: "Nhà trọ Cúc", pin: HOST };
const stay = (detail) => ({
  ...place("place", "00103", detail, "temporary.place"),
  from: at("temporary.since", day(-5)),
  until: at("temporary.until", day(120)),
  "host.name": host.name,
  "host.pin": HOST,
});
const absence = {
  pin: ABSENT,
  absence: "duty",
  place: { province: "40", ward: "16690", detail: "Doanh trại 5" },
  from: day(-1),
  until: day(100),
};
const absent = { by: ABSENT, filing: { procedure: "absence", command: { register_stay: absence } } };

const RESIDENCE = [
  approval("register_household", "household", {
    by: HEAD,
    agreed: [MEMBER],
    procedure: "move",
    command: {
      pin: HEAD,
      place: where("00008", "Số 9 Đội Cấn"),
      members: [{ pin: MEMBER, relation: "other", relation_text: "Bạn nghề" }],
      date: day(0),
      consented: true,
      number: "HK-901",
    },
    values: {
      pin: HEAD,
      date: at("permanent.since", day(0)),
      ...place("place", "00008", "Số 9 Đội Cấn", "permanent.place"),
      household_number: at("household.number", "HK-901"),
      consented: true,
      "members[0].pin": MEMBER,
      ...related("members[0].", "Bạn nghề"),
    },
    unread: CONSENTED,
    read: all(residence(HEAD), person(HEAD)),
  }),
  approval("join_household", "join", {
    by: JOINER,
    agreed: [HEAD],
    procedure: "move",
    command: {
      pin: JOINER,
      other_pin: HEAD,
      relation: "other",
      relation_text: "Thợ học việc",
      date: day(0),
      consented: true,
    },
    filing: { place: where("00008") },
    values: {
      pin: JOINER,
      other_pin: at("members.pin", HEAD),
      ...related("", "Thợ học việc"),
      date: at("permanent.since", day(0)),
      consented: true,
    },
    unread: CONSENTED,
    read: all(residence(JOINER), person(JOINER)),
  }),
  approval("register_stay", "stay", {
    by: LODGER,
    agreed: [HOST],
    procedure: "temporary_residence",
    command: { pin: LODGER, place: where("00103", "Phòng 6"), from: day(-5), until: day(120), host },
    values: { pin: LODGER, ...stay("Phòng 6") },
    read: all(residence(LODGER), person(LODGER)),
  }),
  approval("request_move", "stay", {
    by: TENANT,
    agreed: [COTENANT, HOST],
    procedure: "temporary_residence",
    command: {
      members: [{ pin: TENANT }, { pin: COTENANT }],
      place: where("00103", "Phòng 7"),
      date: day(-5),
      until: day(120),
      host,
    },
    values: { pin: TENANT, ...stay("Phòng 7"), "members[0].pin": at("lodged_with.pin", COTENANT) },
    read: all(residence(TENANT), person(TENANT)),
  }),
  approval("end_stay", "end-stay", {
    by: TENANT,
    agreed: [COTENANT],
    procedure: "end_of_stay",
    command: { pin: TENANT, others: [COTENANT], last_day: day(-3) },
    filing: { place: where("00103") },
    values: {
      pin: TENANT,
      last_day: { ...at("since", day(-3)), stored: day(-2) },
      [`others.${COTENANT}`]: { typed: true, shown: COTENANT, path: "other.command", stored: "EndStay" },
    },
    read: all(person(TENANT), async (cluster) => ({ other: (await person(COTENANT)(cluster)).provenance })),
  }),
  form("applications.ask", decision("ask", "Giấy gọi nhập ngũ", "more_asked", { before: [files(absent)] })),
  form("applications.refuse", decision("refuse", "Không có giấy gọi", "refused")),
  approval("register_stay", "absence", {
    by: ABSENT,
    procedure: "absence",
    command: absence,
    values: {
      pin: ABSENT,
      absence: at("absence.absence", pick("military", "duty")),
      ...place("place", "16690", "Doanh trại 5", "absence.place"),
      from: at("absence.since", day(-1)),
      until: at("absence.until", day(100)),
    },
    read: all(residence(ABSENT), person(ABSENT)),
  }),
  approval("notify_stay", "short-stay", {
    by: HOST,
    procedure: "guests",
    command: {
      guests: [{ pin: GUEST }],
      place: where("00004", "Số 6 Hàng Bún"),
      arrived_ms: Date.parse(`${day(-1)}T21:30+07:00`),
      until: day(2),
      reason: "Thăm bạn",
    },
    before: [list("centre@central", [`DC-K;CA.01;Mạc Khách;8/8/1988;female;${GUEST};01;01;00008;Số 98;Chủ hộ`])],
    values: {
      "host.name": async (cluster) => (await person(HOST)(cluster)).data.name.full,
      "host.pin": HOST,
      ...place("place", "00004", "Số 6 Hàng Bún"),
      arrived_ms: { typed: `${expand(day(-1)).typed} 21:30`, path: "short_stays.from", stored: day(-1) },
      until: day(2),
      reason: "Thăm bạn",
      pin: GUEST,
    },
    omit: { told_ms: "It is the time of filing." },
    unread: { document: "No read lists the document of a short stay." },
    read: all(residence(GUEST), (cluster) => cluster.read("stay", "list", "--unit", "00004")),
  }),
];

export const APPLICATIONS = [...CIVIL_STATUS, ...RESIDENCE];
