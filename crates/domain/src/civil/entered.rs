//! Family facts as they were entered, from which the rest of a record's family is derived.
//!
//! What an office or a court entered is in the record's links: those that are not from forms, and
//! the endings for which [`Link::is_ruled`] holds. This module keeps what forms and lists said.

use std::sync::Arc;

use crate::person::timeline::Item;
use crate::values::limits::HOUSEHOLD_NUMBER_CHARS_MAX;
use crate::{
    CalendarDate, Household, Link, LinkEnding, PersonData, PersonField, PersonId, PersonVersion,
    Place, RelationshipRole, Text, VersionNumber,
};

/// The fields whose stored value is derived.
pub(crate) const DERIVED_FIELDS: [PersonField; 6] = [
    PersonField::MaritalStatus,
    PersonField::Spouse,
    PersonField::Father,
    PersonField::Mother,
    PersonField::LegalRepresentative,
    PersonField::Household,
];

/// The inputs of the derivation that a record's data and links do not show.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Entered {
    /// The entered values that differ from the derived ones.
    pub words: Option<Words>,
    /// The version that entered the marital status and spouse, unless the first one did.
    pub marriage_stated: Option<VersionNumber>,
    /// The heads whose spouse or child a household list says the person is. Moves keep these.
    pub listed: Vec<Listed>,
    /// The stated relation to the head adds nothing more to `listed`.
    pub is_list_read: bool,
    /// What the person entered while a spouse was on record as dead.
    pub remarriages: Vec<Remarriage>,
    /// The household's number if the data cannot show it: there is no head, or no form.
    pub household_number: Option<Text<HOUSEHOLD_NUMBER_CHARS_MAX>>,
    /// The fields whose values came from an import's flag, a list's heading or a default, sorted.
    pub assumed: Vec<PersonField>,
    /// This version's correction has entered what the data does not show: it has confirmed an
    /// inferred value, or changed a registered member's relation to the head.
    pub is_confirmation: bool,
    /// This version only follows a change to another record, or an upgrade.
    pub is_derived: bool,
    /// The details of the latest event with a relative who has no record. Later versions inherit
    /// them, so read them from the event's own version.
    pub unlinked: Option<Box<UnlinkedEvent>>,
}

/// What a link would hold if the other person had a record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum UnlinkedEvent {
    /// Where a marriage or a recognition was registered.
    Registered(Place),
    /// How a marriage ended.
    Ended(LinkEnding),
}

/// Entered values of some fields.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Words {
    /// The fields.
    pub fields: Vec<PersonField>,
    /// Their values. The other fields mean nothing.
    pub data: Arc<PersonData>,
}

/// A relation that a household list states.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Listed {
    /// The head's record, which may have been merged since.
    pub head: PersonId,
    /// What the head is to the person: spouse or parent.
    pub tie: RelationshipRole,
}

/// A later marriage prevails if the former spouse's death is annulled (Law 52/2014/QH13 Art. 67).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Remarriage {
    /// The spouse who was on record as dead.
    pub former: PersonId,
    /// The later spouse.
    pub later: LaterSpouse,
}

/// The spouse of a [`Remarriage`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LaterSpouse {
    /// A linked person. The remarriage counts while that link is valid.
    Linked(PersonId),
    /// A person whom the record has named in place of the former spouse since this day.
    Named(CalendarDate),
    /// Nobody: the statement that replaced the former spouse's name names no later marriage.
    Nobody,
}

impl Words {
    /// Returns the values of `stated` that `shown` lacks.
    pub(crate) fn between(stated: &PersonData, shown: &PersonData) -> Option<Self> {
        let differs = |field: &PersonField| stated.value(*field) != shown.value(*field);
        let fields = Vec::from_iter(DERIVED_FIELDS.into_iter().filter(differs));
        fields.first()?;
        let (name, nationalities) = (shown.name.clone(), shown.nationalities.clone());
        let mut data = PersonData::new(name, shown.birth_date, shown.sex, nationalities);
        fields.iter().for_each(|it| data.copy_field(*it, stated));
        let data = Arc::new(data);
        Some(Self { fields, data })
    }
}

/// Returns a record's data with the entered values in place of the derived ones.
#[must_use]
pub fn as_entered(version: &PersonVersion) -> Arc<PersonData> {
    let mut data = Arc::clone(&version.data);
    if let Some(words) = version.words() {
        for field in &words.fields {
            Arc::make_mut(&mut data).copy_field(*field, &words.data);
        }
    }
    data
}

/// Like [`as_entered`], with the values of a change that a later one supersedes.
#[must_use]
pub fn entered_by(version: &PersonVersion) -> Arc<PersonData> {
    let mut data = as_entered(version);
    if let Some(late) = &version.late_change {
        for item in Item::all().filter(|it| it.is_changeable()) {
            item.copy(late, Arc::make_mut(&mut data));
        }
    }
    data
}

/// Returns the number of the household under which a person is listed.
#[must_use]
pub fn household_number(version: &PersonVersion) -> Option<&str> {
    let shown = version.data.household.as_ref().and_then(Household::number);
    let number = shown.or_else(|| version.entered.as_ref()?.household_number.as_ref());
    number.map(Text::as_str)
}

impl PersonVersion {
    fn words(&self) -> Option<&Words> {
        self.entered.as_ref()?.words.as_ref()
    }

    /// Returns data in which `field` has its entered value.
    pub(crate) fn stating(&self, field: PersonField) -> &PersonData {
        let words = self.words().filter(|it| it.fields.contains(&field));
        words.map_or(&self.data, |it| &it.data)
    }

    /// Removes the form's household, which an office's decision replaces.
    pub(crate) fn drop_stated_household(&mut self) {
        Arc::make_mut(&mut self.data).household = None;
        if let Some(words) = self.entered.as_mut().and_then(|it| it.words.as_mut()) {
            Arc::make_mut(&mut words.data).household = None;
        }
    }

    pub(crate) fn listed(&self) -> &[Listed] {
        self.entered.as_ref().map_or(&[], |it| &it.listed)
    }

    pub(crate) fn assumed(&self) -> &[PersonField] {
        self.entered.as_ref().map_or(&[], |it| &it.assumed)
    }

    /// Marks a field's value as assumed or stated. An empty field is never assumed.
    pub(crate) fn set_assumed(&mut self, field: PersonField, is_assumed: bool) {
        let is_assumed = is_assumed && !self.data.value(field).is_empty();
        match (self.assumed().binary_search(&field), is_assumed) {
            (Err(at), true) => self.entered_mut().assumed.insert(at, field),
            (Ok(_), false) => self.entered_mut().assumed.retain(|it| *it != field),
            _ => {}
        }
    }

    /// Undoes the marks that an event set or removed, unless their values have changed since. All
    /// three versions hold entered values.
    pub(crate) fn restore_assumed(&mut self, before: &Self, made: &Self) {
        for &field in before.assumed().iter().chain(made.assumed()) {
            let [was, became] = [before, made].map(|it| it.assumed().contains(&field));
            let value = self.data.value(field);
            let is_unchanged = value == before.data.value(field) || value == made.data.value(field);
            if was != became && is_unchanged {
                self.set_assumed(field, was);
            }
        }
    }

    pub(crate) fn remarriages(&self) -> &[Remarriage] {
        self.entered.as_ref().map_or(&[], |it| &it.remarriages)
    }

    pub(crate) fn entered_mut(&mut self) -> &mut Entered {
        self.entered.get_or_insert_default()
    }
}

impl Link {
    pub(crate) fn ending(&self) -> Option<LinkEnding> {
        self.ended.as_ref().map(|end| end.how)
    }

    /// Whether an office or a court has ended the link.
    pub(crate) fn is_ruled(&self) -> bool {
        use LinkEnding::{Annulment, Divorce, Termination};
        matches!(self.ending(), Some(Divorce | Annulment | Termination))
    }

    /// Whether the link holds, or only a derived ending has ended it.
    pub(crate) fn is_standing(&self) -> bool {
        !self.is_void() && !self.is_ruled()
    }
}
