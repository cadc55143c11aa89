//! What a record says that decides which forms fit it.

use banyan_domain::{CommandName, FindingCode};
use banyan_wire::v1::{self, LifeStatus, Tie};

use crate::counter::subject::links_ended_by;

pub(crate) struct Facts<'a> {
    pub(crate) person: &'a v1::PersonVersion,
    pub(crate) residence: &'a v1::PersonResidence,
    pub(crate) today: v1::Date,
}

impl Facts<'_> {
    fn says(&self, test: impl FnOnce(&v1::PersonData) -> bool) -> bool {
        self.person.data.as_ref().is_some_and(test)
    }

    pub(super) fn finding(&self, code: FindingCode) -> Option<&v1::Finding> {
        self.person
            .findings
            .iter()
            .find(|it| it.code == code.label())
    }

    pub(super) fn has_pin(&self) -> bool {
        !self.person.pin.is_empty()
    }

    pub(super) fn awaits_pin(&self) -> bool {
        !self.has_pin() && self.finding(FindingCode::PersonUnidentified).is_none()
    }

    /// A PIN from a birth abroad can become wrong without a finding, when a country's prefix changes.
    pub(super) fn may_need_new_pin(&self) -> bool {
        let is_abroad = |place: &v1::Place| !matches!(place.country.as_str(), "" | "VN");
        self.finding(FindingCode::PinReestablishmentDue).is_some()
            || self.has_pin() && self.says(|it| it.birth_registration_place.iter().any(is_abroad))
    }

    pub(super) fn is_void_requested(&self) -> bool {
        self.finding(FindingCode::VoidRequested).is_some()
    }

    pub(super) fn is_deceased(&self) -> bool {
        self.person.life_status() == LifeStatus::Deceased
    }

    /// Living, and with the PIN that most commands need.
    pub(super) fn is_active(&self) -> bool {
        self.has_pin() && self.person.life_status() == LifeStatus::Alive
    }

    pub(crate) fn is_at_least(&self, age: u32) -> bool {
        let today = (self.today.year, self.today.month, self.today.day);
        let has_reached = |born: v1::Date| (born.year + age, born.month, born.day) <= today;
        self.is_active() && self.says(|it| it.birth_date.is_some_and(has_reached))
    }

    pub(super) fn is_linked(&self, ties: &[Tie]) -> bool {
        self.person
            .links
            .iter()
            .any(|link| link.ended.is_none() && ties.contains(&link.tie()))
    }

    pub(super) fn can_end(&self, command: CommandName) -> bool {
        links_ended_by(command, self.person).next().is_some()
    }

    pub(super) fn has_unlinked_spouse(&self) -> bool {
        self.is_active() && !self.is_linked(&[Tie::Spouse]) && self.says(|it| it.spouse.is_some())
    }

    /// A spouse whom the record only names is no obstacle, since that marriage can be registered.
    pub(super) fn may_marry(&self) -> bool {
        self.is_at_least(18) && !self.is_linked(&[Tie::Spouse])
    }

    /// Only forms or lists say that the person is married to the linked spouse.
    pub(super) fn lacks_certificate(&self) -> bool {
        let mut spouses = self
            .person
            .links
            .iter()
            .filter(|it| it.tie() == Tie::Spouse);
        self.is_active() && spouses.any(|it| it.ended.is_none() && it.from_forms)
    }

    pub(super) fn lacks_parent(&self) -> bool {
        self.says(|it| it.father.is_none() || it.mother.is_none())
    }

    pub(super) fn may_become_head(&self) -> bool {
        let Some(household) = &self.residence.household else {
            return false;
        };
        match household
            .members
            .iter()
            .find(|it| it.relation() == v1::Relation::Head)
        {
            Some(head) => head.pin != self.person.pin && self.is_at_least(18),
            None => self.is_active(),
        }
    }
}
