//! A card office and its production worker, racing the other clients' changes to the same persons.

use std::time::Duration;

use banyan_domain::Accepted;
use banyan_domain::cards::{ImagePosition, MadeCard};
use banyan_issuance::images::capture;
use banyan_issuance::requests::{CARD_FILE, command, step};
use banyan_wire::v1::{self, CardGround, CardStep};
use openraft_rt::AsyncRuntime as _;
use rand::RngExt as _;

use super::{Client, commands};
use crate::sim::invariants::Invariant;
use crate::sim::runtime::{Simulated, now};

impl Client {
    pub(super) async fn run_card_office(mut self, until: Duration) {
        let settings = v1::ConfigureCards {
            enrolment: Some(Default::default()),
            ..Default::default()
        };
        let has_matcher = v1::Command {
            kind: Some(v1::command::Kind::ConfigureCards(settings.into())),
            ..command("C06", CARD_FILE, Default::default())
        };
        while now() < until
            && self
                .write_one(&has_matcher)
                .await
                .is_none_or(|it| it.result.is_err())
        {
            Simulated::sleep(Duration::from_secs(1)).await;
        }
        while now() < until {
            // Only the adults were born before the imported cards were issued.
            let adults = self.known.lock().adults.clone();
            if !adults.is_empty() && self.rng.random_bool(0.3) {
                let holder = &adults[self.rng.random_range(0..adults.len())];
                self.import(&holder.pin).await;
            }
            if let Some((mut person, pin, _)) = self.draw() {
                // A card needs an address, and a birth registers none.
                person.data.current_residence = person.data.birth_registration_place.clone();
                let index = self.next_index();
                self.write_one(&commands::correction(&person, self.seed, index, 0))
                    .await;
                self.issue(pin.as_str(), CardGround::FirstIssue).await;
                if self
                    .issue(pin.as_str(), CardGround::Damaged)
                    .await
                    .is_some()
                {
                    self.nation.observer().sometimes("a card replaced another");
                }
            }
            Simulated::sleep(Duration::from_secs(1)).await;
        }
    }

    /// Imports two cards in either order, then removes or repeats one.
    async fn import(&mut self, pin: &str) -> Option<MadeCard> {
        let row = |kind, month| v1::CardCommand {
            existing: Some(v1::ExistingCard {
                issued: Some(v1::Date {
                    year: 2024,
                    month,
                    day: 1,
                }),
                ..Default::default()
            }),
            reason: "old list".into(),
            ..step(pin, kind)
        };
        let month = self.rng.random_range(7..=12);
        self.card_step(row(CardStep::Import, 19 - month)).await?;
        self.card_step(row(CardStep::Import, month)).await?;
        self.nation.observer().sometimes("a card was imported");
        if self.rng.random_bool(0.5) {
            return self.card_step(row(CardStep::RemoveImport, month)).await;
        }
        self.card_step(row(CardStep::Import, month)).await
    }

    /// One life cycle. Stops at the first step that is refused or has an unknown outcome.
    async fn issue(&mut self, pin: &str, ground: CardGround) -> Option<MadeCard> {
        let apply = v1::CardCommand {
            ground: ground.into(),
            ..step(pin, CardStep::Apply)
        };
        let card = self.card_step(apply).await?.card.get();
        let image = |position: &ImagePosition| v1::CardImage {
            position: position.code(),
            content: position.label().into(),
        };
        let images: Vec<_> = ImagePosition::ALL.iter().map(image).collect();
        let of_file = |kind| v1::CardCommand {
            card,
            ..step(pin, kind)
        };
        let capture = Some(capture(1, &images));
        for step in [
            v1::CardCommand {
                capture,
                ..of_file(CardStep::Capture)
            },
            of_file(CardStep::Check),
        ] {
            self.card_step(step).await?;
        }
        self.screen(&of_file).await?;
        self.card_step(of_file(CardStep::Approve)).await?;
        let lease = v1::CardCommand {
            lease_seconds: 1,
            ..of_file(CardStep::Lease)
        };
        let produce = |serial| v1::CardCommand {
            serial,
            digest: vec![7; 32].into(),
            ..of_file(CardStep::Produce)
        };
        let mut serial = self.card_step(lease.clone()).await?.serial?.get();
        if self.rng.random_bool(0.3) {
            // The worker stalls, another takes over, and the first one wakes up.
            Simulated::sleep(Duration::from_millis(1_100)).await;
            let stale = std::mem::replace(&mut serial, self.card_step(lease).await?.serial?.get());
            if self.card_step(produce(stale)).await.is_some() {
                let what = format!("serial {stale} was produced after its lease was lost");
                self.nation
                    .observer()
                    .violated(Invariant::OneValidCard, what);
            }
            self.nation
                .observer()
                .sometimes("a card worker lost its lease");
        }
        self.card_step(produce(serial)).await?;
        let result = Some(v1::MatchResult {
            round: 1,
            findings: Vec::new(),
        });
        self.card_step(v1::CardCommand {
            result,
            ..of_file(CardStep::RecordHolderCheck)
        })
        .await?;
        self.card_step(v1::CardCommand {
            serial,
            ..of_file(CardStep::Deliver)
        })
        .await
    }

    /// Plays the matcher and the reviewer. Approval must fail until both are done.
    async fn screen(&mut self, of_file: &impl Fn(CardStep) -> v1::CardCommand) -> Option<MadeCard> {
        let record = |findings| v1::CardCommand {
            result: Some(v1::MatchResult { round: 1, findings }),
            ..of_file(CardStep::RecordScreening)
        };
        if self.rng.random_bool(0.7) {
            return self.card_step(record(Vec::new())).await;
        }
        let hit = v1::BiometricFinding {
            kind: v1::FindingKind::Duplicate.into(),
            ..Default::default()
        };
        self.approve_early(of_file(CardStep::Approve)).await;
        let expected_version = self.card_step(record(vec![hit])).await?.version.get();
        let clear = v1::CardCommand {
            expected_version,
            reason: "the ridges differ".into(),
            ..of_file(CardStep::Clear)
        };
        // The version keeps a delayed attempt from taking effect after the review.
        self.approve_early(v1::CardCommand {
            expected_version,
            ..of_file(CardStep::Approve)
        })
        .await;
        let cleared = self.card_step(clear).await?;
        self.nation
            .observer()
            .sometimes("a biometric hit was cleared");
        Some(cleared)
    }

    async fn approve_early(&mut self, approve: v1::CardCommand) {
        if let Some(made) = self.card_step(approve).await {
            let what = format!(
                "card file {} was approved before its biometric check",
                made.card
            );
            self.nation
                .observer()
                .violated(Invariant::OneValidCard, what);
        }
    }

    async fn card_step(&mut self, step: v1::CardCommand) -> Option<MadeCard> {
        match self
            .write_one(&command("C06", CARD_FILE, step))
            .await?
            .result
        {
            Ok(Accepted::Card(made)) => Some(made),
            _ => None,
        }
    }
}
