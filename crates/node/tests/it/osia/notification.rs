//! OSIA Notification, with a subscriber on loopback.

use banyan_drill::receiver::Receiver;
use banyan_wire::v1::{self, feed_client::FeedClient};
use serde_json::{Value, Value::Null, json};
use tonic::transport::Channel;

use super::client::{AGENCY, CENTRE, Osia};
use super::grant;
use crate::cluster::TestCluster;
use crate::many::accepted_pins;
use crate::people::{self, HA_NOI};

const SUBSCRIPTIONS: &str = "/notification/v1/subscriptions";
const TOPICS: &str = "/notification/v1/topics";
const REGISTERED: &str = "tax:PersonRegistered";

async fn onboard(cluster: &TestCluster) -> FeedClient<Channel> {
    let feed = Some(v1::FeedGrant {
        kinds: vec!["PersonRegistered".into()],
        area: "all".into(),
        daily_limit: 9,
    });
    grant(
        cluster,
        v1::Purpose {
            title: "Tax".into(),
            legal_basis: "Law".into(),
            daily_limit: 9,
            miss_limit: 9,
            feed,
            ..Default::default()
        },
    )
    .await;
    FeedClient::new(Osia::new(cluster, AGENCY).channel().await)
}

async fn listed(feed: &mut FeedClient<Channel>) -> v1::ListSubscriptionsResponse {
    feed.list_subscriptions(v1::ListSubscriptionsRequest {})
        .await
        .unwrap()
        .into_inner()
}

fn subscribe(topic: &str, receiver: &Receiver, path: &str) -> String {
    format!(
        "POST {SUBSCRIPTIONS}?topic={topic}&address={}",
        receiver.url(path)
    )
}

async fn confirm(receiver: &Receiver, path: &str) -> String {
    let request = &receiver.wait(path, 1).await[0];
    assert_eq!(request.headers["message-type"], "SubscriptionConfirmation");
    format!(
        "GET {SUBSCRIPTIONS}/confirm?token={}",
        request.json()["token"].as_str().unwrap()
    )
}

fn unsubscribe(subscription: &Value) -> String {
    format!(
        "DELETE {SUBSCRIPTIONS}/{}",
        subscription["uuid"].as_str().unwrap()
    )
}

async fn events(cluster: &TestCluster, feed: &mut FeedClient<Channel>, receiver: &Receiver) {
    let (osia, line) = (
        Osia::new(cluster, AGENCY),
        subscribe(REGISTERED, receiver, "events"),
    );
    let added = osia.ok(&line, Null).await;
    assert_eq!(osia.ok(&line, Null).await, added);
    let pins = accepted_pins(
        &mut cluster.centre(0).await,
        1,
        [people::register(1, HA_NOI)],
    )
    .await;
    let confirm = confirm(receiver, "events").await;
    for bad in [
        format!("{confirm}0"),
        format!("{line}&protocol=email"),
        format!("{line}&policy=0,1"),
        line.replace("PersonRegistered", "DeathRecorded"),
        format!("POST {TOPICS}/{REGISTERED}/publish"),
    ] {
        assert_eq!(osia.send(&bad, Null).await.status, 400, "{bad}");
    }
    let waiting = &listed(feed).await.subscriptions[0];
    assert_eq!(
        json!([waiting.id, waiting.state, waiting.backlog]),
        json!([added["uuid"], "unconfirmed", 1])
    );
    assert_eq!(
        osia.ok(&format!("GET {SUBSCRIPTIONS}"), Null).await,
        json!([added])
    );
    assert_eq!(receiver.inbox("events", |it| it.attempts), 1);
    osia.ok(&confirm, Null).await;
    assert_eq!(listed(feed).await.subscriptions[0].state, "active");
    let sent = &receiver.wait("events", 2).await[1];
    let event: Value = sent.json()["message"].as_str().unwrap().parse().unwrap();
    assert_eq!(
        json!([event["pin"], sent.headers["topic-id"]]),
        json!([pins[0], REGISTERED])
    );
    osia.ok(&unsubscribe(&added), Null).await;
    assert_eq!(osia.send(&unsubscribe(&added), Null).await.status, 404);
    assert_eq!(listed(feed).await.subscriptions, []);
    osia.verified(&["subscribe", "listSubscription", "confirm", "unsubscribe"]);
}

async fn topics(cluster: &TestCluster, feed: &mut FeedClient<Channel>, receiver: &Receiver) {
    let osia = Osia::new(cluster, AGENCY);
    let topic = osia.ok(&format!("POST {TOPICS}?name=news"), Null).await;
    assert_eq!(listed(feed).await.topics, ["news"]);
    assert_eq!(
        osia.ok(&format!("GET {TOPICS}"), Null).await,
        json!([topic, {"uuid": REGISTERED, "name": REGISTERED}])
    );
    let added = osia.ok(&subscribe("news", receiver, "news"), Null).await;
    publish_until_full(&osia, feed, receiver).await;
    let delete = format!("DELETE {TOPICS}/news");
    assert_eq!(osia.send(&delete, Null).await.status, 400);
    osia.ok(&unsubscribe(&added), Null).await;
    osia.ok(&delete, Null).await;
    assert!(listed(feed).await.topics.is_empty());
    osia.verified(&["createTopic", "listTopics", "publish", "deleteTopic"]);
}

async fn publish_until_full(osia: &Osia<'_>, feed: &mut FeedClient<Channel>, receiver: &Receiver) {
    let publish = format!("POST {TOPICS}/news/publish?subject=s");
    for (text, status) in [("0", 200), ("0", 200), ("other", 400)] {
        assert_eq!(
            osia.with("message-id", "m")
                .raw(&publish, "plain/text", text.as_bytes())
                .await
                .status,
            status
        );
    }
    for text in (1..256).map(|it| it.to_string()) {
        let action = v1::TopicAction::Publish.into();
        feed.change_topic(v1::ChangeTopicRequest {
            action,
            topic: "news".into(),
            message_id: text.clone(),
            text,
            ..Default::default()
        })
        .await
        .unwrap();
    }
    assert_eq!(listed(feed).await.subscriptions[0].backlog, 256);
    assert_eq!(osia.raw(&publish, "plain/text", b"256").await.status, 429);
    osia.ok(&confirm(receiver, "news").await, Null).await;
    let has_room = async || {
        (listed(feed).await.subscriptions[0].backlog < 256)
            .then_some(())
            .ok_or("it is full".to_owned())
    };
    banyan_drill::cluster::wait_for::condition(
        "room in the topic",
        crate::cluster::PATIENCE,
        has_room,
    )
    .await
    .unwrap();
    assert_eq!(osia.raw(&publish, "plain/text", b"256").await.status, 200);
    for (number, sent) in receiver.wait("news", 258).await[1..].iter().enumerate() {
        assert_eq!(sent.json()["message"], number.to_string());
    }
}

async fn merged_person_is_not_deleted_from_the_feed(
    cluster: &TestCluster,
    feed: &mut FeedClient<Channel>,
) {
    let mut duplicate = people::register(2, HA_NOI);
    duplicate.kind = people::register(1, HA_NOI).kind;
    accepted_pins(&mut cluster.centre(0).await, 2, [duplicate]).await;
    let [centre, reviewer] = [CENTRE, "client/reviewer/centre/-"]
        .map(|it| Osia::new(cluster, it).with("Banyan-Document", "authority_decision QD-41"));
    let merge = "POST /pr/v1/persons/R1/merge/R2";
    assert_eq!(centre.send(merge, Null).await.status, 403);
    reviewer.ok(merge, Null).await;
    let request = v1::ReadEventsRequest {
        purpose: "tax".into(),
        cursor: "start".into(),
        ..Default::default()
    };
    let mut registrations = async || {
        let events = feed
            .read_events(request.clone())
            .await
            .unwrap()
            .into_inner()
            .events;
        events
            .iter()
            .filter(|it| it.kind == "PersonRegistered")
            .count()
    };
    assert_eq!(registrations().await, 2);
    centre.ok("DELETE /pr/v1/persons/R1", Null).await;
    // A record that holds another one cannot be voided.
    reviewer
        .fails("DELETE /pr/v1/persons/R1", Null, (400, 356))
        .await;
    assert_eq!(registrations().await, 2);
}

#[test]
fn confirmed_subscribers_receive_events_and_published_messages() {
    let (runtime, folder) = (
        tokio::runtime::Runtime::new().unwrap(),
        tempfile::tempdir().unwrap(),
    );
    let receiver = runtime.block_on(Receiver::start()).unwrap();
    let cluster = TestCluster::start_unformed(1, &receiver.config(folder.path()).unwrap()).formed();
    let mut feed = cluster.run(Box::pin(onboard(&cluster)));
    cluster.run(Box::pin(events(&cluster, &mut feed, &receiver)));
    cluster.run(Box::pin(topics(&cluster, &mut feed, &receiver)));
    cluster.run(Box::pin(merged_person_is_not_deleted_from_the_feed(
        &cluster, &mut feed,
    )));
}

#[test]
fn no_destination_is_allowed_by_default() {
    let cluster = TestCluster::start(1);
    cluster.run(Box::pin(onboard(&cluster)));
    let receiver = cluster.run(Receiver::start()).unwrap();
    let response =
        cluster.run(Osia::new(&cluster, AGENCY).send(&subscribe(REGISTERED, &receiver, "a"), Null));
    assert!(
        response
            .json()
            .to_string()
            .contains("no destination is allowed")
    );
}
