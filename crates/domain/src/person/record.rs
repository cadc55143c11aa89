//! The person's record: the items of Law 59/2014/QH13 Art. 9(1) as amended by Law 68/2020/QH14 Art. 37(1), as types that
//! cannot be wrong.

mod terms;

use std::fmt;
use std::sync::Arc;

use crate::person::pin::{Cmnd, Pin};
use crate::residence::domicile::Locality;
use crate::residence::household::AbsenceCase;
use crate::units::UnitsOn;
use crate::values::codes::{BloodGroup, DeathKind, FindingCode, MaritalStatus, Relation, Sex};
use crate::values::contact::Contact;
use crate::values::date::{BirthDate, CalendarDate, DeathDate};
use crate::values::faults::{Fault, FaultReason};
use crate::values::ids::PersonId;
use crate::values::limits::{
    FINDINGS_MAX, HOST_CHARS_MAX, HOUSEHOLD_MEMBERS_MAX, HOUSEHOLD_NUMBER_CHARS_MAX,
    NATIONALITIES_MAX, OTHER_NAME_CHARS_MAX, RELATION_TEXT_CHARS_MAX,
};
use crate::values::name::PersonName;
use crate::values::places::{CountryCode, Place};
use crate::values::reasons;
use crate::values::text::Text;

/// Something about a version that could not be confirmed and was kept as written.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Finding {
    /// What.
    pub code: FindingCode,
    /// Dotted path of the field, for instance `native_place.ward`.
    pub field: String,
}

impl Finding {
    pub(crate) fn of_duplicate(other: PersonId) -> Self {
        Self::new(FindingCode::PossibleDuplicate, &format!("records.R{other}"))
    }

    /// The other record, if this flags a probable duplicate.
    #[must_use]
    pub fn duplicate(&self) -> Option<PersonId> {
        self.field
            .strip_prefix("records.R")?
            .parse()
            .ok()
            .map(PersonId)
    }

    /// Whether later versions inherit it until a decision or a change removes it.
    pub(crate) fn is_inherited(&self) -> bool {
        self.duplicate().is_some()
            || self.code.is_of_family()
            || matches!(
                self.code,
                FindingCode::VoidRequested
                    | FindingCode::RecordVoided
                    | FindingCode::EventsToAssign
                    | FindingCode::ReversalToCheck
                    | FindingCode::TooManyCandidates
            )
    }

    pub(crate) fn new(code: FindingCode, field: &str) -> Self {
        Self {
            code,
            field: field.to_owned(),
        }
    }
}

/// Ethnic group: a code of the list of 54, 1 to 54, or 55 for foreigners (General Statistics Office, census list of 2009).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Ethnicity(u8);

impl Ethnicity {
    /// Reads a code of two digits, 01 to 55.
    ///
    /// # Errors
    /// Another form or number.
    pub fn new(text: &str) -> Result<Self, FaultReason> {
        two_digits(text)
            .filter(|code| (1..=55).contains(code))
            .map(Self)
            .ok_or(reasons::ETHNICITY)
    }

    /// The code, 1 to 55.
    #[must_use]
    pub const fn code(self) -> u8 {
        self.0
    }

    /// The code as two digits.
    #[must_use]
    pub fn text(self) -> String {
        format!("{:02}", self.0)
    }
}

/// Religion: a code of two digits, 00 for none (QCVN 109:2017/BTTTT annex G; the list is data of the exchange, only the
/// form is checked).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Religion(u8);

impl Religion {
    /// Reads a code of two digits.
    ///
    /// # Errors
    /// Another form.
    pub fn new(text: &str) -> Result<Self, FaultReason> {
        two_digits(text).map(Self).ok_or(reasons::RELIGION)
    }

    /// Whether the code means "none" or a recognised religion.
    pub(crate) const fn is_listed(self) -> bool {
        self.0 <= 16
    }

    /// The code, 0 to 99.
    #[must_use]
    pub const fn code(self) -> u8 {
        self.0
    }

    /// The code as two digits.
    #[must_use]
    pub fn text(self) -> String {
        format!("{:02}", self.0)
    }
}

fn two_digits(text: &str) -> Option<u8> {
    match text.as_bytes() {
        [tens, units] if tens.is_ascii_digit() && units.is_ascii_digit() => {
            Some((tens - b'0') * 10 + (units - b'0'))
        }
        _ => None,
    }
}

/// One to three different nationalities, in the order given.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Nationalities(Vec<CountryCode>);

impl Nationalities {
    /// Checks the number and that none stands twice.
    ///
    /// # Errors
    /// None, more than [`NATIONALITIES_MAX`], or one twice.
    pub fn new(codes: Vec<CountryCode>) -> Result<Self, FaultReason> {
        if codes.is_empty() || codes.len() > NATIONALITIES_MAX {
            return Err(reasons::NATIONALITIES.with(&[&NATIONALITIES_MAX, &codes.len()]));
        }
        let twice = codes
            .iter()
            .enumerate()
            .any(|(index, code)| codes[..index].contains(code));
        if twice {
            Err(reasons::COUNTRY_TWICE)
        } else {
            Ok(Self(codes))
        }
    }

    /// The codes.
    #[must_use]
    pub fn codes(&self) -> &[CountryCode] {
        &self.0
    }
}

/// A person named in another's record: father, mother, spouse, legal representative, household member.
#[derive(Clone, PartialEq, Eq)]
pub struct RelatedPerson {
    /// Name.
    pub name: PersonName,
    /// PIN, where known. Not checked against the registry: the other may not be registered yet.
    pub pin: Option<Pin>,
    /// Number of the old identity card, where known.
    pub cmnd: Option<Cmnd>,
    /// Nationality, where known.
    pub nationality: Option<CountryCode>,
}

impl fmt::Debug for RelatedPerson {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<related person>")
    }
}

/// The household as the person's record names it.
#[derive(Clone, PartialEq, Eq)]
pub struct Household {
    number: Option<Text<HOUSEHOLD_NUMBER_CHARS_MAX>>,
    relation: Relation,
    relation_text: Option<Text<RELATION_TEXT_CHARS_MAX>>,
    head: Option<RelatedPerson>,
    members: Vec<RelatedPerson>,
}

impl Household {
    /// Checks what belongs together.
    ///
    /// # Errors
    /// Every fault: words missing for [`Relation::Other`] or given for another, a head named by the head, no head named by
    /// another member, more than [`HOUSEHOLD_MEMBERS_MAX`] members.
    pub fn new(
        number: Option<Text<HOUSEHOLD_NUMBER_CHARS_MAX>>,
        relation: Relation,
        relation_text: Option<Text<RELATION_TEXT_CHARS_MAX>>,
        head: Option<RelatedPerson>,
        members: Vec<RelatedPerson>,
    ) -> Result<Self, Vec<Fault>> {
        let mut faults = Vec::new();
        if (relation == Relation::Other) != relation_text.is_some() {
            faults.push(Fault::new("relation_text", reasons::RELATION_TEXT));
        }
        if (relation == Relation::Head) == head.is_some() {
            let message = match head {
                Some(_) => reasons::HEAD_OF_HEAD,
                None => reasons::HEAD_REQUIRED,
            };
            faults.push(Fault::new("head", message));
        }
        if members.len() > HOUSEHOLD_MEMBERS_MAX {
            let message = reasons::MEMBERS_MAX.with(&[&members.len(), &HOUSEHOLD_MEMBERS_MAX]);
            faults.push(Fault::new("members", message));
        }
        if faults.is_empty() {
            Ok(Self {
                number,
                relation,
                relation_text,
                head,
                members,
            })
        } else {
            Err(faults)
        }
    }

    /// Number of the residence file.
    #[must_use]
    pub const fn number(&self) -> Option<&Text<HOUSEHOLD_NUMBER_CHARS_MAX>> {
        self.number.as_ref()
    }

    /// Relation to the head.
    #[must_use]
    pub const fn relation(&self) -> Relation {
        self.relation
    }

    /// The words of a relation that is none of the listed.
    #[must_use]
    pub const fn relation_text(&self) -> Option<&Text<RELATION_TEXT_CHARS_MAX>> {
        self.relation_text.as_ref()
    }

    /// The head, where the person is not the head.
    #[must_use]
    pub const fn head(&self) -> Option<&RelatedPerson> {
        self.head.as_ref()
    }

    /// The other members.
    #[must_use]
    pub fn members(&self) -> &[RelatedPerson] {
        &self.members
    }
}

impl fmt::Debug for Household {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<household>")
    }
}

/// Who lodges a temporary resident or a guest. It is kept as stated, and links no record.
#[derive(Clone, PartialEq, Eq)]
pub struct Host {
    /// A person or a business.
    pub name: Text<HOST_CHARS_MAX>,
    /// The person's PIN, if it was given.
    pub pin: Option<Pin>,
}

impl fmt::Debug for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<host>")
    }
}

/// Temporary residence, or temporary absence, at a place over a time.
#[derive(Clone, PartialEq, Eq)]
pub struct TemporaryStay {
    place: Place,
    from: Option<CalendarDate>,
    until: Option<CalendarDate>,
    absence: Option<AbsenceCase>,
    extras: Option<Arc<terms::Extras>>,
}

impl TemporaryStay {
    /// Checks the order of the dates.
    ///
    /// # Errors
    /// The end lies before the begin.
    pub fn new(
        place: Place,
        from: Option<CalendarDate>,
        until: Option<CalendarDate>,
    ) -> Result<Self, Vec<Fault>> {
        if let (Some(from), Some(until)) = (from, until)
            && until < from
        {
            return Err(vec![Fault::new("until", reasons::PERIOD)]);
        }
        Ok(Self {
            place,
            from,
            until,
            absence: None,
            extras: None,
        })
    }

    /// The same, as an absence that the law wants declared for this reason.
    #[must_use]
    pub fn declared_as(self, case: AbsenceCase) -> Self {
        Self {
            absence: Some(case),
            ..self
        }
    }

    /// Why an absence had to be declared, where that is known.
    #[must_use]
    pub const fn absence(&self) -> Option<AbsenceCase> {
        self.absence
    }

    /// Where.
    #[must_use]
    pub const fn place(&self) -> &Place {
        &self.place
    }

    /// First day, where known.
    #[must_use]
    pub const fn from(&self) -> Option<CalendarDate> {
        self.from
    }

    /// Last day, where known.
    #[must_use]
    pub const fn until(&self) -> Option<CalendarDate> {
        self.until
    }

    /// Whether its last day lies before this one. A stay without a last day is never over by itself.
    #[must_use]
    pub fn is_over(&self, day: CalendarDate) -> bool {
        self.until.is_some_and(|until| until < day)
    }
}

impl fmt::Debug for TemporaryStay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<temporary stay>")
    }
}

/// Date of death, or of being declared missing.
#[derive(Clone, PartialEq, Eq)]
pub struct Death {
    /// Which of the two.
    pub kind: DeathKind,
    /// When; a year alone where no more is known.
    pub date: DeathDate,
    /// Where, as far as known.
    pub place: Place,
}

impl fmt::Debug for Death {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "<death {}>", self.kind.label())
    }
}

/// What the registry keeps about a person, without the number itself. The letters are those of Law 59/2014/QH13 Art. 9(1), which
/// Law 68/2020/QH14 Art. 37(1) has amended. Which items there are on a day: [`ItemList`](crate::law::ItemList).
#[derive(Clone, PartialEq, Eq)]
pub struct PersonData {
    /// a: name.
    pub name: PersonName,
    /// b: date of birth; a year alone is legal.
    pub birth_date: BirthDate,
    /// c: sex.
    pub sex: Sex,
    /// d: place of birth registration.
    pub birth_registration_place: Place,
    /// đ: native place (quê quán).
    pub native_place: Place,
    /// e: ethnicity.
    pub ethnicity: Option<Ethnicity>,
    /// g: religion.
    pub religion: Option<Religion>,
    /// h: nationality.
    pub nationalities: Nationalities,
    /// i: marital status.
    pub marital_status: Option<MaritalStatus>,
    /// k: permanent residence.
    pub permanent_residence: Place,
    /// The temporary residence that begins last (added by Law 68/2020/QH14). The one in force is
    /// [`TemporaryStay::on`].
    pub temporary_residence: Option<TemporaryStay>,
    /// Declared temporary absence (added by Law 68/2020/QH14).
    pub temporary_absence: Option<TemporaryStay>,
    /// l: current place of living.
    pub current_residence: Place,
    /// m: blood group, on the citizen's request.
    pub blood_group: Option<BloodGroup>,
    /// n: father.
    pub father: Option<RelatedPerson>,
    /// n: mother.
    pub mother: Option<RelatedPerson>,
    /// n: wife or husband.
    pub spouse: Option<RelatedPerson>,
    /// n: legal representative.
    pub legal_representative: Option<RelatedPerson>,
    /// o: household, its head and members, relation to the head.
    pub household: Option<Household>,
    /// Number of the old 9-digit identity card.
    pub cmnd: Option<Cmnd>,
    /// Another name by which the person is called (Law 26/2023/QH15 Art. 9(2)).
    pub other_name: Option<Text<OTHER_NAME_CHARS_MAX>>,
    /// Place of birth (Law 26/2023/QH15 Art. 9(6)), which may be another one than that of its registration.
    pub birth_place: Place,
    /// How to reach the person (Law 26/2023/QH15 Art. 9(25)).
    pub contact: Contact,
}

impl PersonData {
    /// A record with only the required fields.
    #[must_use]
    pub fn new(
        name: PersonName,
        birth_date: BirthDate,
        sex: Sex,
        nationalities: Nationalities,
    ) -> Self {
        Self {
            name,
            birth_date,
            sex,
            birth_registration_place: Place::default(),
            native_place: Place::default(),
            ethnicity: None,
            religion: None,
            nationalities,
            marital_status: None,
            permanent_residence: Place::default(),
            temporary_residence: None,
            temporary_absence: None,
            current_residence: Place::default(),
            blood_group: None,
            father: None,
            mother: None,
            spouse: None,
            legal_representative: None,
            household: None,
            cmnd: None,
            other_name: None,
            birth_place: Place::default(),
            contact: Contact::default(),
        }
    }

    /// The terms of the temporary residence, oldest first.
    pub fn stay_terms(&self) -> impl Iterator<Item = &TemporaryStay> {
        self.temporary_residence
            .iter()
            .flat_map(TemporaryStay::terms)
    }

    /// Every place field, in a fixed order.
    pub(crate) fn places(&self) -> [Option<&Place>; 7] {
        [
            Some(&self.birth_registration_place),
            Some(&self.birth_place),
            Some(&self.native_place),
            Some(&self.permanent_residence),
            Some(&self.current_residence),
            self.temporary_residence.as_ref().map(|stay| &stay.place),
            self.temporary_absence.as_ref().map(|stay| &stay.place),
        ]
    }

    /// The data with other places, if `replace` gives any. It gets each one's position in `places`.
    pub(crate) fn with_places(
        &self,
        replace: impl Fn(usize, &Place) -> Option<Place>,
    ) -> Option<Self> {
        let mut changed = None;
        for (at, place) in self.places().into_iter().enumerate() {
            if let Some(new) = place.and_then(|place| replace(at, place))
                && let Some(old) =
                    changed.get_or_insert_with(|| self.clone()).places_mut()[at].take()
            {
                *old = new;
            }
        }
        changed
    }

    fn places_mut(&mut self) -> [Option<&mut Place>; 7] {
        [
            Some(&mut self.birth_registration_place),
            Some(&mut self.birth_place),
            Some(&mut self.native_place),
            Some(&mut self.permanent_residence),
            Some(&mut self.current_residence),
            self.temporary_residence
                .as_mut()
                .map(|stay| &mut stay.place),
            self.temporary_absence.as_mut().map(|stay| &mut stay.place),
        ]
    }

    /// What could not be confirmed about the places, at most [`FINDINGS_MAX`].
    #[must_use]
    pub fn findings(&self, units: UnitsOn<'_>) -> Vec<Finding> {
        // In the order of `places`.
        let fields = [
            "birth_registration_place",
            "birth_place",
            "native_place",
            "permanent_residence",
            "current_residence",
            "temporary_residence.place",
            "temporary_absence.place",
        ];
        let (mut findings, mut confirmed) = (Vec::new(), Locality::default());
        for (place, field) in self.places().into_iter().zip(fields) {
            let Some(place) = place else { continue };
            // Only the units count, and most places of a record name the same ones.
            let named = Locality::of(place, place);
            if named != Locality::default() && named != confirmed {
                let count = findings.len();
                units.findings(place, field, &mut findings);
                if findings.len() == count {
                    confirmed = named;
                }
            }
        }
        findings.truncate(FINDINGS_MAX);
        findings
    }
}

impl fmt::Debug for PersonData {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<person data>")
    }
}
