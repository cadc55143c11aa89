// Files and answers applications through the API, for journeys about the office's pages.

import { existsSync } from "node:fs";
import { join } from "node:path";

/** Calls the API as the citizen with this PIN. */
export async function asCitizen(cluster, pin, path, body) {
  const { person } = await cluster.api("persons/get", { pin, consistency: { linearizable: {} } });
  const name = `citizen-${person.person_id}`;
  if (!existsSync(join(cluster.dir, "pki", "clients", `${name}.pem`))) {
    await cluster.banyan("pki", "issue", name, "--role", "citizen", "--dir", "cluster/pki");
  }
  return cluster.api(`applications/${path}`, body, name);
}

/**
 * Files an application, and has some persons agree to it.
 * @param {any} cluster
 * @param {{ by: string, agreed?: string[], filing: object, note?: string, scans?: string[] }} request
 * @returns {Promise<string>} The tracking number.
 */
export async function file(cluster, { by, agreed = [], ...request }) {
  const birth = request.filing.command.register_birth;
  for (const parent of [birth?.mother, birth?.father].filter(Boolean)) {
    const { person } = await cluster.api("persons/get", { pin: parent.pin });
    Object.assign(parent, { name: person.data.name, nationality: "VN" });
  }
  const { id } = (await asCitizen(cluster, by, "file", request)).application;
  for (const pin of agreed) await asCitizen(cluster, pin, "answer", { id, action: "agree" });
  await read(cluster, id);
  return id;
}

/** Reads an application as the centre, including every acknowledged write. */
export async function read(cluster, id) {
  return (await cluster.api("applications/get", { id, consistency: { linearizable: {} } })).application;
}
