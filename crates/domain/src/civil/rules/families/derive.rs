//! The derivation: finds the records that a change affects, and derives each one's family.
//!
//! While it runs, staged records are *open*: their data holds the entered values. Closing a record
//! puts the derived values there, and keeps the entered ones that differ.

use std::sync::Arc;

use super::members::{NUMBER, RELATION};
use super::{At, Family, entry, is_changed, origin};
use crate::civil::entered::{Entered, Listed, Words};
use crate::civil::rules::link_limits::has_room;
use crate::civil::rules::reciprocal_links::{differs, half_of};
use crate::engine::gates::Feature;
use crate::engine::rules::candidates::Search;
use crate::engine::rules::change::Staged;
use crate::indexes::Term;
use crate::legacy::migration::Repair;
use crate::person::state::pins;
use crate::{
    CalendarDate, Command, CommandName, DeathDate, EventKind, Link, LinkEnd, LinkEnding,
    PersonData, PersonId, PersonVersion, Place, Rejection, RelatedPerson, RelationshipRole as Role,
    ViewFault,
};

/// How often one record is derived at most. A repeat follows only a change to a marriage.
const VISITS_MAX: u8 = 16;

/// What the derivation keeps about an open record.
pub(crate) struct Open {
    /// The stored data, or the entered data of a new record.
    pub(crate) shown: Arc<PersonData>,
    pub(crate) stored: Option<Box<Entered>>,
    /// The upgrade has passed the record, so its form names any appointed head.
    pub(crate) is_current: bool,
    visits: u8,
}

impl Family<'_> {
    /// Derives the families that the command's own records affect.
    pub(crate) fn follow_command(mut self) -> Result<Result<(), Rejection>, ViewFault> {
        let asked = Arc::clone(&self.after(0).data);
        (0..self.given).try_for_each(|at| self.open(at))?;
        if let Err(rejection) = self.enter_command(&asked)? {
            return Ok(Err(rejection));
        }
        self.enter_confirmed(&asked)?;
        (0..self.given).try_for_each(|at| self.queue_affected(at))?;
        (0..self.given).try_for_each(|at| self.follow_heads_number(at, &asked))?;
        let derived = self.derive()?;
        self.mark_assumed();
        if let Some(field) = self.overruled(&asked)? {
            let field = format!("data.{}", field.info().name);
            return Ok(Err(Rejection::HeldByLink { field }));
        }
        if let Some(field) = self.renamed_in_vain(&asked) {
            let field = format!("data.{}.name", field.info().name);
            return Ok(Err(Rejection::HeldByLink { field }));
        }
        if self.overrules_relation()? {
            let field = String::from(Rejection::RELATION);
            return Ok(Err(Rejection::HeldByLink { field }));
        }
        self.recheck_kinship(derived)?;
        if self.work.has(Feature::NamedPinsFollow) {
            self.restate_namers()?;
        }
        self.drop_unchanged();
        Ok(Ok(()))
    }

    /// Gives a version, and so an event, to the records that name a renumbered or closed one by PIN.
    /// Readers resolve that PIN, so their answers change even if the stored data does not.
    fn restate_namers(&mut self) -> Result<(), ViewFault> {
        let (own, others) = self.change.records.split_at(self.given);
        let is_renumbered = |it: &&Staged| {
            let differs = |before: &PersonVersion| before.is_numbered_unlike(&it.after);
            it.before.iter().any(differs)
        };
        let mut renumbered = Vec::new();
        for it in own.iter().filter(is_renumbered) {
            for record in it.after.all_records() {
                renumbered.extend(pins(self.work.view, record)?);
            }
        }
        for (at, it) in others.iter().enumerate() {
            let data = &it.after.data;
            let named = [
                &data.father,
                &data.mother,
                &data.spouse,
                &data.legal_representative,
            ];
            let mut named = named.into_iter().flatten().filter_map(|it| it.pin);
            if !it.after.is_closed() && named.any(|it| renumbered.contains(&it)) {
                self.restated.push(self.given + at);
            }
        }
        Ok(())
    }

    /// Derives one stored record. Whatever stays in the change had drifted. The upgrade that
    /// introduces the derivation also matches its form with a household again.
    pub(crate) fn follow_record(mut self, person: PersonId) -> Result<(), ViewFault> {
        let at = self.stage(person)?;
        let is_upgrade = self.work.features.level < Feature::DerivedFamily.level();
        if is_upgrade && self.after(at).data.household.is_some() {
            if self.has_appointed_head(at)? || self.has_other_relation(at)? {
                self.enter_appointment()?;
            } else if self.after(at).residence.is_none() || !self.after(at).findings.is_empty() {
                self.pending.push(at);
            }
        }
        self.queue(at);
        self.derive()?;
        self.recheck_kinship(Vec::new())?;
        self.drop_unchanged();
        Ok(())
    }

    /// Restores the value that a repair names to a stored record, and changes nothing else.
    pub(crate) fn follow_repair(
        mut self,
        person: PersonId,
        repair: Repair,
    ) -> Result<(), ViewFault> {
        let own = self.stage(person)?;
        let mut data = Arc::clone(&self.open[own].shown);
        match repair {
            Repair::HouseholdNumberRestored => self.keep_number(own),
            _ => {
                self.restore_dropped(own, &mut data)?;
                self.show_nationalities(own, &mut data)?;
            }
        }
        for at in 0..self.open.len() {
            self.close(at, (at == own).then(|| Arc::clone(&data)));
        }
        self.drop_unchanged();
        Ok(())
    }

    /// Puts the entered values into a staged record, and into the version before it.
    pub(crate) fn open(&mut self, at: At) -> Result<(), ViewFault> {
        let Staged {
            before,
            after,
            event,
        } = &mut self.change.records[at];
        let shown = Arc::clone(&before.as_ref().unwrap_or(after).data);
        let stored = before.as_ref().and_then(|it| it.entered.clone());
        match before {
            None => {
                after.entered.get_or_insert_default();
            }
            Some(before) => {
                entry::open(self.work, before)?;
                // A merge or a parting has opened the kept record, and a reversal all its own.
                let is_kept =
                    at == 0 && matches!(event, EventKind::RecordsMerged | EventKind::RecordsParted);
                if !(is_kept || self.change.is_opened && at < self.given) {
                    entry::open_successor(before, &shown, after);
                }
                if before.household() != after.household()
                    && !(self.change.is_opened && at < self.given)
                {
                    after.entered_mut().household_number = None;
                }
            }
        }
        let is_current = Feature::DerivedFamily.indexes(self.work.features, after.person);
        self.open.push(Open {
            is_current,
            shown,
            stored,
            visits: 0,
        });
        Ok(())
    }

    pub(crate) fn queue(&mut self, at: At) {
        if !self.queue.contains(&at) {
            self.queue.push_back(at);
        }
    }

    /// Queues a record, unless it has been derived already.
    pub(super) fn queue_underived(&mut self, at: At) {
        if self.open[at].visits == 0 {
            self.queue(at);
        }
    }

    pub(crate) fn is_first_visit(&self, at: At) -> bool {
        self.open[at].visits == 1
    }

    fn queue_person(&mut self, person: PersonId) -> Result<(), ViewFault> {
        self.resolve(person).map(|at| self.queue(at))
    }

    /// Queues a record of the command, and those whose derivation reads what it has changed.
    fn queue_affected(&mut self, at: At) -> Result<(), ViewFault> {
        if at > 0 && self.work.envelope.command.birth().is_some() {
            // Nothing in a parent's record depends on a newborn.
            return Ok(());
        }
        self.queue(at);
        let Staged {
            before: Some(before),
            after,
            ..
        } = &self.change.records[at]
        else {
            return self.introduce(at);
        };
        // Taking back a superseded change removes a former name.
        let reverts_name = self.change.amends.as_ref().is_some_and(|it| {
            let mut stated = crate::person::timeline::all_data(&it.event);
            it.event.person == after.person && stated.any(|it| it.name != after.data.name)
        });
        let is_renamed = identity(before) != identity(after) || reverts_name;
        let is_remarried = before.links != after.links
            || entry::marriage(&before.data) != entry::marriage(&after.data)
            || before.entered != after.entered;
        if is_changed(before, after) || is_renamed {
            self.recheck_household(at)?;
            self.return_to_household(at)?;
            self.recheck_dates(at)?;
            self.introduce(at)?;
            self.queue_household(at)?;
        }
        if is_renamed || is_remarried {
            self.queue_relatives(at, is_renamed)?;
        }
        Ok(())
    }

    /// Queues the records that name this one without a link, and its spouses or `all` its relatives.
    pub(crate) fn queue_relatives(&mut self, at: At, all: bool) -> Result<(), ViewFault> {
        let (mut persons, mut terms) = (Vec::new(), Vec::new());
        for record in self.records_of(at)? {
            let record = self.after(record);
            let links = record.links.iter();
            let links = links.filter(|it| it.tie == Role::Spouse || all && !it.tie.is_of_records());
            persons.extend(links.map(|it| it.person));
            let held = pins(self.work.view, record.person)?;
            terms.extend(held.into_iter().map(Term::of_named));
            terms.push(Term::of_listed(record.person));
        }
        for term in terms {
            persons.extend(self.work.candidates(&term, Search::Relatives)?);
        }
        persons.into_iter().try_for_each(|it| self.queue_person(it))
    }

    /// Derives the seats and links of the queued records.
    fn derive_queued(&mut self) -> Result<(), ViewFault> {
        while let Some(at) = self.queue.pop_front() {
            if self.after(at).is_closed() {
                continue;
            }
            if self.open[at].visits == VISITS_MAX {
                self.work.cut_short(Search::Relatives);
                continue;
            }
            self.open[at].visits += 1;
            self.clear_flags(at, &["father", "mother", "spouse", RELATION, NUMBER]);
            self.read_household(at)?;
            self.date_birth_links(at)?;
            self.derive_parents(at)?;
            self.derive_guardians(at)?;
            self.derive_marriages(at)?;
        }
        Ok(())
    }

    /// Derives households, then links, then fields. Closes all records, and returns the derived ones.
    pub(super) fn derive(&mut self) -> Result<Vec<At>, ViewFault> {
        self.seat_pending()?;
        self.derive_queued()?;
        self.queue_partners()?;
        self.derive_queued()?;
        let derived = Vec::from_iter((0..self.open.len()).filter(|at| self.open[*at].visits > 0));
        let mut shown = Vec::with_capacity(derived.len());
        for &at in &derived {
            let mut data = Arc::clone(&self.after(at).data);
            self.doubt_marriage(at)?;
            self.show_parents(at, &mut data)?;
            self.show_guardian(at, &mut data)?;
            self.show_marriage(at, &mut data)?;
            self.show_nationalities(at, &mut data)?;
            self.show_household(at, &mut data)?;
            shown.push((at, data));
        }
        let mut shown = shown.into_iter().peekable();
        for at in 0..self.open.len() {
            self.close(at, shown.next_if(|it| it.0 == at).map(|it| it.1));
        }
        self.is_open = false;
        Ok(derived)
    }

    pub(super) fn close(&mut self, at: At, derived: Option<Arc<PersonData>>) {
        // A merge, a parting and a reversal have set the marks of the records that they opened.
        let is_kept = at == 0
            && matches!(
                self.change.records[at].event,
                EventKind::RecordsMerged | EventKind::RecordsParted
            );
        let has_marks = is_kept || self.change.is_opened && at < self.given;
        let (Staged { before, after, .. }, open) =
            (&mut self.change.records[at], &mut self.open[at]);
        let shown = derived.filter(|it| *it != open.shown);
        let shown = shown.unwrap_or_else(|| Arc::clone(&open.shown));
        if let Some(before) = before {
            if !has_marks {
                origin::drop_stated(before, after, [&*open.shown, &*shown]);
            }
            let number = |it: &PersonVersion| it.entered.as_ref()?.household_number.clone();
            // Only a stored version can be indexed under a head whom it waits for.
            let waits = |it: &Listed| after.links.iter().all(|link| link.person != it.head);
            if open.stored.is_none() && open.visits > 0 && after.listed().iter().any(waits)
                || before.data != after.data
                || before.listed() != after.listed()
                || number(before) != number(after)
            {
                self.restated.push(at);
            }
            (before.data, before.entered) = (Arc::clone(&open.shown), open.stored.take());
        }
        after.entered_mut().words = Words::between(&after.data, &shown);
        after.data = shown;
    }

    pub(super) fn drop_unchanged(self) {
        let is_correction = matches!(self.work.envelope.command, Command::CorrectPerson(_));
        let records = std::mem::take(&mut self.change.records);
        for (at, mut staged) in records.into_iter().enumerate() {
            let (after, is_derived) = (&mut staged.after, at >= self.given);
            let is_new =
                |before: &PersonVersion| before.data != after.data || differs(before, after);
            if is_derived && !self.restated.contains(&at) && !staged.before.iter().any(is_new) {
                continue;
            }
            if let Some(entered) = &mut after.entered {
                entered.is_derived = is_derived;
                entered.is_confirmation = at == 0 && self.has_confirmed;
            }
            if is_derived && is_correction && self.given > 0 {
                // The reason is about another person, whose record a reader may not see.
                after.provenance.reason = None;
                // A new name shows here only from the day on which the two were related.
                let links = after
                    .links
                    .iter()
                    .filter(|it| it.holds() && !it.is_undated());
                let subject = self.change.records[0].after.person;
                let related = links
                    .filter(|it| it.person == subject)
                    .map(|it| it.since)
                    .min();
                let related = related.or(after.official_residence().map(|it| it.since()));
                after.since = after.since.and(after.since.max(related));
            }
            self.change.records.push(staged);
        }
    }

    pub(crate) fn clear_flags(&mut self, at: At, fields: &[&str]) {
        let findings = &mut self.after_mut(at).findings;
        findings.retain(|it| !it.code.is_of_family() || !fields.contains(&it.field.as_str()));
    }

    /// Stages a record, or the one into which it was merged.
    pub(crate) fn resolve(&mut self, person: PersonId) -> Result<At, ViewFault> {
        let at = self.stage(person)?;
        self.after(at)
            .merged_into()
            .map_or(Ok(at), |it| self.stage(it))
    }

    fn records_of(&mut self, at: At) -> Result<Vec<At>, ViewFault> {
        let records = Vec::from_iter(self.after(at).all_records());
        records.into_iter().map(|it| self.stage(it)).collect()
    }

    /// Returns the place of each link that fits, and the other person's record.
    pub(crate) fn links(
        &mut self,
        at: At,
        fits: impl Fn(&Link) -> bool,
    ) -> Result<Vec<(usize, At)>, ViewFault> {
        let mut found = Vec::new();
        for place in 0..self.after(at).links.len() {
            let link = &self.after(at).links[place];
            if fits(link) {
                found.push((place, self.stage(link.person)?));
            }
        }
        Ok(found)
    }

    /// Returns the persons with whom an office or a court has entered or ended such a link, under
    /// any record of either. Forms say nothing about these.
    pub(crate) fn decided(&mut self, at: At, tie: Role) -> Result<Vec<At>, ViewFault> {
        let is_decided = |it: &Link| it.is_ruled() || !it.from_forms && !it.is_void();
        let mut others = Vec::new();
        for record in self.records_of(at)? {
            for (_, other) in self.links(record, |it| it.tie == tie && is_decided(it))? {
                others.push(self.resolve(self.after(other).person)?);
            }
        }
        Ok(others)
    }

    /// Whether an entered relative is that person: by PIN, or by name if no record has the PIN.
    pub(crate) fn refers(&self, named: &RelatedPerson, at: At) -> Result<bool, ViewFault> {
        if named.pin.is_some() && named.pin == self.after(at).pin {
            return Ok(true);
        }
        match named.pin.map_or(Ok(None), |pin| self.holder(pin))? {
            Some(holder) => Ok(holder == self.after(at).person),
            None => self.has_had_name(&named.name, at),
        }
    }

    /// Returns the first of `others` to whom an entered relative refers.
    pub(crate) fn referred(
        &self,
        named: Option<&RelatedPerson>,
        others: impl IntoIterator<Item = At>,
    ) -> Result<Option<At>, ViewFault> {
        for other in others {
            if named.map_or(Ok(false), |it| self.refers(it, other))? {
                return Ok(Some(other));
            }
        }
        Ok(None)
    }

    /// Returns a relative's present name and PIN. Other details appear only if `earlier` has them.
    pub(crate) fn present(
        &self,
        earlier: Option<&RelatedPerson>,
        at: At,
    ) -> Result<RelatedPerson, ViewFault> {
        let person = self.after(at);
        let mut named = person.as_relative();
        if let Some((earlier, _)) = earlier.zip(self.referred(earlier, [at])?) {
            let has = |country| person.data.nationalities.codes().contains(country);
            if earlier.nationality.iter().all(has) {
                named.nationality = earlier.nationality;
            }
            named.cmnd = earlier.cmnd;
            if earlier.name != named.name && earlier.name.full() == named.name.full() {
                named.name = earlier.name.clone();
            }
        }
        Ok(named)
    }

    /// Returns a relative as the record last showed them. An ended link carries no later changes.
    pub(crate) fn last_shown(
        &self,
        at: At,
        field: fn(&PersonData) -> Option<&RelatedPerson>,
        other: At,
    ) -> Result<RelatedPerson, ViewFault> {
        let versions = self.work.history(self.after(at).person)?;
        // While the relative was voided, the record showed its form's words.
        let shown = versions.iter().filter(|it| {
            it.provenance.command != CommandName::VoidRecord
                || other > 0
                || !self.change.reverts(CommandName::VoidRecord)
        });
        for named in shown.filter_map(|it| field(&it.data)) {
            if self.refers(named, other)? {
                // A name that is taken back was never the relative's.
                let mut reverted = self
                    .change
                    .amends
                    .iter()
                    .filter(|it| it.date.is_none() && other == 0);
                let is_wrong = reverted.any(|it| it.event.data.name == named.name)
                    && self.open[0].shown.name == named.name;
                let name = if is_wrong {
                    &self.after(0).data.name
                } else {
                    &named.name
                }
                .clone();
                return Ok(RelatedPerson {
                    name: self.missed_name(at, other)?.unwrap_or(name),
                    ..named.clone()
                });
            }
        }
        self.present(field(&self.after(at).data), other)
    }

    /// Whether forms may add a link between the two.
    pub(crate) fn has_room_for_link(&self, at: At, tie: Role, other: At) -> bool {
        let (ours, theirs) = (self.after(at), self.after(other));
        let is_kin = |it: &Link| {
            let is_care = matches!(it.tie, Role::Guardian | Role::Ward);
            it.person == theirs.person && !(it.is_void() || is_care || it.tie.is_of_records())
        };
        let is_free = |it: &PersonVersion, tie| has_room(self.work, it, tie) && !it.is_closed();
        // A parent whom a wrong entry displaced returns, unless the two were spouses first.
        let was_parent = |it: &Link| {
            it.person == theirs.person && matches!(it.tie, Role::Parent | Role::AdoptiveParent)
        };
        let mut earlier = ours
            .links
            .iter()
            .take_while(|it| !(it.tie == Role::Spouse && is_kin(it)));
        let returns = tie == Role::Parent && earlier.any(was_parent);
        at != other
            && is_free(ours, tie)
            && is_free(theirs, tie.reverse())
            && (returns || !ours.links.iter().any(is_kin))
    }

    /// Returns the half of a link from forms that the record `at` would hold.
    pub(crate) fn half(&self, at: At, tie: Role, other: At, since: CalendarDate) -> Link {
        let (ours, theirs) = (self.after(at), self.after(other));
        let mut link = Link {
            tie,
            person: theirs.person,
            pin: theirs.pin,
            since,
            place: Place::default(),
            recorded: ours.version,
            findings: Vec::new(),
            ended: crate::civil::rules::death_links::by_death(tie, ours, theirs, ours),
            from_forms: true,
        };
        link.findings = super::dates::at_linking(&link, ours, theirs);
        link
    }

    pub(crate) fn add_link(&mut self, at: At, other: At, link: Link) {
        let (ours, recorded) = (self.after(at), self.after(other).version);
        let half = Link {
            tie: link.tie.reverse(),
            person: ours.person,
            pin: ours.pin,
            recorded,
            ended: link.ended.clone().map(|end| LinkEnd { recorded, ..end }),
            ..link.clone()
        };
        self.after_mut(at).links.push(link);
        self.after_mut(other).links.push(half);
    }

    /// Changes both halves of a link. `edit` also gets the version that holds the half.
    pub(crate) fn edit_link(
        &mut self,
        at: At,
        (place, other): (usize, At),
        edit: impl Fn(&mut Link, crate::VersionNumber),
    ) {
        let (ours, theirs) = (self.after(at), self.after(other));
        let link = &ours.links[place];
        // After a merge, a link from forms can have a registered twin.
        let is_half = |it: &Link| {
            (
                it.person,
                it.tie.reverse(),
                it.since,
                it.from_forms,
                it.ending(),
            ) == (
                ours.person,
                link.tie,
                link.since,
                link.from_forms,
                link.ending(),
            )
        };
        let there = theirs.links.iter().position(is_half);
        let there = there.or_else(|| half_of(ours, link, theirs));
        for (at, place) in [(at, place)].into_iter().chain(there.map(|it| (other, it))) {
            let record = self.after_mut(at);
            edit(&mut record.links[place], record.version);
        }
    }

    /// Sets a link's derived ending, and returns whether that has changed it.
    pub(crate) fn set_end(
        &mut self,
        at: At,
        link: (usize, At),
        end: Option<(LinkEnding, DeathDate)>,
    ) -> bool {
        let stored = self.after(at).links[link.0].ended.as_ref();
        if stored.map(|it| (it.how, it.date)) == end {
            return false;
        }
        self.edit_link(at, link, |link, recorded| {
            link.ended = end.map(|(how, date)| LinkEnd {
                how,
                date,
                recorded,
            });
            if link.is_void() {
                link.findings.clear();
            }
        });
        self.queue(link.1);
        true
    }

    /// Returns the ending of a link that forms no longer support.
    pub(crate) fn unsupported(&self) -> (LinkEnding, DeathDate) {
        (LinkEnding::Corrected, self.work.today().into())
    }

    /// Gives both halves of a holding link the PIN that a person has received since it was made.
    pub(crate) fn fill_pins(&mut self, at: At, other: At) {
        for (own, to) in [(at, other), (other, at)] {
            let &PersonVersion { person, pin, .. } = self.after(to);
            let links = self.after_mut(own).links.iter_mut();
            for link in links.filter(|it| it.person == person && it.holds()) {
                link.pin = link.pin.or(pin);
            }
        }
    }
}

/// Sets a field without copying data that already has the value.
macro_rules! show {
    ($data:ident.$field:ident = $value:expr) => {{
        let value = $value;
        if $data.$field != value {
            std::sync::Arc::make_mut($data).$field = value;
        }
    }};
}
pub(crate) use show;

/// What the derivation of any relative reads of a record.
fn identity(it: &PersonVersion) -> impl PartialEq {
    let data = &it.data;
    (
        (
            &data.name,
            data.birth_date,
            data.sex,
            data.cmnd,
            &data.nationalities,
        ),
        (
            it.pin,
            &it.death,
            it.is_closed(),
            it.closed_records().count(),
        ),
    )
}
