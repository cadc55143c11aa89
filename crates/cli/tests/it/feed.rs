//! The change feed and webhooks on real processes, with a subscriber on loopback.

use std::fs;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use banyan_drill::cluster::{LocalCluster, wait_for};
use banyan_drill::receiver::{HANG, Received, Receiver};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use ring::hmac;
use serde_json::{Value, json};

use crate::desk::{Desk, Nodes, eventually};

const GUIDE: &str = include_str!("../../../../docs/integrate/change-feed.md");
const AGENCY: &str = "agency@central";
const WITHIN: Duration = Duration::from_secs(120);
/// Wards of Nghệ An, which the guide's purpose covers, and of Hà Nội.
const INSIDE: &str = "16681";
const OUTSIDE: &str = "00004";

fn example(language: &str) -> &'static str {
    let rest = GUIDE.split_once(&format!("```{language}\n")).unwrap().1;
    rest.split_once("```").unwrap().0
}

struct Story {
    cluster: LocalCluster,
    desk: Desk,
    receiver: Receiver,
}

impl Story {
    async fn start(nodes: Nodes) -> Self {
        let receiver = Receiver::start().await.unwrap();
        let (cluster, desk) = nodes
            .start_with(|cluster| {
                let section = receiver.config(&cluster.layout().pki()).unwrap();
                for node in cluster.topology().voters() {
                    let file = cluster.layout().node_config(node.name());
                    fs::write(&file, fs::read_to_string(&file).unwrap() + &section).unwrap();
                }
            })
            .await;
        // The agency's context lists only the voters.
        let table = format!("[contexts.\"{AGENCY}\".endpoints]\n");
        let contexts = fs::read_to_string(&desk.contexts).unwrap();
        let province = contexts
            .lines()
            .find(|it| it.starts_with("nghe-an-1 ="))
            .unwrap();
        fs::write(
            &desk.contexts,
            contexts.replace(&table, &format!("{table}{province}\n")),
        )
        .unwrap();
        let it = Self {
            cluster,
            desk,
            receiver,
        };
        it.centre("purpose add tax --example tax");
        it.centre("org add finance --title Finance --purposes tax");
        it.centre("org officer add agency@central --org finance --role agency");
        it.refused(
            "events watch --purpose tax --once",
            "does not include the change feed",
        );
        it.desk
            .types(&format!("set -e\n{}", example("sh")))
            .ends_with(0);
        it
    }

    fn finish(self) {
        self.desk
            .types("banyan verify --node nghe-an-1")
            .ends_with(0);
        drop(self.cluster);
        fs::remove_dir_all(self.desk.folder).unwrap();
    }

    fn run(&self, who: &str, line: &str) -> Value {
        self.desk
            .types(&format!("banyan --json --as {who} {line}"))
            .ends_with(0)
            .out
            .parse()
            .unwrap()
    }

    fn centre(&self, line: &str) -> Value {
        self.run(
            "centre@central",
            &format!("{line} --office C06 --document 1"),
        )
    }

    fn refused(&self, line: &str, cause: &str) {
        let failure = self
            .desk
            .types(&format!("banyan --json --as {AGENCY} {line}"))
            .failure()
            .to_string();
        assert!(failure.contains(cause), "{line}: {failure}");
    }

    fn birth(&self, day: u32, ward: &str) -> Value {
        let person = format!("--name 'Trần Thị Hoà' --birth-date 2020-01-{day:02} --sex female");
        let paper = format!("--birth-registration-place {ward} --office HT --certificate {day}");
        self.run(
            "centre@central",
            &format!("birth register {person} {paper}"),
        )["pin"]
            .clone()
    }

    fn watch(&self, options: &str) -> Vec<Value> {
        let said = self.desk.types(&format!(
            "banyan --json --as {AGENCY} events watch --purpose tax --once {options}"
        ));
        said.ends_with(0)
            .out
            .lines()
            .map(|it| it.parse().unwrap())
            .collect()
    }

    fn subscribe(&self, id: &str) -> Value {
        let line = format!(
            "banyan --json --as {AGENCY} subscription add {id} --purpose tax --url {}",
            self.receiver.url(id)
        );
        self.desk
            .types(&line)
            .ends_with(0)
            .answer("subscription add")
    }

    /// Waits until a part of a command's response contains a text, and returns the response.
    async fn shows(&self, who: &str, line: &str, pointer: &str, text: &str) -> Value {
        let shown = || {
            let response = self.run(who, line);
            let found = response
                .pointer(pointer)
                .is_some_and(|it| it.to_string().contains(text));
            found.then(|| response.clone()).ok_or(response.to_string())
        };
        eventually(text, shown).await
    }

    async fn status(&self, pointer: &str, text: &str) {
        self.shows(
            "auditor@central",
            "subscription list",
            &format!("/subscriptions/{pointer}"),
            text,
        )
        .await;
    }

    /// Runs the guide's verifier.
    fn guide_accepts(&self, secret: &Value, request: &Received) -> bool {
        let call = format!(
            "print(is_authentic({secret}, {}, {}.encode()))",
            json!(request.headers),
            json!(request.body)
        );
        fs::write(
            self.desk.folder.join("verify.py"),
            [example("python"), &call].concat(),
        )
        .unwrap();
        self.desk.types("python3 verify.py").ends_with(0).out == "True\n"
    }
}

/// Checks a signature as the guide describes it.
#[expect(clippy::disallowed_methods, reason = "the nodes use the real clock")]
fn is_authentic(secret: &Value, request: &Received) -> bool {
    let header = |name: &str| &request.headers[&format!("webhook-{name}")];
    let secret = secret.as_str().unwrap().strip_prefix("whsec_").unwrap();
    let key = hmac::Key::new(hmac::HMAC_SHA256, &BASE64_STANDARD.decode(secret).unwrap());
    let signed = format!("{}.{}.{}", header("id"), header("timestamp"), request.body);
    let tag = BASE64_STANDARD.encode(hmac::sign(&key, signed.as_bytes()));
    let now = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap()
        .as_secs();
    let mut signatures = header("signature").split(' ');
    signatures.any(|it| it == format!("v1,{tag}"))
        && now.abs_diff(header("timestamp").parse().unwrap()) < 300
}

fn pins(events: &[Value]) -> Value {
    events.iter().map(|it| it["pin"].clone()).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_feed_obeys_its_purpose_and_resumes_at_any_node() {
    let it = Story::start(Nodes::All).await;
    let [first, second, third] =
        [(1, INSIDE), (2, OUTSIDE), (3, INSIDE)].map(|(day, ward)| it.birth(day, ward));
    let events = it.watch("--from start --cursor-file cursor --node central-1");
    assert_eq!(pins(&events), json!([first, third]));
    let fields = events[0]["data"]
        .as_object()
        .unwrap()
        .iter()
        .filter(|(_, it)| **it != json!([]));
    assert_eq!(
        Vec::from_iter(fields.map(|(name, _)| name)),
        ["birth_date", "name"]
    );
    for (options, cause) in [
        ("--kinds PersonCorrected", "BNY-0204"),
        ("--area 16681", "permanent_residence"),
        ("--kinds Death", "DeathRecorded"),
        ("--from 1", "cursor"),
    ] {
        it.refused(
            &format!("events watch --purpose tax --once {options}"),
            cause,
        );
    }
    // The area learns that the person has left, and nothing after that.
    it.centre(
        "purpose update tax --events PersonCorrected,BirthRegistered --disclosure-delay-days 5",
    );
    for (version, ward) in [(1, OUTSIDE), (2, "00001")] {
        it.centre(&format!("person correct {first} --permanent-residence {ward} --expected-version {version} --reason moved"));
    }
    let moves = it.watch("--cursor-file cursor --node nghe-an-1");
    assert_eq!(
        (pins(&moves), &moves[0]["version"]),
        (json!([first]), &json!(2))
    );
    assert!(it.watch("--cursor-file cursor --node da-nang-1").is_empty());
    it.shows(
        "auditor@central",
        &format!("access list --pin {first} --organisation finance"),
        "/records/1",
        "ReadEvents",
    )
    .await;
    assert_eq!(
        it.run("citizen-1", "access list")
            .to_string()
            .matches("ReadEvents")
            .count(),
        1
    );

    // The limit cuts a page, and the rest follows when it is raised.
    it.centre("purpose update tax --event-limit 4");
    let line = format!(
        "banyan --as {AGENCY} events watch --purpose tax --once --from start --cursor-file cut --node central-1"
    );
    let before = it.desk.types(&line).ends_with(7).out;
    assert!(before.contains("BirthRegistered"));
    it.centre(
        "purpose update tax --event-limit 100 --verified \
        --released permanent_residence,temporary_residence,birth_registration_place",
    );
    assert_eq!(
        [before, it.desk.types(&line).ends_with(0).out]
            .concat()
            .lines()
            .count(),
        3
    );
    it.refused("events watch --purpose tax --once --area 01", "outside");
    it.centre("purpose update tax --event-area all");
    assert_eq!(
        pins(&it.watch("--from start --area 01")),
        json!([second, first, first])
    );
    it.finish();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Python"]
async fn interop_the_verifier_of_the_guide_accepts_only_the_current_secret() {
    let it = Story::start(Nodes::VoterAndProvince).await;
    let old = it.subscribe("a")["secret"].clone();
    it.birth(1, INSIDE);
    assert!(it.guide_accepts(&old, &it.receiver.wait("a", 1).await[0]));
    let new = it.run(AGENCY, "subscription rotate a --revoke-old-secret")["secret"].clone();
    it.birth(2, INSIDE);
    let last = &it.receiver.wait("a", 2).await[1];
    assert!(it.guide_accepts(&new, last) && !it.guide_accepts(&old, last));
    it.finish();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn webhooks_are_signed_and_ordered_and_survive_a_killed_leader() {
    let mut it = Story::start(Nodes::All).await;
    let unlisted = Receiver::start().await.unwrap();
    it.refused(
        &format!(
            "subscription add a --purpose tax --url {}",
            unlisted.url("a")
        ),
        "allow-list",
    );
    let secret = it.subscribe("a")["secret"].clone();
    assert_eq!(it.subscribe("a")["secret"], secret);
    for (id, status) in [("hangs", HANG), ("redirects", 307)] {
        it.receiver.respond(id, status);
        assert_ne!(it.subscribe(id)["secret"], secret);
    }
    let pin = it.birth(1, INSIDE);
    it.status("0/delivered", "1").await;
    it.status("2/last_error", "307").await;
    it.shows("citizen-1", "access list", "/records", "DeliverEvents")
        .await;

    it.receiver.respond("a", 503);
    it.birth(2, INSIDE);
    it.birth(3, OUTSIDE);
    it.centre(&format!(
        "death register {pin} --date 2021-03-04 --place {INSIDE}"
    ));
    it.status("0/last_error", "503").await;
    it.status("0/backlog", "3").await;
    it.cluster.kill_node(&it.desk.leader()).await.unwrap();
    for path in ["a", "hangs", "redirects"] {
        it.receiver.respond(path, 200);
    }
    let expected = it.watch("--from start");
    assert_eq!(
        [&expected[2]["kind"], &expected[2]["life_status"]],
        ["DeathRecorded", "deceased"]
    );
    for path in ["a", "hangs", "redirects"] {
        assert_eq!(
            Vec::from_iter(it.receiver.wait(path, 3).await.iter().map(Received::json)),
            expected
        );
    }
    assert!(is_authentic(&secret, &it.receiver.wait("a", 3).await[2]));
    assert_eq!(
        [
            it.receiver.inbox("redirected", |it| it.attempts),
            unlisted.inbox("a", |it| it.attempts)
        ],
        [0, 0]
    );
    it.run(AGENCY, "subscription remove hangs");
    it.run("centre@central", "subscription pause finance/redirects");
    it.refused("subscription remove police/a", "BNY-0204");
    let rotated = it.run(AGENCY, "subscription rotate a --revoke-old-secret")["secret"].clone();

    // A waiting event follows the rights at the time of its delivery.
    it.receiver.respond("a", 503);
    it.birth(4, INSIDE);
    it.status("0/last_error", "503").await;
    it.centre("org suspend finance");
    it.status("0/last_error", "BNY-0213").await;
    it.receiver.respond("a", 200);
    it.centre("purpose update tax --released sex --event-limit 1");
    it.centre("org resume finance");
    it.status("0/last_error", "BNY-0211").await;
    it.centre("purpose update tax --event-limit 100");
    let last = &it.receiver.wait("a", 4).await[3];
    assert!(last.body.contains("female") && !last.body.contains("Trần"));
    assert!(is_authentic(&rotated, last) && !is_authentic(&secret, last));
    assert_eq!(it.receiver.wait("redirects", 3).await.len(), 3);
    it.refused("subscription resume redirects", "BNY-0204");
    it.run("centre@central", "subscription resume finance/redirects");
    assert_eq!(it.receiver.wait("redirects", 4).await[3].body, last.body);
    assert_eq!(it.receiver.wait("hangs", 3).await.len(), 3);
    it.finish();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_invalidates_only_the_cursors_of_discarded_events() {
    let mut it = Story::start(Nodes::VoterAndProvince).await;
    it.subscribe("a");
    it.birth(1, INSIDE);
    it.status("0/delivered", "1").await;
    let backup = it.run("operator@central", "backup create --to repo")["id"].clone();
    it.birth(2, INSIDE);
    let sent = it.receiver.wait("a", 2).await;
    it.status("0/delivered", "2").await;
    crate::backup::archived(&it.desk).await;
    let [kept, lost] = [0, 1].map(|at| &sent[at].headers["webhook-id"]);
    it.cluster.kill_all().await.unwrap();
    drop(it.cluster);
    it.desk.types(&format!("rm -r cluster/nodes/*/data && banyan backup restore --from repo --backup {backup} --dir cluster")).ends_with(0);
    it.cluster = crate::backup::start(&it.desk, &[]).await;

    let resume = format!("events watch --purpose tax --once --from {lost}");
    it.refused(&resume, "BNY-0345");
    let pin = it.birth(3, INSIDE);
    it.refused(&resume, "BNY-0345");
    let events = it.watch(&format!("--from {kept}"));
    assert_eq!(pins(&events), json!([pin]));
    assert!(events[0]["sequence"].as_u64() > Some(2));
    it.refused(&resume, &format!("the last surviving cursor is {kept}"));
    let sent = it.receiver.wait("a", 4).await;
    let notice = sent[2].json();
    assert_eq!(
        (&notice["kind"], &notice["cursor"]),
        (&json!("RegistryRestored"), &json!(kept))
    );
    assert_eq!(sent[3].json(), events[0]);

    // A second restore brings the discarded birth back.
    it.run("operator@central", "backup create");
    it.cluster.kill_all().await.unwrap();
    drop(it.cluster);
    it.desk.types(&format!("rm -r cluster/nodes/*/data && banyan backup restore --from repo --backup {backup} --replay --dir cluster")).ends_with(0);
    it.cluster = crate::backup::start(&it.desk, &[]).await;
    let resume = format!(
        "events watch --purpose tax --once --from {}",
        sent[3].headers["webhook-id"]
    );
    it.refused(&resume, &format!("the last surviving cursor is {kept}"));
    let sent = it.receiver.wait("a", 6).await;
    assert_eq!(&sent[4].headers["webhook-id"], lost);
    assert_eq!(sent[5].json()["kind"], "RegistryRestored");
    it.finish();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_to_a_time_discards_later_subscriptions_without_a_later_write() {
    let mut it = Story::start(Nodes::VoterAndProvince).await;
    it.run("operator@central", "backup create --to repo");
    it.subscribe("a");
    it.run("centre@central", "subscription pause finance/a");
    let point = crate::backup::now(&it.desk);
    it.run("centre@central", "subscription resume finance/a");
    it.subscribe("late");
    it.run("operator@central", "backup create");
    crate::backup::archived(&it.desk).await;
    it.cluster.kill_all().await.unwrap();
    drop(it.cluster);
    let restore =
        format!("banyan backup restore --from repo --confirm banyan-typed --until {point}");
    let restored = it.desk.types(&restore);
    let report = &restored.ends_with(0).out;
    assert!(report.contains("finance/late is discarded"), "{report}");
    assert!(report.contains("finance/a must be resumed"), "{report}");
    it.cluster = crate::backup::start(&it.desk, &[]).await;
    it.status("0/state", "held").await;
    it.finish();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_take_over_tells_a_webhook_which_events_to_undo() {
    let mut it = Story::start(Nodes::VoterAndProvince).await;
    it.subscribe("a");
    it.birth(1, INSIDE);
    it.status("0/delivered", "1").await;
    it.run("operator@central", "backup create --to repo");
    let restart = async |it: &mut Story, line: &str| {
        it.cluster.stop(WITHIN).await.unwrap();
        it.desk.types(line).ends_with(0);
        it.cluster = crate::backup::start(&it.desk, &[]).await;
    };
    restart(&mut it, "cp -a cluster/nodes snapshot").await;
    it.birth(2, INSIDE);
    let sent = it.receiver.wait("a", 2).await;
    let [kept, lost] = [0, 1].map(|at| &sent[at].headers["webhook-id"]);
    crate::backup::archived(&it.desk).await;
    restart(&mut it, "rm -r cluster/nodes && mv snapshot cluster/nodes").await;

    let pin = it.birth(3, INSIDE);
    it.run("operator@central", "backup create --take-over");
    let resume = format!("events watch --purpose tax --once --from {lost}");
    it.refused(&resume, &format!("the last surviving cursor is {kept}"));
    // A subscriber that undoes what each notice says ends with the registry's events.
    let agrees = async || {
        let mut copy: Vec<Value> = Vec::new();
        for message in it.receiver.wait("a", 2).await.iter().map(Received::json) {
            let at = copy.iter().position(|it| it["cursor"] == message["cursor"]);
            match (message["kind"] == "RegistryRestored", at) {
                (true, Some(at)) => copy.truncate(at + 1),
                (false, None) => copy.push(message),
                _ => {}
            }
        }
        let is_equal = copy.len() == 2 && copy[1]["pin"] == pin && copy == it.watch("--from start");
        is_equal.then_some(()).ok_or(format!("{copy:?}"))
    };
    wait_for::condition("the subscriber's copy", WITHIN, agrees)
        .await
        .unwrap();
    it.finish();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_keeps_a_citizens_refusal_and_a_webhooks_new_url() {
    let mut it = Story::start(Nodes::VoterAndProvince).await;
    it.centre("purpose update tax --customers-only true --listing-days 365");
    let pin = it.birth(1, INSIDE);
    let add =
        format!("customer add {pin} --purpose tax --name 'Trần Thị Hoà' --birth-date 2020-01-01");
    it.run(AGENCY, &add);
    it.subscribe("a");
    let backup = it.run("operator@central", "backup create --to repo")["id"].clone();
    it.run("citizen-1", "customer end finance --purpose tax");
    assert_eq!(it.receiver.wait("a", 1).await[0].json()["cause"], "citizen");
    it.run(
        AGENCY,
        &format!("subscription update a --url {}", it.receiver.url("b")),
    );
    it.subscribe("late");
    crate::backup::archived(&it.desk).await;
    it.cluster.kill_all().await.unwrap();
    drop(it.cluster);
    let restored = it.desk.types(&format!("rm -r cluster/nodes/*/data && banyan backup restore --from repo --backup {backup} --dir cluster"));
    let report = &restored.ends_with(0).out;
    assert!(report.contains("finance/late is discarded"), "{report}");
    it.cluster = crate::backup::start(&it.desk, &[]).await;

    it.refused(&add, "the citizen has ended");
    let followers = it.run("citizen-1", "customer followers");
    assert_eq!(followers["followers"][0]["listing"], json!(null));
    let sent = it.receiver.wait("b", 2).await;
    let kinds = Value::from_iter(sent.iter().map(|it| it.json()["kind"].take()));
    assert_eq!(kinds, json!(["RegistryRestored", "ListingEnded"]));
    it.finish();
}
