//! The households with a member whom an office has registered. Records do not describe them.

use std::collections::HashMap;

use banyan_wire::v1;

use crate::Source;

/// Members by household id, each household read once.
#[derive(Default)]
pub struct Households(HashMap<u64, Vec<v1::HouseholdMember>>);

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
        if id != 0
            && person.data.iter().all(|it| it.household.is_none())
            && !self.0.contains_key(&id)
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
            let household = source
                .residence(request)
                .await?
                .residence
                .and_then(|it| it.household);
            self.0
                .extend(household.map(|it| (it.household_id, it.members)));
        }
        Ok(())
    }

    /// Empty if the household has not been read.
    pub fn members(&self, id: u64) -> &[v1::HouseholdMember] {
        self.0.get(&id).map_or(&[], Vec::as_slice)
    }
}
