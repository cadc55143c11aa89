//! Tokens and console sessions against oidc-provider, with curl as the browser; `banyan console`.

use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use banyan_drill::cluster::{LocalCluster, wait_for};
use banyan_drill::load::outbox::Office;
use banyan_wire::v1::registry_client::RegistryClient;
use banyan_wire::v1::{self, call, call_answer::Answer};
use reqwest::RequestBuilder;
use serde_json::{Value, json};
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::{Certificate, ClientTlsConfig, Endpoint};

use crate::desk::{Desk, cluster, prepared};
use crate::http::{client, send};
use crate::sharing::register_birth;

const PROVINCE: &str = "nghe-an-1";
const WITHIN: Duration = Duration::from_secs(60);
const CENTRE: &str =
    "--cert cluster/pki/clients/centre@central.pem --key cluster/pki/clients/centre@central.key";

/// A process that prints its URL and runs until it is dropped.
pub(crate) struct Server {
    child: Child,
    pub(crate) url: String,
}

impl Server {
    pub(crate) fn start(command: &mut Command) -> Self {
        let child = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut server = Self {
            child,
            url: String::new(),
        };
        server.url = server.next_line();
        server
    }

    fn next_line(&mut self) -> String {
        BufReader::new(self.child.stdout.as_mut().unwrap())
            .lines()
            .next()
            .unwrap()
            .unwrap()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

struct Scene {
    cluster: LocalCluster,
    desk: Desk,
    issuer: String,
    central: String,
    province: String,
}

impl Scene {
    async fn start() -> (Self, Server) {
        let (cluster, options, desk) = prepared();
        let [central, province] = ["central-1", PROVINCE].map(|name| {
            let node = cluster.topology().node(name).unwrap();
            format!("https://{}:{}", node.host(), node.ports().http)
        });
        let tools = concat!(env!("CARGO_MANIFEST_DIR"), "/../oidc/tests/tools.sh");
        let line = r#"exec bash "$0" "${BANYAN_TOOLS:?run this test with make test-interop}" "$1""#;
        let provider = Server::start(Command::new("sh").args(["-c", line, tools, &province]));
        let issuer = provider.url.clone();
        fs::write(desk.folder.join("secret"), "a+b:c\n").unwrap();
        for name in cluster.node_names() {
            let file = cluster.layout().node_config(&name);
            let mut text = fs::read_to_string(&file).unwrap();
            for (realm, more) in [
                ("officers", "client_secret_file = '../../../secret'"),
                ("citizens", "claim = 'pin'"),
            ] {
                text += &format!(
                    "\n[oidc.{realm}]\nissuer = '{issuer}'\naudience = 'urn:banyan:{realm}'\n"
                );
                text += &format!("client_id = '{realm}'\n{more}\n");
            }
            fs::write(file, text).unwrap();
        }
        let endpoint = cluster.topology().node(PROVINCE).unwrap().client_endpoint();
        let context = format!(
            "token_file = 'token'\nca = 'cluster/pki/server-ca.pem'\nendpoints = ['https://{endpoint}']"
        );
        fs::write(
            desk.folder.join("tokens.toml"),
            format!("[contexts.me]\n{context}"),
        )
        .unwrap();
        drop(cluster);
        let cluster = LocalCluster::start(options).await.unwrap();
        (
            Self {
                cluster,
                desk,
                issuer,
                central,
                province,
            },
            provider,
        )
    }

    fn curl(&self, url: &str, options: &str) -> String {
        let line = format!("curl -sS --cacert cluster/pki/server-ca.pem {options} '{url}'");
        self.desk.types(&line).ends_with(0).out
    }

    /// Follows redirects with the cookies in the file `jar`, and returns the last status.
    fn visit(&self, jar: &str, url: &str, options: &str) -> String {
        self.curl(
            url,
            &format!("-L -b {jar} -c {jar} -o page -D headers -w '%{{http_code}}' {options}"),
        )
    }

    fn read(&self, file: &str) -> String {
        fs::read_to_string(self.desk.folder.join(file)).unwrap()
    }

    fn control(&self, request: &str) -> String {
        self.curl(&format!("{}/test/{request}", self.issuer), "--fail")
    }

    fn count(&self, path: &str) -> u32 {
        self.control(&format!("count?path={path}")).parse().unwrap()
    }

    fn token(&self, realm: &str, login: &str) -> String {
        self.control(&format!("token?realm={realm}&login={login}"))
    }

    fn post(&self, origin: &str, credential: &str, path: &str, body: &Value) -> Value {
        let key = uuid::Uuid::from_bytes(*banyan_client::new_key().as_bytes());
        let options = format!("{credential} -H 'Idempotency-Key: {key}' --json '{body}'");
        self.curl(&format!("{origin}/api/v1{path}"), &options)
            .parse()
            .unwrap()
    }

    fn call(&self, token: &str, path: &str, body: &Value) -> Value {
        self.post(
            &self.province,
            &format!("--oauth2-bearer {token}"),
            path,
            body,
        )
    }

    /// The token's role at the provincial node, or the error code.
    fn role(&self, token: &str) -> String {
        let caller = self.call(token, "/whoami", &json!({}));
        caller["role"]
            .as_str()
            .or(caller["code"].as_str())
            .unwrap()
            .to_owned()
    }

    fn change_directory(&self, version: u32, entry: &Value) {
        let command = json!({"command": {
            "office": "C06", "legal_basis": "local_government",
            "document": {"kind": "authority_decision", "number": "1"},
            "change_directory": {"entry": entry, "expected_version": version},
        }});
        self.await_at_province(&self.post(&self.central, CENTRE, "/commands", &command));
    }

    fn await_at_province(&self, written: &Value) {
        assert!(written["token"].is_string(), "{written}");
        let read =
            json!({"units": ["40"], "consistency": {"session": {"token": written["token"]}}});
        assert!(self.post(&self.province, CENTRE, "/units/get", &read)["as_of"].is_object());
    }

    fn sign_in(&self, realm: &str, login: &str) -> String {
        let start = format!("{}/console/sign-in/{realm}", self.province);
        let form = self.visit(login, &start, "-w '%{url_effective}'");
        assert!(form.starts_with(&self.issuer), "{form}");
        self.visit(login, &format!("{form}?login={login}"), "")
    }
}

fn console(desk: &Desk, arguments: &str) -> Server {
    let mut command = desk.at(Command::new("banyan"));
    Server::start(command.args(arguments.split(' ')).arg("console"))
}

fn officer(login: &str, role: &str, area: &str, suspended: bool) -> Value {
    let officer = json!({"organisation": "police", "role": role, "area": area, "subject": login});
    json!({"id": format!("{login}@police"), "suspended": suspended, "officer": officer})
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs oidc-provider and curl"]
async fn interop_officers_and_citizens_sign_in_through_rotation_and_outages() {
    let (mut scene, provider) = Scene::start().await;
    scene.change_directory(
        0,
        &json!({"id": "police", "organisation": {"title": "Police"}}),
    );
    for (login, role, area) in [
        ("an", "registrar", "40"),
        ("binh", "centre", ""),
        ("chi", "registrar", "27"),
    ] {
        scene.change_directory(0, &officer(login, role, area, false));
        if role == "centre" {
            let approve = "banyan --as reviewer@central org officer approve binh@police \
                           --expected-version 1 --office C06 --document QD-43";
            scene.desk.types(approve).ends_with(0);
        }
    }
    let pin = tokens_get_the_rights_in_the_directory(&scene);
    sessions_begin_and_end(&scene, &pin);
    Box::pin(directory_changes_reach_open_sessions_and_streams(&scene)).await;
    let [cached, withdrawn] = keys_rotate(&scene);
    drop(provider);
    let proxy = console(&scene.desk, "--as centre@central");
    assert_eq!(scene.visit("certificate", &proxy.url, ""), "200");

    // The province restarts with neither the provider nor any other node.
    scene.cluster.kill_all().await.unwrap();
    scene.cluster.start_node(PROVINCE).unwrap();
    scene
        .cluster
        .wait_answering(&[PROVINCE.to_owned()], WITHIN)
        .await
        .unwrap();
    let served = wait_for::condition("a local read", WITHIN, async || {
        let read = scene.call(&cached, "/persons/get", &json!({"pin": pin}));
        (read["person"]["pin"] == pin)
            .then_some(())
            .ok_or(read.to_string())
    });
    served.await.unwrap();
    assert_eq!(scene.role(&withdrawn), "BNY-0425");
    drop(scene.cluster);
    fs::remove_dir_all(&scene.desk.folder).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs oidc-provider and curl"]
async fn interop_a_queued_birth_outlives_its_officers_token() {
    let (scene, provider) = Scene::start().await;
    let police = json!({"id": "police", "organisation": {"title": "Police"}});
    scene.change_directory(0, &police);
    scene.change_directory(0, &officer("an", "registrar", "40", false));
    let (cluster, province) = (&scene.cluster, [PROVINCE.to_owned()]);
    let office = Office::at(cluster, "nghe-an").unwrap();
    cluster.cut_off(&province, WITHIN * 3).await.unwrap();
    office.wait_cut_off().await.unwrap();
    let mut request = birth_in("16681");
    request["queue"] = true.into();
    let token = scene.token("officers", "an&seconds=10");
    let queued = scene.call(&token, "/commands", &request);
    assert_eq!(office.status().await.unwrap().waiting, 1, "{queued}");
    let expired = wait_for::condition("the token's expiry", WITHIN, async || {
        let role = scene.role(&token);
        (role == "BNY-0215").then_some(()).ok_or(role)
    });
    expired.await.unwrap();
    let later = scene.token("officers", "an");
    drop(provider);

    cluster.heal(&cluster.node_names()).await.unwrap();
    let tracking = json!({"tracking": queued["item"]["tracking"]});
    let registered = wait_for::condition("the registration", WITHIN, async || {
        let found = scene.call(&later, "/outbox/get", &tracking);
        let pin = json!({"pin": found["item"]["accepted"]["pin"]});
        let read = scene.call(&later, "/persons/get", &pin);
        let provenance = read.pointer("/person/provenance").cloned();
        provenance.ok_or(format!("{found} {read}"))
    });
    let provenance = registered.await.unwrap();
    assert_eq!(provenance["principal"], "an@police");
    assert_eq!(provenance["authentication"], "token");
    drop(scene.cluster);
    fs::remove_dir_all(&scene.desk.folder).unwrap();
}

fn birth_in(ward: &str) -> Value {
    json!({"command": crate::http_api::birth("1", ward)})
}

/// Returns the PIN of a new citizen.
fn tokens_get_the_rights_in_the_directory(scene: &Scene) -> String {
    let birth = |login, ward: &str| {
        let command = birth_in(ward);
        scene.call(&scene.token("officers", login), "/commands", &command)
    };
    assert_eq!(birth("binh", "16681")["title"], "FORWARDER_NOT_TRUSTED");
    assert_eq!(birth("chi", "09163")["title"], "FORWARDER_NOT_TRUSTED");
    let centre = format!("--oauth2-bearer {}", scene.token("officers", "binh"));
    assert_eq!(
        scene.post(&scene.central, &centre, "/whoami", &json!({}))["role"],
        "centre"
    );
    let born = birth("an", "16681");
    scene.await_at_province(&born);
    let pin = born["pin"].as_str().unwrap();

    let osia = format!(
        "{}/osia/dataaccess/v1/persons/{pin}?attributeNames=firstName",
        scene.province
    );
    for (scope, expected) in [
        ("pr.person.read", "Siu"),
        ("pr.person.match", "lacks the scope"),
    ] {
        let token = scene.token("officers", &format!("an&scope={scope}"));
        let response = scene.curl(&osia, &format!("--oauth2-bearer {token}"));
        assert!(response.contains(expected), "{response}");
    }

    let lookup = format!("banyan --contexts tokens.toml --as me --json person get {pin}");
    for (realm, login, role, exit) in [
        ("officers", "an", "registrar", 0),
        ("officers", pin, "BNY-0213", 7),
        ("citizens", "an", "BNY-0213", 7),
        ("tax", "an", "BNY-0215", 7),
        ("citizens", pin, "citizen", 0),
    ] {
        let token = scene.token(realm, login);
        assert_eq!(scene.role(&token), role, "{realm} {login}");
        fs::write(scene.desk.folder.join("token"), token + "\n").unwrap();
        scene.desk.types(&lookup).ends_with(exit);
    }
    assert_eq!(scene.role(&format!("invalid {CENTRE}")), "BNY-0215");
    let request = json!({"command": {
        "office": "HT.40", "legal_basis": "correction",
        "document": {"kind": "update_form", "number": "2"},
        "request_correction": {"pin": pin, "text": "My family name is missing"},
    }});
    scene.await_at_province(&scene.call(&scene.token("citizens", pin), "/commands", &request));
    let proxy = console(&scene.desk, "--contexts tokens.toml --as me");
    assert_eq!(scene.visit("proxied", &proxy.url, ""), "200");
    assert!(scene.read("page").contains("Siu"));
    pin.to_owned()
}

fn sessions_begin_and_end(scene: &Scene, pin: &str) {
    let home = &format!("{}/console", scene.province);
    assert_eq!(scene.visit("nobody", home, ""), "401");
    assert!(scene.read("page").contains("/console/sign-in/citizens"));
    assert_eq!(scene.sign_in("officers", "stranger"), "403");
    assert_eq!(scene.sign_in("officers", "binh"), "403");
    assert_eq!(scene.sign_in("officers", "an"), "200");
    let headers = scene.read("headers");
    for expected in ["Secure; HttpOnly; SameSite=Lax", "default-src 'none'"] {
        assert!(headers.contains(expected), "{headers}");
    }
    assert!(
        headers
            .rsplit("HTTP/1.1")
            .next()
            .unwrap()
            .contains("no-store")
    );

    // A callback is bound to the browser that began the sign-in, and is refused before its code is used.
    let callback = headers
        .split_whitespace()
        .find(|word| word.contains("/callback/"))
        .unwrap();
    let exchanges = scene.count("/token");
    scene.visit("other", &format!("{home}/sign-in/officers"), "");
    assert_eq!(scene.visit("other", callback, ""), "401");
    assert_eq!(scene.count("/token"), exchanges);

    let (sign_out, own) = (
        format!("{home}/sign-out"),
        format!("-H 'Origin: {}'", scene.province),
    );
    for origin in ["", "null", &scene.central] {
        assert_eq!(
            scene.visit("an", &sign_out, &format!("-d '' -H 'Origin: {origin}'")),
            "403"
        );
    }
    fs::write(scene.desk.folder.join("large"), vec![b'a'; 2 << 20]).unwrap();
    assert_eq!(scene.visit("an", home, &format!("{own} -d @large")), "413");
    fs::write(scene.desk.folder.join("copy"), scene.read("an")).unwrap();
    assert_eq!(scene.visit("copy", home, ""), "200");
    assert_eq!(scene.visit("an", &sign_out, &format!("{own} -d ''")), "200");
    assert_eq!(scene.visit("copy", home, ""), "401");

    assert_eq!(scene.sign_in("citizens", pin), "200");
    assert!(scene.read("page").contains("Siu"));
    scene.control(&format!("disable?login={pin}"));
    assert_eq!(scene.visit(pin, home, ""), "401", "the renewal is refused");
}

async fn directory_changes_reach_open_sessions_and_streams(scene: &Scene) {
    let (token, person) = (
        scene.token("officers", "an"),
        format!("{}/console/persons/1", scene.province),
    );
    assert_eq!(scene.sign_in("officers", "an"), "200");
    let address = scene
        .cluster
        .topology()
        .node(PROVINCE)
        .unwrap()
        .client_endpoint();
    let tls = ClientTlsConfig::new().ca_certificate(Certificate::from_pem(
        scene.read("cluster/pki/server-ca.pem"),
    ));
    let endpoint = Endpoint::from_shared(format!("https://{address}")).unwrap();
    let mut grpc = RegistryClient::new(endpoint.tls_config(tls).unwrap().connect_lazy());
    let anonymous = grpc.get_units(v1::GetUnitsRequest::default()).await;
    assert_eq!(anonymous.unwrap_err().code(), tonic::Code::Unauthenticated);
    let (calls, outgoing) = tokio::sync::mpsc::channel(1);
    let mut request = tonic::Request::new(ReceiverStream::new(outgoing));
    request
        .metadata_mut()
        .insert("authorization", format!("Bearer {token}").parse().unwrap());
    let mut answers = grpc.calls(request).await.unwrap().into_inner();

    for (version, entry, role, status) in [
        (1, officer("an", "planner", "", false), "planner", "403"),
        (2, officer("an", "registrar", "40", true), "BNY-0213", "403"),
        (
            3,
            officer("an", "registrar", "40", false),
            "registrar",
            "200",
        ),
    ] {
        scene.change_directory(version, &entry);
        assert_eq!(scene.role(&token), role);
        assert_eq!(scene.visit("an", &person, ""), status, "{role}");
        let method = Some(call::Method::WhoAmI(v1::WhoAmIRequest {}));
        calls
            .send(v1::Call {
                method,
                ..Default::default()
            })
            .await
            .unwrap();
        match answers.message().await.unwrap().unwrap().answer {
            Some(Answer::WhoAmI(caller)) => assert_eq!(caller.role, role),
            Some(Answer::Error(detail)) => assert_eq!(detail.code, role),
            _ => panic!("the response is for another method"),
        }
    }
}

/// Returns tokens signed with the current key and with a withdrawn one.
fn keys_rotate(scene: &Scene) -> [String; 2] {
    // The open session renews its token once more, and then keeps it.
    scene.control("lifetime?seconds=3600");
    let session = || scene.visit("an", &format!("{}/console", scene.province), "");
    assert_eq!(session(), "200");
    let rotated = |algorithm: &str| {
        scene.control(&format!("rotate?alg={algorithm}"));
        scene.token("officers", "an")
    };
    let (first, second) = (scene.token("officers", "an"), rotated("PS256"));
    assert_eq!([scene.role(&second), scene.role(&first)], ["registrar"; 2]);
    assert_eq!(session(), "200", "its key is still published");
    let third = rotated("ES256");
    assert_eq!(scene.role(&third), "registrar");
    assert_eq!(session(), "401", "its key is withdrawn");

    let fetches = scene.count("/jwks");
    let burst = format!("{}/api/v1/whoami?[1-40]", scene.province);
    let refusals = scene.curl(
        &burst,
        &format!("-Z --parallel-immediate --oauth2-bearer {first}"),
    );
    assert_eq!(refusals.matches("is not published").count(), 40);
    assert!(
        scene.count("/jwks") - fetches < 10,
        "requests share fetches"
    );
    [third, first]
}

/// The cookies of one browser, by name. Like a browser, it sends them to every port.
#[derive(Default)]
pub(crate) struct Jar {
    cookies: BTreeMap<String, String>,
    /// The address and the body of the last response.
    pub(crate) url: String,
    pub(crate) page: String,
}

impl Jar {
    fn header(&self) -> String {
        Vec::from_iter(self.cookies.values().map(String::as_str)).join("; ")
    }

    /// Follows redirects and returns the last status.
    pub(crate) fn visit(&mut self, request: RequestBuilder) -> u16 {
        let (client, request) = request.header("Cookie", self.header()).build_split();
        let request = request.unwrap();
        let url = request.url().clone();
        let (status, headers, page) = send(RequestBuilder::from_parts(client.clone(), request));
        (self.url, self.page) = (url.to_string(), page);
        for header in headers.get_all("Set-Cookie") {
            let cookie = header.to_str().unwrap().split(';').next().unwrap();
            self.cookies
                .insert(cookie.split_once('=').unwrap().0.into(), cookie.into());
        }
        headers.get("Location").map_or(status, |next| {
            self.visit(client.get(url.join(next.to_str().unwrap()).unwrap()))
        })
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_console_link_works_once_and_survives_a_node() {
    let (mut cluster, desk) = cluster().await;
    register_birth(&desk);
    let nodes = cluster.node_names();
    cluster.wait_caught_up(&nodes, WITHIN).await.unwrap();
    let (mut proxy, other) = (
        console(&desk, "--as centre@central"),
        console(&desk, "--as citizen-1"),
    );
    let origin = proxy.url.split("/?").next().unwrap().to_owned();
    let (web, mut first) = (client(&desk, ""), Jar::default());
    let person = || web.get(format!("{origin}/console/persons/1"));
    let sign_out = |from: &str| {
        web.post(format!("{origin}/console/sign-out"))
            .header("Origin", from)
    };
    assert_eq!(
        first.visit(web.get(&proxy.url).header("Host", "localhost")),
        403
    );
    assert_eq!(first.visit(web.get(&proxy.url)), 200);
    assert_eq!(Jar::default().visit(web.get(&proxy.url)), 401);
    assert_eq!(first.visit(web.get(&other.url)), 200);
    assert_eq!(first.visit(sign_out("http://127.0.0.1")), 403);

    // An HTTP client would remove the dots from the path.
    let host = origin.strip_prefix("http://").unwrap();
    let mut stream = TcpStream::connect(host).unwrap();
    let outside = "GET /console/../api/v1/openapi.json HTTP/1.1";
    write!(
        stream,
        "{outside}\r\nHost: {host}\r\nCookie: {}\r\n\r\n",
        first.header()
    )
    .unwrap();
    let status = BufReader::new(stream).lines().next().unwrap().unwrap();
    assert_eq!(status, "HTTP/1.1 404 Not Found");

    cluster.kill_site("central").await.unwrap();
    assert_eq!(first.visit(person()), 200);
    assert_eq!(first.visit(sign_out(&origin)), 200);
    assert_eq!(first.visit(person()), 401);
    assert_eq!(first.visit(web.get(proxy.next_line())), 200);
    drop((proxy, other, cluster));
    fs::remove_dir_all(&desk.folder).unwrap();
}
