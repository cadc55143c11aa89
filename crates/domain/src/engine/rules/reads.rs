//! What one command has read so far. It lasts while the view stays the same.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;
use std::rc::Rc;

use super::work::Work;
use crate::person::state::history;
use crate::{PersonId, PersonVersion, ViewFault};

/// The reads of one command.
#[derive(Default)]
pub(crate) struct Reads {
    histories: RefCell<BTreeMap<PersonId, History>>,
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
}
