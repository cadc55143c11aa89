//! The parts of person records that a duplicate scan keeps in memory.

use std::collections::HashMap;
use std::ops::RangeInclusive;

use banyan_domain::{FindingCode, Units};
use banyan_matching::person::WARDS;
use banyan_matching::{Table, person};
use banyan_wire::json::{date, full_name, word};
use banyan_wire::person::date_to_wire;
use banyan_wire::v1::{self, LinkEnding, Tie};
use schemars::JsonSchema;
use serde::Serialize;

use crate::Source;
use crate::row::Dated;
use crate::unit_names::UnitNames;

/// What `duplicate report` and `duplicate merge` need to name a record.
#[derive(Serialize, JsonSchema)]
pub struct Identity {
    pub person_id: u64,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub pin: String,
    pub version: u32,
}

impl Identity {
    /// The PIN, or the record number of a person who has none.
    pub fn number(&self) -> String {
        match self.pin.as_str() {
            "" => format!("R{}", self.person_id),
            pin => pin.to_owned(),
        }
    }
}

/// How far the review of a pair has progressed.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Status {
    New,
    Reported,
    Dismissed,
}

pub struct Records {
    table: Table,
    /// In the order of the table's records.
    identities: Vec<Identity>,
    record_by_person: HashMap<u64, u32>,
    statuses: HashMap<[u64; 2], Status>,
    units: UnitNames,
}

impl Default for Records {
    fn default() -> Self {
        Self {
            table: Table::new(&person::LINKED_MODEL),
            identities: Vec::new(),
            record_by_person: HashMap::new(),
            statuses: HashMap::new(),
            units: UnitNames::default(),
        }
    }
}

impl Records {
    /// Adds the persons who were born in these years.
    pub fn add_born_in(&mut self, years: &RangeInclusive<u32>, persons: &[v1::PersonVersion]) {
        for person in persons {
            let born = person.data.as_ref().and_then(|data| data.birth_date);
            if born.is_some_and(|date| years.contains(&date.year)) {
                self.add(person);
            }
        }
    }

    /// Adds a record, unless it is already present or was closed by a merge.
    fn add(&mut self, person: &v1::PersonVersion) {
        let closes = |link: &v1::Link| link.tie() == Tie::KeptRecord && link.ended.is_none();
        let Some(data) = &person.data else { return };
        // Unidentified persons all have the same placeholder for a name.
        let is_unidentified = person
            .findings
            .iter()
            .any(|it| it.code == FindingCode::PersonUnidentified.label());
        if is_unidentified
            || person.life_status() == v1::LifeStatus::Voided
            || person.links.iter().any(closes)
            || self.record_by_person.contains_key(&person.person_id)
        {
            return;
        }
        let record = self.table.records();
        self.record_by_person.insert(person.person_id, record);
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
        let places = places(data);
        let [.., (home, _)] = &places;
        let sex = match data.sex() {
            v1::Sex::Unknown => String::new(),
            sex => word(sex.as_str_name(), "SEX_"),
        };
        let name = data.name.as_ref().map(full_name).unwrap_or_default();
        self.table.push(&[
            &name,
            &data.birth_date.as_ref().map(date).unwrap_or_default(),
            &sex,
            &data.cmnd,
            &relative_name(data.father.as_ref()),
            &relative_name(data.mother.as_ref()),
            &relative_name(data.spouse.as_ref()),
            "",
            "",
            "",
            &home.detail,
            data.household.as_ref().map_or("", |it| &it.number),
            "",
            "",
        ]);
        for (field, place) in WARDS.into_iter().zip(&places) {
            // The place may predate a split in which its ward kept the code. If the earliest
            // reading lacks today's ward, the code was reused for another.
            let earliest = before_reforms(place);
            let (now, then) = (self.units.wards(place), self.units.wards(&earliest));
            let is_same = now.iter().all(|it| then.contains(it));
            for ward in if is_same { then } else { now } {
                self.table.add_value(record, field, ward);
            }
        }
        self.add_name(record, &person::other_name(&name, &data.other_name));
        for link in &person.links {
            self.add_link(record, link);
        }
        self.identities.push(Identity {
            person_id: person.person_id,
            pin: person.pin.clone(),
            version: person.version,
        });
    }

    /// Adds a former or other name. Returns whether it is new to the record.
    pub fn add_name(&mut self, record: u32, name: &str) -> bool {
        self.table.add_value(record, person::NAME, name)
    }

    fn add_link(&mut self, record: u32, link: &v1::Link) {
        let ending = link.ended.as_ref().map(|end| end.how());
        let field = match link.tie() {
            Tie::Unspecified | Tie::MayBeSame | Tie::KeptRecord | Tie::ClosedRecord => return,
            // The link may have been entered for the wrong person.
            _ if matches!(ending, Some(LinkEnding::Annulment | LinkEnding::Corrected)) => return,
            Tie::Parent | Tie::AdoptiveParent => Some(person::PARENT_LINK),
            Tie::Spouse => Some(person::SPOUSE_LINK),
            _ => None,
        };
        if let Some(field) = field {
            self.table
                .add_value(record, field, &format!("R{}", link.person_id));
        }
        // Both records hold the link, so the one that is added later finds the other.
        if let Some(&relative) = self.record_by_person.get(&link.person_id) {
            self.table.mark_distinct([record, relative]);
        }
    }

    pub fn identity(&self, record: u32) -> &Identity {
        &self.identities[record as usize]
    }

    pub fn table(&self) -> &Table {
        &self.table
    }

    pub fn identities(&self, pair: [u32; 2]) -> [&Identity; 2] {
        pair.map(|record| self.identity(record))
    }

    pub fn status(&self, pair: [u32; 2]) -> Status {
        let ids = self.identities(pair).map(|identity| identity.person_id);
        self.statuses.get(&ids).copied().unwrap_or(Status::New)
    }
}

/// As [`Records::add_born_in`], with each ward replaced by its successors after all reforms.
pub async fn add_page<S: Source>(
    source: &S,
    records: &mut Records,
    years: &RangeInclusive<u32>,
    persons: &[v1::PersonVersion],
) -> Result<(), S::Error> {
    learn_wards(source, records, persons).await?;
    records.add_born_in(years, persons);
    Ok(())
}

/// The first half of [`add_page`]: looks up the successors of the persons' wards.
pub async fn learn_wards<S: Source>(
    source: &S,
    records: &mut Records,
    persons: &[v1::PersonVersion],
) -> Result<(), S::Error> {
    let mut wanted = Vec::from_iter(persons.iter().flat_map(|it| &it.data).flat_map(places));
    wanted.retain(|it| !it.0.ward.is_empty());
    wanted.extend(Vec::from_iter(wanted.iter().map(before_reforms)));
    Box::pin(records.units.learn_places(source, &wanted)).await?;
    Ok(())
}

fn before_reforms((place, _): &Dated) -> Dated {
    (place.clone(), Some(date_to_wire(Units::FIRST_DAY)))
}

fn relative_name(relative: Option<&v1::RelatedPerson>) -> String {
    let name = relative.and_then(|relative| relative.name.as_ref());
    name.map(full_name).unwrap_or_default()
}

/// The places of [`WARDS`]. They have no dates, which would take a read of every history.
fn places(data: &v1::PersonData) -> [Dated; 3] {
    let home = data.permanent_residence.as_ref();
    [
        data.birth_registration_place.as_ref(),
        data.native_place.as_ref(),
        home.or(data.current_residence.as_ref()),
    ]
    .map(|place| (place.cloned().unwrap_or_default(), None))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Ward 16663 has merged into 16666, and 16669 was split between 16672 and 16666. Ward 16675
    /// lost a part to 16666, and the code 16678 was reused after its ward had merged into 16666.
    struct Reformed;

    impl Source for Reformed {
        type Error = ();

        async fn units(&self, request: v1::GetUnitsRequest) -> Result<v1::GetUnitsResponse, ()> {
            let unit = |code: &str| v1::Unit {
                unit: code.to_owned(),
                ..Default::default()
            };
            let mut response = v1::GetUnitsResponse::default();
            for written in request.places {
                let is_old = written.written.is_some();
                let (today, or_in) = match written.place.unwrap().ward.as_str() {
                    "16663" | "16666" => (vec![unit("40"), unit("16666")], Vec::new()),
                    "16669" => (vec![unit("40"), unit("16672")], vec![unit("16666")]),
                    "16675" if is_old => (vec![unit("40"), unit("16675")], vec![unit("16666")]),
                    "16678" if is_old => (vec![unit("40"), unit("16666")], Vec::new()),
                    _ => (vec![unit("40")], Vec::new()),
                };
                response.places.push(v1::PlaceUnits {
                    today,
                    or_in,
                    ..Default::default()
                });
            }
            Ok(response)
        }

        async fn residence(
            &self,
            _: v1::GetResidenceRequest,
        ) -> Result<v1::GetResidenceResponse, ()> {
            Err(())
        }

        async fn history(
            &self,
            _: v1::GetHistoryRequest,
        ) -> Result<Option<v1::GetHistoryResponse>, ()> {
            Err(())
        }
    }

    #[tokio::test]
    async fn wards_agree_across_a_reform() {
        use banyan_matching::Level::{Different, Exact};
        for (old, level) in [
            ("16663", Exact),
            ("16669", Exact),
            ("16675", Exact),
            ("16678", Different),
            ("99999", Different),
        ] {
            let persons = [(1, old), (2, "16666")].map(|(person_id, ward)| {
                let place = v1::Place {
                    ward: ward.to_owned(),
                    ..Default::default()
                };
                let data = v1::PersonData {
                    name: banyan_wire::text::split_name("Kha Văn Lực"),
                    birth_date: banyan_wire::text::iso_date("1970-02-03"),
                    permanent_residence: Some(place),
                    ..Default::default()
                };
                v1::PersonVersion {
                    person_id,
                    data: Some(data),
                    ..Default::default()
                }
            });
            let mut records = Records::default();
            add_page(&Reformed, &mut records, &(1900..=2000), &persons)
                .await
                .unwrap();
            let found = banyan_matching::find_duplicates(records.table(), 0.0);
            let levels = WARDS.map(|field| found.pairs[0].score.evidence[field].level);
            assert_eq!(levels, [None, None, Some(level)], "{old}");
        }
    }

    #[test]
    fn only_a_family_link_makes_equal_records_two_persons() {
        for (tie, pairs) in [(Tie::MayBeSame, 1), (Tie::Spouse, 0), (Tie::Child, 0)] {
            let mut records = Records::default();
            for (person_id, other) in [(1, 2), (2, 1)] {
                let data = v1::PersonData {
                    name: banyan_wire::text::split_name("Kha Văn Lực"),
                    birth_date: banyan_wire::text::iso_date("1970-02-03"),
                    ..Default::default()
                };
                let link = v1::Link {
                    tie: tie.into(),
                    person_id: other,
                    ..Default::default()
                };
                records.add(&v1::PersonVersion {
                    person_id,
                    data: Some(data),
                    links: vec![link],
                    ..Default::default()
                });
            }
            let found = banyan_matching::find_duplicates(records.table(), 0.5);
            assert_eq!(found.pairs.len(), pairs);
        }
    }
}
