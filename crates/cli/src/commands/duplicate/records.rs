//! The parts of person records that a duplicate scan keeps in memory.

use std::collections::{HashMap, HashSet};

use banyan_matching::{Table, person};
use banyan_wire::json::{date, full_name, word};
use banyan_wire::v1::{self, LinkEnding, Tie};
use serde::Serialize;

/// What `duplicate report` and `duplicate merge` need to name a record.
#[derive(Serialize)]
pub(super) struct Identity {
    pub(super) person_id: u64,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(super) pin: String,
    pub(super) version: u32,
}

/// How far the review of a pair has progressed.
#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Status {
    New,
    Reported,
    Dismissed,
}

pub(super) struct Records {
    table: Table,
    /// In the order of the table's records.
    identities: Vec<Identity>,
    seen: HashSet<u64>,
    statuses: HashMap<[u64; 2], Status>,
}

impl Records {
    pub(super) fn new() -> Self {
        Self {
            table: Table::new(&person::MODEL),
            identities: Vec::new(),
            seen: HashSet::new(),
            statuses: HashMap::new(),
        }
    }

    /// Adds a record, unless it is already present or was closed by a merge.
    pub(super) fn add(&mut self, person: &v1::PersonVersion) {
        let closes = |link: &v1::Link| link.tie() == Tie::KeptRecord && link.ended.is_none();
        let Some(data) = &person.data else { return };
        if person.links.iter().any(closes) || !self.seen.insert(person.person_id) {
            return;
        }
        // Links are in the order recorded, so the latest decision wins.
        for link in &person.links {
            let status = match (link.tie(), link.ended.as_ref().map(|end| end.how())) {
                (Tie::MayBeSame, None) => Status::Reported,
                (
                    Tie::MayBeSame | Tie::KeptRecord | Tie::ClosedRecord,
                    Some(LinkEnding::Annulment),
                ) => Status::Dismissed,
                _ => continue,
            };
            self.statuses
                .insert([person.person_id, link.person_id], status);
        }
        let home = data
            .permanent_residence
            .as_ref()
            .or(data.current_residence.as_ref());
        let sex = match data.sex() {
            v1::Sex::Unknown => String::new(),
            sex => word(sex.as_str_name(), "SEX_"),
        };
        self.table.push(&[
            &data.name.as_ref().map(full_name).unwrap_or_default(),
            &data.birth_date.as_ref().map(date).unwrap_or_default(),
            &sex,
            &data.cmnd,
            &relative_name(data.father.as_ref()),
            &relative_name(data.mother.as_ref()),
            &relative_name(data.spouse.as_ref()),
            ward(data.birth_registration_place.as_ref()),
            ward(data.native_place.as_ref()),
            ward(home),
            home.map_or("", |place| &place.detail),
        ]);
        self.identities.push(Identity {
            person_id: person.person_id,
            pin: person.pin.clone(),
            version: person.version,
        });
    }

    pub(super) fn table(&self) -> &Table {
        &self.table
    }

    pub(super) fn identities(&self, pair: [u32; 2]) -> [&Identity; 2] {
        pair.map(|record| &self.identities[record as usize])
    }

    pub(super) fn status(&self, pair: [u32; 2]) -> Status {
        let ids = self.identities(pair).map(|identity| identity.person_id);
        self.statuses.get(&ids).copied().unwrap_or(Status::New)
    }
}

fn relative_name(relative: Option<&v1::RelatedPerson>) -> String {
    let name = relative.and_then(|relative| relative.name.as_ref());
    name.map(full_name).unwrap_or_default()
}

fn ward(place: Option<&v1::Place>) -> &str {
    place.map_or("", |place| &place.ward)
}
