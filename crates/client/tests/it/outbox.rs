//! Queued writes and outbox calls stay at one node, and nothing is mistaken for an outcome.

use std::num::NonZeroU32;

use banyan_client::{CallError, Client, Options, SubmitOptions, SubmittedOrQueued, new_key};
use banyan_wire::errors::Code;
use banyan_wire::v1::{Command, ErrorDetail};

use crate::certificates::Authority;
use crate::node::{Node, Reply};
use crate::{context, options};

/// A client with two attempts per call, a healthy leader, and a home node with these replies.
async fn scene(replies: impl FnOnce(&str) -> [Reply; 2]) -> (Client, Node, Node) {
    let authority = Authority::new();
    let leader = Node::start(&authority, "central-1", |_, _| Reply::Accept).await;
    let replies = replies(&leader.url);
    let script = move |call: usize, _| replies[call.min(1)].clone();
    let home = Node::start(&authority, "nghe-an-1", script).await;
    let context = context(&authority, &[&leader, &home], Some("nghe-an"));
    let options = Options {
        tries_max: NonZeroU32::new(2),
        ..options()
    };
    (
        Client::with_options(context, options).unwrap(),
        leader,
        home,
    )
}

async fn queue(client: &Client) -> Result<SubmittedOrQueued, CallError> {
    let options = SubmitOptions::default();
    client
        .submit_or_queue(new_key(), Command::default(), &options)
        .await
}

#[tokio::test]
async fn a_write_is_queued_at_home_even_if_a_leader_is_known() {
    let (client, leader, home) = scene(|url| [Reply::not_leader(url), Reply::Queue]).await;
    let at_leader = SubmitOptions {
        first: Some("central-1".into()),
        ..Default::default()
    };
    let direct = client.submit_with(new_key(), Command::default(), &at_leader);
    direct.await.unwrap();
    let result = queue(&client).await;
    assert!(matches!(result, Ok(SubmittedOrQueued::Queued { .. })));
    assert_eq!(leader.seen().len(), 1);
    assert_eq!(home.seen()[0].keys, home.seen()[1].keys);
}

#[tokio::test]
async fn a_write_starts_at_home_and_stays_there_if_home_offers_to_forward() {
    let (client, leader, home) = scene(|url| {
        let offer = ErrorDetail {
            offers_forwarding: true,
            ..ErrorDetail::new(Code::NotLeader, "").with_leader(url)
        };
        [Reply::fail(offer), Reply::Accept]
    })
    .await;
    client.submit(new_key(), Command::default()).await.unwrap();
    assert_eq!((home.seen().len(), leader.seen().len()), (2, 0));
}

#[tokio::test]
async fn a_node_without_an_outbox_fails_and_no_other_is_asked() {
    let (client, leader, _home) = scene(|_| [Code::NoLeader; 2].map(Reply::Refuse)).await;
    assert!(matches!(
        queue(&client).await,
        Err(CallError::Unavailable { .. })
    ));
    client
        .list_outbox(None, Default::default())
        .await
        .unwrap_err();
    client
        .get_outbox_item(None, Default::default())
        .await
        .unwrap_err();
    client
        .retry_outbox_item(None, Default::default())
        .await
        .unwrap_err();
    client
        .withdraw_outbox_item(None, Default::default())
        .await
        .unwrap_err();
    assert!(leader.seen().is_empty());
}

#[tokio::test]
async fn only_an_outcome_or_an_item_settles_a_lost_response() {
    for (reply, settles) in [
        (Reply::Accept, true),
        (Reply::Queue, true),
        (Reply::Refuse(Code::OutboxFull), false),
        (Reply::Reject(Code::PersonNotFound), false),
    ] {
        let (client, _leader, _home) = scene(|_| [Reply::Nothing, reply]).await;
        match queue(&client).await {
            Ok(_) => assert!(settles),
            Err(error) => assert!(!settles && error.outcome_is_unknown()),
        }
    }
}
