//! Changes to encounters. Each is durable before the index shows it. All methods block.

use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use axum::http::StatusCode;
use banyan_abis_client::{Ids, Kind, Sample};
use banyan_objects::Keys;

use crate::Config;
use crate::encounter::{Encounter, digests};
use crate::error::Failure;
use crate::index::{Entry, Index};
use crate::matcher::{Matcher, Templates};
use crate::store::{self, Store};

const ENCOUNTERS_MAX: usize = 100_000;
const PERSON_ENCOUNTERS_MAX: usize = 32;

pub(crate) struct Database {
    pub(crate) matcher: Matcher,
    /// Locked before the index, and held until the index agrees with the files.
    store: Mutex<Store>,
    index: RwLock<Index>,
    encounters_max: usize,
}

#[derive(Clone, Copy)]
pub(crate) enum Write {
    Create,
    Replace,
}

impl Database {
    pub(crate) fn open(config: &Config, keys: Keys, matcher: Matcher) -> io::Result<Self> {
        let database = Self {
            matcher,
            store: Store::open(&config.data_dir, keys, &config.cluster)?.into(),
            index: RwLock::default(),
            encounters_max: config.encounters_max.unwrap_or(ENCOUNTERS_MAX),
        };
        let store = database.store();
        for ids in store.inventory()? {
            if let Ok((encounter, current_key)) = database.or_damaged(&ids, store.read(&ids)) {
                let templates = database.matcher.decode(&encounter.items);
                let mut index = database.index_mut();
                index.insert(Entry {
                    ids: ids.clone(),
                    encounter,
                    templates,
                });
                index.old_key.extend((!current_key).then_some(ids));
            }
        }
        drop(store);
        Ok(database)
    }

    pub(crate) fn index(&self) -> RwLockReadGuard<'_, Index> {
        self.index.read().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the templates of a probe. The registry probes with the images that it has just
    /// enrolled, whose stored templates spare a second extraction.
    pub(crate) fn probe(&self, samples: &[Sample]) -> Result<Templates, Failure> {
        let enrolled = match &digests(samples)[..] {
            [digest] => self.index().by_digest.get(digest).cloned(),
            _ => None,
        };
        let Some(entry) = enrolled else {
            return self.matcher.probe(&self.matcher.extract(samples)?);
        };
        let is_face = samples.iter().any(|it| it.kind == Kind::Face);
        let mut items = entry.encounter.items.clone();
        items.retain(|it| (it.kind == Kind::Face) == is_face);
        self.matcher.probe(&items)
    }

    /// Checks whether [`Database::put`] would be allowed now.
    pub(crate) fn check(&self, ids: &Ids, write: Write) -> Result<(), Failure> {
        let index = self.index();
        match (write, index.get(ids)) {
            _ if index.damaged.contains(ids) => Ok(()),
            (Write::Replace, found) => found.map(drop),
            (Write::Create, Ok(_)) => Err(Failure::new(
                StatusCode::CONFLICT,
                "the encounter already exists",
            )),
            _ if index.ids_of(&ids.person_id).len() >= PERSON_ENCOUNTERS_MAX => {
                Err(Failure::invalid(format!(
                    "a person has at most {PERSON_ENCOUNTERS_MAX} encounters"
                )))
            }
            _ if index.entries.len() >= self.encounters_max => Err(Failure::unavailable(format!(
                "encounters_max ({}) is reached",
                self.encounters_max
            ))),
            _ => Ok(()),
        }
    }

    pub(crate) fn put(
        &self,
        ids: &Ids,
        write: Write,
        encounter: Encounter,
        samples: &[Sample],
    ) -> Result<(), Failure> {
        let store = self.store();
        self.check(ids, write)?;
        self.write(&store, ids, encounter, samples)
    }

    pub(crate) fn read(&self, ids: &Ids) -> Result<(Arc<Entry>, Vec<Sample>), Failure> {
        self.read_from(&self.store(), ids)
    }

    pub(crate) fn update(
        &self,
        ids: &Ids,
        change: impl FnOnce(&mut Encounter),
    ) -> Result<(), Failure> {
        let store = self.store();
        let (entry, samples) = self.read_from(&store, ids)?;
        entry.templates()?;
        let mut encounter = entry.encounter.clone();
        change(&mut encounter);
        self.write(&store, ids, encounter, &samples)
    }

    /// Deletes one encounter of a person, or all of them.
    pub(crate) fn delete(&self, person: &str, encounter: Option<&str>) -> Result<(), Failure> {
        let store = self.store();
        let mut all = self.index().ids_of(person);
        all.retain(|ids| encounter.is_none_or(|it| it == ids.encounter_id));
        for ids in &all {
            self.or_damaged(ids, store.delete(ids))?;
            self.index_mut().remove(ids);
        }
        if all.is_empty() {
            Err(Failure::not_found("encounter"))
        } else {
            Ok(())
        }
    }

    /// Rewrites an encounter with current templates and the current key.
    pub(crate) fn rebuild(&self, ids: &Ids) -> Result<(), Failure> {
        let (entry, samples) = self.read(ids)?;
        let mut encounter = entry.encounter.clone();
        if entry.templates.is_none() {
            encounter.items = self.matcher.extract(&samples)?;
        }
        for (old, new) in entry.encounter.items.iter().zip(&encounter.items) {
            if let (Ok(_), Err(reason)) = (&old.template, &new.template) {
                tracing::warn!(
                    file = store::name(ids),
                    reason,
                    "an image no longer gives a template"
                );
            }
        }
        let store = self.store();
        let unchanged = self
            .index()
            .get(ids)
            .is_ok_and(|now| Arc::ptr_eq(&now, &entry));
        if unchanged {
            self.write(&store, ids, encounter, &samples)
        } else {
            Ok(())
        }
    }

    fn read_from(&self, store: &Store, ids: &Ids) -> Result<(Arc<Entry>, Vec<Sample>), Failure> {
        let entry = self.index().get(ids)?;
        Ok((entry, self.or_damaged(ids, store.read_images(ids))?))
    }

    fn write(
        &self,
        store: &Store,
        ids: &Ids,
        encounter: Encounter,
        samples: &[Sample],
    ) -> Result<(), Failure> {
        let templates = Some(self.matcher.decode_new(&encounter.items)?);
        store.stage(ids, &encounter, samples)?;
        self.or_damaged(ids, store.commit(ids))?;
        self.index_mut().insert(Entry {
            ids: ids.clone(),
            encounter,
            templates,
        });
        Ok(())
    }

    /// Marks an encounter as damaged if an error leaves the content of its file unknown.
    fn or_damaged<T>(&self, ids: &Ids, result: io::Result<T>) -> io::Result<T> {
        result.inspect_err(|error| {
            tracing::error!(file = store::name(ids), %error, "damaged encounter");
            let mut index = self.index_mut();
            index.remove(ids);
            index.damaged.insert(ids.clone());
        })
    }

    fn store(&self) -> MutexGuard<'_, Store> {
        self.store.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn index_mut(&self) -> RwLockWriteGuard<'_, Index> {
        self.index.write().unwrap_or_else(PoisonError::into_inner)
    }
}
