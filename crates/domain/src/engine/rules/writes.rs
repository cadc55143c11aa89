//! Turns new versions into mutations, with the indexes, counts and events that follow from them.

use banyan_seeded_bugs::{SeededBug, planted};

use super::work::Work;
use crate::engine::gates::Feature;
use crate::indexes::rules::Indexer;
use crate::registers::rules as registers;
use crate::residence::rules::households::Households;
use crate::statistics::Census;
use crate::statistics::rules::Deltas;
use crate::{
    Counters, Event, EventKind, EventSequence, Features, Locality, Mutation, NameKey, PersonId,
    PersonVersion, Task, VersionNumber, ViewFault,
};

/// The mutations of one command while they are collected.
#[derive(Default)]
pub(crate) struct Writes {
    pub(crate) mutations: Vec<Mutation>,
    made: Vec<Made>,
    /// For the indexes of level 2: each previous version, and its successor's place in `mutations`.
    indexed: Vec<(Option<PersonVersion>, usize)>,
    /// By how many a place has more residents.
    moved: Vec<(Locality, i32)>,
    /// Households that it founds.
    founded: u64,
    /// Records that it closes, without those that it opens again.
    closed: i64,
}

/// A version, as its event tells of it.
struct Made {
    event: EventKind,
    person: PersonId,
    version: VersionNumber,
    is_listed: bool,
}

impl Writes {
    /// Adds the households that change. `made_by` is a version that the same command makes.
    pub(crate) fn households(
        &mut self,
        households: Households,
        made_by: (PersonId, VersionNumber),
    ) {
        // All members are test persons, or none is.
        let is_listed = self.made.first().is_none_or(|made| made.is_listed);
        for (before, after) in households.changed(made_by) {
            self.founded += u64::from(before.is_none());
            if is_listed {
                let before = before.and_then(|before| before.task());
                self.follow_tasks(before.into_iter(), after.task().into_iter());
            }
            self.mutations.push(Mutation::PutHousehold(Box::new(after)));
        }
    }

    /// Adds a version. `previous` is the one that it follows.
    pub(crate) fn put(
        &mut self,
        features: Features,
        previous: Option<PersonVersion>,
        version: PersonVersion,
        event: EventKind,
    ) {
        let (before, is_listed) = (previous.as_ref(), is_listed(&version));
        self.mutations.reserve(12);
        self.follow_officer(before, &version);
        if is_listed && !before.is_some_and(|it| it.is_indexed_like(&version)) {
            self.closed += i64::from(version.is_closed());
            self.closed -= i64::from(before.is_some_and(PersonVersion::is_closed));
            self.follow_names(features, before, &version);
            if !(planted(SeededBug::ReturnedNotListed) && event == EventKind::DeathAnnulled) {
                self.follow_domicile(Census::of(features, version.person), before, &version);
            }
            self.follow_due(before, &version);
            let person = version.person;
            let tasks = |version: &PersonVersion| version.tasks().into_iter();
            let before = before.map(tasks).into_iter().flatten();
            self.follow_tasks(
                before.map(|task| (task, person)),
                tasks(&version).map(|task| (task, person)),
            );
        } else if is_listed && before.is_some_and(|it| it.household() != version.household()) {
            // A household without a number is listed under its id.
            self.follow_domicile(Census::of(features, version.person), before, &version);
        }
        self.made.push(Made {
            event,
            person: version.person,
            version: version.version,
            is_listed,
        });
        if Feature::TermIndex.indexes(features, version.person) {
            self.indexed.push((previous, self.mutations.len()));
        }
        self.mutations.push(Mutation::PutVersion(Box::new(version)));
    }

    /// Keeps the index of the names under which persons act in the registry.
    fn follow_officer(&mut self, before: Option<&PersonVersion>, after: &PersonVersion) {
        let old = before.and_then(|before| before.officer.clone());
        if old == after.officer {
            return;
        }
        if !planted(SeededBug::OfficerIndexStale) {
            let unbound = old.map(|principal| Mutation::UnbindOfficer { principal });
            self.mutations.extend(unbound);
        }
        let person = after.person;
        let bound = after.officer.clone();
        let bound = bound.map(|principal| Mutation::BindOfficer { principal, person });
        self.mutations.extend(bound);
    }

    /// Keeps the indexes of card numbers and names in step with a record. Nobody is found by the name of a closed one; its card number leads there still.
    fn follow_names(
        &mut self,
        features: Features,
        before: Option<&PersonVersion>,
        after: &PersonVersion,
    ) {
        let person = after.person;
        let (old, new) = (before.and_then(|before| before.data.cmnd), after.data.cmnd);
        if old != new {
            let bound = new.map(|cmnd| Mutation::BindCmnd { cmnd, person });
            self.mutations.extend(bound);
            self.mutations
                .extend(old.map(|cmnd| Mutation::UnbindCmnd { cmnd }));
        }
        let open = |version: &&PersonVersion| !version.is_closed();
        let (before, after) = (before.filter(open), Some(after).filter(open));
        let keys_of = |version: &PersonVersion| {
            let data = &version.data;
            NameKey::to_index(&data.name, data.birth_date, features.index_level(person))
        };
        let (old, new) = (before.map(keys_of), after.map(keys_of));
        if old != new {
            let (old, new) = (old.into_iter().flatten(), new.into_iter().flatten());
            self.mutations
                .extend(old.map(|key| Mutation::UnindexName { key, person }));
            self.mutations
                .extend(new.map(|key| Mutation::IndexName { key, person }));
        }
    }

    /// Keeps the list of what offices have to look at.
    fn follow_tasks(
        &mut self,
        before: impl Iterator<Item = (Task, PersonId)>,
        after: impl Iterator<Item = (Task, PersonId)>,
    ) {
        let before: Vec<_> = before.collect();
        let after: Vec<_> = after.collect();
        let over = before.iter().filter(|task| !after.contains(task));
        if !planted(SeededBug::TaskStaysListed) {
            let unlisted = over.map(|&(task, person)| Mutation::UnlistTask { task, person });
            self.mutations.extend(unlisted);
        }
        let new = after.iter().filter(|task| !before.contains(task));
        let listed = new.map(|&(task, person)| Mutation::ListTask { task, person });
        self.mutations.extend(listed);
    }

    /// Keeps the list of those who are to get a number: a first one, or another one.
    fn follow_due(&mut self, before: Option<&PersonVersion>, after: &PersonVersion) {
        let person = after.person;
        match (
            before.is_some_and(PersonVersion::awaits_number),
            after.awaits_number(),
        ) {
            (false, true) => self.mutations.push(Mutation::ListDue { person }),
            (true, false) if !planted(SeededBug::DueStaysListed) => {
                self.mutations.push(Mutation::UnlistDue { person });
            }
            _ => {}
        }
    }

    /// Takes a person from where the version before listed it, if there was one, to where this one does.
    fn follow_domicile(
        &mut self,
        census: Census,
        before: Option<&PersonVersion>,
        after: &PersonVersion,
    ) {
        let (left, entered) = (
            before.and_then(|it| census.domicile(it)),
            census.domicile(after),
        );
        if left == entered {
            return;
        }
        let person = after.person;
        if let Some(domicile) = left {
            self.moved.push((domicile.locality, -1));
            self.mutations
                .push(Mutation::UnindexDomicile { domicile, person });
        }
        if let Some(domicile) = entered {
            self.moved.push((domicile.locality, 1));
            self.mutations
                .push(Mutation::IndexDomicile { domicile, person });
        }
    }

    /// Adds the indexes, counts and events, and returns all mutations.
    pub(crate) fn finish(
        self,
        work: &Work<'_>,
        counters: &mut Counters,
    ) -> Result<Vec<Mutation>, ViewFault> {
        let &Work {
            view,
            position,
            time,
            ..
        } = work;
        let mut mutations = self.mutations;
        let mut indexer = Indexer::new(view);
        for (before, after) in versions(&self.indexed, &mutations) {
            let census = Census::of(work.features, after.person);
            match before {
                None => indexer.add(census, after, &[])?,
                Some(before) => indexer.update(census, before, after)?,
            }
            if Feature::FamiliesFromForms.indexes(work.features, after.person) {
                indexer.add_family(before, after)?;
            }
            if Feature::StreetTerms.indexes(work.features, after.person) {
                indexer.add_number(before, after)?;
            }
            if Feature::HouseholdNumbers.indexes(work.features, after.person) {
                indexer.add_registered(before, after)?;
            }
            if Feature::CitedCertificates.indexes(work.features, after.person) {
                indexer.add_certificate(after)?;
            }
            indexer.add_update(after)?;
        }
        mutations.extend(indexer.finish());
        for (at, (locality, _)) in self.moved.iter().enumerate() {
            if self.moved[..at].iter().any(|(known, _)| known == locality) {
                continue;
            }
            let here = self.moved[at..]
                .iter()
                .filter(|(other, _)| other == locality);
            let by: i32 = here.map(|(_, by)| by).sum();
            if by != 0 {
                let residents = view.residents(locality)?.saturating_add_signed(by);
                mutations.push(Mutation::CountResidents {
                    locality: *locality,
                    residents,
                });
            }
        }
        counters.next_household += self.founded;
        counters.persons = counters.persons.saturating_add_signed(-self.closed);
        counters.closed = counters.closed.saturating_add_signed(self.closed);
        for made in self.made {
            let added = u64::from(made.version.get() == 1);
            counters.next_person += added;
            if !made.is_listed {
                continue;
            }
            counters.persons += added;
            mutations.push(Mutation::AppendEvent(Event {
                sequence: EventSequence(counters.next_event),
                kind: made.event,
                person: made.person,
                version: made.version,
                log_index: position.index,
                time,
            }));
            counters.next_event += 1;
        }
        let changed = versions(&self.indexed, &mutations)
            .filter_map(|(before, after)| Some((before?, after)));
        let effects = registers::follow(work, &Vec::from_iter(changed))?;
        mutations.extend(effects.counted);
        let deltas = Deltas::of_command(work, versions(&self.indexed, &mutations), &mutations)?;
        mutations.extend(deltas.finish(view)?);
        mutations.extend(effects.last);
        Ok(mutations)
    }
}

/// Returns the indexed versions among `mutations`, each after its predecessor.
fn versions<'a>(
    indexed: &'a [(Option<PersonVersion>, usize)],
    mutations: &'a [Mutation],
) -> impl Iterator<Item = (Option<&'a PersonVersion>, &'a PersonVersion)> + Clone {
    indexed
        .iter()
        .filter_map(|(before, at)| match &mutations[*at] {
            Mutation::PutVersion(after) => Some((before.as_ref(), &**after)),
            _ => None,
        })
}

/// Whether somebody is counted, found by name and told of in events: everybody but test persons (ADR 0040).
fn is_listed(version: &PersonVersion) -> bool {
    !version.is_test() || planted(SeededBug::TestPersonsListed)
}
