// Takes one sample through its form, and compares the review with what was stored.

import assert from "node:assert/strict";
import { day, expand, pick } from "./sample.mjs";

/** The stored word for the label of each kind of document and each legal basis. */
const SOURCES = {
  "document.kind": {
    "Collection form (DC01)": "collection_form",
    "Update form (DC02)": "update_form",
    "Birth certificate": "birth_certificate",
    "Death certificate": "death_certificate",
    "Court decision": "court_decision",
    "Other document": "other",
    "Decision of an authority": "authority_decision",
    "Marriage certificate": "marriage_certificate",
    "Civil status extract": "civil_status_extract",
    "Residence declaration": "residence_form",
  },
  legal_basis: {
    "First collection": "collection",
    "Birth registration": "birth_registration",
    "Correction of a record": "correction",
    "Law on Civil Status": "civil_status",
    "Court decision": "court_decision",
    "Law on Residence": "residence",
    "Law on Local Government": "local_government",
    "Law on Identity": "identity_card",
  },
};

/** Runs in the browser: requests a page without rendering it, and describes its form. */
async function load([address, entries]) {
  const posted = entries && { method: "POST", body: new URLSearchParams(entries) };
  const response = await fetch(address, posted);
  const page = new DOMParser().parseFromString(await response.text(), "text/html");
  const words = (node) => node?.textContent.replaceAll(/\s+/g, " ").trim() ?? "";
  const form = page.querySelector("form[data-draft]");
  const controls = {};
  for (const it of form?.querySelectorAll("input:not([type=hidden]), select, textarea") ?? []) {
    const choices = it.type === "radio" ? [it] : Array.from(it.options ?? []);
    controls[it.name] ??= { isBox: it.type === "checkbox", label: words(it.labels[0]), choices: [] };
    for (const one of choices) {
      controls[it.name].choices.push({ value: one.value, label: words(one.labels?.[0] ?? one) });
    }
  }
  const links = page.querySelectorAll(".answers .change a");
  const answer = (link) => [link.getAttribute("href").split("#")[1], words(link.parentNode.previousSibling)];
  return {
    status: response.status,
    text: words(page.querySelector("main")),
    problem: words(page.querySelector("main [role=alert]:not([hidden])")),
    pin: words(page.querySelector(".panel strong")),
    record: page.querySelector("main").innerHTML.match(/\/console\/persons\/(\d+)/)?.[1],
    title: form && new URLSearchParams(form.dataset.draft.split("?")[1]).get("title"),
    action: form?.getAttribute("action"),
    entries: form ? [...new FormData(form)] : [],
    isReview: Boolean(form?.querySelector("button[value=confirm]")),
    answers: Object.fromEntries(Array.from(links, answer)),
    controls,
  };
}

const isUnder = (name, field) => name.startsWith(field) && /^($|[.[])/.test(name.slice(field.length));

const isExcused = (name, reasons) =>
  Object.entries(reasons).some(([field, reason]) => reason && isUnder(name, field));

/** Every node of a JSON value, with its path. */
function* nodes(value, path = "") {
  yield [path, value];
  if (value === null || typeof value !== "object") return;
  for (const [key, part] of Object.entries(value)) {
    yield* nodes(part, Array.isArray(value) ? path : `${path}.${key}`);
  }
}

/** The values at or below the paths that end in `ending`. */
function valuesAt(json, ending) {
  const found = nodes(json).filter(([path]) => path.endsWith(`.${ending.replaceAll(/\[\d+\]/g, "")}`));
  const leaves = found.flatMap(([, part]) => nodes(part)).map(([, leaf]) => leaf);
  return [...new Set(leaves.filter((leaf) => typeof leaf !== "object").map(String))];
}

/** What to send for a value, and what the review must show. Nothing, if the form lacks it. */
function resolve(control, value) {
  if (!control) return undefined;
  if (control.isBox) return { sent: value.typed ? "on" : "", shown: value.typed ? "Yes" : "No" };
  if (control.choices.length === 0) return { sent: value.typed, shown: value.typed };
  const choice =
    control.choices.find((it) => it.value === value.typed || it.label === value.label) ??
    control.choices.find((it) => value.label && it.label.includes(value.label));
  return choice && { sent: value.sent ?? choice.value, shown: choice.label };
}

/** The form's entries, with the sample's values in place of its own. */
function filled(form, values) {
  const sent = Object.entries(values).map(([name, value]) => [name, resolve(form.controls[name], value)?.sent]);
  const known = sent.filter(([, value]) => value !== undefined);
  const kept = form.entries.filter(([name]) => !known.some(([other]) => other === name));
  return [...kept, ...known];
}

/** Each control needs a value or a reason, each value a control, and no text may be used twice. */
function gaps(form, values, omit) {
  const problems = [];
  for (const name of Object.keys(form.controls)) {
    // A place is either in a ward or in another country.
    const other = name.replace(/\.(ward|country)$/, (part) => (part === ".ward" ? ".country" : ".ward"));
    if (!(name in values || other in values || isExcused(name, omit))) {
      problems.push(`${name} has no value`);
    }
  }
  const texts = new Set();
  for (const [name, value] of Object.entries(values)) {
    const control = form.controls[name];
    if (!resolve(control, value)) {
      const offered = control?.choices.slice(0, 20).map((it) => it.label);
      problems.push(`${name} is not offered${offered ? `, only: ${offered}` : ""}`);
    } else if (!control.isBox && control.choices.length === 0 && name !== "document.issued") {
      if (texts.has(value.typed)) problems.push(`${name} repeats another value`);
      texts.add(value.typed);
    }
  }
  return problems;
}

/** The values that are missing from the review. A table may stand in for a field's own row. */
function unreviewed(form, review, values) {
  return Object.entries(values).flatMap(([name, value]) => {
    const field = Object.keys(review.answers).find((it) => isUnder(name, it));
    const control = form.controls[name];
    const isOneOfMany = control.isBox && field !== name;
    const shown = value.shown ?? (isOneOfMany ? control.label : resolve(control, value).shown);
    const answer = review.answers[field] ?? review.text;
    return answer.includes(shown) ? [] : [`the review lacks ${name} = ${shown}: ${answer}`];
  });
}

/** The values that are missing from `stored`. Those of the source must be in one entry. */
function unstored(stored, values) {
  const number = values["document.number"]?.stored;
  const entries = [...nodes(stored).map(([, it]) => it).filter((it) => it?.document?.number === number)];
  return Object.entries(values).flatMap(([name, value]) => {
    if (value.isCondition) return [];
    const isSource = number && !value.path && /^(document\.|legal_basis$|office$)/.test(name);
    const found = valuesAt(isSource ? entries : stored, value.path ?? name);
    return found.includes(String(value.stored)) ? [] : [`${name} = ${value.stored} is stored as [${found}]`];
  });
}

export class Driver {
  #cluster;
  #pages = new Map();
  #documents = 0;

  constructor(cluster) {
    this.#cluster = cluster;
  }

  /** @param {import("./sample.mjs").Sample} sample */
  async check(sample) {
    const { as = "registrar@central", before = [], press = [] } = sample;
    const { omit = {}, unread = {}, also = {} } = sample;
    for (const step of before) {
      await this.#prepare(step);
      await this.#catchUp();
    }
    if (!this.#pages.has(as)) this.#pages.set(as, await this.#cluster.open(as));
    const request = (address, entries) => this.#pages.get(as).evaluate(load, [address, entries]);
    const send = (from, values, step) => request(from.action, [...filled(from, values), ["step", step]]);

    let form = await request(await this.#address(sample.open));
    assert.ok(form.action, `no form: ${form.text}`);
    if (sample.title) assert.equal(form.title, sample.title);
    const first = form;
    if (sample.isApproval) assert.ok(first.isReview, `no review: ${first.problem || first.text}`);
    const values = {};
    const source = sample.isApproval ? {} : this.#source(form);
    for (const [name, it] of Object.entries({ ...source, ...sample.values })) {
      values[name] = expand(typeof it === "function" ? await it(this.#cluster) : it);
    }
    // Showing the form again loads the wards, and the fields that depend on other answers.
    for (const step of ["edit", ...press]) form = await send(form, sample.isApproval ? {} : values, step);
    assert.deepEqual(gaps(form, values, omit), []);

    for (const name of Object.keys(values).filter((it) => values[it].isCondition)) {
      const without = await send(form, { ...values, [name]: expand(false) }, "review");
      assert.ok(without.problem, `${name} is neither stored nor needed`);
    }
    const review = sample.isApproval ? first : await send(form, values, "review");
    assert.ok(review.isReview, `no review: ${review.problem || review.text}`);
    const result = await send(review, { acknowledged: expand(true) }, "confirm");
    assert.ok(result.status === 200 && !result.isReview, `not saved: ${result.problem || result.text}`);

    await this.#catchUp();
    const stored = await sample.read(this.#cluster, result.pin || `R${result.record}`);
    const office = review.entries.filter(([name]) => name === "office");
    const implied = [...office, ...Object.entries(also)].map(([name, it]) => [name, expand(it)]);
    const readable = Object.entries(values).filter(([name]) => !isExcused(name, unread));
    const expected = Object.fromEntries([...implied, ...readable]);
    const problems = [...unreviewed(form, review, values), ...unstored(stored, expected)];
    assert.ok(problems.length === 0, `${problems.join("\n")}\nStored: ${JSON.stringify(stored)}`);
  }

  /** The node that answers the reads and serves the console need not be the leader. */
  #catchUp() {
    return this.#cluster.api("units/get", { units: ["01"], consistency: { linearizable: {} } });
  }

  async #prepare(step) {
    if (typeof step !== "string") return step(this.#cluster);
    const user = step.includes("--as ") ? "" : "--as centre@central ";
    const line = `${user}${step} --office C06 --document CB-${++this.#documents}`;
    return this.#cluster.banyan(...line.split(" "));
  }

  async #address(open) {
    const path = typeof open === "string" ? open : await open(this.#cluster);
    const [marker, pin] = path.match(/\{(\w+)\}/) ?? [];
    const found = pin && (await this.#cluster.api("persons/get", { pin }));
    return `/console/${pin ? path.replace(marker, found.person.person_id) : path}`;
  }

  /** A new source document. Where there is a choice, it differs from the form's suggestion. */
  #source(form) {
    const values = { "document.number": `${++this.#documents}/MẪU`, "document.issued": day(0) };
    for (const [name, words] of Object.entries(SOURCES)) {
      const [, suggested] = form.entries.find(([other]) => other === name) ?? [];
      const choices = form.controls[name]?.choices.filter((it) => it.value) ?? [];
      const choice = choices.find((it) => it.value !== suggested) ?? choices[0];
      if (choice) values[name] = pick(choice.label, words[choice.label]);
    }
    return Object.fromEntries(Object.entries(values).filter(([name]) => name in form.controls));
  }
}
