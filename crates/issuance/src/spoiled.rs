//! Removal of published packages that can no longer be delivered.

use std::collections::BTreeSet;
use std::io;
use std::time::{Duration, Instant};

use banyan_client::Client;
use banyan_wire::v1::{self, CardState};
use futures::future::join_all;

use crate::{Report, WorkerError, job::PURPOSE, requests, spool::Spool};

/// The pause after a sweep for each undelivered package, since every look-up is a logged access.
const PAUSE: Duration = Duration::from_millis(200);
const CONCURRENT_READS: usize = 32;

/// Finds packages whose files were closed, or produced again by another worker.
#[derive(Default)]
pub(crate) struct Sweeper {
    due: Option<Instant>,
    /// Serials that can never be spoiled.
    delivered: BTreeSet<u64>,
}

impl Sweeper {
    pub(crate) async fn sweep(
        &mut self,
        client: &Client,
        spool: &Spool,
        report: &mut Report,
    ) -> Result<(), WorkerError> {
        if self.due.is_some_and(|due| Instant::now() < due) {
            return Ok(());
        }
        let published = spool.published()?;
        self.delivered.retain(|serial| published.contains(serial));
        let mut files: Vec<_> = published
            .difference(&self.delivered)
            .map(|serial| serial / 100)
            .collect();
        files.dedup();
        let read = |&card: &u64| {
            let request = v1::GetCardsRequest {
                card,
                consistency: requests::linearizable(),
                purpose: PURPOSE.to_owned(),
                ..Default::default()
            };
            client.get_cards(None, request)
        };
        for files in files.chunks(CONCURRENT_READS) {
            for response in join_all(files.iter().map(read)).await {
                for card in response?.answer.cards {
                    remove(&card, spool, report);
                    Box::pin(remove_under_former_pins(client, &card, spool, report)).await;
                    if (CardState::Active..=CardState::Revoked).contains(&card.state()) {
                        self.delivered.insert(card.serial);
                    }
                }
            }
        }
        let waiting = published.difference(&self.delivered).count();
        self.due = Some(Instant::now() + PAUSE * waiting as u32);
        Ok(())
    }
}

/// Removes the packages of a file's abandoned serials. A failure does not stop production.
pub(crate) fn remove(card: &v1::Card, spool: &Spool, report: &mut Report) {
    for serial in abandoned(card) {
        match spool.withdraw(serial, &card.pin) {
            Ok(removed) => report.discarded += u64::from(removed),
            // It is in another worker's directory, or the printer has taken it.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => report.fail(
                card.card,
                format!("cannot remove spoiled package {serial}: {error}"),
            ),
        }
    }
}

fn abandoned(card: &v1::Card) -> Vec<u64> {
    let used = (1..=card.prints).map(|print| card.card * 100 + u64::from(print));
    used.filter(|serial| *serial != card.serial).collect()
}

/// A new PIN spoils a package that bears the old one, which still leads to the same file. A failed
/// look-up is reported, and the next sweep repeats it.
async fn remove_under_former_pins(
    client: &Client,
    card: &v1::Card,
    spool: &Spool,
    report: &mut Report,
) {
    for serial in abandoned(card) {
        let Some(pin) = spool.pin(serial).filter(|pin| *pin != card.pin) else {
            continue;
        };
        let request = v1::GetCardsRequest {
            pin: pin.clone(),
            consistency: requests::linearizable(),
            purpose: PURPOSE.to_owned(),
            ..Default::default()
        };
        match client.get_cards(None, request).await {
            Ok(found) if found.answer.cards.iter().any(|file| file.card == card.card) => {
                let former = v1::Card {
                    pin,
                    ..card.clone()
                };
                remove(&former, spool, report);
            }
            // The package is another person's, and so from another registry.
            Ok(_) => {}
            Err(error) => report.fail(
                card.card,
                format!("cannot check spoiled package {serial}: {error}"),
            ),
        }
    }
}
