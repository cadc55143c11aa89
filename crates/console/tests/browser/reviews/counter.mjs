// Samples of the counter's jobs, and of the answers to a move request.

import { double, list, resident } from "./people.mjs";
import {
  CONDITION, all, api, at, audited, day, expand, form, job, latest, nationality, person,
  pick, place, residence,
} from "./sample.mjs";

const CENTRE = "centre@central";
const [man, woman] = ["male", "female"].map((sex) => (year, ward) => resident(sex, year, ward));
const reason = "Theo kết quả xác minh";
const COURT = { "document.kind": pick("Court decision", "court_decision") };
const BY_NUMBER = "A relative with a number takes the name and nationality of the record.";
export const DISTINCT = "It is only a condition, and only if another record is similar.";
const ON_EXTRACT = "Only the extract that is issued as a PDF states it.";
const UNLISTED = "It is stored with the withdrawn stay, which no read lists.";
const BY_NAME = "This sample names relatives who have no record.";

const [MOTHER, FATHER, CARER] = [woman(1992), man(1989), woman(1965)];
const newborn = (name, born) => ({
  name,
  birth_date: day(born),
  sex: pick("Female", "female"),
  ethnicity: "03",
  ...nationality("FR"),
  ...place("native_place", "16681", "Xóm 1"),
  ...place("birth_registration_place", "00008"),
});

const [HUSBAND, WIFE, SINGLE, DECEASED] = [man(1980), woman(1982), man(1983), man(1950)];
const linked = (pin, other) => ({
  pin,
  other_pin: at("links.pin", other),
  date: at("links.since", day(-30)),
  ...place("place", "00025", "", "links.place"),
});
const ended = (label, how) => ({
  how: at("ended.how", pick(label, how)),
  date: at("ended.date", day(-7)),
});

const CIVIL_STATUS = [
  job("birth", {
    values: {
      ...newborn("Trần Thị Sơ Sinh", -9),
      ...place("birth_place", "00070", "Bệnh viện C"),
      "mother.pin": MOTHER,
      "father.pin": FATHER,
      "legal_representative.pin": CARER,
      "joins.with": at("members.pin", pick("father", FATHER)),
      "joins.relation": at("members.relation", pick("Other", "other")),
      "joins.relation_text": at("members.relation_text", "Con riêng"),
      "joins.number": at("document.number", "CT01-77"),
    },
    omit: { mother: BY_NUMBER, father: BY_NUMBER, legal_representative: BY_NUMBER },
    read: async (cluster, pin) => [
      await cluster.api("persons/history", { pin }),
      await cluster.api("residence/get", { pin }),
    ],
  }),
  job("birth", {
    values: {
      ...newborn("Lê Thị Viễn", -11),
      "birth_place.province": { typed: "abroad", shown: "Laos", path: "birth_place.country", stored: "LA" },
      "birth_place.country": "LA",
      "birth_place.detail": "Viêng Chăn",
      "mother.name": "Lê Thị Xa",
      "mother.nationality": "VN",
      "father.name": "Jean Exemple",
      "father.nationality": "FR",
      "legal_representative.name": "Kham Say",
      "legal_representative.nationality": "LA",
    },
    omit: { mother: BY_NAME, father: BY_NAME, legal_representative: BY_NAME, joins: BY_NAME },
    read: person(),
  }),
  job("death", {
    values: {
      pin: DECEASED,
      "death.kind": pick("Died", "deceased"),
      "death.date": day(-3),
      ...place("death.place", "00070", "Bệnh viện K"),
    },
    read: person(DECEASED),
  }),
  job("annul-death", {
    as: CENTRE,
    open: `counter/annul-death?person={${DECEASED}}`,
    values: { reason },
    read: person(DECEASED),
    also: { life_status: "alive" },
  }),
  job("death", {
    values: {
      pin: DECEASED,
      "death.kind": pick("Declared missing", "missing"),
      "death.date": day(-2),
      ...place("death.place", "00082", "Bến sông"),
      ...COURT,
    },
    read: person(DECEASED),
  }),
  job("unidentified-death", {
    values: {
      sex: pick("Female", "female"),
      birth_year: at("birth_date", "1971"),
      date: at("death.date", day(-4)),
      ...place("place", "00097", "Bãi giữa", "death.place"),
      description: at("reason", "Sẹo ở tay trái"),
    },
    read: person(),
  }),
  job("marriage", { values: linked(HUSBAND, WIFE), read: person(HUSBAND) }),
  job("divorce", {
    values: { pin: HUSBAND, other_pin: at("links.pin", WIFE), ...ended("Annulment", "annulment") },
    read: person(HUSBAND),
  }),
  job("foreign-marriage", {
    values: {
      pin: SINGLE,
      name: at("spouse.name", "Anne Exemple"),
      nationality: at("spouse.nationality", "FR"),
      date: at("since", day(-40)),
      ...place("place", "00025"),
    },
    unread: { place: ON_EXTRACT },
    read: person(SINGLE),
  }),
  job("end-named-marriage", {
    open: `counter/end-named-marriage?person={${SINGLE}}`,
    values: {
      spouse: "Anne Exemple",
      how: at("marriage_ended", pick("Divorce", "divorce")),
      date: at("since", day(-6)),
    },
    read: all(person(SINGLE), api("persons/history", { pin: SINGLE }, (it) => it.versions[1].data)),
  }),
];

const [CHILD, ORPHAN, WARD, PARENT] = [man(2020), woman(2014), man(2019), man(1975)];
const parent = { other_pin: at("links.pin", pick(PARENT, PARENT)) };
const bar = { other_pin: at("bars.pin", pick(PARENT, PARENT)) };

const KINSHIP = [
  job("parentage", { values: linked(CHILD, PARENT), read: person(CHILD) }),
  job("bar-parent", {
    open: `counter/bar-parent?person={${CHILD}}`,
    values: { ...bar, reason: at("entered.reason", "Lệnh cấm tiếp xúc") },
    read: api("documents/bars", { pin: CHILD }),
  }),
  job("lift-parent-bar", {
    open: `counter/lift-parent-bar?person={${CHILD}}`,
    values: { ...bar, reason: at("lifted.reason", "Lệnh đã hết hạn") },
    read: api("documents/bars", { pin: CHILD }),
  }),
  job("end-parentage", {
    open: `counter/end-parentage?person={${CHILD}}`,
    values: { ...parent, ...ended("Annulment", "annulment") },
    read: person(CHILD),
  }),
  job("foreign-parent", {
    values: {
      pin: CHILD,
      sex: at("mother.name", pick("Mother", "Marie Modèle")),
      name: at("mother.name", "Marie Modèle"),
      nationality: at("mother.nationality", "BE"),
      date: at("since", day(-5)),
      ...place("place", "00025"),
    },
    unread: { place: ON_EXTRACT },
    read: person(CHILD),
  }),
  job("adoption", {
    values: {
      ...linked(ORPHAN, PARENT),
      date: at("links.since", day(0)),
      parents_consent: CONDITION,
      child_consents: CONDITION,
    },
    read: person(ORPHAN),
  }),
  job("end-adoption", {
    open: `counter/end-adoption?person={${ORPHAN}}`,
    values: { ...parent, ...ended("Termination", "termination"), date: at("ended.date", day(0)) },
    read: person(ORPHAN),
  }),
  job("guardianship", { values: linked(WARD, PARENT), read: person(WARD) }),
  job("end-guardianship", {
    open: `counter/end-guardianship?person={${WARD}}`,
    values: { ...parent, ...ended("Termination", "termination") },
    read: person(WARD),
  }),
];

const [HEAD, MEMBER, JOINER, FRIEND] = [man(1970), woman(1972), man(1995), man(1996)];
const [TENANT, COTENANT, HOST, ABSENT] = [woman(1997), woman(1998), man(1960), man(1999)];
const LANDLORD = man(1968);
const MOVERS = [man(1984, "16681"), man(1985, "16681"), man(1986, "16681")];
const LEAVER = man(1987, "16681");
const related = (prefix, text) => ({
  [`${prefix}relation`]: { ...at("members.relation", pick("Other", "other")), shown: text },
  [`${prefix}relation_text`]: at("members.relation_text", text),
});
const member = (pin, text) => ({ "members[0].pin": pin, ...related("members[0].", text) });
const requestMove = (pin) => `--as registrar@central move request ${pin} --place 00004:12 --consented`;
const moment = (days, time) => `${expand(day(days)).typed} ${time}`;

const RESIDENCE = [
  job("household", {
    before: [`household join ${MEMBER} ${LANDLORD} --relation sibling --consented`],
    press: ["add"],
    values: {
      pin: HEAD,
      date: at("permanent.since", day(0)),
      ...place("place", "00008", "Số 8 Đội Cấn", "permanent.place"),
      household_number: at("household.number", "HK-801"),
      consented: CONDITION,
      ...member(MEMBER, "Bạn học"),
    },
    omit: { "members[1]": "A spare row." },
    read: residence(HEAD),
  }),
  job("join", {
    press: ["add"],
    values: {
      pin: JOINER,
      other_pin: at("members.pin", HEAD),
      ...related("", "Học trò"),
      date: at("permanent.since", day(0)),
      consented: CONDITION,
      ...member(FRIEND, "Đồng hương"),
    },
    omit: { "members[1]": "A spare row.", "members[2]": "A spare row." },
    read: all(residence(JOINER), person(JOINER)),
  }),
  job("end-residence", {
    values: {
      pin: FRIEND,
      how: at("ended_by", pick("Lease ended", "lease_over")),
      date: at("ended", day(0)),
    },
    read: all(residence(FRIEND), person(FRIEND)),
  }),
  job("head", {
    open: `counter/head?person={${MEMBER}}`,
    values: {
      pin: MEMBER,
      date: at("since", day(0)),
      household_number: at("household.number", "HK-802"),
      consented: true,
      ...member(HEAD, "Bạn cũ"),
      "members[1].pin": JOINER,
      ...related("members[1].", "Người quen"),
    },
    unread: { consented: "It is only a condition, and only if a member comes from another household." },
    read: all(residence(MEMBER), person(MEMBER)),
  }),
  job("stay", {
    press: ["add"],
    values: {
      pin: TENANT,
      ...place("place", "00103", "Phòng 3", "temporary.place"),
      from: at("temporary.since", day(-8)),
      until: at("temporary.until", day(200)),
      "host.name": "Nhà trọ Sen",
      "host.pin": HOST,
      "members[0].pin": at("lodged_with.pin", COTENANT),
    },
    omit: { "members[1]": "A spare row.", "members[2]": "A spare row." },
    read: all(residence(TENANT), person(TENANT)),
  }),
  job("end-stay", {
    open: `counter/end-stay?person={${TENANT}}`,
    values: {
      pin: TENANT,
      last_day: { ...at("since", day(-3)), stored: day(-2) },
      [`others.${COTENANT}`]: { typed: true, shown: COTENANT, path: "other.command", stored: "EndStay" },
    },
    read: all(
      person(TENANT),
      api("persons/get", { pin: COTENANT }, (it) => ({ other: it.person.provenance })),
    ),
  }),
  job("absence", {
    values: {
      pin: ABSENT,
      absence: at("absence.absence", pick("military", "duty")),
      ...place("place", "16690", "Doanh trại 4", "absence.place"),
      from: at("absence.since", day(-6)),
      until: at("absence.until", day(150)),
    },
    read: all(residence(ABSENT), person(ABSENT)),
  }),
  job("end-absence", {
    values: { pin: ABSENT },
    read: person(ABSENT),
    also: { command: "EndAbsence" },
  }),
  job("short-stay", {
    press: ["add_passport"],
    values: {
      "host.name": "Nhà nghỉ Hoa Sữa",
      "host.pin": HOST,
      ...place("place", "00070", "Số 5 Hàng Bạc"),
      arrived_ms: { typed: moment(-2, "21:30"), path: "short_stays.from", stored: day(-2) },
      until: day(3),
      reason: "Thăm người thân",
      // The hours are kept only as this flag. Without the time of notice, the stay would be late.
      told_ms: { typed: moment(-2, "22:15"), path: "short_stays.late", stored: false },
      pin: ABSENT,
      "guests[1].passport.number": at("passport.number", "19AB12345"),
      "guests[1].passport.country": at("passport.country", "FR"),
      "guests[1].passport.name": at("passport.name", "Camille Roux"),
      "guests[1].passport.birth_date": at("passport.birth_date", "1990-04-05"),
    },
    read: all(residence(ABSENT), (cluster) =>
      cluster.read("stay", "list", "--unit", "00070")),
  }),
  job("amend-short-stay", {
    open: `counter/amend-short-stay?person={${ABSENT}}`,
    values: { stay: "1", until: at("short_stays.until", day(5)), reason },
    read: residence(ABSENT),
  }),
  job("withdraw-short-stay", {
    open: `counter/withdraw-short-stay?person={${ABSENT}}`,
    values: { stay: "1", reason },
    unread: { stay: UNLISTED, reason: UNLISTED },
    read: all(
      audited("WithdrawStay"),
      api("residence/get", { pin: ABSENT }, (it) => ({ left: it.residence.short_stays?.length ?? 0 })),
    ),
    also: { left: 0 },
  }),
  job("household", {
    values: {
      pin: MOVERS[0],
      date: day(-1),
      ...place("place", "00082", "Số 9 Cửa Nam"),
      household_number: "HK-803",
      consented: CONDITION,
    },
    omit: { members: "This sample asks another province for one person." },
    read: api("moves/list", { pin: MOVERS[0] }),
  }),
  // It needs no confirmation, and is still stored as a request for the old ward's departures.
  job("household", {
    before: [
      `absence declare ${LEAVER} --case moving --place 00082 --from ${day(-3)} --until ${day(30)}`,
    ],
    values: {
      pin: LEAVER,
      date: day(-1),
      ...place("place", "00082", "Số 11 Cửa Nam"),
      household_number: "HK-804",
    },
    omit: { members: "This sample moves one person.", consented: "Nobody has to consent." },
    read: api("moves/list", { list: "departed" }, (it) => it.moves[0], "lan@vinh"),
  }),
  ...[
    form("command.ConfirmMove", { as: "lan@vinh", step: "confirm", state: "completed" }),
    form("command.RefuseMove", { as: "lan@vinh", step: "refuse", state: "refused" }),
    form("command.WithdrawMove", { step: "withdraw", state: "withdrawn" }),
  ].map(({ step, state, ...sample }, index) => {
    let number;
    return {
      ...sample,
      before: index === 0 ? [] : [requestMove(MOVERS[index])],
      open: async (cluster) => {
        [{ number }] = (await cluster.api("moves/list", { pin: MOVERS[index] })).moves;
        return `counter/moves/${step}?number=${number}`;
      },
      values: index === 0 ? {} : { reason },
      read: (cluster) => cluster.api("moves/list", { number }),
      also: { state },
    };
  }),
];

const [OFFICER, KEPT, CLOSED, VOIDED] = [man(1978), man(1961), double(), woman(1955)];
const pair = { pin: KEPT, other_pin: at("links.pin", CLOSED), reason };
const named = (relative, name, number, nationality) => ({
  [`${relative}.name`]: name,
  [`${relative}.pin`]: `001${number}`,
  [`${relative}.cmnd`]: number,
  [`${relative}.nationality`]: nationality,
});

/** Every item of a record. `round` makes the values differ from those of another sample. */
export const items = (round) => ({
  name: ["Đinh Văn Mới", "Đinh Thị Sửa"][round],
  birth_date: ["1987-06-05", "1986-07-08"][round],
  sex: [pick("Male", "male"), pick("Female", "female")][round],
  cmnd: `01234567${round}`,
  ethnicity: ["02", "04"][round],
  religion: ["01", "02"][round],
  marital_status: [pick("Married", "married"), pick("Divorced", "divorced_or_widowed")][round],
  ...nationality(["DE", "JP"][round]),
  blood_group: [pick("AB", "AB"), pick("O", "O")][round],
  other_name: `Tên Khác ${["Một", "Hai"][round]}`,
  "contact.mobile": { typed: `091234567${round}`, path: "mobile", stored: `+8491234567${round}` },
  "contact.email": at("email", `mau${round}@example.org`),
  ...place("birth_registration_place", ["00008", "00025"][round]),
  ...place("permanent_residence", ["00070", "00082"][round], `Số 1${round}`),
  ...place("native_place", ["16681", "16690"][round], `Xóm 2${round}`),
  ...place("current_residence", ["00097", "00103"][round], `Số 3${round}`),
  ...place("birth_place", ["16690", "16681"][round], `Trạm 4${round}`),
  ...named("mother", ["Hà Thị Mẹ", "Hà Thị Má"][round], `16094001${round}`, ["VN", "LA"][round]),
  ...named("father", ["Đinh Văn Cha", "Đinh Văn Ba"][round], `05894002${round}`, ["LA", "KH"][round]),
  ...named("spouse", ["Mai Thị Vợ", "Mai Văn Chồng"][round], `${1 - round}8894003${round}`,
    ["KH", "TH"][round]),
  ...named("legal_representative", ["Tạ Đại Diện", "Tạ Giám Hộ"][round], `07094004${round}`,
    ["TH", "VN"][round]),
});
export const REGISTERED = "001087940050";

const ISSUED = "001076940060";
const waiting = api("persons/find", { name: { family: "Ngô", given: "Chờ" }, birth_date: "1976-05-05" });
const earlierCard = api("cards/get", { pin: OFFICER, history: true });

const RECORDS = [
  job("register", { as: CENTRE, values: { pin: REGISTERED, ...items(0) }, read: person(REGISTERED) }),
  job("request-correction", {
    values: { pin: OFFICER, text: "Sai ngày sinh" },
    read: all(api("corrections/list", { pin: OFFICER }), audited("RequestCorrection")),
  }),
  form("tasks.reply_title", {
    open: `tasks/requests/{${OFFICER}}/1`,
    values: { upheld: { typed: "true", path: "state", stored: "upheld" }, reply: "Đã sửa theo giấy khai sinh" },
    read: all(api("corrections/list", { pin: OFFICER }), audited("ResolveCorrection")),
  }),
  job("allot-pin", {
    as: CENTRE,
    before: [
      list(CENTRE, ["DC-A;CA.01;Ngô Chờ;5/5/1976;male;;01;01;00004;Số 99;Chủ hộ"], "--pin-later"),
    ],
    open: async (cluster) => `counter/allot-pin?person=${(await waiting(cluster)).persons[0].person_id}`,
    values: { issued_pin: at("pin", ISSUED), distinct: true },
    unread: { distinct: DISTINCT },
    read: person(),
  }),
  job("replace-pin", {
    as: CENTRE,
    before: [
      `--as reviewer@central person correct ${ISSUED} --expected-version 2 --birth-date 1977-05-05 --reason typo`,
    ],
    open: `counter/replace-pin?person={${ISSUED}}`,
    values: { reason },
    read: person(),
  }),
  job("name-officer", {
    as: CENTRE,
    open: `counter/name-officer?person={${OFFICER}}`,
    values: { principal: at("officer", "thu@ward"), reason },
    read: person(OFFICER),
  }),
  job("end-officer", {
    as: CENTRE,
    open: `counter/end-officer?person={${OFFICER}}`,
    values: { reason: "Đã nghỉ hưu" },
    read: person(OFFICER),
  }),
  job("earlier-card", {
    as: CENTRE,
    values: {
      pin: OFFICER,
      "existing.issued": at("cards.issued", "2021-05-05"),
      "existing.expires": at("cards.expires", "2038-02-03"),
      "existing.state": at("cards.state", pick("Reported lost", "lost")),
    },
    read: earlierCard,
  }),
  job("remove-earlier-card", {
    as: CENTRE,
    values: { pin: OFFICER, "existing.issued": "2021-05-05", reason },
    unread: { "existing.issued": "It only names the card, which loses its dates." },
    also: { "cards.state": "cancelled" },
    read: earlierCard,
  }),
  job("duplicate", { values: pair, read: person(KEPT) }),
  job("dismiss", { as: CENTRE, values: { ...pair, reason: "Khác cha mẹ" }, read: person(KEPT) }),
  job("merge", {
    as: CENTRE,
    before: [`--as registrar@central duplicate report ${KEPT} ${CLOSED} --reason twice`],
    open: async (cluster) => {
      const [kept, closed] = await all(person(KEPT), person(CLOSED))(cluster);
      const versions = `expected_version=${kept.version}&other_version=${closed.version}`;
      return `counter/merge?pin=${KEPT}&other_pin=${CLOSED}&${versions}`;
    },
    also: { pin: pair.pin, other_pin: pair.other_pin },
    values: {
      reason,
      "data.permanent_residence": async (cluster) => {
        const { detail } = (await person(CLOSED)(cluster)).data.permanent_residence;
        return at("permanent_residence.detail", pick(detail, detail));
      },
    },
    read: person(KEPT),
  }),
  job("part", {
    as: "reviewer@central",
    open: `counter/part?person={${KEPT}}`,
    values: { other_pin: at("links.pin", pick(CLOSED, CLOSED)), reason: "Gộp nhầm" },
    read: person(KEPT),
  }),
  ...[
    job("request-void", { values: { reason: "Phiếu nhập hai lần" } }),
    job("withdraw-void", { values: { reason: "Đề nghị nhầm" } }),
    job("void", {
      as: CENTRE,
      before: [`--as registrar@central person void ${VOIDED} --reason twice`],
      values: { reason },
      also: { life_status: "voided" },
    }),
  ].map((it) => ({ ...it, open: `${it.open}?person={${VOIDED}}`, read: latest(VOIDED) })),
];

export const JOBS = [...CIVIL_STATUS, ...KINSHIP, ...RESIDENCE, ...RECORDS];
