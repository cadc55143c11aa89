// Samples of the centre's administration, and of an agency's subscriptions and customers.

import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { CITIZEN, list } from "./people.mjs";
import { all, api, at, audited, day, form, person, pick } from "./sample.mjs";

const [CENTRE, SECOND, AGENCY] = ["centre@central", "reviewer@central", "agency@central"];
const ONE_BOX = "One box stands for the list.";

/** A box of a list, which stores its value in the list. */
const ticked = (name, value, path = name) => ({
  [`${name}.${value}`]: { typed: true, stored: value, path },
});
const area = (name, ward) => ({
  [`${name}.province`]: { typed: "40", stored: ward, path: name },
  [`${name}.ward`]: { typed: `.${ward}`, stored: ward, path: name },
});
const entry = (kind, id) => api("directory/list", { kind, id }, (it) => it.entries[0]);

const purpose = (round) => ({
  "entry.purpose.title": `Quản lý thuế ${round}`,
  "entry.purpose.legal_basis": `Luật 3${round}/2019/QH14`,
  ...ticked("entry.purpose.released", ["name", "sex"][round]),
  ...ticked("entry.purpose.verified", ["birth_date", "ethnicity"][round]),
  "entry.purpose.identity_required": true,
  "entry.terms.assurance": `urn:vneid:level-${round}`,
  "entry.terms.paper_consent": round === 0,
  "entry.terms.by_cmnd": round === 0,
  "entry.terms.fold_names": round === 0,
  "entry.terms.card_status": round === 0,
  "entry.purpose.biometric_verify": round === 0,
  "entry.purpose.biometric_identify": round === 0,
  "entry.terms.files_applications": round === 0,
  "entry.purpose.daily_limit": `90${round}`,
  "entry.purpose.miss_limit": `20${round}`,
  "entry.terms.max_staleness_seconds": `1${round}`,
  "entry.purpose.disclosure_delay_days": `3${round}`,
  ...ticked("entry.purpose.feed.kinds", ["DeathRecorded", "PersonRegistered"][round]),
  ...area("entry.purpose.feed.area", ["16690", "16681"][round]),
  "entry.purpose.feed.daily_limit": `50${round}`,
  "entry.terms.customers_only": round === 0,
  "entry.terms.listing_days": `6${round}`,
});
const PURPOSE_LISTS = {
  "entry.purpose.released": ONE_BOX,
  "entry.purpose.verified": ONE_BOX,
  "entry.purpose.feed.kinds": ONE_BOX,
};
const NO_CLIENT = {
  "entry.terms.redirect_uris": "Only for an agency; the journey `consent` edits one.",
  "entry.terms.client_keys": "The same.",
};
const officer = (action, id) => ({
  open: `admin/officers/${action}?id=${id}`,
  values: { reason: `Lý do ${action}` },
  read: entry("officer", id),
});

const DIRECTORY = [
  form("admin.purposes.add", {
    open: "admin/purposes/add",
    values: { "entry.id": "thue", ...purpose(0) },
    omit: PURPOSE_LISTS,
    read: entry("purpose", "thue"),
  }),
  form("entry_action.change", {
    open: "admin/purposes/change?id=thue",
    values: { ...purpose(1), reason: "Theo luật mới" },
    omit: PURPOSE_LISTS,
    read: entry("purpose", "thue"),
  }),
  form("admin.organisations.add", {
    open: "admin/organisations/add",
    values: {
      "entry.id": "cuc-thue",
      "entry.organisation.title": "Cục Thuế",
      ...ticked("entry.organisation.purposes", "thue"),
    },
    read: entry("organisation", "cuc-thue"),
  }),
  form("admin.officers.add", {
    open: "admin/officers/add",
    values: {
      "entry.id": "mai@ward",
      "entry.officer.organisation": "cuc-thue",
      "entry.officer.role": "registrar",
      ...area("entry.officer.area", "16690"),
      "entry.officer.subject": "mai-1",
      "entry.terms.office": "CA.40.7",
    },
    omit: NO_CLIENT,
    read: entry("officer", "mai@ward"),
  }),
  form("entry_action.suspend", { ...officer("suspend", "mai@ward"), also: { suspended: true } }),
  form("entry_action.resume", { ...officer("resume", "mai@ward"), also: { suspended: false } }),
  form("entry_action.approve", {
    as: SECOND,
    before: ["org officer add an@audit --org cuc-thue --role auditor --subject an-1"],
    ...officer("approve", "an@audit"),
  }),
  form("entry_action.change", {
    ...officer("change", "an@audit"),
    values: {
      "entry.officer.organisation": "cuc-thue",
      "entry.officer.role": "auditor",
      "entry.officer.subject": at("pending.subject", "an-2"),
      reason: "Đổi tài khoản đăng nhập",
    },
    omit: {
      "entry.officer.area": "An auditor has no area.",
      "entry.terms.office": "Nor an office.",
      ...NO_CLIENT,
    },
  }),
  form("entry_action.discard", { ...officer("discard", "an@audit"), also: { subject: "an-1" } }),
];

const configured = (read) => all(read, audited("ConfigureCards"));
const settings = configured(api("cards/stats", {}));
const matching = (command) => all(api("biometrics/status", {}), audited(command));
const YEAR = day(0).slice(0, 4);
const days = (date, path) => ({ typed: date.split("-").reverse().join("/"), stored: `${YEAR}-${date}`, path });
/** The first Saturday of March. */
const SATURDAY = `03-0${1 + ((13 - Temporal.PlainDate.from(`${YEAR}-03-01`).dayOfWeek) % 7)}`;

const CARD_SETTINGS = [
  form("admin.cards.target", {
    open: "admin/cards/target",
    values: { "targets[0].province": at("province", "40"), "targets[0].cards": at("target", "1500") },
    read: configured(api("cards/stats", {}, (it) => it.provinces.filter(({ target }) => target > 0))),
  }),
  form("admin.cards.holidays", {
    open: "admin/cards/holidays",
    values: {
      "holidays[0].days": days("04-30", "holidays"),
      "holidays[0].working_days": days(SATURDAY, "working_days"),
    },
    read: settings,
  }),
  form("admin.cards.chip", { open: "admin/cards/chip", values: { chip_bytes: "131072" }, read: settings }),
  form("admin.cards.retention", {
    open: "admin/cards/retention",
    values: { image_retention_days: "777" },
    read: settings,
  }),
  form("admin.cards.require", {
    open: "admin/cards/require",
    read: matching("RequireMatching"),
    also: { mode: "required" },
  }),
  form("admin.cards.suspend", {
    open: "admin/cards/suspend",
    read: matching("SuspendMatching"),
    also: { mode: "suspended" },
  }),
  form("admin.pins", {
    before: [
      list(CENTRE, ["DC-B;CA.01;Tô Đợi;6/6/1966;male;;01;01;00004;Số 98;Chủ hộ"], "--pin-later"),
    ],
    open: "admin/pins",
    read: async (cluster) => {
      const query = { name: { family: "Tô", given: "Đợi" }, birth_date: "1966-06-06" };
      return person((await cluster.api("persons/find", query)).persons[0].pin)(cluster);
    },
  }),
];

/** The reform of July 2025 has made the earlier decisions. */
const reform = api("units/reforms", { after: 34 }, (it) => it.reforms.at(-1));
const unit = (action, code, since, values) => ({
  open: `admin/units/${action}?unit=${code}`,
  values: { since: day(since), ...values },
  read: reform,
});
const named = (name, code) => ({
  "units[0].name": at("changes.name", name),
  ...(code && { "units[0].unit": at("changes.unit", code) }),
});
const PLAN = [[[[["00103", "Phường Hồ Tây", "01"], [["00103"], []]]], []]];

const UNITS = [
  form("admin.units.rename", unit("rename", "00025", -9, named("Phường Mẫu"))),
  form("admin.units.split", unit("split", "00025", -8, named("Xã Thử", "99001"))),
  form("admin.units.merge", {
    ...unit("merge", "00025", -7, {
      ...ticked("units[0].heir_of", "00097", "changes.heir_of"),
      ...named("Phường Gộp", "99002"),
    }),
    omit: { "units[0].heir_of": ONE_BOX },
  }),
  form("admin.units.move", unit("move", "99001", -6, { "units[0].above": at("changes.above", "40") })),
  form("admin.units.abolish", { ...unit("abolish", "99001", -5), also: { abolished: "99001" } }),
  form("admin.units.country", {
    open: "admin/units/country",
    values: {
      "countries[0].country": { typed: "FR", path: "countries", stored: "FR 998" },
      "countries[0].number": { typed: "998", path: "countries", stored: "FR 998" },
    },
    read: reform,
  }),
  form("admin.units.reform", {
    open: `admin/units/reform?${new URLSearchParams({ plan: JSON.stringify(PLAN) })}`,
    values: { since: day(40) },
    read: reform,
    also: { name: "Phường Hồ Tây" },
  }),
  form("admin.units.withdraw", {
    open: async (cluster) => `admin/units/withdraw/${(await reform(cluster)).number}`,
    values: { reason: at("withdrawn.reason", "Nhầm năm") },
    read: reform,
  }),
];

const subscriptions = api("subscriptions/list", {}, undefined, AGENCY);
const subscription = (id) => async (cluster) =>
  (await subscriptions(cluster)).subscriptions.find((it) => it.id === id) ?? { isGone: true };
const action = (name, id, sample) => ({
  open: `admin/subscriptions/${name}?organisation=cuc-thue&id=${id}`,
  read: subscription(id),
  ...sample,
});

/** Reads the subscription until its worker has brought it into a state. */
const settled = (isReached) => async (cluster) => {
  for (let left = 600; left > 0; left--, await sleep(100)) {
    const found = await subscription("moi")(cluster);
    if (isReached(found)) return found;
  }
  throw new Error(`the subscription never reached ${isReached}`);
};
const rejection = async (cluster) => String((await settled((it) => it.parked.length)(cluster)).parked[0]);

function sharing({ server, url }) {
  let delivery;
  const listen = () => {
    delivery = once(server, "/topic", { signal: AbortSignal.timeout(90_000) });
  };
  const received = async () => (await delivery)[0];
  return [
    form("admin.subscriptions.add", {
      before: [`org officer add ${AGENCY} --org cuc-thue --role agency`],
      open: "admin/subscriptions/add",
      values: {
        id: "moi",
        url: `${url}/first`,
        purpose: "thue",
        ...ticked("kinds", "PersonRegistered"),
        ...area("area", "16681"),
        osia: false,
      },
      omit: { kinds: ONE_BOX },
      read: subscription("moi"),
    }),
    form("admin.subscriptions.update", action("update", "moi", { values: { url: `${url}/events` } })),
    form("admin.subscriptions.rotate", action("rotate", "moi", {
      values: { revoke_old_secret: true },
      unread: { revoke_old_secret: "Only the signatures of later deliveries show it." },
      also: { secret_version: 2 },
    })),
    form("admin.subscriptions.retry", action("retry", "moi", {
      before: [
        list(CENTRE, ["DC-C;CA.40;Lữ Tin;7/7/1967;male;;40;40;16681;Số 97;Chủ hộ"]),
        rejection,
      ],
    })),
    form("admin.subscriptions.skip", action("skip", "moi", {
      before: [rejection],
      values: { sequence: rejection },
      unread: { sequence: "The event leaves the list." },
      read: settled((it) => it.backlog === 0),
    })),
    form("admin.subscriptions.pause", action("pause", "moi", { also: { state: "paused" } })),
    form("admin.subscriptions.resume", action("resume", "moi", { also: { state: "active" } })),
    form("admin.subscriptions.remove", action("remove", "moi", { also: { isGone: true } })),
    form("admin.topics.create", {
      open: "admin/topics/create",
      values: { topic: at("topics", "tin") },
      read: subscriptions,
    }),
    form("admin.subscriptions.add", {
      before: [listen],
      open: "admin/subscriptions/add",
      values: { id: "t", url: `${url}/topic`, purpose: at("topic", pick("Topic: tin", "tin")), osia: true },
      omit: { kinds: "A topic has no events.", area: "Nor an area." },
      read: subscription("t"),
    }),
    form("admin.subscriptions.confirm", action("confirm", "t", {
      values: { token: async () => (await received()).token },
      unread: { token: "It is compared, not kept." },
      also: { state: "active" },
    })),
    form("admin.topics.publish", {
      before: [listen],
      open: "admin/topics/publish",
      values: { topic: "tin", subject: "Thông báo", text: at("message", "Xin chào") },
      read: received,
    }),
    form("admin.topics.delete", {
      before: [(cluster) => cluster.banyan("--as", AGENCY, "subscription", "remove", "t")],
      open: "admin/topics/delete",
      values: { topic: "tin" },
      unread: { topic: "The topic leaves the list." },
      read: async (cluster) => ({ left: (await subscriptions(cluster)).topics.length }),
      also: { left: 0 },
    }),
  ].map((sample) => ({ as: AGENCY, ...sample }));
}

async function listCitizen(cluster) {
  const { name, birth_date } = (await person(CITIZEN)(cluster)).data;
  const flags = ["--purpose", "bank", "--name", name.full, "--birth-date", birth_date];
  await cluster.banyan("--as", AGENCY, "customer", "add", CITIZEN, ...flags);
}
const follower = (name, sample) => ({
  as: "citizen-1",
  open: `me/followers/${name}?organisation=cuc-thue&purpose=bank`,
  read: api("followers/list", {}, ({ followers }) => ({
    known: followers.length,
    listed: followers.filter((it) => it.listing).length,
  }), "citizen-1"),
  ...sample,
});

const FOLLOWERS = [
  form("follower_action.end", follower("end", {
    before: [
      "purpose add bank --example tax --customers-only true --listing-days 90 --disclosure-delay-days 0",
      "org update cuc-thue --purposes thue,bank",
      listCitizen,
    ],
    also: { known: 1, listed: 0 },
  })),
  form("follower_action.allow", follower("allow", { also: { known: 0 } })),
];

export function administration(receiver) {
  const decisions = [...DIRECTORY, ...CARD_SETTINGS, ...UNITS];
  return [...decisions.map((it) => ({ as: CENTRE, ...it })), ...sharing(receiver), ...FOLLOWERS];
}
