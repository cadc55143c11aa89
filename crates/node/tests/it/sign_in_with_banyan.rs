//! Discovery, the keys and the token endpoint, with the refusals that RFC 9700 asks for.

use std::cell::Cell;

use banyan_domain::{FIELDS, NodeId};
use banyan_service::pipeline::clock::{Clock as _, SystemClock};
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::{FeedUpdate, SignInChange, StoredCode, feed_update::Change};
use banyan_wire::v1::call::Method;
use banyan_wire::v1::call_answer::Answer;
use banyan_wire::v1::{Call, QueryPersonRequest, RedeemCodeRequest};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD as BASE64, Engine as _};
use ring::hmac;
use ring::signature::{ECDSA_P256_SHA256_FIXED, Ed25519KeyPair, KeyPair as _, UnparsedPublicKey};
use serde_json::{Value, json};

use super::api::{AUDITOR, Api, BANK, CENTRE, SECOND, data, name, vinh, with};
use super::cluster::PATIENCE;
use super::feed::dies;
use super::http_edge::{connect_to, send};
use super::roles::leaf;

const ISSUER: &str = "https://id.example";
const REDIRECT: &str = "https://bank.example/back";
const OTHER_REDIRECT: &str = "https://bank.example/other";
const RIVAL: &str = "rival/agency/-";
/// The example of RFC 7636.
const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
const CHALLENGE: &str = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";
const FORM: &str = "Content-Type: application/x-www-form-urlencoded\r\n";
const ASSERTION_TYPE: &str = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";
const PROVINCE: usize = 3;

/// A cluster with the clients `bank` and `rival`, which share an organisation and a purpose.
struct Scene {
    api: Api,
    records: Cell<u64>,
}

struct Citizen {
    pin: String,
    identity: String,
}

#[derive(Debug)]
struct Reply {
    status: u16,
    head: String,
    body: Value,
}

impl Reply {
    #[track_caller]
    fn refuses(&self, error: &str) {
        let status = if error == "invalid_client" { 401 } else { 400 };
        assert_eq!(
            (self.status, &self.body["error"]),
            (status, &json!(error)),
            "{self:?}"
        );
        assert!(self.head.contains("cache-control: no-store"), "{self:?}");
    }

    #[track_caller]
    fn ok(self) -> Value {
        assert_eq!(self.status, 200, "{self:?}");
        assert!(self.head.contains("cache-control: no-store"), "{self:?}");
        self.body
    }
}

fn key(client: &str) -> Ed25519KeyPair {
    Ed25519KeyPair::from_seed_unchecked(&[client.as_bytes()[0]; 32]).unwrap()
}

fn account(client: &str) -> Value {
    let jwk = json!({"kty": "OKP", "crv": "Ed25519", "x": BASE64.encode(key(client).public_key())});
    json!({"id": client, "officer": {"organisation": "bank", "role": "agency"},
        "terms": {"redirect_uris": [REDIRECT, OTHER_REDIRECT], "client_keys": [jwk.to_string()]}})
}

fn now() -> i64 {
    SystemClock.now_ms() / 1000
}

/// The bank's token request. A parameter that is null is left out.
fn form(code: &str, changes: Value) -> String {
    let usual = json!({"grant_type": "authorization_code", "code": code, "client_id": "bank",
        "redirect_uri": REDIRECT, "code_verifier": VERIFIER});
    let parameters = with(usual, changes);
    let pairs = parameters.as_object().unwrap().iter();
    Vec::from_iter(pairs.filter_map(|(name, value)| Some(format!("{name}={}", value.as_str()?))))
        .join("&")
}

fn asserting(assertion: &str) -> Value {
    json!({"client_assertion_type": ASSERTION_TYPE, "client_assertion": assertion, "client_id": null})
}

fn decode(part: &str) -> Value {
    serde_json::from_slice(&BASE64.decode(part).unwrap()).unwrap()
}

impl Scene {
    fn start(nodes: usize) -> Self {
        let api = Api::start(nodes, &format!("[consent]\nissuer = \"{ISSUER}\"\n"));
        let shared = FIELDS.iter().filter(|info| info.shared.is_some());
        let purpose = json!({"title": "Account", "daily_limit": 999, "miss_limit": 99,
            "released": Vec::from_iter(shared.map(|info| info.name))});
        let terms = json!({"assurance": ["certificate"], "listing_days": 30});
        for entry in [
            json!({"id": "account", "purpose": purpose, "terms": terms}),
            json!({"id": "bank", "organisation": {"title": "Bank", "purposes": ["account"]}}),
            account("bank"),
            account("rival"),
        ] {
            let (status, answer) = api.entry(CENTRE, 0, entry);
            assert_eq!(status, 200, "{answer}");
        }
        Self {
            api,
            records: Cell::new(0),
        }
    }

    fn citizen(&self, more: Value) -> Citizen {
        self.records.update(|count| count + 1);
        Citizen {
            pin: self
                .api
                .person(with(data("An", "1980-01-02", "female", &vinh()), more)),
            identity: format!("citizen-{}/citizen/-", self.records.get()),
        }
    }

    fn consent(&self, citizen: &Citizen) -> (u16, Value) {
        let authorization = json!({"client_id": "bank", "redirect_uri": REDIRECT,
            "code_challenge": CHALLENGE, "nonce": "n-1"});
        let request = json!({"organisation": "bank", "purpose": "account", "purpose_version": 1,
            "authorization": authorization});
        self.api.post(&citizen.identity, "/consents/give", &request)
    }

    fn code_of(&self, citizen: &Citizen) -> String {
        let (status, given) = self.consent(citizen);
        assert_eq!(status, 200, "{given}");
        given["code"].as_str().unwrap().to_owned()
    }

    /// A new citizen's code, since each may give only a few.
    fn code(&self) -> String {
        self.code_of(&self.citizen(json!({})))
    }

    fn request(
        &self,
        node: usize,
        who: Option<&str>,
        line: &str,
        headers: &str,
        body: &str,
    ) -> Reply {
        let request = format!(
            "{line} HTTP/1.1\r\nHost: node\r\nConnection: close\r\n{headers}\
             Content-Length: {}\r\n\r\n{body}",
            body.len()
        );
        let (cluster, leaf) = (
            &self.api.cluster,
            who.map(|who| leaf(&format!("client/{who}"))),
        );
        let response =
            cluster.run(async { send(connect_to(cluster, node, leaf).await, &request).await });
        let (head, body) = response.split_once("\r\n\r\n").expect(line);
        Reply {
            status: head[9..12].parse().unwrap(),
            head: head.to_owned(),
            body: body.parse().unwrap_or_default(),
        }
    }

    fn get(&self, node: usize, path: &str) -> Reply {
        self.request(node, None, &format!("GET {path}"), "", "")
    }

    fn token(&self, node: usize, who: Option<&str>, form: &str) -> Reply {
        self.request(node, who, "POST /oidc/token", FORM, form)
    }

    /// Redeems a code with the bank's certificate.
    fn redeem(&self, node: usize, code: &str) -> Reply {
        self.token(node, Some(BANK), &form(code, json!({})))
    }

    fn redeem_with(&self, node: usize, code: &str, assertion: &str) -> Reply {
        self.token(node, None, &form(code, asserting(assertion)))
    }

    /// The bank's assertion, signed with the key of `signer`. A claim that is null is left out.
    fn sign(&self, algorithm: &str, signer: &str, changes: Value) -> String {
        let usual = json!({"iss": "bank", "sub": "bank", "aud": ISSUER, "exp": now() + 600, "jti": self.api.key()});
        let mut claims = with(usual, changes);
        claims
            .as_object_mut()
            .unwrap()
            .retain(|_, value| !value.is_null());
        let parts = [json!({"alg": algorithm}), claims];
        let message = parts.map(|part| BASE64.encode(part.to_string())).join(".");
        let secret = hmac::Key::new(hmac::HMAC_SHA256, key(signer).public_key().as_ref());
        let signature = match algorithm {
            "none" => String::new(),
            "HS256" => BASE64.encode(hmac::sign(&secret, message.as_bytes())),
            _ => BASE64.encode(key(signer).sign(message.as_bytes())),
        };
        format!("{message}.{signature}")
    }

    fn assertion(&self, changes: Value) -> String {
        self.sign("EdDSA", "bank", changes)
    }

    /// The claims of a response's ID token, which must verify against the node's keys.
    fn verified(&self, node: usize, tokens: &Value) -> Value {
        let (message, signature) = tokens["id_token"]
            .as_str()
            .unwrap()
            .rsplit_once('.')
            .unwrap();
        let (header, claims) = message.split_once('.').unwrap();
        let header = decode(header);
        assert_eq!(header["alg"], "ES256");
        let set = self.get(node, "/oidc/keys").ok();
        let keys = set["keys"].as_array().unwrap();
        assert!(keys.iter().all(|jwk| jwk["d"].is_null()));
        let jwk = keys
            .iter()
            .find(|jwk| jwk["kid"] == header["kid"])
            .expect("it is published");
        let [x, y] = ["x", "y"].map(|name| BASE64.decode(jwk[name].as_str().unwrap()).unwrap());
        let public = UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, [vec![4], x, y].concat());
        public
            .verify(message.as_bytes(), &BASE64.decode(signature).unwrap())
            .unwrap();
        decode(claims)
    }

    fn wait_for_all_nodes(&self) {
        let cluster = &self.api.cluster;
        let applied = cluster.status(cluster.leader()).applied_index;
        for node in 0..cluster.nodes.len() {
            cluster.wait_until(node, "it has caught up", |status| {
                status.applied_index >= applied
            });
        }
    }

    /// The leader's refusal of a call that the province makes up, if it refuses.
    fn forwarded(&self, credential: &[u8], method: Method) -> Option<Code> {
        let cluster = &self.api.cluster;
        let consensus = &cluster.nodes[PROVINCE]
            .as_ref()
            .unwrap()
            .service()
            .unwrap()
            .consensus;
        let leader = consensus.member(NodeId(1)).unwrap();
        let call = Call {
            id: 0,
            timeout_ms: 30_000,
            method: Some(method),
        };
        let sent = consensus.forward(&leader, credential.to_vec().into(), call, PATIENCE);
        match cluster.run(sent).unwrap().answer.unwrap() {
            Answer::Error(detail) => detail.known_code(),
            _ => None,
        }
    }
}

#[test]
fn the_token_endpoint_gives_a_token_only_for_a_correct_request() {
    let scene = Scene::start(1);
    a_token_holds_the_confirmed_values_and_its_release_is_logged(&scene);
    a_malformed_request_is_refused(&scene);
    a_client_authenticates_in_exactly_one_way(&scene);
    an_assertion_is_checked_and_works_once(&scene);
    a_code_is_bound_to_its_request(&scene);
    a_code_expires(&scene);
    the_dead_voided_and_merged_away_get_no_token(&scene);
    a_suspended_client_gets_no_token(&scene);
}

fn a_token_holds_the_confirmed_values_and_its_release_is_logged(scene: &Scene) {
    let metadata = scene.get(0, "/.well-known/openid-configuration").ok();
    assert_eq!(metadata["issuer"], ISSUER);
    assert_eq!(metadata["token_endpoint"], format!("{ISSUER}/oidc/token"));
    assert_eq!(metadata["jwks_uri"], format!("{ISSUER}/oidc/keys"));
    assert_eq!(
        metadata["code_challenge_methods_supported"],
        json!(["S256"])
    );
    assert!(
        ["bank", "account"]
            .iter()
            .all(|id| !metadata.to_string().contains(id))
    );

    // Only the household list says that she is married.
    let head = json!({"name": name("Ba"), "sex": "male", "household": {"relation": "head"}});
    let head = json!({"name": name("Ba"), "pin": scene.citizen(head).pin});
    let wife = scene.citizen(json!({"household": {"relation": "spouse", "head": head}}));
    let tokens = scene.redeem(0, &scene.code_of(&wife)).ok();
    assert_eq!(
        [&tokens["scope"], &tokens["token_type"]],
        ["openid account", "Bearer"]
    );
    let claims = scene.verified(0, &tokens);
    assert_eq!(
        ["iss", "aud", "nonce", "acr"].map(|name| claims[name].as_str().unwrap()),
        [ISSUER, "bank", "n-1", "certificate"]
    );
    let values = &claims["verified_claims"]["claims"];
    assert_eq!(
        ["pin", "name", "birthdate", "gender"].map(|name| values[name].as_str().unwrap()),
        [wife.pin.as_str(), "Tạ Đình An", "1980-01-02", "female"]
    );
    assert!(
        values["spouse"].is_null() && values["marital_status"].is_null(),
        "{values}"
    );
    let query = json!({"purpose": "account", "pin": wife.pin});
    let queried = scene.api.ok(BANK, "/persons/query", &query);
    assert_eq!(queried["data"]["marital_status"], "married");
    for (object, list) in [
        (&claims, "claims_supported"),
        (values, "claims_in_verified_claims_supported"),
    ] {
        for name in object.as_object().unwrap().keys() {
            assert!(
                metadata[list].as_array().unwrap().contains(&json!(name)),
                "{name}"
            );
        }
    }

    let bearer = format!(
        "Authorization: Bearer {}\r\n",
        tokens["access_token"].as_str().unwrap()
    );
    assert_eq!(
        scene
            .request(0, None, "POST /api/v1/whoami", &bearer, "{}")
            .status,
        401
    );
    let records = scene
        .api
        .accesses(AUDITOR, json!({"principal": "bank", "pin": wife.pin}));
    let release = records
        .iter()
        .find(|record| record["operation"] == "RedeemCode")
        .unwrap();
    assert_eq!(release["purpose"], "account", "{release}");
    assert!(
        release["released"]
            .as_array()
            .unwrap()
            .contains(&json!("birth_date")),
        "{release}"
    );
}

fn a_malformed_request_is_refused(scene: &Scene) {
    let code = scene.code();
    let good = form(&code, json!({}));
    for name in [
        "grant_type",
        "code",
        "redirect_uri",
        "code_verifier",
        "client_id",
    ] {
        for value in [Value::Null, json!("")] {
            scene
                .token(0, Some(BANK), &form(&code, json!({name: value})))
                .refuses("invalid_request");
        }
    }
    for grant in [
        "password",
        "client_credentials",
        "refresh_token",
        "implicit",
    ] {
        let other = form(&code, json!({"grant_type": grant}));
        scene
            .token(0, Some(BANK), &other)
            .refuses("unsupported_grant_type");
    }
    for more in [
        format!("code={code}"),
        format!("padding={}", "a".repeat(16 << 10)),
    ] {
        scene
            .token(0, Some(BANK), &format!("{good}&{more}"))
            .refuses("invalid_request");
    }
    for (line, headers) in [
        ("POST /oidc/token?code=a", FORM),
        ("POST /oidc/token", "Content-Type: application/json\r\n"),
    ] {
        scene
            .request(0, Some(BANK), line, headers, &good)
            .refuses("invalid_request");
    }
    assert_eq!(
        scene
            .request(0, Some(BANK), "GET /oidc/token", FORM, &good)
            .status,
        405
    );
    scene.token(0, Some(BANK), &good).ok();
}

fn a_client_authenticates_in_exactly_one_way(scene: &Scene) {
    let (code, assertion) = (scene.code(), scene.assertion(json!({})));
    let asserted = |more| with(asserting(&assertion), more);
    let secret = json!({"client_secret": "secret"});
    for (who, changes, error) in [
        (None, json!({}), "invalid_client"),
        (None, secret.clone(), "invalid_client"),
        (Some(RIVAL), json!({}), "invalid_client"),
        (
            Some(CENTRE),
            json!({"client_id": "centre"}),
            "invalid_client",
        ),
        (
            None,
            asserted(json!({"client_id": "rival"})),
            "invalid_client",
        ),
        (
            None,
            asserted(json!({"client_assertion_type": "saml"})),
            "invalid_client",
        ),
        (
            None,
            asserted(json!({"client_assertion_type": null})),
            "invalid_request",
        ),
        (None, asserted(secret.clone()), "invalid_request"),
        (Some(BANK), secret, "invalid_request"),
        (Some(BANK), asserted(json!({})), "invalid_request"),
    ] {
        scene.token(0, who, &form(&code, changes)).refuses(error);
    }
    let bearer = format!("{FORM}Authorization: Bearer {assertion}\r\n");
    let refused = scene.request(
        0,
        None,
        "POST /oidc/token",
        &bearer,
        &form(&code, json!({})),
    );
    refused.refuses("invalid_client");
    assert!(refused.head.contains("www-authenticate: Bearer"));
    scene
        .token(
            0,
            None,
            &form(&code, asserted(json!({"client_id": "bank"}))),
        )
        .ok();
}

fn an_assertion_is_checked_and_works_once(scene: &Scene) {
    let code = scene.code();
    for changes in [
        json!({"exp": now() - 1}),
        json!({"exp": now() + 2 * 3_600}),
        json!({"exp": null}),
        json!({"nbf": now() + 500}),
        json!({"aud": "https://other.example"}),
        json!({"aud": format!("{ISSUER}.other.example")}),
        json!({"aud": [ISSUER, "https://other.example"]}),
        json!({"aud": null}),
        json!({"sub": "rival"}),
        json!({"jti": null}),
        json!({"jti": "a".repeat(257)}),
    ] {
        scene
            .redeem_with(0, &code, &scene.assertion(changes))
            .refuses("invalid_client");
    }
    let unknown = scene.assertion(json!({"iss": "nobody", "sub": "nobody"}));
    let unknown = scene.redeem_with(0, &code, &unknown);
    for (algorithm, signer) in [("none", "bank"), ("HS256", "bank"), ("EdDSA", "rival")] {
        let refused = scene.redeem_with(0, &code, &scene.sign(algorithm, signer, json!({})));
        refused.refuses("invalid_client");
        assert_eq!(refused.body, unknown.body, "{algorithm}");
    }
    let assertion =
        scene.assertion(json!({"aud": [format!("{ISSUER}/oidc/token")], "exp": now() + 3_600}));
    scene.redeem_with(0, &code, &assertion).ok();
    scene
        .redeem_with(0, &scene.code(), &assertion)
        .refuses("invalid_client");
}

fn a_code_is_bound_to_its_request(scene: &Scene) {
    for (who, changes) in [
        (BANK, json!({"code": "A".repeat(43)})),
        (BANK, json!({"code_verifier": VERIFIER.replace('d', "e")})),
        (BANK, json!({"code_verifier": CHALLENGE})),
        (BANK, json!({"redirect_uri": OTHER_REDIRECT})),
        (BANK, json!({"redirect_uri": format!("{REDIRECT}/")})),
        (RIVAL, json!({"client_id": "rival"})),
    ] {
        scene
            .token(0, Some(who), &form(&scene.code(), changes))
            .refuses("invalid_grant");
    }
    let code = scene.code();
    scene.redeem(0, &code).ok();
    scene.redeem(0, &code).refuses("invalid_grant");
}

/// Stores copies of a code with other expiries, which are the first eight bytes of a code.
fn a_code_expires(scene: &Scene) {
    let code = BASE64.decode(scene.code()).unwrap();
    let (expiry, secret) = code.split_first_chunk().unwrap();
    let (expiry, now_ms) = (i64::from_be_bytes(*expiry), SystemClock.now_ms());
    assert!(expiry <= now_ms + 60_000);
    let cluster = &scene.api.cluster;
    let node = cluster.nodes[0].as_ref().unwrap();
    let view = node.stores().state.view().unwrap();
    let stored = view
        .code(expiry, blake3::hash(secret).as_bytes())
        .unwrap()
        .unwrap();
    let expiries = [now_ms - 1, expiry + 1];
    let copies = expiries.map(|expires_ms| StoredCode {
        expires_ms,
        ..stored.clone()
    });
    let update = FeedUpdate {
        revision: view.feed_revision().unwrap(),
        change: Some(Change::SignIn(SignInChange {
            codes: copies.into(),
            ..Default::default()
        })),
        ..Default::default()
    };
    cluster
        .run(
            node.service()
                .unwrap()
                .consensus
                .update_feed(update, PATIENCE),
        )
        .unwrap();
    let [expired, valid, extended] = [expiries[0], expiries[1], expiry + 2]
        .map(|expires_ms| BASE64.encode([&expires_ms.to_be_bytes()[..], secret].concat()));
    for code in [expired, extended] {
        scene.redeem(0, &code).refuses("invalid_grant");
    }
    scene.redeem(0, &valid).ok();
}

fn the_dead_voided_and_merged_away_get_no_token(scene: &Scene) {
    let api = &scene.api;
    let void = |pin: &str| {
        let request = json!({"pin": pin, "reason": "Test"});
        api.accepts(CENTRE, "request_void", request.clone());
        api.accepts(SECOND, "confirm_void", request);
    };
    let merge = |pin: &str| {
        let pair = json!({"pin": scene.citizen(json!({})).pin, "other_pin": pin, "reason": "Test"});
        api.accepts(CENTRE, "report_duplicate", pair.clone());
        let versions = json!({"expected_version": 2, "other_version": 2});
        api.accepts(SECOND, "merge_records", with(pair, versions));
    };
    let endings: [&dyn Fn(&str); 3] = [&|pin| dies(api, pin, "deceased"), &void, &merge];
    for end in endings {
        let citizen = scene.citizen(json!({}));
        let code = scene.code_of(&citizen);
        end(&citizen.pin);
        scene.redeem(0, &code).refuses("invalid_grant");
        let (status, answer) = scene.consent(&citizen);
        assert!(matches!(status, 403 | 409), "{answer}");
    }

    let citizen = scene.citizen(json!({}));
    let code = scene.code_of(&citizen);
    let withdrawal = json!({"action": "end", "organisation": "bank", "purpose": "account"});
    api.ok(&citizen.identity, "/followers/change", &withdrawal);
    scene.redeem(0, &code).refuses("invalid_grant");
}

fn a_suspended_client_gets_no_token(scene: &Scene) {
    let code = scene.code();
    let suspended = with(account("bank"), json!({"suspended": true}));
    assert_eq!(scene.api.entry(CENTRE, 1, suspended).0, 200);
    scene.redeem(0, &code).refuses("invalid_client");
    scene
        .redeem_with(0, &code, &scene.assertion(json!({})))
        .refuses("invalid_client");
}

#[test]
fn a_code_works_once_on_any_node_and_across_a_failover() {
    let mut scene = Scene::start(4);
    scene.wait_for_all_nodes();
    let (code, used) = (scene.code(), scene.assertion(json!({})));
    scene.verified(PROVINCE, &scene.redeem_with(PROVINCE, &code, &used).ok());
    scene.redeem(1, &code).refuses("invalid_grant");
    scene
        .redeem_with(1, &scene.code(), &used)
        .refuses("invalid_client");

    let raced = scene.code();
    let request = form(&raced, json!({}));
    let request = format!(
        "POST /oidc/token HTTP/1.1\r\nHost: node\r\nConnection: close\r\n{FORM}\
         Content-Length: {}\r\n\r\n{request}",
        request.len()
    );
    let cluster = &scene.api.cluster;
    let request = &request;
    let attempt = |node| async move {
        let stream = connect_to(cluster, node, Some(leaf(&format!("client/{BANK}")))).await;
        send(stream, request).await[9..12].to_owned()
    };
    let mut statuses = cluster.run(futures::future::join_all((0..4).map(attempt)));
    statuses.sort();
    assert_eq!(statuses, ["200", "400", "400", "400"]);

    a_province_only_redeems_for_an_agency(&scene, &used);

    let [spent, waiting] = [scene.code(), scene.code()];
    let earlier = scene.redeem(PROVINCE, &spent).ok();
    scene.api.cluster.stop(0);
    let later = scene.redeem(PROVINCE, &waiting).ok();
    for tokens in [earlier, later] {
        scene.verified(PROVINCE, &tokens);
    }
    for code in [spent, waiting] {
        scene.redeem(2, &code).refuses("invalid_grant");
    }
}

fn a_province_only_redeems_for_an_agency(scene: &Scene, used: &str) {
    let credential = |assertion: &str| format!("Bearer client_assertion {assertion}").into_bytes();
    let (pem, _) = scene.api.cluster.pki.leaf(&leaf(&format!("client/{BANK}")));
    let certificate = x509_parser::pem::parse_x509_pem(pem.as_bytes())
        .unwrap()
        .1
        .contents;
    let (query, assertion) = (
        Method::QueryPerson(QueryPersonRequest::default()),
        scene.assertion(json!({})),
    );
    let code = scene.code();
    // The id is not the assertion's, as if the province tried to hide a replay.
    let redeem = Method::RedeemCode(RedeemCodeRequest {
        idempotency_key: super::people::key(9_000).into(),
        code,
        redirect_uri: REDIRECT.into(),
        code_verifier: VERIFIER.into(),
        assertion_id: "unused".into(),
        assertion_expires_ms: (now() + 60) * 1000,
    });
    let forged = scene.sign("EdDSA", "rival", json!({}));
    for (credential, method, expected) in [
        (certificate, &query, Some(Code::ForwarderNotTrusted)),
        (
            credential(&assertion),
            &query,
            Some(Code::AccessTokenInvalid),
        ),
        (credential(&forged), &redeem, Some(Code::AccessTokenInvalid)),
        (credential(used), &redeem, Some(Code::ConsentRefused)),
        (credential(&assertion), &redeem, None),
    ] {
        assert_eq!(scene.forwarded(&credential, method.clone()), expected);
    }
}
