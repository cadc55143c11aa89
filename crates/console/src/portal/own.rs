//! What the registry knows of the signed-in citizen. The portal names nobody from any other source.

use banyan_domain::units::PlaceOf;
use banyan_wire::v1::{self, ErrorDetail, Relation, Tie};

use super::record::own_pin;
use crate::{Failure, Page, person, ui};

#[derive(Default)]
pub(super) struct Own {
    pub(super) record: v1::PersonVersion,
    pub(super) data: v1::PersonData,
    pub(super) residence: v1::PersonResidence,
    /// Empty until [`Self::read_children`].
    pub(super) minors: Vec<v1::MinorChild>,
    /// Whether the citizen does not turn 18 before next year.
    pub(super) is_under_age: bool,
}

impl Own {
    pub(super) async fn read(page: &Page) -> Result<Box<Self>, Failure> {
        let pin = own_pin(page).await?;
        let record = page.look_up(&pin).await?.ok_or(Failure::NotFound)?;
        let request = v1::GetResidenceRequest {
            pin,
            purpose: page.purpose(),
            ..Default::default()
        };
        let found = page.call(request).await?;
        page.saw(found.as_of.as_ref());
        let born = record.data.as_ref().and_then(|data| data.birth_date);
        Ok(Box::new(Self {
            is_under_age: born.is_some_and(|born| page.today().year < born.year + 18),
            data: record.data.clone().unwrap_or_default(),
            residence: found.residence.unwrap_or_default(),
            minors: Vec::new(),
            record,
        }))
    }

    /// This read appears in each child's log, so pages make it only if they need it.
    pub(super) async fn read_children(&mut self, page: &Page) -> Result<(), ErrorDetail> {
        let purpose = page.purpose();
        self.minors = page
            .call(v1::ListChildrenRequest { purpose })
            .await?
            .children;
        Ok(())
    }

    pub(super) fn pin(&self) -> String {
        self.record.pin.clone()
    }

    pub(super) fn name(&self) -> String {
        person::name(&self.record)
    }

    /// The household, including the citizen.
    pub(super) fn members(&self) -> &[v1::HouseholdMember] {
        self.residence
            .household
            .as_ref()
            .map_or(&[], |it| &it.members)
    }

    pub(super) fn member(&self, pin: &str) -> Option<&v1::HouseholdMember> {
        self.members()
            .iter()
            .find(|it| !pin.is_empty() && it.pin == pin)
    }

    pub(super) fn spouse(&self) -> Option<&v1::RelatedPerson> {
        let is_married = self.data.marital_status() == v1::MaritalStatus::Married;
        self.data.spouse.as_ref().filter(|_| is_married)
    }

    pub(super) fn is_minor(&self, pin: &str) -> bool {
        self.minors.iter().any(|it| it.pin == pin)
    }

    /// The PINs and names of the citizen, their household, their spouse and their minor children.
    pub(super) fn family(&self) -> Vec<(String, String)> {
        let members = self.members().iter().map(|it| (&it.pin, &it.name));
        let spouse = self.spouse().map(|it| (&it.pin, &it.name));
        let minors = self.minors.iter().map(|it| (&it.pin, &it.name));
        let mut all = vec![(self.pin(), self.name())];
        for (pin, name) in members.chain(spouse).chain(minors) {
            if !pin.is_empty() && all.iter().all(|it| it.0 != *pin) {
                all.push((pin.clone(), ui::name(name.as_ref())));
            }
        }
        all
    }

    /// The name that goes with a PIN if the citizen's own record shows it, and else the PIN.
    pub(super) fn name_of(&self, pin: &str) -> String {
        let parents = self.data.mother.iter().chain(&self.data.father);
        let parents = parents.map(|it| (it.pin.clone(), ui::name(it.name.as_ref())));
        let mut known = self.family().into_iter().chain(parents);
        let found = known.find(|it| !pin.is_empty() && it.0 == pin);
        found.map_or_else(|| pin.to_owned(), |it| it.1)
    }

    /// The names of minor children, and of older ones in the household.
    pub(super) fn children(&self) -> impl Iterator<Item = String> {
        let is_child = |pin: &str| self.is_minor(pin) || self.kinship(pin) == Some(Relation::Child);
        self.family()
            .into_iter()
            .filter(move |it| is_child(&it.0))
            .map(|it| it.1)
    }

    /// What somebody is to the citizen, by the links of the record.
    pub(super) fn kinship(&self, pin: &str) -> Option<Relation> {
        let links = self.record.links.iter();
        let mut links = links.filter(|it| it.pin == pin && it.ended.is_none());
        links.find_map(|link| match link.tie() {
            Tie::Spouse => Some(Relation::Spouse),
            Tie::Child | Tie::AdoptedChild => Some(Relation::Child),
            Tie::Parent | Tie::AdoptiveParent => Some(Relation::Parent),
            _ => None,
        })
    }

    /// A place of the record, in today's units.
    pub(super) fn today(
        &self,
        page: &Page,
        of: PlaceOf,
        place: Option<&v1::Place>,
    ) -> Option<v1::Place> {
        page.place_today(&self.record, of, place?).ok()
    }

    pub(super) fn home(&self, page: &Page) -> Option<v1::Place> {
        self.today(page, PlaceOf::HOME, self.data.permanent_residence.as_ref())
    }

    /// The ward of the home.
    pub(super) fn ward(&self, page: &Page) -> Option<v1::Place> {
        self.home(page).map(|home| v1::Place {
            detail: String::new(),
            ..home
        })
    }
}
