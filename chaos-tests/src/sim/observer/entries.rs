//! What nodes apply, held against what the first of them applied, and against the promises that an entry alone can break.

use std::{collections::BTreeSet, time::Duration};

use banyan_domain::{Command, PersonId, Position, Rejection, Timestamp, VersionNumber};
use banyan_storage::{EntryKind, EntryResult, StateEntry};

use super::{Entry, Inner, VOTERS_MIN, hashes::hash_of_results};
use crate::sim::{clock::true_time, disk::Image, invariants::Invariant, runtime::now};

/// Milliseconds that two correct clocks may be apart at most, with what a proposal may wait: what is written as time may be off by so much.
const TIME_OFF_MAX_MS: i64 = 6_000;

impl Inner {
    pub(super) fn apply(
        &mut self,
        node: u64,
        entry: &StateEntry,
        result: &EntryResult,
        image: &Image,
    ) {
        let Position { term, index } = entry.position;
        self.event("apply", &[node, index, term]);
        let before = self.stands.insert(node, index).unwrap_or(0);
        // The first entry of a log has index zero.
        if index != before + 1 && !(before == 0 && index == 0) {
            let what = format!("node {node} applies {index} after {before}");
            self.violated(Invariant::AppliedPrefixEqual, what);
        }
        let results = hash_of_results(result);
        match self.history_of(node).applied.get(&index) {
            None => {
                self.history_of(node)
                    .applied
                    .insert(index, Entry { term, results });
                self.first_time(node, entry, result);
                if adds_unreported_versions(entry) {
                    self.note_unreported(node, entry.position, image);
                }
            }
            Some(first) if first.term == term && first.results == results => {}
            Some(first) => {
                let what = format!(
                    "node {node} applies an entry of term {term} at index {index}, where the first was of term {} (results {})",
                    first.term,
                    if first.results == results {
                        "equal"
                    } else {
                        "differ"
                    }
                );
                self.violated(Invariant::AppliedPrefixEqual, what);
            }
        }
    }

    fn first_time(&mut self, node: u64, entry: &StateEntry, result: &EntryResult) {
        if let EntryKind::Membership(stored) = &entry.kind {
            self.check_members(entry.position.index, stored);
        }
        let EntryKind::Commands {
            time, envelopes, ..
        } = &entry.kind
        else {
            return;
        };
        self.check_time(node, entry.position, *time, result);
        if envelopes.len() > 1 {
            *self
                .sometimes
                .entry("an entry held several commands")
                .or_default() += 1;
        }
        for (envelope, outcome) in envelopes.iter().zip(&result.outcomes) {
            let Ok(accepted) = &outcome.result else {
                let name = match (&outcome.result, &envelope.command) {
                    (Err(Rejection::VersionConflict { .. }), Command::CorrectPerson(_)) => {
                        "a correction met another version"
                    }
                    _ => "a command was rejected",
                };
                *self.sometimes.entry(name).or_default() += 1;
                continue;
            };
            if outcome.replayed {
                *self
                    .sometimes
                    .entry(match envelope.head.approval {
                        Some(_) => "a retried approval got its first outcome",
                        None => "a retry got its first outcome",
                    })
                    .or_default() += 1;
            }
            // A reform is its own effect, and nobody's.
            let nobody = || (PersonId(0), VersionNumber(0));
            let made = accepted.version();
            let (person, version) = made.map_or_else(nobody, |made| (made.person, made.version));
            let effect = (outcome.position, person, version);
            // All attempts of a queued command are one request.
            let (key, invariant) = match envelope.command.queued() {
                Some(queued) => (queued.key, Invariant::QueuedHasOneOutcome),
                None => (envelope.key, Invariant::EveryEffectOnce),
            };
            match self.history_of(node).effects.get(&key) {
                Some(first) if *first == effect => {}
                None if !outcome.replayed => {
                    self.history_of(node).effects.insert(key, effect);
                    let expected = match &envelope.command {
                        Command::CorrectPerson(correction) => Some(correction.expected_version),
                        Command::AnnulDeath(annul) => Some(annul.expected_version),
                        _ => None,
                    };
                    if let Some(expected) = expected
                        && version.get() != expected.get() + 1
                    {
                        let what =
                            format!("a change of version {expected} became version {version}");
                        self.violated(Invariant::CorrectionsCompare, what);
                    }
                    if made.is_some() {
                        self.check_version(node, entry.position.index, person, version);
                    }
                }
                first => {
                    let what = format!(
                        "a request had its effect at {:?} and at {:?}",
                        first.map(|first| first.0),
                        effect.0
                    );
                    self.violated(invariant, what);
                }
            }
            let Some(pin) = made.and_then(|made| made.pin) else {
                continue;
            };
            let holder = *self.history_of(node).numbers.entry(pin).or_insert(person);
            if holder != person {
                let what = format!(
                    "a number of person {holder} was given to person {person} at index {}",
                    entry.position.index
                );
                self.violated(Invariant::OnePersonPerNumber, what);
            }
        }
    }

    /// Records the versions that were added at `position` and that no outcome reported.
    fn note_unreported(&mut self, node: u64, position: Position, image: &Image) {
        let view = image.view();
        for (person, versions) in &mut self.history_of(node).versions {
            let next = versions.last().map_or(1, |(_, last)| last.get() + 1);
            let added = (next..)
                .map_while(|number| view.version_at(*person, VersionNumber(number)).ok()?)
                .filter(|it| it.provenance.position == position);
            versions.extend(added.map(|it| (position.index, it.version)));
        }
    }

    fn check_members(&mut self, index: u64, stored: &[u8]) {
        let Some(members) = banyan_consensus::members_of(stored) else {
            let what = format!("the membership of index {index} cannot be read");
            return self.violated(Invariant::TakenOutStaysOut, what);
        };
        let before = std::mem::replace(&mut self.members, members);
        self.taken_out.extend(before.difference(&self.members));
        if let Some(back) = self.members.intersection(&self.taken_out).next() {
            let what = format!("node {back} is a member again at index {index}");
            self.violated(Invariant::TakenOutStaysOut, what);
        }
        let incarnation = banyan_consensus::restore::incarnation_of(stored).unwrap_or(u64::MAX);
        if incarnation > 1 + self.recoveries {
            let what = format!("incarnation {incarnation} begins at index {index}");
            self.violated(Invariant::OneIncarnationPerRecovery, what);
        }
        let sets = banyan_consensus::voter_sets_of(stored).unwrap_or_default();
        if let Some(few) = sets.iter().find(|set| set.len() < VOTERS_MIN) {
            // An operator may leave one alone when nobody else is left, and then only that one.
            let begins = self.begins_anew.take();
            if begins.is_none_or(|node| *few != BTreeSet::from([node])) {
                let what = format!("{few:?} vote from index {index} on");
                self.violated(Invariant::OneVoterToSpare, what);
            }
        }
    }

    fn check_version(&mut self, node: u64, index: u64, person: PersonId, version: VersionNumber) {
        let versions = self.history_of(node).versions.entry(person).or_default();
        let expected = versions.last().map_or(1, |(_, last)| last.get() + 1);
        versions.push((index, version));
        // Versions that follow those of kin are told to nobody; that none is missing is looked at in the end.
        if version.get() < expected {
            let what = format!("person {person} got version {version} after {expected}");
            self.violated(Invariant::HistoryGapless, what);
        }
    }

    /// What a node heard of another clock counts for ten seconds.
    pub(super) fn clocks_settled(&self) -> bool {
        self.clocks_true_since.is_some_and(|since| {
            since.is_zero() || now().saturating_sub(since) > Duration::from_secs(12)
        })
    }

    fn check_time(
        &mut self,
        node: u64,
        position: Position,
        stamp: Timestamp,
        result: &EntryResult,
    ) {
        let newest = result.outcomes.iter().filter(|outcome| !outcome.replayed);
        for time in newest.map(|outcome| outcome.time) {
            let last = self.history_of(node).last_time;
            if time < last {
                let what = format!("time goes back by {} ms", last.get() - time.get());
                self.violated(Invariant::TimeNeverGoesBack, what);
            }
            self.history_of(node).last_time = last.max(time);
        }
        let place = (position.index, position.term);
        let hash = self.history_of(node).appended.get(&place).copied();
        let key = (place, hash.unwrap_or_default());
        let Some(payload) = self.payloads.get(&key).copied() else {
            return;
        };
        let ahead = stamp.get() - true_time(payload.at).get();
        if payload.clocks_settled && ahead.abs() > TIME_OFF_MAX_MS {
            let what = format!("a stamp is {ahead} ms ahead when its leader appends it");
            self.wrong_stamps.push((key, what));
        }
    }

    pub(super) fn check_state(&mut self, node: u64, image: &Image) {
        let index = image.index();
        let hash = image.hash();
        if image.is_damaged() {
            return;
        }
        let first = *self.history_of(node).states.entry(index).or_insert(hash);
        if first != hash {
            let what = format!("node {node} holds another state at index {index}");
            self.violated(Invariant::EqualPositionEqualDigest, what);
        }
    }
}

/// A migration adds versions, and so does hiding a person's draft, which is a request to void.
fn adds_unreported_versions(entry: &StateEntry) -> bool {
    match &entry.kind {
        EntryKind::Upgrade(_) => true,
        EntryKind::Commands { envelopes, .. } => envelopes
            .iter()
            .any(|it| matches!(it.command, Command::SaveDraft(_))),
        _ => false,
    }
}
