//! Subscriptions, topics, customers, consents and progress that race with commands, crashes and
//! snapshots.
//!
//! Every entry is proposed twice. The integrity check fails if a message is stored twice, if
//! progress reaches a later subscription with the same name, or if a listing and the evidence of its
//! consent disagree.

use std::time::Duration;

use banyan_domain::View as _;
use banyan_domain::engine::Feature;
use banyan_wire::internal_v1::{
    CustomerChange, FeedName, FeedProgress, FeedUpdate, SignInChange, StoredCode, StoredConsent,
    StoredSubscription, Succession, TopicMessage, feed_update::Change,
};
use banyan_wire::v1::{Consent, ConsentState};
use rand::RngExt as _;
use rand_chacha::ChaCha8Rng;

use super::nation::Nation;

/// Proposes a random change and some progress at the current leader.
pub(super) fn propose(nation: &Nation, rng: &mut ChaCha8Rng) {
    let Some((leader, registry)) = nation.leader() else {
        return;
    };
    let name = FeedName {
        organisation: "finance".into(),
        id: "deaths".into(),
    };
    let state = leader.machine.state();
    let view = state.view();
    let salt = view
        .subscription(&name)
        .unwrap_or_default()
        .map_or_else(|| rng.random(), |it| it.salt);
    let change = match (
        rng.random_range(0..8),
        view.feed_head(Some(&name)).unwrap_or_default(),
    ) {
        (0, _) => Change::RemoveSubscription(name.clone()),
        (1 | 2, _) => Change::PutSubscription(Box::new(StoredSubscription {
            name: Some(name.clone()),
            salt,
            paused: rng.random(),
            ..Default::default()
        })),
        (_, None) => Change::CreateTopic(name.clone()),
        (3, _) => Change::DeleteTopic(name.clone()),
        _ => Change::Publish(TopicMessage {
            topic: Some(name.clone()),
            id: rng.random::<u64>().to_string(),
            ..Default::default()
        }),
    };
    let head = view.feed_head(None).unwrap_or_default().unwrap_or(0);
    let progress = [(salt, head), (!salt, u64::MAX)].map(|(salt, delivered)| FeedProgress {
        name: Some(name.clone()),
        salt,
        delivered,
        ..Default::default()
    });
    let mut entries = vec![
        FeedUpdate {
            revision: view.feed_revision().unwrap_or(0),
            change: Some(change),
            ..Default::default()
        },
        FeedUpdate {
            progress: progress.into(),
            ..Default::default()
        },
    ];
    if view
        .features()
        .is_ok_and(|it| Feature::Succession.is_on(it))
        && head.is_multiple_of(3)
    {
        // As a take-over does. It skips no number, which the observer would take for a loss.
        let succession = Succession {
            time_ms: head.cast_signed() + 1,
            pins: vec![vec![0xe8, 0, 0, 0, head as u8].into()],
            forked_from: 1,
            ..Default::default()
        };
        entries.push(FeedUpdate {
            succession: Some(Box::new(succession)),
            ..Default::default()
        });
    }
    // The second copy of an end must not make a second event.
    let person = vec![head % 3 + 1];
    let mut customers = CustomerChange {
        list: Some(name.clone()),
        time_ms: 1,
        ..Default::default()
    };
    *match head % 5 {
        0 => &mut customers.expire,
        1 => &mut customers.refuse,
        2 => &mut customers.allow,
        _ => &mut customers.add,
    } = person;
    entries.push(FeedUpdate {
        revision: entries[0].revision + 1,
        change: Some(Change::Customers(customers)),
        ..Default::default()
    });
    if view
        .features()
        .is_ok_and(|features| Feature::Consent.is_on(features))
    {
        let revision = entries[0].revision + 2;
        entries.push(FeedUpdate {
            revision,
            change: Some(sign_in(name, revision)),
            ..Default::default()
        });
    }
    leader.spawn(async move {
        for entry in entries.clone().into_iter().chain(entries) {
            let _ = registry.update_feed(entry, Duration::from_secs(2)).await;
        }
    });
}

/// A consent with its code, which a later sign-in deletes.
fn sign_in(list: FeedName, revision: u64) -> Change {
    let time_ms = revision.cast_signed();
    let consent = Consent {
        id: revision.to_string(),
        organisation: list.organisation,
        purpose: list.id,
        given_ms: time_ms,
        state: ConsentState::Live.into(),
        ..Default::default()
    };
    Change::SignIn(SignInChange {
        time_ms,
        consents: vec![StoredConsent {
            consent: Some(consent),
            person: revision % 4 + 1,
            ..Default::default()
        }],
        codes: vec![StoredCode {
            expires_ms: time_ms + 5,
            ..Default::default()
        }],
        ..Default::default()
    })
}
