//! Notes of an examination: what it has found of the persons up to one of them, from time to time. After an interruption the next one goes on behind that.
//!
//! The file holds BLAKE3 of the rest, in 32 bytes, and then JSON. Notes vouch for records that are not read again, so that they count only where they were
//! made, and not for long.

use std::env;
use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::time::{Duration, Instant, UNIX_EPOCH};

use banyan_domain::PersonId;
use banyan_io::durable;
use serde::{Deserialize, Serialize};

use super::{IntegrityReport, Invariant, PART, Tally, Violation};
use crate::identity::FORMAT_VERSION;
use crate::state::view::Applied;

/// How often they are written.
const EACH: Duration = Duration::from_secs(5);
/// Older ones say too little of what the disk holds now.
const AGE_MAX: Duration = Duration::from_hours(24);

/// The file of one examination.
pub(super) struct Notes<'a> {
    file: &'a Path,
    state: State,
    written: Option<Instant>,
}

/// Which state they are about, and by what it is looked at.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct State {
    format: u32,
    term: u64,
    index: u64,
    time_ms: i64,
    part: u64,
    /// Size of the program, and when it was made: another one may look at other things.
    program: Option<(u64, u64)>,
    /// Device and inode of the folder: of a copy or a restored backup nothing was read yet.
    folder: Option<(u64, u64)>,
}

/// Where an examination begins.
#[derive(Default)]
pub(super) struct Begun {
    /// Parts that need not be looked at any more: the first ones.
    pub(super) parts: u64,
    pub(super) tally: Tally,
    pub(super) found: IntegrityReport,
}

#[derive(Serialize)]
struct Written<'a> {
    state: State,
    parts: u64,
    tally: &'a Tally,
    persons: u64,
    versions: u64,
    breaches: Vec<(Invariant, Option<u64>, &'a str)>,
    breaches_total: u64,
}

#[derive(Deserialize)]
struct Read {
    state: State,
    parts: u64,
    tally: Tally,
    persons: u64,
    versions: u64,
    breaches: Vec<(Invariant, Option<u64>, String)>,
    breaches_total: u64,
}

impl<'a> Notes<'a> {
    pub(super) fn of(file: &'a Path, applied: Applied) -> Self {
        let folder = file.parent().and_then(|folder| folder.metadata().ok());
        let state = State {
            format: FORMAT_VERSION,
            term: applied.position.term,
            index: applied.position.index,
            time_ms: applied.time.get(),
            part: PART,
            program: program(),
            folder: folder.map(|folder| (folder.dev(), folder.ino())),
        };
        Self {
            file,
            state,
            written: None,
        }
    }

    /// What an earlier examination of this state has left.
    pub(super) fn read(&self) -> Option<Begun> {
        let age = self.file.metadata().ok()?.modified().ok()?.elapsed().ok()?;
        let bytes = fs::read(self.file).ok()?;
        let (hash, text) = bytes.split_first_chunk::<{ blake3::OUT_LEN }>()?;
        if age > AGE_MAX || blake3::hash(text) != *hash {
            return None;
        }
        let read: Read = serde_json::from_slice(text).ok()?;
        if read.state != self.state {
            return None;
        }
        let breach = |(promise, person, what): (Invariant, Option<u64>, String)| Violation {
            promise,
            person: person.map(PersonId),
            what,
        };
        Some(Begun {
            parts: read.parts,
            tally: read.tally,
            found: IntegrityReport {
                persons: read.persons,
                versions: read.versions,
                breaches: read.breaches.into_iter().map(breach).collect(),
                breaches_total: read.breaches_total,
                seen_before: read.persons,
                finished: false,
            },
        })
    }

    /// Writes down what was found in the first parts, unless that was done just now.
    pub(super) fn keep(&mut self, parts: u64, tally: &Tally, found: &IntegrityReport) {
        if self.written.is_some_and(|written| written.elapsed() < EACH) {
            return;
        }
        let breaches = found.breaches.iter();
        let written = serde_json::to_vec(&Written {
            state: self.state,
            parts,
            tally,
            persons: found.persons,
            versions: found.versions,
            breaches: breaches
                .map(|one| {
                    (
                        one.promise,
                        one.person.map(PersonId::get),
                        one.what.as_str(),
                    )
                })
                .collect(),
            breaches_total: found.breaches_total,
        });
        let written = written
            .map(|text| [blake3::hash(&text).as_bytes(), &text[..]].concat())
            .map_err(io::Error::from);
        if let Err(error) = written.and_then(|text| durable::replace(self.file, &text)) {
            tracing::warn!(%error, "an interrupted verification could not be resumed");
        }
        self.written = Some(Instant::now());
    }

    /// Everything was looked at.
    pub(super) fn remove(&self) {
        if let Err(error) = durable::remove(self.file) {
            tracing::warn!(%error, "cannot remove the progress files of a finished verification");
        }
    }
}

fn program() -> Option<(u64, u64)> {
    let file = fs::metadata(env::current_exe().ok()?).ok()?;
    let made = file.modified().ok()?.duration_since(UNIX_EPOCH).ok()?;
    Some((file.len(), made.as_secs()))
}

/// Counts of places, whose keys in the index stand for them.
pub(super) mod localities {
    use std::collections::BTreeMap;

    use banyan_domain::Locality;
    use serde::de::Error as _;
    use serde::{Deserialize as _, Deserializer, Serializer};

    use crate::state::schema;

    pub(in super::super) fn serialize<S: Serializer>(
        counts: &BTreeMap<Locality, u32>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        let counts = counts.iter();
        serializer.collect_seq(counts.map(|(place, count)| (schema::residents_key(place), count)))
    }

    pub(in super::super) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<BTreeMap<Locality, u32>, D::Error> {
        let counts: Vec<([u8; 7], u32)> = Vec::deserialize(deserializer)?;
        let place = |(key, count): ([u8; 7], u32)| {
            let place = schema::parse_residents_key(&key);
            let place = place.ok_or_else(|| D::Error::custom("no place has this key"))?;
            Ok((place, count))
        };
        counts.into_iter().map(place).collect()
    }
}
