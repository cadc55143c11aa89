//! What an accepted command changes: records, households and other entries, not yet written.

use std::sync::Arc;

use super::work::Work;
use super::writes::Writes;
use crate::mistakes::rules::reversal;
use crate::person::rules::findings;
use crate::residence::rules::households::Households;
use crate::{
    Accepted, Counters, EventKind, MadeVersion, Mutation, PersonId, PersonVersion, Pin,
    ReformRecord, ShortStay, Units, ViewFault,
};

/// A new version of a record, and the one that it follows.
pub(crate) struct Staged {
    pub(crate) before: Option<PersonVersion>,
    pub(crate) after: PersonVersion,
    pub(crate) event: EventKind,
}

/// The effects of one command.
#[derive(Default)]
pub(crate) struct Change {
    /// The answer, unless that is the first of `records`.
    accepted: Option<Accepted>,
    /// Mutations to carry out before those of the records.
    first: Vec<Mutation>,
    /// At most one version of each record. The command is about the first.
    pub(crate) records: Vec<Staged>,
    pub(crate) households: Households,
    /// Mutations to carry out after those of the records.
    last: Vec<Mutation>,
    /// The number of new short stays.
    stays: u64,
    /// The event that this change takes back or gives another date.
    pub(crate) amends: Option<Box<reversal::Amends>>,
    /// The data of `records` holds entered values instead of derived ones.
    pub(crate) is_opened: bool,
    /// The counters after a command of several steps, whose complete mutations are in `first`.
    finished: Option<Box<Counters>>,
}

impl Change {
    /// `before` is the version that this one follows. `mutations` are what is done beside it.
    pub(crate) fn new(
        mutations: Vec<Mutation>,
        before: Option<&PersonVersion>,
        after: PersonVersion,
        event: EventKind,
    ) -> Self {
        let before = before.cloned();
        Self {
            first: mutations,
            records: vec![Staged {
                before,
                after,
                event,
            }],
            ..Self::default()
        }
    }

    /// A change that makes no version of a person's record.
    pub(crate) fn without_version(accepted: Accepted, mutations: Vec<Mutation>) -> Self {
        Self {
            accepted: Some(accepted),
            first: mutations,
            ..Self::default()
        }
    }

    /// The result of several changes, each of which is already finished.
    pub(crate) fn finished(
        accepted: Accepted,
        mutations: Vec<Mutation>,
        counters: Counters,
    ) -> Self {
        Self {
            finished: Some(Box::new(counters)),
            ..Self::without_version(accepted, mutations)
        }
    }

    /// A reform of the administrative units.
    pub(crate) fn of_units(record: ReformRecord, units: Units) -> Self {
        let accepted = Accepted::Reform(record.number);
        let (record, units) = (Box::new(record), Arc::new(units));
        Self::without_version(accepted, vec![Mutation::PutReform { record, units }])
    }

    /// An amended short stay, or the new stays of one notice, which have consecutive numbers.
    pub(crate) fn of_stays(stays: Vec<ShortStay>) -> Self {
        let others = stays.len().saturating_sub(1) as u32;
        let made = stays.first().map(|first| crate::MadeStay {
            others,
            ..first.made()
        });
        let put = |stay: ShortStay| Mutation::PutShortStay(Box::new(stay));
        Self {
            accepted: made.map(Accepted::Stay),
            stays: made.map_or(0, |made| made.stays().count() as u64),
            first: stays.into_iter().map(put).collect(),
            ..Self::default()
        }
    }

    /// Answers with this instead of the first record's version.
    pub(crate) fn answer_with(&mut self, accepted: Accepted) {
        self.accepted = Some(accepted);
    }

    /// What is done beside the versions, after them.
    pub(crate) fn then(&mut self, mutations: impl IntoIterator<Item = Mutation>) {
        self.last.extend(mutations);
    }

    /// The records of kin follow that of the person, as they were and as they are to be.
    pub(crate) fn kin(&mut self, others: Vec<(PersonVersion, PersonVersion)>) {
        self.records
            .extend(others.into_iter().map(|(before, after)| Staged {
                before: Some(before),
                after,
                event: EventKind::KinChanged,
            }));
    }

    /// Another person's record changes with it.
    pub(crate) fn also(&mut self, before: &PersonVersion, after: PersonVersion, event: EventKind) {
        let before = Some(before.clone());
        self.records.push(Staged {
            before,
            after,
            event,
        });
    }

    /// Whether this takes back an event of that command.
    pub(crate) fn reverts(&self, command: crate::CommandName) -> bool {
        self.amends
            .iter()
            .any(|it| it.date.is_none() && it.event.provenance.command == command)
    }

    /// Whether this only adds versions to existing records, and leaves their data and links alone.
    pub(crate) fn may_be_empty(&self) -> bool {
        let repeats = |Staged { before, after, .. }: &Staged| {
            before
                .as_ref()
                .is_some_and(|it| it.data == after.data && it.links == after.links)
        };
        self.accepted.is_none()
            && self.amends.is_none()
            && self.first.is_empty()
            && self.last.is_empty()
            && self.records.iter().all(repeats)
    }

    /// The PINs that this change binds, each with its holder.
    pub(crate) fn bound_pins(&self) -> impl Iterator<Item = (Pin, PersonId)> {
        self.first
            .iter()
            .chain(&self.last)
            .filter_map(|mutation| match mutation {
                Mutation::BindPin { pin, person } => Some((*pin, *person)),
                _ => None,
            })
    }

    /// Returns the answer and all mutations.
    pub(crate) fn finish(
        mut self,
        work: &Work<'_>,
        counters: &mut Counters,
    ) -> Result<(Accepted, Vec<Mutation>), ViewFault> {
        if let (Some(after), Some(accepted)) = (&self.finished, &self.accepted) {
            *counters = **after;
            return Ok((accepted.clone(), self.first));
        }
        reversal::exactness::check(work, &mut self)?;
        reversal::mark(work, &mut self)?;
        let mut writes = Writes::default();
        writes.mutations = self.first;
        let mut accepted = self.accepted;
        let made_by = self
            .records
            .first()
            .map(|it| (it.after.person, it.after.version));
        let mut limits = work.limit_findings();
        for Staged {
            before,
            mut after,
            event,
        } in self.records
        {
            // Only the first record gets these.
            let limits = std::mem::take(&mut limits);
            after.findings = findings::of(work, before.as_ref(), &after, event, limits);
            accepted.get_or_insert_with(|| {
                Accepted::Version(MadeVersion {
                    person: after.person,
                    pin: after.pin,
                    version: after.version,
                    findings: findings::told_to(&work.envelope.command, &after),
                })
            });
            writes.put(work.features, before, after, event);
        }
        if let Some(made_by) = made_by {
            writes.households(self.households, made_by);
        }
        writes.mutations.extend(self.last);
        counters.next_stay += self.stays;
        let accepted = accepted.ok_or_else(|| ViewFault::Unreadable("a change is empty".into()))?;
        Ok((accepted, writes.finish(work, counters)?))
    }
}
