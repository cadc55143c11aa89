// The notation of the samples. The console's `coverage` tests require one for every form.

/**
 * @typedef {object} Sample Samples run in order, and may use what earlier ones have saved.
 * @property {string} [as] The user. The default is Hà Nội's registrar.
 * @property {(string | ((cluster: any) => Promise<unknown>))[]} [before] Prepares the records. A
 *   string is a command line of the centre, without its office and document.
 * @property {string | ((cluster: any) => Promise<string>)} [open] The address under `/console/`.
 *   `{PIN}` stands for the key of that person's record.
 * @property {Record<string, any>} [values] By the name of the control. The driver adds the source
 *   document. A plain value is typed or chosen, shown, and stored under the control's name. A
 *   function computes the value from the cluster.
 * @property {boolean} [isApproval] The form opens on its review, with `values` already filled in.
 * @property {string[]} [press] The `step` of each button that adds fields.
 * @property {Record<string, string>} [omit] The reason for each control that stays as it is.
 * @property {Record<string, string>} [unread] The reason for each value that no read returns.
 * @property {(cluster: any, saved: string) => Promise<unknown>} read Returns what is stored, and
 *   as little history as possible. `saved` is the number of the record on the result page.
 * @property {Record<string, unknown>} [also] Further stored values, which the form itself implies.
 */

/** @type {(path: string, sample: Sample) => Sample} A form of the counter's `JOBS`. */
export const job = (path, sample) => ({ name: path, open: `counter/${path}`, ...sample });

/** @type {(title: string, sample: Sample) => Sample} Any other form, by its title's message key. */
export const form = (title, sample) => ({ name: title, title, ...sample });

/**
 * Spells out a plain value as `{ typed, stored }`. A date is typed and shown with its day first.
 * Such an object can also have a `path`, and say what is `sent` or `shown` instead of `typed`.
 */
export function expand(value) {
  if (typeof value === "object") return value;
  const isDate = /^\d{4}-\d\d-\d\d$/.test(value);
  return { typed: isDate ? value.split("-").reverse().join("/") : value, stored: value };
}

/** A value that is stored under a path with this ending. List indexes do not count. */
export const at = (path, value) => ({ ...expand(value), path });

/** The choice whose label contains `label`, and the word that is stored for it. */
export const pick = (label, stored) => ({ label, stored });

/** A box that only lets the command pass. Instead of reading it back, the driver tries without. */
export const CONDITION = { typed: true, isCondition: true };

/** A second nationality, in the list below Viet Nam. */
export const nationality = (code) => ({
  "nationalities[]": { ...at("nationalities", code), sent: `VN, ${code}` },
});

/** The controls of a place picker. The first digits of Hà Nội's wards are 00. */
export function place(name, ward, detail, path = name) {
  return {
    [`${name}.province`]: at(`${path}.province`, ward.startsWith("00") ? "01" : "40"),
    [`${name}.ward`]: { typed: `.${ward}`, stored: ward, path: `${path}.ward` },
    ...(detail && { [`${name}.detail`]: at(`${path}.detail`, detail) }),
  };
}

/** The date in Viet Nam, some days from now. */
export const day = (days) =>
  Temporal.Now.plainDateISO("Asia/Ho_Chi_Minh").add({ days }).toString();

/** Reads through the HTTP API, and returns one part of the answer. */
export const api = (path, body, part = (answer) => answer, principal = undefined) =>
  async (cluster) => part(await cluster.api(path, body, principal));

/** Reads the latest version of a record: by default, of the one on the result page. */
export const person = (pin) => async (cluster, saved) =>
  (await cluster.api("persons/get", { pin: pin ?? saved })).person;

/** Reads the last entry of a history, which a voided record also has. */
export const latest = (pin) => api("persons/history", { pin }, (it) => it.versions.at(-1));

export const residence = (pin) => api("residence/get", { pin });

/** Reads the latest entry of a command in the audit trail. */
export const audited = (command) =>
  api("audit/list", { command, outcome: "accepted", limit: 1 }, undefined, "auditor@central");

/** Combines reads. */
export const all = (...reads) => (cluster, saved) =>
  Promise.all(reads.map((read) => read(cluster, saved)));
