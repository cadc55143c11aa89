//! What one command has read so far. It lasts while the view stays the same.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;
use std::rc::Rc;

use super::work::Work;
use crate::person::state::history;
use crate::{HouseholdId, HouseholdVersion, PersonId, PersonVersion, VersionNumber, ViewFault};

/// The reads of one command.
#[derive(Default)]
pub(crate) struct Reads {
    histories: RefCell<BTreeMap<PersonId, History>>,
    households: RefCell<BTreeMap<(HouseholdId, VersionNumber), Rc<HouseholdVersion>>>,
    sources: RefCell<BTreeMap<(PersonId, VersionNumber), Rc<PersonVersion>>>,
    /// The fields of the [searches](super::candidates) that a limit has ended.
    pub(super) cut_short: RefCell<BTreeSet<&'static str>>,
}

/// The stored versions of a record, newest first.
#[derive(Clone, Default)]
pub(crate) struct History(Rc<[PersonVersion]>);

impl Deref for History {
    type Target = [PersonVersion];

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl<'a> IntoIterator for &'a History {
    type Item = &'a PersonVersion;
    type IntoIter = std::slice::Iter<'a, PersonVersion>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}

impl Work<'_> {
    /// A record's history. It is read once, however many members or links lead to the record.
    pub(crate) fn history(&self, person: PersonId) -> Result<History, ViewFault> {
        let mut histories = self.reads.histories.borrow_mut();
        if let Some(known) = histories.get(&person) {
            return Ok(known.clone());
        }
        let read = History(history(self.view, person)?.into());
        histories.insert(person, read.clone());
        Ok(read)
    }

    /// A version of a household. It is read once, however many members lead to it.
    pub(crate) fn household_at(
        &self,
        id: HouseholdId,
        number: VersionNumber,
    ) -> Result<Option<Rc<HouseholdVersion>>, ViewFault> {
        let mut households = self.reads.households.borrow_mut();
        if let Some(known) = households.get(&(id, number)) {
            return Ok(Some(Rc::clone(known)));
        }
        let read = self.view.household_at(id, number)?.map(Rc::new);
        households.extend(read.clone().map(|it| ((id, number), it)));
        Ok(read)
    }

    /// The version of a person that tells which command made this version of a household.
    pub(crate) fn source_of(
        &self,
        household: &HouseholdVersion,
    ) -> Result<Rc<PersonVersion>, ViewFault> {
        let mut sources = self.reads.sources.borrow_mut();
        if let Some(known) = sources.get(&household.made_by) {
            return Ok(Rc::clone(known));
        }
        let (person, number) = household.made_by;
        let read = Rc::new(self.version_at(person, number)?);
        sources.insert(household.made_by, Rc::clone(&read));
        Ok(read)
    }
}
