//! All encounters in memory, including those that cannot be searched.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use banyan_abis_client::Ids;

use crate::encounter::Encounter;
use crate::error::Failure;
use crate::matcher::Templates;

pub(crate) struct Entry {
    pub(crate) ids: Ids,
    pub(crate) encounter: Encounter,
    /// `None` until outdated templates are rebuilt.
    pub(crate) templates: Option<Templates>,
}

#[derive(Default)]
pub(crate) struct Index {
    pub(crate) entries: BTreeMap<Ids, Arc<Entry>>,
    /// Entries with current templates, by the digests of their images.
    pub(crate) by_digest: BTreeMap<String, Arc<Entry>>,
    /// Entries that no fingerprint search can find.
    pub(crate) without_fingers: BTreeSet<Ids>,
    /// Entries without current templates.
    pub(crate) outdated: BTreeSet<Ids>,
    /// Entries whose file is encrypted with an older key.
    pub(crate) old_key: BTreeSet<Ids>,
    /// Unreadable or lost files. They have no entry, so the registry resends them.
    pub(crate) damaged: BTreeSet<Ids>,
}

impl Entry {
    pub(crate) fn templates(&self) -> Result<&Templates, Failure> {
        self.templates
            .as_ref()
            .ok_or_else(|| Failure::unavailable("the encounter's templates are being rebuilt"))
    }
}

impl Index {
    pub(crate) fn insert(&mut self, entry: Entry) {
        let (ids, entry) = (entry.ids.clone(), Arc::new(entry));
        self.remove(&ids);
        if let Some(templates) = &entry.templates {
            for digest in &entry.encounter.digests {
                self.by_digest.insert(digest.clone(), Arc::clone(&entry));
            }
            if templates.fingers.is_empty() {
                self.without_fingers.insert(ids.clone());
            }
        } else {
            self.outdated.insert(ids.clone());
        }
        self.entries.insert(ids, entry);
    }

    pub(crate) fn remove(&mut self, ids: &Ids) {
        for digest in self
            .entries
            .remove(ids)
            .iter()
            .flat_map(|it| &it.encounter.digests)
        {
            self.by_digest.remove(digest);
        }
        self.without_fingers.remove(ids);
        for set in [&mut self.outdated, &mut self.old_key, &mut self.damaged] {
            set.remove(ids);
        }
    }

    pub(crate) fn get(&self, ids: &Ids) -> Result<Arc<Entry>, Failure> {
        self.entries
            .get(ids)
            .cloned()
            .ok_or_else(|| Failure::not_found("encounter"))
    }

    /// The ids of a person's encounters, including damaged ones.
    pub(crate) fn ids_of(&self, person: &str) -> Vec<Ids> {
        let first = Ids {
            person_id: person.into(),
            encounter_id: String::new(),
        };
        let same = |ids: &&Ids| ids.person_id == person;
        let readable = self.entries.range(&first..).map(|it| it.0).take_while(same);
        readable
            .chain(self.damaged.range(&first..).take_while(same))
            .cloned()
            .collect()
    }

    /// Returns all of a person's encounters, or fails.
    pub(crate) fn person(&self, person: &str) -> Result<Vec<Arc<Entry>>, Failure> {
        let ids = self.ids_of(person);
        if ids.is_empty() {
            return Err(Failure::not_found("person"));
        }
        let entries = Result::from_iter(ids.iter().map(|it| self.get(it)));
        entries.map_err(|_| Failure::unavailable("an encounter of the person is damaged"))
    }

    /// The entries to search, so that the search itself holds no lock.
    pub(crate) fn snapshot(&self) -> Result<Vec<Arc<Entry>>, Failure> {
        self.check_complete()?;
        Ok(self.entries.values().cloned().collect())
    }

    /// Fails if a search would leave out an encounter.
    pub(crate) fn check_complete(&self) -> Result<(), Failure> {
        match (self.damaged.len(), self.outdated.len()) {
            (0, 0) => Ok(()),
            (0, count) => Err(Failure::unavailable(format!(
                "the templates of {count} encounter(s) are being rebuilt"
            ))),
            (count, _) => Err(Failure::unavailable(format!(
                "{count} damaged encounter(s) must be enrolled again or deleted; the log names them"
            ))),
        }
    }
}
