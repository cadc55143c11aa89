//! Maintains the [indexes](crate::indexes).

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use crate::indexes::rows::row_terms;
use crate::indexes::search::search_entries;
use crate::indexes::{
    QualityCounts, Term, certificate_term, corrected_terms, number_terms, registered_term,
};
use crate::mistakes::state::documents::corrected_entry;
use crate::person::state::history;
use crate::person::timeline::all_data;
use crate::sharing::directory::{DirectoryKey, DirectoryValue};
use crate::statistics::Census;
use crate::{FeatureLevel, ImportId, Locality, Mutation, PersonId, PersonVersion, View, ViewFault};

/// Collects the index changes for several records that the view does not show yet.
pub(crate) struct Indexer<'a> {
    view: &'a dyn View,
    mutations: Vec<Mutation>,
    /// The first person under each term that was touched.
    firsts: BTreeMap<Term, PersonId>,
    counts: BTreeMap<Locality, QualityCounts>,
}

impl<'a> Indexer<'a> {
    pub(crate) fn new(view: &'a dyn View) -> Self {
        Self {
            view,
            mutations: Vec::with_capacity(12),
            firsts: BTreeMap::new(),
            counts: BTreeMap::new(),
        }
    }

    /// Indexes a record for the first time. `earlier` holds its other versions, newest first.
    pub(crate) fn add(
        &mut self,
        census: Census,
        newest: &PersonVersion,
        earlier: &[PersonVersion],
    ) -> Result<(), ViewFault> {
        let source = &earlier.last().unwrap_or(newest).provenance;
        self.add_term(
            Term::of_document(&source.office, &source.document),
            newest.person,
        )?;
        if newest.is_test() {
            return Ok(());
        }
        self.add_row(census.0, earlier.last().unwrap_or(newest))?;
        for version in earlier.iter().chain([newest]) {
            self.add_identity(version)?;
        }
        for (key, value) in search_entries(census.0, newest, earlier.iter().map(|it| &*it.data)) {
            self.mutations
                .push(Mutation::SetSearchEntry(key, Some(value)));
        }
        self.count(census, newest, 1)
    }

    /// Adds the terms of the row that a record was registered from.
    pub(crate) fn add_row(
        &mut self,
        level: FeatureLevel,
        first: &PersonVersion,
    ) -> Result<(), ViewFault> {
        let mut terms = row_terms(level, first).into_iter();
        terms.try_for_each(|term| self.add_term(term, first.person))
    }

    /// Updates the entries of an indexed record.
    pub(crate) fn update(
        &mut self,
        census: Census,
        before: &PersonVersion,
        after: &PersonVersion,
    ) -> Result<(), ViewFault> {
        if after.is_test() || before.is_indexed_like(after) {
            return Ok(());
        }
        let (old, new) = (&before.data, &after.data);
        let is_found_alike = (&old.name, old.birth_date, old.places(), before.is_closed())
            == (&new.name, new.birth_date, new.places(), after.is_closed())
            && (old.stay_terms().map(|it| it.place())).eq(new.stay_terms().map(|it| it.place()));
        let parents =
            [old, new].map(|it| it.mother.as_ref().or(it.father.as_ref()).map(|it| &it.name));
        if !is_found_alike || parents[0] != parents[1] {
            self.add_identity(after)?;
        }
        if !is_found_alike || after.late_change.is_some() || old.other_name != new.other_name {
            self.update_search(census, before, after)?;
        }
        if census.quality(before) != census.quality(after) {
            self.count(census, before, -1)?;
            self.count(census, after, 1)?;
        }
        Ok(())
    }

    /// Adds the terms of feature level 3 that `after` has and its indexed predecessor lacks.
    pub(crate) fn add_family(
        &mut self,
        before: Option<&PersonVersion>,
        after: &PersonVersion,
    ) -> Result<(), ViewFault> {
        let mut terms = Term::of_family(after);
        if let Some(before) = before.filter(|_| !terms.is_empty()) {
            let known = Term::of_family(before);
            terms.retain(|term| !known.contains(term));
        }
        terms
            .into_iter()
            .try_for_each(|term| self.add_term(term, after.person))?;
        if let Some(import) = ImportId::of(&after.provenance).filter(|_| after.version.get() == 1)
            && self.firsts.get(&Term::of_import(import)) == Some(&after.person)
        {
            let key = DirectoryKey::Import(after.person, after.provenance.actor.role.area());
            let id = DirectoryValue::Number(import.0.get());
            self.mutations.push(Mutation::SetDirectory(key, Some(id)));
        }
        Ok(())
    }

    /// Lists a record under the update that corrected it, and a new update among the updates.
    pub(crate) fn add_update(&mut self, version: &PersonVersion) -> Result<(), ViewFault> {
        let Some(mark) = version.entering_update() else {
            return Ok(());
        };
        let term = Term::of_import(mark.id);
        if self.view.first_by_term(&term)?.is_none() {
            let key = DirectoryKey::Update(mark.sequence, version.provenance.actor.role.area());
            let id = DirectoryValue::Number(mark.id.0.get());
            self.mutations.push(Mutation::SetDirectory(key, Some(id)));
        }
        self.add_term(term, version.person)
    }

    /// Adds the [`number_terms`] that `after` has and its indexed predecessor lacks.
    pub(crate) fn add_number(
        &mut self,
        before: Option<&PersonVersion>,
        after: &PersonVersion,
    ) -> Result<(), ViewFault> {
        let mut terms = number_terms(after);
        if let Some(before) = before.filter(|_| !terms.is_empty()) {
            let known = number_terms(before);
            terms.retain(|term| !known.contains(term));
        }
        terms
            .into_iter()
            .try_for_each(|term| self.add_term(term, after.person))
    }

    /// Adds the [`registered_term`] of `after`, unless its indexed predecessor has it.
    pub(crate) fn add_registered(
        &mut self,
        before: Option<&PersonVersion>,
        after: &PersonVersion,
    ) -> Result<(), ViewFault> {
        let new = registered_term(after).filter(|it| before.and_then(registered_term) != Some(*it));
        new.map_or(Ok(()), |term| self.add_term(term, after.person))
    }

    /// Adds the [`certificate_term`] of a version, or its [`corrected_terms`].
    pub(crate) fn add_certificate(&mut self, version: &PersonVersion) -> Result<(), ViewFault> {
        if let Some(made) = corrected_entry(self.view, version)? {
            let mut terms = corrected_terms(&made, version).into_iter();
            return terms.try_for_each(|term| self.add_term(term, version.person));
        }
        certificate_term(version).map_or(Ok(()), |term| self.add_term(term, version.person))
    }

    pub(crate) fn finish(self) -> impl Iterator<Item = Mutation> {
        let counts = self.counts.into_iter().map(|(locality, mut counts)| {
            counts.retain(|_, count| *count > 0);
            Mutation::CountQuality { locality, counts }
        });
        self.mutations.into_iter().chain(counts)
    }

    fn update_search(
        &mut self,
        census: Census,
        before: &PersonVersion,
        after: &PersonVersion,
    ) -> Result<(), ViewFault> {
        let keeps_former_names = after.late_change.is_none()
            && before.data.name == after.data.name
            && before.data.birth_date == after.data.birth_date
            && before.is_closed() == after.is_closed();
        let earlier = if keeps_former_names {
            Vec::new()
        } else {
            history(self.view, after.person)?
        };
        let [mut old, new] = [before, after].map(|version| {
            search_entries(
                census.0,
                version,
                earlier.iter().chain([version]).flat_map(all_data),
            )
        });
        for (key, value) in new {
            if old.remove(&key).as_ref() != Some(&value) {
                self.mutations
                    .push(Mutation::SetSearchEntry(key, Some(value)));
            }
        }
        self.mutations.extend(
            old.into_keys()
                .map(|key| Mutation::SetSearchEntry(key, None)),
        );
        Ok(())
    }

    fn add_identity(&mut self, version: &PersonVersion) -> Result<(), ViewFault> {
        Term::of_identity(&version.data)
            .into_iter()
            .try_for_each(|term| self.add_term(term, version.person))
    }

    fn add_term(&mut self, term: Term, person: PersonId) -> Result<(), ViewFault> {
        let stored = self.view.first_by_term(&term)?;
        let first = *self.firsts.entry(term).or_insert(stored.unwrap_or(person));
        if stored != Some(person) {
            self.mutations.push(Mutation::AddTerm {
                term,
                person,
                is_first: first == person,
            });
        }
        Ok(())
    }

    pub(crate) fn count(
        &mut self,
        census: Census,
        version: &PersonVersion,
        by: i32,
    ) -> Result<(), ViewFault> {
        let (locality, measures) = census.quality(version);
        for measure in measures {
            let counts = match self.counts.entry(locality) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(new) => new.insert(self.view.quality(&locality)?),
            };
            let count = counts.entry(measure).or_default();
            *count = count.saturating_add_signed(by);
        }
        Ok(())
    }
}
