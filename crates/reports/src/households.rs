//! Heads and relations for every list and export. A record does not describe a household that an
//! office founded or that has no head, so that is read separately.

use std::collections::HashMap;

use banyan_domain::FindingCode;
use banyan_wire::v1;

use crate::Source;

/// Members and numbers by household id, each household read once.
#[derive(Default)]
pub struct Households {
    members: HashMap<u64, Vec<v1::HouseholdMember>>,
    numbers: HashMap<u64, String>,
    /// By person: the number and relation on a form that found its household full.
    surplus: HashMap<u64, v1::Household>,
}

impl Households {
    /// The registry's id of a person's household, or 0.
    #[must_use]
    pub fn id_of(person: &v1::PersonVersion) -> u64 {
        person.residence.as_ref().map_or(0, |it| it.household_id)
    }

    /// Reads the household of a person whom an office has registered, unless it is known.
    pub async fn learn<S: Source>(
        &mut self,
        source: &S,
        person: &v1::PersonVersion,
        scan: &v1::ScanPersonsRequest,
    ) -> Result<(), S::Error> {
        let id = Self::id_of(person);
        let is_surplus = person
            .findings
            .iter()
            .any(|it| it.code == FindingCode::HouseholdFull.label());
        if (id != 0 || is_surplus)
            && person.data.iter().all(|it| it.household.is_none())
            && !self.members.contains_key(&id)
        {
            let request = v1::GetResidenceRequest {
                pin: match person.pin.as_str() {
                    "" => format!("R{}", person.person_id),
                    pin => pin.to_owned(),
                },
                consistency: scan.consistency.clone(),
                purpose: scan.purpose.clone(),
                ..Default::default()
            };
            let residence = source
                .residence(request)
                .await?
                .residence
                .unwrap_or_default();
            let mut number = String::new();
            if let Some(household) = residence.household {
                number = household.number;
                self.members
                    .insert(household.household_id, household.members);
            }
            if is_surplus {
                let stated = residence.on_form.map(|it| v1::Household {
                    head: None,
                    members: Vec::new(),
                    ..it
                });
                self.surplus.extend(stated.map(|it| (person.person_id, it)));
            } else if !number.is_empty() {
                self.numbers.insert(id, number);
            } else if let Some(stated) = residence.on_form.filter(|it| !it.number.is_empty()) {
                self.numbers.insert(id, stated.number);
            }
        }
        Ok(())
    }

    /// A person's head and relation: from the household if it has been read, else from the record.
    pub fn of(&self, person: &v1::PersonVersion) -> Option<v1::Household> {
        let (data, members) = (person.data.as_ref()?, self.members(Self::id_of(person)));
        let own = members
            .iter()
            .find(|it| it.pin == person.pin && (!it.pin.is_empty() || it.name == data.name));
        let Some(own) = own else {
            return data
                .household
                .as_ref()
                .or(self.surplus.get(&person.person_id))
                .cloned();
        };
        let mut stated = data.household.clone().unwrap_or_default();
        if let Some(number) = self.numbers.get(&Self::id_of(person)) {
            stated.number.clone_from(number);
        }
        let head = members
            .iter()
            .find(|it| it.relation() == v1::Relation::Head && *it != own);
        Some(v1::Household {
            relation: own.relation,
            relation_text: own.relation_text.clone(),
            head: head.map(|head| v1::RelatedPerson {
                name: head.name.clone(),
                pin: head.pin.clone(),
                ..stated
                    .head
                    .filter(|it| it.pin == head.pin)
                    .unwrap_or_default()
            }),
            ..stated
        })
    }

    /// Empty if the household has not been read.
    pub fn members(&self, id: u64) -> &[v1::HouseholdMember] {
        self.members.get(&id).map_or(&[], Vec::as_slice)
    }
}
