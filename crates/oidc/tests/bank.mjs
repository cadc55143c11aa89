// A bank that signs its customers in with Banyan, built on openid-client. It prints its origin.
//
//   node bank.mjs ISSUER CLIENT_ID SCOPE CA CERTIFICATE CERTIFICATE_KEY SIGNING_JWK
//
// /METHOD starts a sign-in with that client authentication. /METHOD/callback responds with the
// claims of the ID token, or with the provider's error.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { createRequire } from "node:module";

// Unlike `import`, `require` searches NODE_PATH.
const require = createRequire(import.meta.url);
const client = require("openid-client");
const { Agent, fetch } = require("undici");

const [issuer, clientId, scope, ...files] = process.argv.slice(2);
const [ca, cert, key, signingJwk] = files.map((file) => readFileSync(file, "utf8"));
const jwk = JSON.parse(signingJwk);
const curve = { name: "ECDSA", namedCurve: "P-256" };
const signingKey = await crypto.subtle.importKey("jwk", jwk, curve, false, ["sign"]);
const methods = {
  private_key_jwt: [client.PrivateKeyJwt({ key: signingKey, kid: jwk.kid }), { ca }],
  tls_client_auth: [client.TlsClientAuth(), { ca, cert, key }],
};

/** @param {keyof typeof methods} method */
function discover(method) {
  const [authentication, connect] = methods[method];
  const dispatcher = new Agent({ connect });
  return client.discovery(new URL(issuer), clientId, undefined, authentication, {
    [client.customFetch]: (url, options) => fetch(url, { ...options, dispatcher }),
    // Otherwise the library relies on TLS, and does not verify the ID token's signature.
    execute: [client.enableNonRepudiationChecks],
  });
}

const server = createServer().listen(0, "127.0.0.1");
await once(server, "listening");
const origin = `http://127.0.0.1:${server.address().port}`;
/** What the response to the latest sign-in must match. */
let checks;

server.on("request", async (request, response) => {
  const url = new URL(request.url, origin);
  const [, method, isCallback] = url.pathname.split("/");
  if (!(method in methods)) return response.writeHead(404).end();
  const configuration = await discover(method);
  if (isCallback) {
    const outcome = await client.authorizationCodeGrant(configuration, url, checks).then(
      (tokens) => tokens.claims(),
      (failure) => ({ error: failure.error ?? `${failure}: ${failure.cause}` }),
    );
    return response.setHeader("content-type", "application/json").end(JSON.stringify(outcome));
  }
  checks = {
    pkceCodeVerifier: client.randomPKCECodeVerifier(),
    expectedState: client.randomState(),
    expectedNonce: client.randomNonce(),
  };
  const location = client.buildAuthorizationUrl(configuration, {
    redirect_uri: `${origin}/${method}/callback`,
    scope,
    state: checks.expectedState,
    nonce: checks.expectedNonce,
    code_challenge: await client.calculatePKCECodeChallenge(checks.pkceCodeVerifier),
    code_challenge_method: "S256",
  });
  response.writeHead(303, { location: location.href }).end();
});
console.log(origin);
