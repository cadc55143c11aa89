//! The table of a person's fields. Redaction, purposes, verification, corrections, command-line
//! flags, forms, import and record pages iterate over it. See `docs/internals/adding-a-field.md`.

use crate::law::Item;
use crate::law::policy::Fields;
use crate::person::record::{Household, Nationalities, PersonData, RelatedPerson, TemporaryStay};
use crate::values::codes::coded;
use crate::values::faults::FaultReason;
use crate::values::reasons;
use crate::{BirthDate, Cmnd, Contact, PersonName, Place, Text};

/// A member of [`PersonData`], in the order of [`FIELDS`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[expect(missing_docs, reason = "PersonData documents the fields")]
pub enum PersonField {
    Name,
    BirthDate,
    Sex,
    BirthRegistrationPlace,
    NativePlace,
    Ethnicity,
    Religion,
    Nationalities,
    MaritalStatus,
    PermanentResidence,
    TemporaryResidence,
    TemporaryAbsence,
    CurrentResidence,
    BloodGroup,
    Father,
    Mother,
    Spouse,
    LegalRepresentative,
    Household,
    Cmnd,
    OtherName,
    BirthPlace,
    Contact,
}

/// Every field, in the order of its protobuf number. Add new fields at the end: a rejected
/// correction names the first field that differs.
#[rustfmt::skip]
pub const FIELDS: &[FieldInfo] = {
    use {FieldKind as K, PersonField as F, Section::*, SharedField as S};
    &[
        row(F::Name, "name", K::Name, Item::Name, Personal)
            .shared(S::Name).identity().required().at_birth().decided(),
        row(F::BirthDate, "birth_date", K::Date, Item::BirthDate, Personal)
            .shared(S::BirthDate).identity().required().at_birth(),
        row(F::Sex, "sex", K::Choice, Item::Sex, Personal)
            .shared(S::Sex).identity().required().at_birth().decided(),
        row(F::BirthRegistrationPlace, "birth_registration_place", K::Place,
            Item::BirthRegistrationPlace, Origin)
            .shared(S::BirthRegistrationPlace).at_birth(),
        row(F::NativePlace, "native_place", K::Place, Item::NativePlace, Origin)
            .shared(S::NativePlace).at_birth(),
        row(F::Ethnicity, "ethnicity", K::Code, Item::Ethnicity, Personal)
            .shared(S::Ethnicity).at_birth().decided(),
        row(F::Religion, "religion", K::Code, Item::Religion, Personal)
            .shared(S::Religion),
        row(F::Nationalities, "nationalities", K::Countries, Item::Nationality, Personal)
            .shared(S::Nationalities).identity().required().at_birth().decided(),
        row(F::MaritalStatus, "marital_status", K::Choice, Item::MaritalStatus, Family)
            .shared(S::MaritalStatus),
        row(F::PermanentResidence, "permanent_residence", K::Place,
            Item::PermanentResidence, Residence)
            .shared(S::PermanentResidence),
        row(F::TemporaryResidence, "temporary_residence", K::Stay,
            Item::TemporaryResidence, Residence)
            .shared(S::TemporaryResidence),
        row(F::TemporaryAbsence, "temporary_absence", K::Stay, Item::TemporaryAbsence, Residence),
        row(F::CurrentResidence, "current_residence", K::Place, Item::CurrentResidence, Residence)
            .shared(S::CurrentResidence),
        row(F::BloodGroup, "blood_group", K::Choice, Item::BloodGroup, Personal)
            .shared(S::BloodGroup),
        row(F::Father, "father", K::Relative, Item::Kin, Family)
            .shared(S::Father).at_birth(),
        row(F::Mother, "mother", K::Relative, Item::Kin, Family)
            .shared(S::Mother).at_birth(),
        row(F::Spouse, "spouse", K::Relative, Item::Kin, Family)
            .shared(S::Spouse),
        row(F::LegalRepresentative, "legal_representative", K::Relative, Item::Kin, Family)
            .shared(S::LegalRepresentative).at_birth(),
        row(F::Household, "household", K::Household, Item::Household, Residence),
        row(F::Cmnd, "cmnd", K::Number, Item::Cmnd, Personal)
            .shared(S::Cmnd),
        row(F::OtherName, "other_name", K::Text, Item::OtherName, Personal),
        row(F::BirthPlace, "birth_place", K::Place, Item::BirthPlace, Origin)
            .shared(S::BirthPlace).at_birth(),
        row(F::Contact, "contact", K::Contact, Item::Contact, Personal),
    ]
};

/// A row of [`FIELDS`].
#[derive(Debug, Clone, Copy)]
pub struct FieldInfo {
    /// The field.
    pub field: PersonField,
    /// Its name in Rust, protobuf, JSON and error paths.
    pub name: &'static str,
    /// The kind of value that it holds.
    pub kind: FieldKind,
    /// The item of the law that permits storing it.
    pub item: Item,
    /// Where pages and forms show it.
    pub section: Section,
    /// The code by which a purpose covers it. Without one, no agency can read or verify it.
    pub shared: Option<SharedField>,
    /// The least access that a reader needs to see it.
    pub visibility: Fields,
    /// Every record has a value.
    pub required: bool,
    /// A birth registration can state it.
    pub at_birth: bool,
    /// A change needs the decision of an office or a court; a declaration is not enough.
    pub decided: bool,
}

/// The kind of value that a field holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FieldKind {
    /// Family, middle and given name.
    Name,
    /// A date, or only a year.
    Date,
    /// A value of a protobuf enum.
    Choice,
    /// A two-digit code from an official list.
    Code,
    /// An identifier made of digits.
    Number,
    /// Free text.
    Text,
    /// A list of country codes.
    Countries,
    /// Administrative units and an address.
    Place,
    /// A place and a period.
    Stay,
    /// Another person's name, numbers and nationality.
    Relative,
    /// A household as a form describes it.
    Household,
    /// A mobile number and an e-mail address.
    Contact,
}

/// A group of fields on a page or form.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Section {
    /// Name, birth date and other personal details.
    Personal,
    /// The places of birth and origin.
    Origin,
    /// Addresses and household.
    Residence,
    /// Marital status and relatives.
    Family,
}

impl Section {
    /// The section's fields.
    pub fn fields(self) -> impl Iterator<Item = &'static FieldInfo> {
        FIELDS.iter().filter(move |info| info.section == self)
    }
}

impl PersonField {
    /// The field's row.
    #[must_use]
    pub const fn info(self) -> &'static FieldInfo {
        &FIELDS[self as usize]
    }

    /// The field with this name.
    ///
    /// # Errors
    /// There is none.
    pub fn parse(name: &str) -> Result<Self, FaultReason> {
        let found = FIELDS.iter().find(|info| info.name == name);
        found.map(|info| info.field).ok_or_else(|| {
            let names: Vec<_> = FIELDS.iter().map(|info| info.name).collect();
            reasons::ONE_OF.with(&[&names.join(", ")])
        })
    }
}

const fn row(
    field: PersonField,
    name: &'static str,
    kind: FieldKind,
    item: Item,
    section: Section,
) -> FieldInfo {
    FieldInfo {
        field,
        name,
        kind,
        item,
        section,
        shared: None,
        visibility: Fields::All,
        required: false,
        at_birth: false,
        decided: false,
    }
}

impl FieldInfo {
    const fn shared(mut self, code: SharedField) -> Self {
        self.shared = Some(code);
        self
    }

    const fn identity(mut self) -> Self {
        self.visibility = Fields::Identity;
        self
    }

    const fn required(mut self) -> Self {
        self.required = true;
        self
    }

    const fn at_birth(mut self) -> Self {
        self.at_birth = true;
        self
    }

    const fn decided(mut self) -> Self {
        self.decided = true;
        self
    }
}

coded! {
    /// A field that a purpose can cover. Labels are stored.
    SharedField {
        /// The name.
        Name = 1 "name",
        /// The birth date.
        BirthDate = 2 "birth_date",
        /// The sex.
        Sex = 3 "sex",
        /// The place of birth registration.
        BirthRegistrationPlace = 4 "birth_registration_place",
        /// The place of birth.
        BirthPlace = 5 "birth_place",
        /// The native place.
        NativePlace = 6 "native_place",
        /// The ethnicity.
        Ethnicity = 7 "ethnicity",
        /// The religion.
        Religion = 8 "religion",
        /// The nationalities.
        Nationalities = 9 "nationalities",
        /// The marital status.
        MaritalStatus = 10 "marital_status",
        /// The permanent residence.
        PermanentResidence = 11 "permanent_residence",
        /// The temporary residence.
        TemporaryResidence = 12 "temporary_residence",
        /// The current residence.
        CurrentResidence = 13 "current_residence",
        /// The blood group.
        BloodGroup = 14 "blood_group",
        /// The father.
        Father = 15 "father",
        /// The mother.
        Mother = 16 "mother",
        /// The spouse.
        Spouse = 17 "spouse",
        /// The legal representative.
        LegalRepresentative = 18 "legal_representative",
        /// The 9-digit card number.
        Cmnd = 19 "cmnd",
        /// Whether the person is alive.
        LifeStatus = 20 "life_status",
        /// The date of the death.
        DeathDate = 21 "death_date",
    }
}

impl SharedField {
    /// The field with this label.
    ///
    /// # Errors
    /// There is none.
    pub fn parse(label: &str) -> Result<Self, FaultReason> {
        let found = Self::ALL.iter().find(|field| field.label() == label);
        found.copied().ok_or_else(|| {
            let labels: Vec<_> = Self::ALL.iter().map(|field| field.label()).collect();
            reasons::ONE_OF.with(&[&labels.join(", ")])
        })
    }
}

/// The value of a field, for code that treats all fields of a kind alike.
#[derive(Clone, Copy, PartialEq, Eq)]
#[expect(missing_docs, reason = "FieldKind documents the kinds")]
pub enum FieldValue<'a> {
    Name(&'a PersonName),
    Date(BirthDate),
    /// A choice or a code.
    Code(Option<i32>),
    /// A number or free text.
    Text(Option<&'a str>),
    Countries(&'a Nationalities),
    Place(&'a Place),
    Stay(Option<&'a TemporaryStay>),
    Relative(Option<&'a RelatedPerson>),
    Household(Option<&'a Household>),
    Contact(&'a Contact),
}

impl FieldValue<'_> {
    /// Whether nothing is recorded.
    #[must_use]
    pub fn is_empty(self) -> bool {
        match self {
            Self::Place(place) => place.is_empty(),
            Self::Contact(contact) => contact.is_empty(),
            other => matches!(
                other,
                Self::Code(None)
                    | Self::Text(None)
                    | Self::Stay(None)
                    | Self::Relative(None)
                    | Self::Household(None)
            ),
        }
    }
}

impl PersonData {
    /// Returns the value of a field.
    #[must_use]
    pub fn value(&self, field: PersonField) -> FieldValue<'_> {
        use {FieldValue as V, PersonField as F};
        match field {
            F::Name => V::Name(&self.name),
            F::BirthDate => V::Date(self.birth_date),
            F::Sex => V::Code(Some(self.sex.code())),
            F::BirthRegistrationPlace => V::Place(&self.birth_registration_place),
            F::NativePlace => V::Place(&self.native_place),
            F::Ethnicity => V::Code(self.ethnicity.map(|it| it.code().into())),
            F::Religion => V::Code(self.religion.map(|it| it.code().into())),
            F::Nationalities => V::Countries(&self.nationalities),
            F::MaritalStatus => V::Code(self.marital_status.map(|it| it.code())),
            F::PermanentResidence => V::Place(&self.permanent_residence),
            F::TemporaryResidence => V::Stay(self.temporary_residence.as_ref()),
            F::TemporaryAbsence => V::Stay(self.temporary_absence.as_ref()),
            F::CurrentResidence => V::Place(&self.current_residence),
            F::BloodGroup => V::Code(self.blood_group.map(|it| it.code())),
            F::Father => V::Relative(self.father.as_ref()),
            F::Mother => V::Relative(self.mother.as_ref()),
            F::Spouse => V::Relative(self.spouse.as_ref()),
            F::LegalRepresentative => V::Relative(self.legal_representative.as_ref()),
            F::Household => V::Household(self.household.as_ref()),
            F::Cmnd => V::Text(self.cmnd.as_ref().map(Cmnd::as_str)),
            F::OtherName => V::Text(self.other_name.as_ref().map(Text::as_str)),
            F::BirthPlace => V::Place(&self.birth_place),
            F::Contact => V::Contact(&self.contact),
        }
    }

    /// Copies one field from another record.
    #[rustfmt::skip]
    pub fn copy_field(&mut self, field: PersonField, from: &Self) {
        use PersonField as F;
        match field {
            F::Name => self.name.clone_from(&from.name),
            F::BirthDate => self.birth_date = from.birth_date,
            F::Sex => self.sex = from.sex,
            F::BirthRegistrationPlace => {
                self.birth_registration_place.clone_from(&from.birth_registration_place);
            }
            F::NativePlace => self.native_place.clone_from(&from.native_place),
            F::Ethnicity => self.ethnicity = from.ethnicity,
            F::Religion => self.religion = from.religion,
            F::Nationalities => self.nationalities.clone_from(&from.nationalities),
            F::MaritalStatus => self.marital_status = from.marital_status,
            F::PermanentResidence => self.permanent_residence.clone_from(&from.permanent_residence),
            F::TemporaryResidence => self.temporary_residence.clone_from(&from.temporary_residence),
            F::TemporaryAbsence => self.temporary_absence.clone_from(&from.temporary_absence),
            F::CurrentResidence => self.current_residence.clone_from(&from.current_residence),
            F::BloodGroup => self.blood_group = from.blood_group,
            F::Father => self.father.clone_from(&from.father),
            F::Mother => self.mother.clone_from(&from.mother),
            F::Spouse => self.spouse.clone_from(&from.spouse),
            F::LegalRepresentative => self.legal_representative.clone_from(&from.legal_representative),
            F::Household => self.household.clone_from(&from.household),
            F::Cmnd => self.cmnd.clone_from(&from.cmnd),
            F::OtherName => self.other_name.clone_from(&from.other_name),
            F::BirthPlace => self.birth_place.clone_from(&from.birth_place),
            F::Contact => self.contact.clone_from(&from.contact),
        }
    }
}

/// The names of the fields in which two records differ, in the order of [`FIELDS`].
pub fn differing<'a>(
    one: &'a PersonData,
    other: &'a PersonData,
) -> impl Iterator<Item = &'static str> + use<'a> {
    let differs = move |info: &&FieldInfo| one.value(info.field) != other.value(info.field);
    FIELDS.iter().filter(differs).map(|info| info.name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_follow_the_enum_and_each_sharing_code_has_a_field_of_its_name() {
        for (at, info) in FIELDS.iter().enumerate() {
            assert_eq!(info.field as usize, at, "{}", info.name);
        }
        for code in SharedField::ALL {
            let rows = FIELDS.iter().filter(|info| info.shared == Some(*code));
            let names: Vec<_> = rows.map(|info| info.name).collect();
            match code {
                SharedField::LifeStatus | SharedField::DeathDate => assert!(names.is_empty()),
                _ => assert_eq!(names, [code.label()]),
            }
        }
    }
}
