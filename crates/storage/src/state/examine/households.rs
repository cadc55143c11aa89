//! Households held against the records of their members.

use banyan_domain::{
    Counters, HouseholdVersion, Member, PersonVersion, Relation, Residence, VersionNumber,
    View as _, ViewFault,
};

use super::expected::{self, Entry};
use super::{Invariant, Run, Tally, Whole};
use crate::state::records::Records;
use crate::state::reservations::Series;
use crate::state::schema::{self, Family};
use crate::state::view::{StateView, decode_household};

impl<S: Records> StateView<S> {
    /// Goes through all households by their keys.
    pub(super) fn examine_households(
        &self,
        tally: &mut Tally,
        counters: &Counters,
        run: &mut Run<'_>,
    ) -> Result<(), ViewFault> {
        // The newest version of a household comes first; below it stand the others.
        let (mut newest, mut below) = (0, 0);
        let (mut tasks, reserved) = (Vec::new(), self.reserved(Series::Households)?);
        let (from, until) = ([schema::HOUSEHOLD], [schema::HOUSEHOLD + 1]);
        self.records
            .scan(Family::Households, &from, &until, |key, plain| {
                let version = decode_household(key, plain)?;
                let (household, number) = (version.household.get(), version.version.get());
                let follows = if household == newest {
                    number + 1 == below
                } else {
                    let ends = below <= 1;
                    newest = reserved.at_or_after(newest + 1);
                    tasks.extend(version.task());
                    tally.add_household(&version, run);
                    ends && household == newest
                };
                if !follows {
                    let what = format!("version {number} of household {household} follows {below}");
                    run.found.breach(Invariant::HistoryIsGapless, None, what);
                    newest = household;
                }
                below = number;
                Ok(run.step())
            })?;
        if run.stopped {
            return Ok(());
        }
        if below > 1 || reserved.at_or_after(newest + 1) != counters.next_household {
            let what = format!(
                "{newest} households, {} counted",
                counters.next_household - 1
            );
            run.found.breach(Invariant::HistoryIsGapless, None, what);
        }
        for (task, person) in tasks {
            let member = self.version(person)?;
            if member.is_some_and(|member| !member.is_test()) {
                let sum = tally.indexes.entry(schema::TASK).or_default();
                sum.add(&schema::task_key(&task, person), &[]);
            }
        }
        if tally.residents_of_households != tally.members_of_households {
            self.find_strangers(run)?;
        }
        Ok(())
    }

    /// Who is no member of the household that the own record names, or a member of one that it does not name: the sums say only that somebody is.
    fn find_strangers(&self, run: &mut Run<'_>) -> Result<(), ViewFault> {
        self.visit_whole(|whole| {
            let person = &whole.newest;
            if let Some(Residence::Registered { household, .. }) = person.residence {
                let (there, is_stated) =
                    (self.household(household)?, person.has_residence_from_form());
                let fits = there.is_some_and(|there| {
                    let same = |member: &Member| {
                        member.person == person.person
                            && member.gone == person.is_gone()
                            && member.from_form == is_stated
                    };
                    (is_stated
                        || person.is_gone()
                        || there.place == person.data.permanent_residence)
                        && there.members.iter().any(same)
                });
                if !fits {
                    let what = format!("household {household} does not have it, or is elsewhere");
                    run.found
                        .breach(Invariant::HouseholdsAreWhole, Some(person.person), what);
                }
            }
            Ok(run.step())
        })?;
        let mut last = None;
        let (from, until) = ([schema::HOUSEHOLD], [schema::HOUSEHOLD + 1]);
        self.records
            .scan(Family::Households, &from, &until, |key, plain| {
                let version = decode_household(key, plain)?;
                if last.replace(version.household) == Some(version.household) {
                    return Ok(run.step());
                }
                for member in &version.members {
                    let person = self.version(member.person)?;
                    let residence = person.and_then(|person| person.residence);
                    let named = residence.and_then(|residence| residence.household());
                    if named != Some(version.household) {
                        let what = format!("household {} has it as a member", version.household);
                        run.found
                            .breach(Invariant::HouseholdsAreWhole, Some(member.person), what);
                    }
                }
                Ok(run.step())
            })
    }

    /// The record into which that one was merged.
    pub(super) fn kept(&self, whole: &Whole) -> Result<Option<PersonVersion>, ViewFault> {
        let kept = whole.newest.merged_into();
        Ok(kept.map(|kept| self.version(kept)).transpose()?.flatten())
    }

    /// Returns a record's own entries, without a PIN that has passed to a newer record.
    /// That record must then expect the entry.
    pub(super) fn own_entries(
        &self,
        level: banyan_domain::FeatureLevel,
        whole: &Whole,
        kept: Option<&PersonVersion>,
    ) -> Result<Vec<Entry>, ViewFault> {
        let mut entries = expected::entries_of(self.units()?, level, whole, kept);
        let old = &whole.newest;
        if let Some(pin) = old
            .pin
            .filter(|_| old.is_voided() && old.revision.releases_pin)
            && let Some(holder) = self.person_by_pin(&pin)?
            && let Some(holder) = self.version(holder)?
            && self.may_follow(&holder, old)?
        {
            entries.retain(|it| it.key != schema::pin_key(&pin));
        }
        Ok(entries)
    }

    /// Whether `holder` can have taken the PIN that `old` released: one of its records is newer, or
    /// was registered without a PIN.
    fn may_follow(&self, holder: &PersonVersion, old: &PersonVersion) -> Result<bool, ViewFault> {
        for record in holder.all_records().filter(|it| *it != old.person) {
            let first = self.version_at(record, VersionNumber(1))?;
            if record > old.person || first.is_some_and(|it| it.pin.is_none()) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// All entries that lead to a person, with those that the record alone does not tell of: that of a household without a head, which is listed under its first member,
    /// and the numbers of records that were merged into this one.
    pub(super) fn entries_of(&self, whole: &Whole) -> Result<Vec<Entry>, ViewFault> {
        let level = self.features()?.index_level(whole.newest.person);
        let mut entries = self.own_entries(level, whole, self.kept(whole)?.as_ref())?;
        let person = &whole.newest;
        let residence = person.residence.as_ref();
        if let Some(household) = residence.and_then(|residence| residence.household())
            && let Some(household) = self.household(household)?
            && let Some((task, first)) = household.task()
            && first == person.person
            && !person.is_test()
        {
            entries.push(Entry {
                key: schema::task_key(&task, first).to_vec(),
                value: Vec::new(),
            });
        }
        for closed in person.closed_records() {
            self.scan_versions(closed.person, |version| {
                entries.extend(version.pin.map(|pin| Entry {
                    key: schema::pin_key(&pin).to_vec(),
                    value: person.person.get().to_be_bytes().to_vec(),
                }));
                true
            })?;
        }
        Ok(entries)
    }
}

impl Tally {
    fn add_household(&mut self, household: &HouseholdVersion, run: &mut Run<'_>) {
        let mut heads = 0;
        for member in &household.members {
            let is_head = member.to_head.relation() == Relation::Head;
            heads += usize::from(is_head && !member.gone);
            let (id, place) = (
                household.household,
                (!member.from_form && !member.gone).then_some(&household.place),
            );
            self.members_of_households
                .add_member(id, member.person, place, member.gone);
        }
        if heads > 1 {
            let what = format!("household {} has {heads} heads", household.household);
            run.found.breach(Invariant::HouseholdsAreWhole, None, what);
        }
    }
}
