// An OpenID provider on loopback for the sign-in tests, built on oidc-provider.
//
//   node provider.mjs CONSOLE_ORIGIN   prints the issuer, and runs until standard input closes
//
// Any login name is accepted. Tests control the provider through the routes under /test.
import { generateKeyPairSync, randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import Provider from "oidc-provider";

const server = createServer().listen(0, "127.0.0.1");
await once(server, "listening");
const issuer = `http://127.0.0.1:${server.address().port}`;
const realms = ["officers", "citizens"];
// The assurance levels that the login form offers.
const acrValues = ["urn:vneid:level-2", "urn:vneid:level-1"];
const counts = { "/jwks": 0, "/token": 0 };
const disabled = new Set();
let keys = [];
let provider;
// So short that the console renews its token for every page.
let lifetime = 30;

/** @param {string} audience */
const resource = (audience) => ({
  audience,
  scope: "",
  accessTokenFormat: "jwt",
  jwt: { sign: { alg: keys[0].alg } },
});

/**
 * Signs with a new key from now on, and keeps publishing the one before it.
 * @param {string} alg
 */
function rotate(alg) {
  const { privateKey } = alg.startsWith("ES")
    ? generateKeyPairSync("ec", { namedCurve: `P-${alg.slice(2)}` })
    : generateKeyPairSync("rsa", { modulusLength: 2048 });
  keys = [{ ...privateKey.export({ format: "jwk" }), alg, kid: randomUUID() }, ...keys].slice(0, 2);
  provider = new Provider(issuer, {
    jwks: { keys },
    acrValues,
    clients: realms.map((realm) => ({
      client_id: realm,
      redirect_uris: [`${process.argv[2]}/console/callback/${realm}`],
      grant_types: ["authorization_code", "refresh_token"],
      id_token_signed_response_alg: alg,
      ...(realm === "officers" ? { client_secret: "a+b:c" } : { token_endpoint_auth_method: "none" }),
    })),
    features: {
      devInteractions: { enabled: false },
      resourceIndicators: { enabled: true, getResourceServerInfo: (_, uri) => resource(uri) },
    },
    pkce: { required: () => true },
    findAccount: (_, sub) =>
      disabled.has(sub) ? undefined : { accountId: sub, claims: () => ({ sub }) },
    // Banyan must ignore the role.
    extraTokenClaims: (_, token) => ({ pin: token.accountId, role: "centre" }),
    issueRefreshToken: () => true,
    rotateRefreshToken: true,
    ttl: { AccessToken: () => lifetime },
  });
}

/** @type {Record<string, (query: Record<string, string>) => unknown>} */
const controls = {
  "/test/rotate": ({ alg }) => rotate(alg),
  "/test/lifetime": ({ seconds }) => (lifetime = Number(seconds)),
  "/test/count": ({ path }) => counts[path],
  "/test/disable": ({ login }) => disabled.add(login),
  "/test/token": async ({ login, realm, scope, seconds }) =>
    new provider.AccessToken({
      accountId: login,
      scope,
      client: await provider.Client.find("officers"),
      resourceServer: resource(`urn:banyan:${realm}`),
      expiresIn: Number(seconds ?? 3600),
    }).save(),
};

server.on("request", async (request, response) => {
  const { pathname, searchParams } = new URL(request.url, issuer);
  const query = Object.fromEntries(searchParams);
  if (pathname in counts) counts[pathname] += 1;
  if (pathname in controls) return response.end(String(await controls[pathname](query)));
  if (!pathname.startsWith("/interaction/")) return provider.callback()(request, response);
  if (!query.login) {
    const form = `<form><input name=login><select name=acr><option>${acrValues.join("<option>")}`;
    return response.setHeader("content-type", "text/html").end(`${form}</select></form>`);
  }
  const { params } = await provider.interactionDetails(request, response);
  const acr = query.acr ?? params.acr_values?.split(" ")[0];
  const grant = new provider.Grant({ accountId: query.login, clientId: params.client_id });
  grant.addOIDCScope("openid");
  return provider.interactionFinished(request, response, {
    login: { accountId: query.login, acr },
    consent: { grantId: await grant.save() },
  });
});

// The library prints notices with console.info, and standard output is for the issuer.
console.info = console.error;
rotate("RS256");
console.log(issuer);
process.stdin.on("end", () => process.exit()).resume();
