// The centre sets up a bank; a citizen on a phone signs in, consents and withdraws.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import {
  fill, follow, inspect, inspectBoth, PHONE, save, shows, showsSoon, startCluster, visit,
} from "./harness.mjs";
import { day } from "./reviews/sample.mjs";
import { CITIZEN, populate } from "./reviews/people.mjs";

const [STRONG, WEAK] = ["urn:vneid:level-2", "urn:vneid:level-1"];
const CLIENT = "agency@central";
const DECISION = { "document.number": "QD-43" };

/**
 * @param {import("node:test").TestContext} t
 * @param {import("node:http").RequestListener} respond
 * @returns {Promise<string>} The server's origin.
 */
async function serve(t, respond) {
  const server = createServer(respond).listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${server.address().port}`;
}

test("a citizen consents and withdraws", async (t) => {
  const cluster = await startCluster(t, { reformed: false });
  const topology = await readFile(join(cluster.scratch, "topology.toml"), "utf8");
  const issuer = `https://${topology.match(/address = "(.*)"/)[1]}:23601`;
  const tools = join(import.meta.dirname, "../../../oidc/tests/tools.sh");
  const provider = spawn(tools, [process.env.BANYAN_TOOLS, issuer]);
  t.after(() => provider.kill());
  const [upstream] = await once(createInterface(provider.stdout), "line");
  await cluster.configure(`
    [oidc.citizens]
    issuer = "${upstream}"
    audience = "urn:banyan:citizens"
    client_id = "citizens"
    claim = "pin"`);
  await populate(cluster);
  const decide = (line) =>
    cluster.banyan(...`--as centre@central ${line} --office C06 --document QD-43`.split(" "));
  await decide("unit reform builtin:2025-07 --since 2025-07-01");
  await decide("purpose add account --example bank-account");
  await decide("org add bank --title Sen --purposes account");
  const consents = async () => (await cluster.read("customer", "followers", CITIZEN)).consents ?? [];

  // The bank's callback leads on to a third origin, which the page's policy must allow too.
  const site = await serve(t, (_, response) => response.end("Bank"));
  const callback = await serve(t, ({ url }, response) => response.writeHead(303, { location: site + url }).end());

  const centre = await cluster.open("centre@central");
  await t.test("the centre enters the settings, which survive other edits", async () => {
    await centre.goto("/console/admin/purposes/change?id=account");
    await inspect(centre, "consent-purpose");
    await save(centre, { "entry.terms.assurance": STRONG, ...DECISION });
    const keys = [1, 2].map(() => generateKeyPairSync("ed25519").publicKey.export({ format: "jwk" }));
    await centre.goto("/console/admin/officers/add");
    await save(centre, {
      "entry.id": CLIENT,
      "entry.officer.organisation": "Sen",
      "entry.officer.role": "Agency",
      "entry.terms.redirect_uris": `${callback}/back\nhttps://bank.example/back`,
      "entry.terms.client_keys": keys.map((key) => JSON.stringify(key, null, 2)).join("\n"),
      ...DECISION,
    });
    await follow(centre, "Edit details");
    await save(centre, { "entry.terms.office": "NH.1", ...DECISION });
    const { entries } = await cluster.api("directory/list", { kind: "officer", id: CLIENT });
    const { office, redirect_uris, client_keys } = entries[0].entry.terms;
    assert.deepEqual([office, redirect_uris], ["NH.1", [`${callback}/back`, "https://bank.example/back"]]);
    assert.deepEqual(new Set(client_keys.map((key) => JSON.parse(key))), new Set(keys));
  });

  const page = await cluster.browse(`${issuer}/console`, { ...PHONE, ignoreHTTPSErrors: true });
  const request = (more) =>
    `${issuer}/console/authorize?${new URLSearchParams({
      client_id: CLIENT,
      redirect_uri: `${callback}/back`,
      response_type: "code",
      scope: "openid account",
      code_challenge: "c".repeat(43),
      code_challenge_method: "S256",
      state: "s",
      ...more,
    })}`;
  const logIn = async (acr = STRONG) => {
    assert.ok(page.url().startsWith(`${upstream}/interaction/`), `no fresh sign-in at ${page.url()}`);
    await fill(page, { acr, login: CITIZEN });
    await Promise.all([page.waitForURL(`${issuer}/**`), page.keyboard.press("Enter")]);
  };
  const leave = async (name) => {
    await follow(page, name);
    assert.ok(page.url().startsWith(site), page.url());
    return Object.fromEntries(new URL(page.url()).searchParams);
  };
  const denied = { error: "access_denied", state: "s", iss: issuer };
  /** Sends the open page's form as a second click would, and returns the status and the address. */
  const agreeLater = async () => {
    const [action, form] = await page.$eval("form.decision", (element) => [
      element.action,
      { ...Object.fromEntries(new FormData(element)), answer: "agree" },
    ]);
    return async (address = action) => {
      const response = await page.request.post(address, { form, headers: { origin: issuer }, maxRedirects: 0 });
      return [response.status(), response.headers().location];
    };
  };

  await t.test("a weak sign-in gets a page, and a decline is final", async () => {
    const [sent] = await Promise.all([page.waitForRequest(`${upstream}/auth?**`), page.goto(request())]);
    assert.equal(new URL(sent.url()).searchParams.get("acr_values"), STRONG);
    await logIn(WEAK);
    await shows(page, /needs a stronger sign-in/);
    await inspect(page, "consent-weak");
    await follow(page, "Try again");
    await logIn();
    const agree = await agreeLater();
    assert.deepEqual(await leave("Decline"), denied);
    assert.match((await agree())[1], /error=access_denied/);
    assert.deepEqual(await consents(), []);
  });

  await t.test("the provider's session does not replace a sign-in", async () => {
    // The provider states times in seconds, so a sign-in counts as earlier only after a few.
    await sleep(4000);
    const begun = await page.request.get(request(), { maxRedirects: 0 });
    const address = new URL(begun.headers().location);
    address.searchParams.delete("prompt");
    address.searchParams.set("max_age", "3600");
    await page.goto(address.href);
    await shows(page, /Sign in again to answer/);
    assert.deepEqual(await leave("Return to Sen"), denied);
  });

  await t.test("one sign-in gives one consent, and opens no session", async () => {
    await page.goto(request());
    await logIn();
    await shows(page, /Sen asks for your details[^]*Lê Bình[^]*02\/02\/1991[^]*Until \d\d\/\d\d\/\d{4}/);
    await inspectBoth(page, "consent");
    const looks = await page.$$eval(".decision button", (buttons) =>
      buttons.map((button) => [button.className, button.offsetWidth, button.offsetHeight]));
    assert.deepEqual(looks, [looks[0], looks[0]]);
    const agree = await agreeLater();
    const other = request({ state: "other" }).replace("authorize?", "authorize/answer?");
    assert.deepEqual(await agree(other), [403, undefined]);
    const { code, ...rest } = await leave("Agree");
    assert.deepEqual(rest, { state: "s", iss: issuer });
    assert.equal(new URL((await agree())[1]).searchParams.get("code"), code);
    assert.deepEqual((await consents()).map(({ state, assurance }) => [state, assurance]), [["live", STRONG]]);
    await page.goBack();
    assert.ok(page.url().startsWith(upstream), page.url());
    await page.goto(`${issuer}/console/me`);
    await shows(page, /Sign in to the registry/);
  });

  await t.test("a parent with a portal session signs in again, and chooses a child", async () => {
    const { person } = await cluster.api("persons/get", { pin: CITIZEN });
    const birth = {
      name: { family: "Lê", given: "Na" },
      birth_date: day(-3),
      sex: "female",
      birth_registration_place: { province: "01", ward: "00004" },
      mother: { name: person.data.name, pin: CITIZEN },
    };
    const document = { kind: "birth_certificate", number: "KS-1" };
    await cluster.api("commands", {
      command: { office: "C06", legal_basis: "birth_registration", document, register_birth: birth },
    });
    // This provider revokes a refresh token at the next sign-in, so the session must need none.
    await fetch(`${upstream}/test/lifetime?seconds=3600`);
    await follow(page, "Citizen sign-in");
    await logIn();
    await page.goto(request({ on_behalf_of: "child" }));
    await logIn();
    await inspectBoth(page, "consent-children");
    await follow(page, "Lê Na");
    await inspect(page, "consent-child");
    await shows(page, /details of your child, Lê Na/);
    assert.ok((await leave("Agree")).code);
  });

  await t.test("the portal shows what was read, and withdraws in one step", async () => {
    const identity = { pin: CITIZEN, name: { family: "Lê", given: "Bình" }, birth_date: "1991-02-02" };
    await cluster.api("persons/query", { purpose: "account", ...identity }, CLIENT);
    await page.goto(`${issuer}/console`);
    await visit(page, "See or withdraw your consents", "consents");
    await shows(page, /Sen In force[^]*after signing in[^]*For your child, Lê Na[^]*by a parent/);
    await follow(page, "What was read");
    await showsSoon(page, /Viewed: details allowed for this purpose[^]*Full name/);
    await inspectBoth(page, "consent-reads");
    await follow(page, "My consents");
    await follow(page, "Withdraw consent");
    await shows(page, /The consent is withdrawn[^]*Ended consents \(1\)/);
    await inspect(page, "consent-withdrawn");
    assert.deepEqual((await consents()).map(({ state }) => state), ["withdrawn"]);
  });

  await t.test("the review warns that a wider purpose stops its consents", async () => {
    await centre.goto("/console/admin/purposes/change?id=account");
    await fill(centre, { "entry.purpose.released.religion": true, ...DECISION });
    await follow(centre, "Continue");
    await shows(centre, /nothing more is released under its existing consents/);
    await follow(centre, "Confirm and save");
    await page.reload();
    await shows(page, /Sen Not in use/);
  });
});
