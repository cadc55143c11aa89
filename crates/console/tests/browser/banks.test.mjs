// Sign in with Banyan: two independent client libraries behind a real provider, and the example bank.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { fill, follow, inspect, shows, startCluster } from "./harness.mjs";
import { populate, resident } from "./reviews/people.mjs";

const { BANYAN, BANYAN_TOOLS } = process.env;
const SCRIPTS = join(import.meta.dirname, "../../../oidc/tests");
const [CLIENT, PURPOSE] = ["agency@central", "open-account"];
const [STRONG, WEAK] = ["urn:vneid:level-2", "urn:vneid:level-1"];
const METHODS = ["private_key_jwt", "tls_client_auth"];
// Each bank has its own customer, because a citizen's requests are rate-limited.
const LIBRARIES = [
  {
    name: "openid-client",
    command: [process.execPath, join(SCRIPTS, "bank.mjs")],
    key: ["ec", { namedCurve: "P-256" }],
    customer: { pin: resident("male", 1980), name: "Phạm Chi", birthdate: "1980-03-03" },
  },
  {
    name: "Authlib",
    command: [join(BANYAN_TOOLS, "oidc/venv/bin/python"), join(SCRIPTS, "bank.py")],
    key: ["rsa", { modulusLength: 2048 }],
    customer: { pin: resident("male", 1970), name: "Vũ Dũng", birthdate: "1970-04-04" },
  },
];

/**
 * Runs a server until the test ends.
 * @param {import("node:test").TestContext} t
 * @param {string[]} command
 * @returns {Promise<string>} The address that it prints.
 */
async function serve(t, [program, ...args]) {
  const env = { ...process.env, NODE_PATH: join(BANYAN_TOOLS, "oidc/node_modules") };
  const child = spawn(program, args, { env, stdio: ["pipe", "pipe", "inherit"] });
  t.after(() => child.kill());
  for await (const line of createInterface(child.stdout)) return line;
  assert.fail(`${program} printed no address`);
}

/** Starts a library's bank with a new key. Returns it with the flags that register it. */
async function startBank(t, cluster, issuer, { name, command, key, customer }) {
  const pair = generateKeyPairSync(...key);
  const file = (half) => join(cluster.scratch, `${name}.${half}.json`);
  for (const [half, value] of Object.entries(pair)) {
    await writeFile(file(half), JSON.stringify({ ...value.export({ format: "jwk" }), kid: name }));
  }
  const tls = ["server-ca.pem", `clients/${CLIENT}.pem`, `clients/${CLIENT}.key`];
  const files = [...tls.map((path) => join(cluster.dir, "pki", path)), file("privateKey")];
  const origin = await serve(t, [...command, issuer, CLIENT, `openid ${PURPOSE}`, ...files]);
  const redirects = METHODS.flatMap((method) => ["--redirect-uri", `${origin}/${method}/callback`]);
  return { name, customer, origin, flags: [...redirects, "--client-key", file("publicKey")] };
}

test("a citizen signs in to banks", async (t) => {
  const cluster = await startCluster(t, { reformed: false });
  const topology = await readFile(join(cluster.scratch, "topology.toml"), "utf8");
  const issuer = `https://${topology.match(/address = "(.*)"/)[1]}:23601`;
  const [upstream, ...banks] = await Promise.all([
    serve(t, [join(SCRIPTS, "tools.sh"), BANYAN_TOOLS, issuer]),
    ...LIBRARIES.map((library) => startBank(t, cluster, issuer, library)),
  ]);
  await cluster.configure(`
    [oidc.citizens]
    issuer = "${upstream}"
    audience = "urn:banyan:citizens"
    client_id = "citizens"
    claim = "pin"`);
  await populate(cluster);
  const centre = (line, ...flags) =>
    cluster.banyan(...`--as centre@central ${line} --office C06 --document QD-43`.split(" "), ...flags);
  await centre(`purpose add ${PURPOSE} --example bank-account --assurance ${STRONG}`);
  await centre(`org add bank --title Bank --purposes ${PURPOSE}`);
  await centre(`org officer add ${CLIENT} --org bank --role agency`, ...banks.flatMap((bank) => bank.flags));

  for (const { name, customer, origin } of banks) {
    // One browser throughout, so the provider has a session from the second sign-in on.
    const page = await cluster.browse(`${issuer}/console`, { ignoreHTTPSErrors: true });
    const logIn = async (method, acr) => {
      await page.goto(`${origin}/${method}`);
      assert.ok(page.url().startsWith(`${upstream}/interaction/`), `no fresh login at ${page.url()}`);
      await fill(page, { acr, login: customer.pin });
      await Promise.all([page.waitForURL(`${issuer}/**`), page.keyboard.press("Enter")]);
    };
    /** Presses a control that leads back to the bank, and returns what the library made of it. */
    const leave = async (control) => {
      await Promise.all([page.waitForURL(`${origin}/**`), page.click(control)]);
      return JSON.parse(await page.innerText("pre"));
    };
    const consents = async () => (await cluster.read("customer", "followers", customer.pin)).consents ?? [];

    await t.test(`${name} gets nothing after a weak sign-in or a decline`, async () => {
      await logIn(METHODS[0], WEAK);
      assert.equal(await page.locator("button[value=agree]").count(), 0);
      assert.deepEqual(await leave("#back"), { error: "access_denied" });
      await logIn(METHODS[0], STRONG);
      assert.deepEqual(await leave("button[value=decline]"), { error: "access_denied" });
      assert.deepEqual(await consents(), []);
    });

    const subjects = new Set();
    for (const method of METHODS) {
      await t.test(`${name} gets the verified claims with ${method}`, async () => {
        const started = Math.floor(Date.now() / 1000);
        await logIn(method, STRONG);
        await shows(page, new RegExp(customer.name));
        const token = await leave("button[value=agree]");
        assert.deepEqual([token.error, token.acr], [undefined, STRONG]);
        assert.ok(token.auth_time >= started);
        assert.partialDeepStrictEqual(token.verified_claims, {
          verification: { trust_framework: "banyan" },
          claims: customer,
        });
        const live = (await consents()).filter(({ state }) => state === "live");
        assert.deepEqual(live.map(({ id }) => id), [token.consent_id]);
        assert.equal(subjects.add(token.sub).size, 1);
      });
    }
  }

  await t.test("the example bank reads its customer until they withdraw", async () => {
    const link = await serve(t, [BANYAN, "example-bank", "--dir", cluster.dir, "--port", "0"]);
    const bank = await cluster.browse(link);
    await follow(bank, "Sign in with Banyan");
    await follow(bank, "Agree");
    await shows(bank, /Welcome, Lê Bình/);
    await inspect(bank, "example-bank");
    await follow(bank, "Query the registry again");
    await shows(bank, /The registry answered/);
    const [portal] = await Promise.all([bank.context().waitForEvent("page"), bank.click("text=Your consents")]);
    await portal.waitForLoadState();
    await follow(portal, "Withdraw consent");
    await follow(bank, "Query the registry again");
    await shows(bank, /The registry refused[^]*BNY-0210/);
  });
});
