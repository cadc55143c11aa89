// Every kind of document is printed, scanned, and verified by the registry and by the jose library.

import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { join } from "node:path";
import test from "node:test";

import { PHONE, follow, inspect, inspectBoth, shows, showsSoon } from "./harness.mjs";
import { startCluster, visit } from "./harness.mjs";
import { enablePublicPage, print } from "./paper.mjs";

const jose = await import(createRequire(import.meta.url).resolve("jose"));
const WIFE = "Công Tằng Tôn Nữ Nguyễn Thị Hoàng Diệu Ngọc Bích Phương Quỳnh";
const HOME = { province: "01", ward: "00004", detail: "Số 12, ngõ 34 phố Châu Long" };

test("documents", async (t) => {
  const cluster = await startCluster(t);
  const url = await enablePublicPage(cluster);
  const pki = join(cluster.dir, "pki");
  const outsider = await cluster.browse(url, { ...PHONE, ignoreHTTPSErrors: true });
  const office = await cluster.open("registrar@central");
  const citizen = () => cluster.open("citizen-1", PHONE);
  const papers = {};

  let number = 0;
  const [certPath, keyPath] = ["pem", "key"].map((it) => `${pki}/clients/registrar@central.${it}`);
  const api = await createRequire(import.meta.url)("playwright-core").request.newContext({
    baseURL: url,
    ignoreHTTPSErrors: true,
    clientCertificates: [{ origin: new URL(url).origin, certPath, keyPath }],
  });
  const submit = async (legal_basis, kind, content) => {
    const document = { kind, number: `${++number}/2026` };
    const response = await api.post("/api/v1/commands", {
      data: { command: { office: "01", legal_basis, document, ...content } },
      headers: { "Idempotency-Key": crypto.randomUUID() },
    });
    assert.ok(response.ok(), await response.text());
    return (await response.json()).pin;
  };
  const nameOf = (full, words = full.split(" ")) => {
    return { family: words[0], middle: words.slice(1, -1).join(" "), given: words.at(-1) };
  };
  const about = (name, sex, birth_date) => {
    const places = { birth_registration_place: { ...HOME, detail: "" }, birth_place: HOME };
    return { name: nameOf(name), sex, birth_date, nationalities: ["VN"], ethnicity: "01", ...places };
  };
  const register = (person) => {
    const data = { ...person, permanent_residence: HOME };
    return submit("collection", "collection_form", { register_person: { data } });
  };
  const pin = await register(about(WIFE, "female", "1992-03-08"));
  const husband = await register(about("Lô Văn Mẫu", "male", "1990"));
  await submit("civil_status", "marriage_certificate", {
    register_marriage: { pin, other_pin: husband, date: "2018-06-15", place: HOME },
  });
  const mother = { name: nameOf(WIFE), pin };
  await submit("birth_registration", "birth_certificate", {
    register_birth: { ...about("Lô Bảo An", "female", "2026-01-05"), mother },
  });
  const members = [{ pin: husband, relation: "spouse" }];
  await submit("residence", "residence_form", {
    register_household: { pin, place: HOME, date: "2026-02-01", members },
  });
  await submit("identity_card", "other", { card: { pin, step: "apply", ground: "first_issue" } });

  const verdict = () => outsider.innerText(".document-verdict h2");
  const scan = async (code) => {
    await outsider.goto("about:blank");
    await outsider.goto(code);
    return verdict();
  };
  const keys = async () => (await outsider.request.get(`${url}/keys.json`)).text();
  const withJose = async (code) => {
    const set = jose.createLocalJWKSet(JSON.parse(await keys()));
    const rules = { algorithms: ["ES256"], issuer: "banyan-browser" };
    return (await jose.jwtVerify(code.split("#")[1], set, rules)).payload;
  };
  const offline = async (source) => {
    await writeFile(join(cluster.scratch, "keys.json"), await keys());
    const run = cluster.banyan("document", "verify", source, "--keys", "keys.json", "--json");
    const { stdout, code } = await run.then((stdout) => ({ stdout, code: 0 }), (error) => error);
    const { validity, reason } = JSON.parse(stdout);
    return `${code} ${reason ?? validity}`;
  };
  const issue = async (person, kind, pattern) => {
    await office.goto(`/console/persons/${person}`);
    const { text, code } = (papers[kind] = await print(office, kind));
    const claims = await withJose(code);
    assert.equal(claims.kind, kind);
    assert.match(text, pattern);
    for (const part of [claims.jti, claims.facts.name, claims.office, "registrar@central", url]) {
      assert.ok(text.includes(part), `${kind} lacks ${part}`);
    }
    assert.equal(await scan(code), "Valid");
  };

  await t.test("the counter prints them, and an outsider sees only the code's facts", async () => {
    await inspectBoth(outsider, "verify-public");
    await issue(1, "pin-notice", RegExp(`${pin}.*Kinh`));
    await issue(3, "birth-extract", RegExp(`05/01/2026.*${WIFE}`));
    await issue(1, "marriage-extract", /Lô Văn Mẫu.*15\/06\/2018.*In force/);
    await issue(1, "marital-status", /Married/);
    await issue(1, "card-receipt", /Collect the card at/);
    await issue(1, "residence", /Châu Long.*Lô Văn Mẫu/);
    assert.equal(outsider.url(), url);
    assert.doesNotMatch(await outsider.innerText("main"), /Lô Văn Mẫu|Kinh/);
    await inspect(outsider, "verify-valid");
    await outsider.click("#language");
    await outsider.getByRole("heading", { name: "Hợp lệ" }).waitFor();
    await inspect(outsider, "verify-valid");
  });

  await t.test("an office verifies a PDF and sees all of it", async () => {
    await office.goto("/console/verify");
    await office.setInputFiles("#verify [type=file]", papers.residence.file);
    assert.equal(await office.innerText(".document-verdict h2"), "Valid");
    await shows(office, /Lô Văn Mẫu/);
    await inspectBoth(office, "verify-office");
    await office.fill("#code", papers.residence.code.slice(0, -9));
    await follow(office, "Verify");
    await shows(office, /Not checked\s+No complete document code/);
  });

  await t.test("the search box verifies each document's code", async () => {
    for (const [kind, { code }] of Object.entries(papers)) {
      await office.goto("/console/counter");
      await office.fill("#query", code);
      await follow(office, "Search");
      assert.equal(await office.innerText(".document-verdict h2"), "Valid", kind);
    }
  });

  await t.test("an altered code fails everywhere", async () => {
    const altered = papers.residence.code.replace(/(?<=\.)eyJ[^.]+/, (payload) => {
      const claims = Buffer.from(payload, "base64url").toString();
      return Buffer.from(claims.replace("Số 12", "Số 13")).toString("base64url");
    });
    await assert.rejects(withJose(altered), jose.errors.JWSSignatureVerificationFailed);
    assert.equal(await offline(altered), "3 altered");
    assert.equal(await scan(altered), "Not valid");
    assert.doesNotMatch(await outsider.innerText("main"), /Châu Long/);
    await inspect(outsider, "verify-invalid");
  });

  await t.test("a death outdates what it changes, and the citizen sees the checks", async () => {
    const death = { kind: "deceased", date: "2026-03-02", place: { country: "LA" } };
    await submit("civil_status", "death_certificate", { record_death: { pin: husband, death } });
    await issue(2, "death-extract", /02\/03\/2026.*Lào/);
    assert.equal(await office.locator("a[data-document=residence]").count(), 0);
    assert.equal(await scan(papers["marital-status"].code), "Outdated");
    await inspect(outsider, "verify-outdated");
    const page = await citizen();
    await visit(page, "Documents", "portal-documents");
    assert.match((await print(page, "marital-status")).text, /Widowed.*Self-service/);
    await page.goto("/console/me/accesses");
    await showsSoon(page, /Public verification page/);
    await inspect(page, "portal-public-checks");
  });

  await t.test("old documents verify after a rotation, and online after a revocation", async () => {
    const { code, file } = papers["birth-extract"];
    await cluster.banyan("pki", "document-key", "--dir", pki, "--rotate");
    assert.equal(await offline(file), "0 authentic");
    const { kid } = jose.decodeProtectedHeader(code.split("#")[1]);
    await cluster.banyan("pki", "document-key", "--dir", pki, "--revoke", kid);
    await assert.rejects(withJose(code), jose.errors.JWKSNoMatchingKey);
    assert.equal(await offline(code), "3 revoked_key");
    assert.equal(await scan(code), "Valid");
    await shows(outsider, /revoked/);
    assert.equal(await scan(papers["marital-status"].code), "Not valid");

    const as = ["--as", "registrar@central", "document"];
    await cluster.banyan(...as, "issue", "pin-notice", pin, "--out", "new.pdf");
    assert.equal(await offline("new.pdf"), "0 authentic");
    assert.match(await cluster.banyan(...as, "verify", "new.pdf"), /^SPECIMEN.*\nThe document is valid/);
    const published = await readFile(join(pki, "document-keys.json"), "utf8");
    assert.equal(await cluster.banyan(...as, "keys"), published);
  });
});
