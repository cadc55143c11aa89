//! Carries the restrictions of discarded history into a restored state. They are applied as
//! ordinary commands of the principal `restore`, so they appear in histories and in the audit. A
//! deletion keeps its author.

mod directory;

use banyan_domain::cards::{CardSettings, CardView as _, MatchingMode};
use banyan_domain::directory::{
    self as entries, DirectoryChange, DirectoryView as _, Entry, Terms,
};
use banyan_domain::internal::{Carried, Restriction, restrictions};
use banyan_domain::{
    Actor, Command, CommandHead, DocumentKind, Envelope, IdempotencyKey, LegalBasis, NodeId,
    Office, Principal, Role, SourceDocument, Text, Timestamp, VersionNumber, ViewFault,
};
use banyan_storage::{EntryKind, EntryResult, ReadView, StateEntry, StateStore};
use banyan_wire::backup::RestoredState;
use banyan_wire::command::{command_to_wire, fingerprint};
use banyan_wire::record::feed::{Change, CustomerChange, FeedName, FeedUpdate, StoredSubscription};

use crate::error::{Result, local};

const PRINCIPAL: &str = banyan_domain::internal::RESTORE_PRINCIPAL;
const BATCH: usize = 256;

/// What one discarded history restricted after the restore point.
pub(super) struct Restrictions {
    /// Its final entries: purposes, then organisations, then officers.
    entries: Vec<(Entry, Terms)>,
    registers: Vec<Restriction<ReadView>>,
    requires_matching: bool,
    subscriptions: Vec<(Change, &'static str)>,
    discarded_subscriptions: Vec<String>,
    former_customers: Vec<CustomerChange>,
}

impl Restrictions {
    /// With `is_same_timeline`, `later` once had every subscription of `own`.
    pub(super) fn find(
        own: &ReadView,
        later: &ReadView,
        is_same_timeline: bool,
    ) -> std::result::Result<Self, ViewFault> {
        let since = own.applied()?.map_or(Timestamp(0), |it| it.time);
        let is_required =
            |view: &ReadView| Ok(view.matching_mode()? == Some(MatchingMode::Required));
        let mut found = Self {
            entries: directory::restricted(own, later, since)?,
            registers: restrictions(own, later, since)?,
            requires_matching: is_required(later)? && !is_required(own)?,
            subscriptions: Vec::new(),
            discarded_subscriptions: Vec::new(),
            former_customers: former_customers(own, later)?,
        };
        for old in own.subscriptions()? {
            let new = later
                .subscription(old.name())?
                .filter(|it| it.salt == old.salt);
            found
                .subscriptions
                .extend(subscription_change(old, new, is_same_timeline));
        }
        for new in later.subscriptions()? {
            if own
                .subscription(new.name())?
                .is_none_or(|it| it.salt != new.salt)
            {
                found.discarded_subscriptions.push(new.name().to_string());
            }
        }
        Ok(found)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.entries.is_empty()
            && self.registers.is_empty()
            && self.subscriptions.is_empty()
            && self.former_customers.is_empty()
            && !self.requires_matching
    }

    /// Applies the restrictions and reports them. Returns those that the rules refused.
    pub(super) async fn apply(
        self,
        state: &StateStore,
        node: NodeId,
        report: &mut RestoredState,
    ) -> Result<Vec<String>> {
        let (view, mut commands) = (state.view().map_err(local)?, Vec::new());
        for (later, terms) in &self.entries {
            let own = view.entry(later.kind(), &later.id).map_err(local)?;
            let expected_version = own.as_ref().map_or(VersionNumber(0), |it| it.version);
            let terms = own.as_ref().and_then(|it| {
                Some(it.terms.narrowed(terms)).filter(|narrowed| *narrowed != it.terms)
            });
            let own = own.map(|it| it.entry);
            let entry = directory::narrowed(own.as_ref(), later);
            if own.as_ref() != Some(&entry) || terms.is_some() {
                let line = directory::describe(own.as_ref(), &entry);
                let change = Box::new(DirectoryChange {
                    entry,
                    expected_version,
                });
                commands.push(match terms {
                    Some(terms) => (line, Command::DirectoryWithTerms(change, Box::new(terms))),
                    None => (line, Command::Directory(change)),
                });
            }
        }
        drop(view);
        let mut refused = submit(state, node, commands, report).await?;
        for restriction in self.registers {
            let commands = restriction(&state.view().map_err(local)?).map_err(local)?;
            refused.extend(submit(state, node, commands, report).await?);
        }
        let mode = state
            .view()
            .map_err(local)?
            .matching_mode()
            .map_err(local)?;
        if self.requires_matching && mode != Some(MatchingMode::Required) {
            let settings = CardSettings {
                matching: Some(MatchingMode::Required),
                ..Default::default()
            };
            let commands = [(
                "biometric checks: required".to_owned(),
                Command::ConfigureCards(Box::new(settings)),
            )];
            refused.extend(submit(state, node, commands, report).await?);
        }
        for (change, effect) in self.subscriptions {
            let view = state.view().map_err(local)?;
            let (name, mut change) = match &change {
                Change::PutSubscription(it) => (it.name().clone(), change),
                Change::RemoveSubscription(name) => (name.clone(), change),
                _ => continue,
            };
            // An earlier history may have removed or paused it.
            let Some(current) = view.subscription(&name).map_err(local)? else {
                continue;
            };
            if let Change::PutSubscription(it) = &mut change {
                it.paused |= current.paused;
                it.held |= current.held;
            }
            change_feed(state, change).await?;
            report
                .carried_forward
                .push(format!("subscription {name}: {effect}"));
        }
        for change in self.former_customers {
            let (list, count) = (change.list.clone().unwrap_or_default(), change.remove.len());
            change_feed(state, Change::Customers(change)).await?;
            report
                .carried_forward
                .push(format!("customers {list}: {count} removed"));
        }
        for name in self.discarded_subscriptions {
            if !report.discarded_subscriptions.contains(&name) {
                report.discarded_subscriptions.push(name);
            }
        }
        Ok(refused)
    }
}

/// Applies commands and reports their lines. Returns those that the rules refused.
async fn submit(
    state: &StateStore,
    node: NodeId,
    commands: impl IntoIterator<Item = impl Into<Carried>>,
    report: &mut RestoredState,
) -> Result<Vec<String>> {
    let commands: Vec<Carried> = commands.into_iter().map(Into::into).collect();
    let mut refused = Vec::new();
    for batch in commands.chunks(BATCH) {
        let (time, index) = state
            .applied()
            .map_or((Timestamp(0), 0), |it| (it.time, it.position.index));
        let seal = |(at, carried)| envelope(carried, node, time, (index, at));
        let envelopes = batch
            .iter()
            .enumerate()
            .map(seal)
            .collect::<Result<Vec<_>>>()?;
        let records = vec![None; envelopes.len()];
        let results = apply(
            state,
            EntryKind::Commands {
                time,
                envelopes,
                records,
            },
        )
        .await?;
        for (Carried { line, .. }, outcome) in batch
            .iter()
            .zip(results.into_iter().flat_map(|it| it.outcomes))
        {
            match outcome.result {
                Ok(_) => report.carried_forward.push(line.clone()),
                Err(cause) => refused.push(format!("cannot carry forward \"{line}\": {cause}")),
            }
        }
    }
    Ok(refused)
}

/// The customers that `own` lists and `later` does not.
fn former_customers(
    own: &ReadView,
    later: &ReadView,
) -> std::result::Result<Vec<CustomerChange>, ViewFault> {
    let (mut changes, purposes) = (
        Vec::new(),
        directory::all(own, entries::EntryKind::Purpose)?,
    );
    for organisation in directory::all(own, entries::EntryKind::Organisation)? {
        for purpose in &purposes {
            let list = FeedName {
                organisation: organisation.entry.id.as_str().into(),
                id: purpose.entry.id.as_str().into(),
            };
            let mut remove = Vec::new();
            for person in own.customers(&list, banyan_domain::PersonId(0), usize::MAX)? {
                remove.extend(
                    later
                        .customer(&list, person)?
                        .is_none()
                        .then_some(person.get()),
                );
            }
            changes.extend((!remove.is_empty()).then(|| CustomerChange {
                list: Some(list),
                add: Vec::new(),
                remove,
            }));
        }
    }
    Ok(changes)
}

fn subscription_change(
    old: StoredSubscription,
    new: Option<StoredSubscription>,
    is_same_timeline: bool,
) -> Option<(Change, &'static str)> {
    let put = |it| Change::PutSubscription(Box::new(it));
    match new {
        None if is_same_timeline => {
            Some((Change::RemoveSubscription(old.name().clone()), "removed"))
        }
        Some(new) if new.secret_version > old.secret_version => {
            let effect = if new.paused {
                "paused, with the later secret"
            } else {
                "has the later secret"
            };
            let rotated = StoredSubscription {
                paused: old.paused || new.paused,
                held: old.held || new.held,
                old_secret_salt: new.old_secret_salt,
                old_secret_until_ms: new.old_secret_until_ms,
                secret_version: new.secret_version,
                secret_salt: new.secret_salt,
                key_check: new.key_check,
                ..old
            };
            Some((put(rotated), effect))
        }
        Some(new) if new.held && !old.held => {
            let held = StoredSubscription {
                paused: true,
                held: true,
                ..old
            };
            Some((put(held), "paused by the centre"))
        }
        new if !old.paused && new.as_ref().is_none_or(|it| it.paused) => Some((
            put(StoredSubscription {
                paused: true,
                ..old
            }),
            "paused",
        )),
        _ => None,
    }
}

/// Makes webhooks continue at the event `first`, which their subscribers were told to undo.
pub(super) async fn deliver_again(state: &StateStore, first: u64) -> Result<()> {
    let all = state
        .view()
        .map_err(local)?
        .subscriptions()
        .map_err(local)?;
    for old in all
        .into_iter()
        .filter(|it| it.topic().is_none() && it.delivered >= first)
    {
        // An existing subscription would keep its progress.
        change_feed(state, Change::RemoveSubscription(old.name().clone())).await?;
        let rewound = StoredSubscription {
            delivered: first - 1,
            ..old
        };
        change_feed(state, Change::PutSubscription(Box::new(rewound))).await?;
    }
    Ok(())
}

async fn change_feed(state: &StateStore, change: Change) -> Result<()> {
    let update = FeedUpdate {
        revision: state
            .view()
            .map_err(local)?
            .feed_revision()
            .map_err(local)?,
        change: Some(change),
        ..Default::default()
    };
    apply(state, EntryKind::Feed(update)).await.map(drop)
}

/// Drops the approvals of searches, because each may be used once and may have been used since.
pub(super) fn drop_approvals(state: &StateStore) -> Result<()> {
    let view = state.view().map_err(local)?;
    for officer in directory::all(&view, entries::EntryKind::Officer).map_err(local)? {
        state
            .set_approvals(officer.entry.id, Vec::new())
            .map_err(local)?;
    }
    Ok(())
}

/// Applies an entry that is in no log. Only a state that no other node has yet may get one.
pub(super) async fn apply(state: &StateStore, kind: EntryKind) -> Result<Vec<EntryResult>> {
    let mut position = state.applied().map(|it| it.position).unwrap_or_default();
    position.index += 1;
    state
        .apply(vec![StateEntry { position, kind }])
        .await
        .map_err(local)
}

fn envelope(
    carried: &Carried,
    node: NodeId,
    time: Timestamp,
    place: (u64, usize),
) -> Result<Envelope> {
    let command = carried.command.clone();
    let author = carried.author.as_ref().map_or(PRINCIPAL, Principal::as_str);
    let head = CommandHead {
        office: Office::new(PRINCIPAL).map_err(local)?,
        legal_basis: *command
            .name()
            .legal_bases()
            .first()
            .unwrap_or(&LegalBasis::Correction),
        document: SourceDocument {
            kind: DocumentKind::AuthorityDecision,
            number: Text::new(PRINCIPAL).map_err(local)?,
            issued: None,
        },
    };
    let mut unique = [0; 10];
    blake3::Hasher::new()
        .update(format!("{place:?}").as_bytes())
        .finalize_xof()
        .fill(&mut unique);
    Ok(Envelope {
        actor: Actor {
            principal: Principal::new(author).map_err(local)?,
            role: Role::Centre,
            admitted_by: node,
        },
        key: IdempotencyKey::new(time, unique),
        fingerprint: fingerprint(&command_to_wire(&head, &command)),
        salt: 0,
        head,
        command,
    })
}
