//! When all faults are over: everything converges, what was acknowledged is there, and the state agrees with itself.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use banyan_domain::cards::{CardStep, CardView as _};
use banyan_domain::indexes::document_key;
use banyan_domain::{
    Accepted, CalendarDate, Command, Envelope, IdempotencyKey, Link, MadeStay, NodeId,
    PersonVersion, Position, Residence, RevertStep, ShortStay, TemporaryStay, View, ViewFault,
    VoidStep,
};
use banyan_storage::{Invariant as Stored, Violation};
use openraft_rt::AsyncRuntime as _;

use super::{
    clients::{Acknowledged, applications},
    disk::Image,
    invariants::Invariant,
    nation::Nation,
    node::Node,
    observer::Observer,
    runtime::{Simulated, now},
};

/// Waits until all members stand at one position and have purged their logs as far as they should; false when the time is over.
pub async fn converged(nation: &Nation, within: Duration) -> bool {
    let until = now() + within;
    loop {
        if let Some((_, registry)) = nation.leader() {
            let status = registry.status();
            let members: Vec<Option<Arc<Node>>> = status
                .members
                .keys()
                .map(|id| nation.node(id.get()))
                .collect();
            let last = status.last_log_index;
            let there = |node: &Option<Arc<Node>>| {
                node.as_ref().is_some_and(|node| {
                    Some(node.machine.state().index()) == last && log_is_short(node)
                })
            };
            let votes = |id: &NodeId| status.members.get(id).is_some_and(|member| member.votes);
            let settled = !status.joint() && votes(&status.node);
            if settled && last.is_some() && members.iter().all(there) {
                return true;
            }
        }
        if now() > until {
            let what = format!("after {within:?} {}", stands(nation));
            nation.observer().violated(Invariant::Convergence, what);
            return false;
        }
        Simulated::sleep(Duration::from_millis(100)).await;
    }
}

/// Moves leadership to another voter and back, so that a node leads again after a transfer of its
/// own. The faults seldom leave such a leader at the end of a run.
pub(super) async fn transfer_and_back(nation: &Nation, within: Duration) {
    let mut former = None;
    for _ in 0..2 {
        let Some((_, registry)) = nation.led(within).await else {
            return;
        };
        let status = registry.status();
        let Some(to) = former.or_else(|| registry.successor(&status)) else {
            return;
        };
        former = Some(status.node);
        // After a failure the current leader must serve all the same.
        let _ = registry.transfer_leader(to, within).await;
        Simulated::sleep(Duration::from_millis(200)).await;
    }
}

/// Whether a node has no more log than its policy keeps when no member lacks any: that much behind the newest snapshot, and what does not make a purge or
/// a snapshot yet.
fn log_is_short(node: &Node) -> bool {
    let policy = node.settings().log_policy;
    let entries_max = policy.keep_entries + policy.snapshot_entries + policy.snapshot_entries / 4;
    let (last, purged) = node.machine.log(|log| (log.last(), log.purged()));
    last.unwrap_or(0) - purged.unwrap_or(0) <= entries_max + 1
}

/// Where every node stands, for a report.
pub(super) fn stands(nation: &Nation) -> String {
    let stands: Vec<String> = nation
        .living()
        .iter()
        .map(|node| {
            let says = node.registry().map(|registry| {
                let status = registry.status();
                let voters = status.members.iter().filter(|(_, member)| member.votes);
                let voters: Vec<u64> = voters.map(|(id, _)| id.get()).collect();
                format!(
                    "{} of term {}, voters {voters:?}, clock {:?}",
                    status.role.name(),
                    status.term,
                    registry.clock_verdict()
                )
            });
            let (id, index) = (node.id(), node.machine.state().index());
            let purged = node.machine.log(|log| log.purged());
            format!(
                "node {id} at {index}, purged through {purged:?}: {}",
                says.unwrap_or_default()
            )
        })
        .collect();
    let leader = nation.leader().map(|(node, registry)| {
        let status = registry.status();
        let members: Vec<(u64, bool, Option<u64>)> = status
            .members
            .iter()
            .map(|(id, member)| (id.get(), member.votes, member.matched))
            .collect();
        (node.id(), status.last_log_index, status.joint(), members)
    });
    format!("leader {leader:?}, {}", stands.join("; "))
}

/// Holds the states of all members against what was acknowledged and against themselves.
pub fn check(nation: &Nation, acknowledged: &[Acknowledged]) {
    let observer = nation.observer();
    // All members stand at one position; whoever is further is one that was removed, or just added.
    let furthest = nation.living().into_iter();
    let Some(leader) = furthest.max_by_key(|node| node.machine.state().index()) else {
        observer.violated(Invariant::Convergence, "no node is left".to_owned());
        return;
    };
    let image = leader.machine.state();
    for node in nation.living() {
        let other = node.machine.state();
        let differs = other.hash() != image.hash() || other.facts() != image.facts();
        if other.index() == image.index() && differs {
            let what = format!(
                "nodes {} and {} at {}",
                leader.id(),
                node.id(),
                image.index()
            );
            observer.violated(Invariant::EqualPositionEqualDigest, what);
        }
    }
    if !image
        .facts()
        .is_none_or(|it| super::facts::keep_revocations(&it))
    {
        let what = "a revocation was lost or repeated".to_owned();
        observer.violated(Invariant::AcknowledgedIsKept, what);
    }
    if let Err(fault) = check_kept(observer, &image, acknowledged) {
        observer.violated(Invariant::AcknowledgedIsKept, fault.to_string());
    }
    if let Err(fault) = check_itself(observer, &image) {
        observer.violated(Invariant::IndexesAgree, fault.to_string());
    }
}

/// Whether exactly the guests without a PIN are stored as having no record.
fn has_visitors(view: &impl View, command: &Command, made: &MadeStay) -> Result<bool, ViewFault> {
    let Command::NotifyStay(told) = command else {
        return Ok(true);
    };
    for (guest, stay) in told.guests.iter().zip(made.stays()) {
        if view.short_stay(ShortStay::NO_RECORD, stay)?.is_some() != guest.pin().is_none() {
            return Ok(false);
        }
    }
    Ok(true)
}

fn check_kept(
    observer: &Observer,
    image: &Image,
    acknowledged: &[Acknowledged],
) -> Result<(), ViewFault> {
    let view = image.view();
    let audited: BTreeSet<(Position, IdempotencyKey)> = view
        .audit_from(0, 0, usize::MAX)?
        .into_iter()
        .map(|audit| (audit.position, audit.key))
        .collect();
    for Acknowledged { envelope, outcome } in acknowledged {
        let key = banyan_domain::dated_key(&view, &envelope.actor.principal, envelope.key)?;
        let key = &key.unwrap_or(envelope.key);
        if !audited.contains(&(outcome.position, *key)) {
            let what = format!(
                "no audit record tells of the request at {}",
                outcome.position
            );
            observer.violated(Invariant::AcknowledgedIsKept, what);
        }
        if !applications::is_kept(&view, envelope, outcome)? {
            let what = format!("no application has the step at {}", outcome.position);
            observer.violated(Invariant::AcknowledgedIsKept, what);
        }
        let accepted = match &outcome.result {
            Ok(Accepted::Version(made)) => made,
            Ok(Accepted::Stay(made)) => {
                let kept = view.short_stay(made.person, made.stay)?;
                let kept = kept.is_some_and(|kept| match &envelope.command {
                    // Nobody changes one here.
                    Command::NotifyStay(told) => {
                        kept.place == told.place && kept.until == told.until && !kept.late
                    }
                    _ => kept.version >= made.version,
                });
                if !kept || !has_visitors(&view, &envelope.command, made)? {
                    let what = format!("short stay {} is not there, or another one", made.stay);
                    observer.violated(Invariant::AcknowledgedIsKept, what);
                }
                continue;
            }
            Ok(Accepted::Reform(number)) => {
                let reforms = view.units()?.reforms().len();
                if reforms < number.0 as usize {
                    let what = format!("reform {} is not there", number.0);
                    observer.violated(Invariant::AcknowledgedIsKept, what);
                }
                continue;
            }
            Ok(Accepted::Card(made)) => {
                let event = view.card_event(made.card, made.version)?;
                let card = view.referenced_card(made.card)?;
                let step = match &envelope.command {
                    Command::Card(command) => Some(&command.step),
                    _ => None,
                };
                // A passed biometric check changes the file without a history entry.
                let kept = match step {
                    Some(CardStep::RecordScreening(it)) if it.findings.is_empty() => {
                        // A later merge or parting has the file screened again.
                        let holder = view.version(card.person)?;
                        let mut links = holder.iter().flat_map(|it| &it.links);
                        card.checks.screened
                            || links.any(|it| {
                                it.tie.is_of_records()
                                    && it.tie != banyan_domain::RelationshipRole::MayBeSame
                            })
                    }
                    Some(CardStep::RecordHolderCheck(it)) if it.findings.is_empty() => {
                        card.checks.holder_until.is_some() || card.version > made.version
                    }
                    _ => event.provenance.position == outcome.position,
                };
                if !kept || event.state != made.state {
                    let what = format!(
                        "version {} of card file {} differs",
                        made.version, made.card
                    );
                    observer.violated(Invariant::AcknowledgedIsKept, what);
                }
                continue;
            }
            Ok(Accepted::Recorded(_, version))
                if matches!(
                    envelope.command,
                    Command::SaveDraft(_) | Command::ReservePin(_) | Command::Attachment(_)
                ) =>
            {
                if !super::clients::drafts::is_kept(
                    &view,
                    &envelope.command,
                    *version,
                    outcome.position,
                )? {
                    observer.violated(
                        Invariant::AcknowledgedIsKept,
                        format!("the draft or scan saved at {} differs", outcome.position),
                    );
                }
                continue;
            }
            Ok(Accepted::Recorded(_, number)) if envelope.command.name().is_of_residence() => {
                if !super::clients::moves::is_kept(
                    &view,
                    &envelope.command,
                    *number,
                    outcome.position,
                )? {
                    let what = format!("move request {number} differs");
                    observer.violated(Invariant::AcknowledgedIsKept, what);
                }
                continue;
            }
            // Applications are checked above, and the client uses a search approval twice.
            Ok(Accepted::Recorded(..))
                if matches!(
                    envelope.command,
                    Command::Approval(_) | Command::Application(_)
                ) =>
            {
                continue;
            }
            Ok(Accepted::Recorded(person, number)) => {
                // A resolved request may be stored under a record that was merged meanwhile.
                let resolves =
                    envelope.command.name() == banyan_domain::CommandName::ResolveCorrection;
                if !resolves && super::clients::directory::latest(&view, *person)? < *number {
                    let what = format!("directory change {number} is missing");
                    observer.violated(Invariant::AcknowledgedIsKept, what);
                }
                continue;
            }
            Ok(Accepted::CardSettings) | Err(_) => continue,
        };
        let version = view.version_at(accepted.person, accepted.version)?;
        let kept = version.as_ref().is_some_and(|version| {
            version.key == *key
                && version.provenance.position == outcome.position
                && version.pin == accepted.pin
        });
        let leads = match &accepted.pin {
            Some(pin) => view.get_by_pin(pin)?,
            None => view.version(accepted.person)?,
        };
        if kept
            && let Some(field) = version
                .as_ref()
                .and_then(|version| altered(version, envelope))
        {
            let what = format!(
                "what was acknowledged at {} has another {field}",
                outcome.position
            );
            observer.violated(Invariant::AcknowledgedIsKept, what);
        }
        if let Command::RegisterBirth(_) = envelope.command
            && let Some(first) = &version
            && let level = view.features()?.index_level(first.person)
            && view.person_by_form(&document_key(first, view.units()?, level))?
                != Some(accepted.person)
        {
            let what = format!("the document of {} leads elsewhere", outcome.position);
            observer.violated(Invariant::IndexesAgree, what);
        }
        let registered = view.version(accepted.person)?;
        // The numbers of a record that was merged into another one lead there.
        let merged = registered.and_then(|record| record.merged_into());
        let person = merged.unwrap_or(accepted.person);
        let leads = leads.map(|version| version.person);
        if !kept || leads != Some(person) && leads != Some(accepted.person) {
            let what = format!(
                "what was acknowledged at {} is {}",
                outcome.position,
                if version.is_some() {
                    "another's"
                } else {
                    "not there"
                }
            );
            observer.violated(Invariant::AcknowledgedIsKept, what);
        }
    }
    Ok(())
}

/// What of a version is not as it was asked for; what it says, and not under which name it is stored.
fn altered(version: &PersonVersion, envelope: &Envelope) -> Option<&'static str> {
    let data = &version.data;
    let same = |field, same: bool| (!same).then_some(field);
    let decided = CalendarDate::in_viet_nam(version.provenance.time);
    // What takes something back, or comes after the death of one of a couple, counts from another day on, and never from an earlier one.
    if version.version.get() > 1 && version.since < envelope.command.since(decided) {
        return Some("day");
    }
    match &envelope.command {
        Command::RegisterBirth(birth) | Command::BirthWithPin(birth, _) => {
            same("name", data.name == birth.name)
                .or(same("sex", data.sex == birth.sex))
                .or(same(
                    "place of birth",
                    data.birth_registration_place == birth.birth_registration_place,
                ))
                .or(same("ethnicity", data.ethnicity == birth.ethnicity))
                .or(same("father", data.father == birth.father))
                .or(same("mother", data.mother == birth.mother))
        }
        // The offices account for these.
        Command::Queued(_) => None,
        // No simulated client updates from a list.
        Command::OfUpdate(..) => None,
        Command::CorrectPerson(correction) => same(
            "record",
            *version.late_change.as_ref().unwrap_or(data) == correction.data,
        ),
        Command::RecordDeath(record) => {
            same("death", version.death.as_ref() == Some(&record.death))
        }
        // Nobody is declared missing here, so that whoever did not die lives.
        Command::AnnulDeath(_) => same("death", version.death.is_none()),
        Command::LinkPersons(link) => {
            let tie = link.bond.tie();
            let mut links = version.links.iter().rev();
            let linked = links.any(|one| one.tie == tie && one.pin == Some(link.other));
            same("link", linked)
        }
        Command::EndLink(end) => {
            let ended = |one: &Link| one.pin == Some(end.other) && one.ended.is_some();
            same("end of a link", version.links.iter().any(ended))
        }
        Command::ReestablishPin(command) => same("number", version.pin != Some(command.pin)),
        Command::AllotPin(_) => same("number", version.pin.is_some()),
        Command::RegisterPerson(register) | Command::ImportPerson(register, _) => {
            same("record", *data == register.data)
        }
        Command::VoidRecord(record) => same(
            "life status",
            version.is_voided() == (record.step == VoidStep::Confirm),
        ),
        Command::CorrectDocument(it) => same(
            "corrected document",
            version.revision.corrects_document == Some(it.event),
        ),
        Command::RevertEvent(it) => {
            let (asked, revision) = (Some((it.event, it.date)), version.revision);
            let [done, open] = [revision.amends, revision.request.map(|it| it.0)]
                .map(|it| it.map(|it| (it.event, it.date)));
            same(
                "amendment",
                match it.step {
                    RevertStep::Revert => done == asked,
                    RevertStep::Request => open == asked,
                    _ => open.is_none(),
                },
            )
        }
        Command::NameForeigner(it) => {
            let named = [&data.spouse, &data.father, &data.mother];
            same(
                "foreigner",
                named.into_iter().flatten().any(|one| *one == it.foreigner),
            )
        }
        Command::EndNamedMarriage(_) => same("spouse", data.spouse.is_none()),
        Command::RecordUnidentifiedDeath(_) => same("death", version.death.is_some()),
        Command::RegisterHousehold(command) => {
            let place = command.place.as_ref();
            let there = place.is_none_or(|place| data.permanent_residence == *place);
            same("residence", there && is_registered(version))
        }
        Command::JoinHousehold(_) => same("residence", is_registered(version)),
        Command::EndResidence(_) => same("residence", !is_registered(version)),
        Command::RegisterStay(command) => {
            let stay = match command.absence {
                Some(_) => &data.temporary_absence,
                None => &data.temporary_residence,
            };
            let term = stay.as_ref().and_then(|it| it.on(command.from));
            let has_host = command.host.is_none()
                || term.and_then(TemporaryStay::host) == command.host.as_ref();
            same(
                "stay",
                has_host && term.and_then(TemporaryStay::until) == Some(command.until),
            )
        }
        Command::EndStay(command) => same(
            "stay",
            match command.absence {
                true => data.temporary_absence.is_none(),
                // Other terms may remain.
                false => data.stay_terms().all(|term| match command.from {
                    Some(from) => term.from() != Some(from),
                    None => version
                        .since
                        .is_some_and(|day| term.is_over(day) || term.from() > Some(day)),
                }),
            },
        ),
        Command::Duplicate(two) => {
            let tied = |link: &Link| {
                link.tie.is_of_records()
                    && (link.recorded == version.version
                        || link
                            .ended
                            .as_ref()
                            .is_some_and(|end| end.recorded == version.version))
            };
            same(
                "other record",
                version.links.iter().any(tied) && Some(two.pin) == version.pin,
            )
        }
        Command::NameOfficer(name) => same("officer", version.officer == name.principal),
        // Of these there is no version.
        Command::Card(_)
        | Command::SaveDraft(_)
        | Command::Attachment(_)
        | Command::Application(_)
        | Command::Approval(_)
        | Command::ReservePin(_)
        | Command::ConfigureCards(_)
        | Command::Directory(_)
        | Command::DirectoryWithTerms(..)
        | Command::RequestMove(_)
        | Command::AnswerMove(_)
        | Command::CorrectionRequest(_)
        | Command::ParentBar(_)
        | Command::ReformUnits(_)
        | Command::WithdrawReform(_)
        | Command::NotifyStay(_)
        | Command::AmendStay(_) => None,
    }
}

fn is_registered(version: &PersonVersion) -> bool {
    matches!(version.residence, Some(Residence::Registered { .. }))
}

/// Holds the state against itself, as `banyan verify` does at a node.
fn check_itself(observer: &Observer, image: &Image) -> Result<(), ViewFault> {
    for what in applications::breaches(&image.view())? {
        observer.violated(Invariant::ApprovalRegistersOnce, what);
    }
    let examined = image.view().examine(1, |_| true)?;
    for Violation {
        promise,
        person,
        what,
    } in examined.breaches
    {
        let invariant = match promise {
            Stored::HistoryIsGapless | Stored::EventsAreWhole => Invariant::HistoryGapless,
            Stored::LinksAreTwoSided
            | Stored::LinksEndWithLife
            | Stored::FormLinksAreStated
            | Stored::VoidRecordsHaveNoLinks
            | Stored::FamiliesAreDerived => Invariant::LinksTwoSided,
            Stored::OneValidCard => Invariant::OneValidCard,
            _ => Invariant::IndexesAgree,
        };
        let what = format!("{}: person {person:?}: {what}", promise.words());
        observer.violated(invariant, what);
    }
    Ok(())
}
