//! Carries the restrictions of a discarded history into the kept one. They are applied as ordinary
//! commands of the principal `restore`, so they appear in histories and in the audit. A deletion
//! keeps its author.

mod customers;
mod directory;
mod revocations;
mod subscriptions;

use banyan_consensus::{Clock as _, SystemClock};
use banyan_domain::cards::{CardKey, CardSettings, CardView as _, MatchingMode};
use banyan_domain::engine::Feature;
use banyan_domain::registers::{Carried, Restriction, restrictions};
use banyan_domain::sharing::directory::{
    Details, DirectoryChange, DirectoryView as _, Entry, EntryKind, Terms,
};
use banyan_domain::{
    Actor, Command, CommandHead, DocumentKind, Envelope, IdempotencyKey, LegalBasis, NodeId,
    Office, PersonId, Principal, Role, SourceDocument, Text, Timestamp, Verdict, VersionNumber,
    View as _, ViewFault,
};
use banyan_storage::ReadView;
use banyan_wire::backup::RestoredState;
use banyan_wire::command::{command_to_wire, envelope_to_wire, fingerprint};
use banyan_wire::internal_v1::{CommandBatch, log_payload::Kind};
use banyan_wire::record::feed::{Change, CustomerChange, FeedUpdate, StoredSubscription};
use banyan_wire::v1::Revocations;

use self::subscriptions::Difference;
use super::Relation;
use super::ledger::Ledger;
use super::parting::Parting;
use crate::error::{BackupError, Result, local};

const PRINCIPAL: &str = banyan_domain::sharing::drafts::RESTORE_PRINCIPAL;
const BATCH: usize = 256;
/// In a running cluster, another change to the feed can come first.
const FEED_TRIES: usize = 10;

/// What one discarded history has restricted since it parted from the kept one.
pub(super) struct Restrictions {
    /// Its final entries: purposes, then organisations, then officers.
    entries: Vec<(Entry, Terms)>,
    registers: Vec<Restriction>,
    requires_matching: bool,
    /// Its retention period for images, if that is shorter.
    retention_days: Option<u32>,
    subscriptions: Vec<Difference>,
    former_customers: Vec<CustomerChange>,
    revoked: Revocations,
}

impl Restrictions {
    pub(super) fn find(
        own: &ReadView,
        later: &ReadView,
        parting: &Parting,
        relation: Relation,
    ) -> std::result::Result<Self, ViewFault> {
        let since = parting.carried_since(later)?;
        let is_continuation = relation == Relation::Continuation && !parting.own_goes_on;
        let [ours, theirs] = [own, later].map(|it| it.card_number(&CardKey::ImageRetention));
        let (ours, theirs) = (ours?, theirs?);
        let is_shorter = theirs > 0 && (ours == 0 || theirs < ours);
        let is_required =
            |view: &ReadView| Ok(view.matching_mode()? == Some(MatchingMode::Required));
        let mut found = Self {
            entries: directory::restricted(own, later, since)?,
            registers: restrictions(own, later, since)?,
            requires_matching: is_required(later)? && !is_required(own)?,
            retention_days: (is_shorter && Feature::ImageRetention.is_on(own.features()?))
                .then_some(theirs as u32),
            subscriptions: Vec::new(),
            former_customers: customers::former(own, later, parting)?,
            revoked: revocations::of(later)?.without(&revocations::of(own)?),
        };
        for kept in own.subscriptions()? {
            found.subscriptions.push(Difference {
                later: later
                    .subscription(kept.name())?
                    .filter(|it| it.salt == kept.salt),
                kept,
                is_continuation,
                own_goes_on: parting.own_goes_on || relation == Relation::Rival,
            });
        }
        Ok(found)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.entries.is_empty()
            && self.registers.is_empty()
            && self
                .subscriptions
                .iter()
                .all(|it| it.change(&it.kept).is_none())
            && self.former_customers.is_empty()
            && self.revoked.is_empty()
            && !self.requires_matching
            && self.retention_days.is_none()
    }

    /// Applies the restrictions and reports them. Returns those that the rules refused.
    pub(super) async fn apply(
        self,
        ledger: &mut Ledger<'_>,
        report: &mut RestoredState,
    ) -> Result<Vec<String>> {
        let (view, mut commands) = (ledger.view()?, Vec::new());
        for (later, terms) in &self.entries {
            let own = view.entry(later.kind(), &later.id).map_err(local)?;
            let expected_version = own.as_ref().map_or(VersionNumber(0), |it| it.version);
            let features = view.features().map_err(local)?;
            let mut terms = terms.clone();
            if !Feature::ListingsEnd.is_on(features) {
                (terms.listing_days, terms.citizens_may_end) = (None, false);
            }
            if !Feature::PurposeStaleness.is_on(features) {
                terms.max_staleness_seconds = None;
            }
            terms.files_applications &= Feature::Applications.is_on(features);
            let before = own.as_ref().map(|it| it.terms.clone()).unwrap_or_default();
            let own = own.map(|it| it.entry);
            let mut entry = directory::narrowed(own.as_ref(), later);
            if !Feature::Consent.is_on(features) {
                directory::suspend_instead_of_consent(&mut entry, own.as_ref());
            }
            let terms = directory::narrowed_terms(&entry, before, terms);
            if own.as_ref() != Some(&entry) || terms.is_some() {
                let line = directory::describe(own.as_ref(), &entry);
                let change = Box::new(DirectoryChange {
                    entry,
                    expected_version,
                    reason: None,
                });
                commands.push(match terms {
                    Some(terms) => (line, Command::DirectoryWithTerms(change, Box::new(terms))),
                    None => (line, Command::Directory(change)),
                });
            }
        }
        drop(view);
        let commands = commands.into_iter().map(Carried::from).collect();
        let mut refused = submit(ledger, commands, report).await?;
        refused.extend(revocations::carry(&self.revoked, ledger, report).await?);
        for restriction in self.registers {
            let commands = restriction(&ledger.view()?).map_err(local)?;
            refused.extend(submit(ledger, commands, report).await?);
        }
        let mode = ledger.view()?.matching_mode().map_err(local)?;
        let mut commands = Vec::new();
        let mut configure = |line: String, settings| {
            commands.push((line, Command::ConfigureCards(Box::new(settings))).into());
        };
        if self.requires_matching && mode != Some(MatchingMode::Required) {
            let settings = CardSettings {
                matching: Some(MatchingMode::Required),
                ..Default::default()
            };
            configure("biometric checks: required".into(), settings);
        }
        if let Some(days) = self.retention_days {
            let settings = CardSettings {
                image_retention_days: Some(days),
                ..Default::default()
            };
            configure(format!("retention of images: {days} days"), settings);
        }
        refused.extend(submit(ledger, commands, report).await?);
        for difference in self.subscriptions {
            let name = difference.kept.name();
            let current = ledger.view()?.subscription(name).map_err(local)?;
            if let Some((change, effect)) = current.and_then(|it| difference.change(&it)) {
                change_feed(ledger, change).await?;
                let line = format!("subscription {name}: {effect}");
                push_once(&mut report.carried_forward, line);
            }
        }
        for change in self.former_customers {
            let count = change.remove.len() + change.expire.len() + change.refuse.len();
            let list = change.list.clone().unwrap_or_default();
            let line = match count {
                0 => format!("customers {list}: withdrawals still bar paper consents"),
                _ => format!("customers {list}: {count} removed"),
            };
            let change = CustomerChange {
                time_ms: ledger.time().get(),
                ..change
            };
            change_feed(ledger, Change::Customers(change)).await?;
            push_once(&mut report.carried_forward, line);
        }
        Ok(refused)
    }
}

/// Applies commands and reports their lines. Returns those that the rules refused.
async fn submit(
    ledger: &mut Ledger<'_>,
    commands: Vec<Carried>,
    report: &mut RestoredState,
) -> Result<Vec<String>> {
    let mut refused = Vec::new();
    for batch in commands.chunks(BATCH) {
        let (time, index) = (ledger.time(), ledger.position().index);
        let seal = |(at, carried)| envelope(carried, ledger.node, time, (index, at));
        let envelopes = batch.iter().enumerate().map(seal);
        let envelopes = envelopes.collect::<Result<Vec<_>>>()?;
        let entry = CommandBatch {
            leader_time_ms: time.get(),
            commands: envelopes.iter().map(envelope_to_wire).collect(),
        };
        ledger.write(Kind::Batch(entry)).await?;
        let view = ledger.view()?;
        for (Carried { line, .. }, it) in batch.iter().zip(&envelopes) {
            let stored = view.outcome(&it.actor.principal, &it.key).map_err(local)?;
            let cause = match stored.map(|it| it.verdict) {
                Some(Verdict::Rejected { rejection, .. }) => rejection.to_string(),
                None => "it was refused".into(),
                Some(_) => {
                    report.carried_forward.push(line.clone());
                    continue;
                }
            };
            refused.push(format!("cannot carry forward \"{line}\": {cause}"));
        }
    }
    Ok(refused)
}

/// Reports the changes to the feed that only `later` has and that are not carried, because they
/// are not restrictions. They are not commands either, so the count of discarded writes omits them.
pub(super) fn report_feed_losses(
    own: &ReadView,
    later: &ReadView,
    report: &mut RestoredState,
) -> std::result::Result<(), ViewFault> {
    for name in customers::incomplete_lists(own, later)? {
        push_once(&mut report.incomplete_customer_lists, name);
    }
    for new in later.subscriptions()? {
        if own
            .subscription(new.name())?
            .is_none_or(|it| it.salt != new.salt)
        {
            push_once(&mut report.discarded_subscriptions, new.name().to_string());
        }
    }
    Ok(())
}

/// Reports the subscriptions of the replaced registry that the new history has interrupted.
pub(super) fn report_lost_resumptions(
    view: &ReadView,
    replaced: &[StoredSubscription],
    report: &mut RestoredState,
) -> std::result::Result<(), ViewFault> {
    for before in replaced {
        let current = view.subscription(before.name())?;
        let line = current.and_then(|it| subscriptions::lost_resumption(&it, before));
        report.unknown.extend(line);
    }
    Ok(())
}

/// Reports the purposes under which a withdrawal that no source has would be undone.
pub(super) fn report_unknown_withdrawals(
    view: &ReadView,
    report: &mut RestoredState,
) -> std::result::Result<(), ViewFault> {
    for version in directory::all(view, EntryKind::Purpose)? {
        if matches!(&version.entry.details, Details::Purpose(purpose) if purpose.needs_consent()) {
            report.unknown.push(format!(
                "whether citizens have withdrawn consents to {} in writes that no source has; those consents are live again",
                version.entry.id.as_str()
            ));
        }
    }
    Ok(())
}

fn push_once(lines: &mut Vec<String>, line: String) {
    if !lines.contains(&line) {
        lines.push(line);
    }
}

async fn change_feed(ledger: &mut Ledger<'_>, change: Change) -> Result<()> {
    for _ in 0..FEED_TRIES {
        let update = FeedUpdate {
            revision: ledger.view()?.feed_revision().map_err(local)?,
            change: Some(change.clone()),
            ..Default::default()
        };
        ledger.write(Kind::Feed(update)).await?;
        if is_applied(&ledger.view()?, &change).map_err(local)? {
            return Ok(());
        }
    }
    let cause = "the subscriptions keep changing; try again";
    Err(BackupError::Unavailable(cause.into()))
}

fn is_applied(view: &ReadView, change: &Change) -> std::result::Result<bool, ViewFault> {
    Ok(match change {
        Change::PutSubscription(new) => {
            let stored = view.subscription(new.name())?;
            stored.is_none_or(|it| it.has_settings_of(new))
        }
        Change::RemoveSubscription(name) => view.subscription(name)?.is_none(),
        Change::Customers(change) => {
            let list = change.list.clone().unwrap_or_default();
            let listing = |it: &u64| view.listing(&list, PersonId(*it));
            let mut ended = change.remove.iter().chain(&change.expire).map(listing);
            let mut refused = change.refuse.iter().map(listing);
            ended.all(|it| it.is_ok_and(|it| it.is_none_or(|it| !it.is_in_force())))
                && refused.all(|it| it.is_ok_and(|it| it.is_some_and(|it| it.refused)))
                && change.withdrawn_pins.iter().all(|pin| {
                    view.is_pin_withdrawn(&list, pin)
                        .is_ok_and(|is_withdrawn| is_withdrawn)
                })
        }
        _ => true,
    })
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
        approval: None,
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
        .update(format!("{place:?} {}", SystemClock.now().get()).as_bytes())
        .finalize_xof()
        .fill(&mut unique);
    Ok(Envelope {
        actor: Actor {
            principal: Principal::new(author).map_err(local)?,
            role: Role::Centre,
            admitted_by: node,
            authentication: None,
        },
        key: IdempotencyKey::new(time, unique),
        fingerprint: fingerprint(&command_to_wire(&head, &command)),
        salt: 0,
        head,
        command,
    })
}

#[cfg(test)]
mod tests {
    use banyan_domain::{FeatureLevel, Position};
    use banyan_storage::{
        EntryKind, FirstStart, Identity, LogRecord, StateEntry, StoreOptions, Stores, TimeChange,
        UpgradeStep,
    };

    use super::*;

    #[test]
    fn commands_after_a_rewind_are_searched_for_restrictions() {
        #[expect(clippy::disallowed_methods, reason = "a test")]
        let directory = tempfile::tempdir().unwrap();
        let identity = Identity {
            cluster: "test".to_owned(),
            node: 1,
        };
        let options = StoreOptions::default();
        let stores =
            Stores::open(directory.path(), &identity, FirstStart::Permitted, &options).unwrap();
        let apply = |index, kind| {
            let record = LogRecord {
                index,
                term: 1,
                bytes: vec![0].into(),
            };
            let (sender, synced) = std::sync::mpsc::channel();
            stores
                .log
                .append(vec![record], Box::new(move |it| drop(sender.send(it))))
                .unwrap();
            synced.recv().unwrap().unwrap();
            let position = Position { term: 1, index };
            stores
                .state
                .apply(vec![StateEntry { position, kind }])
                .wait()
                .unwrap();
            stores.state.view().unwrap()
        };
        let carried = Carried {
            line: String::new(),
            command: Command::ConfigureCards(Box::default()),
            author: None,
        };
        let command = |time| EntryKind::Commands {
            time,
            envelopes: vec![envelope(&carried, NodeId(1), time, (0, 0)).unwrap()],
            records: Vec::new(),
        };
        let [right, wrong] = [0, 5].map(|day| Timestamp(1_800_000_000_000 + day * 86_400_000));

        apply(
            1,
            EntryKind::Upgrade(UpgradeStep {
                target: FeatureLevel::LATEST,
                records: 100,
            }),
        );
        let own = apply(2, command(wrong));
        let since = |later| Parting::of(&own, &later)?.carried_since(&later);
        let rewind = TimeChange {
            time: right,
            incarnation: 1,
            rewind: own.plan_rewind(right).ok(),
        };
        assert_eq!(since(apply(3, EntryKind::Time(rewind))), Ok(wrong));
        assert_eq!(since(apply(4, command(right))), Ok(right));
    }
}
