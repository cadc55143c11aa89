//! Terms: hashes under which apply looks for earlier records of the same person or family.

use std::fmt;

use super::{Numbers, hash, streets};
use crate::civil::entered::as_entered;
use crate::person::GENERATED_HOUSEHOLD;
use crate::values::letters::lower;
use crate::values::order::order_as_number;
use crate::{
    ImportId, Locality, Office, PersonData, PersonId, PersonName, PersonVersion, Pin, Relation,
    RelationshipRole, SourceDocument,
};

/// A key of the append-only term index.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Term(pub [u8; 12]);

order_as_number!(Term);

impl fmt::Debug for Term {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<term>")
    }
}

impl Term {
    /// Identifies a document regardless of letter case, spaces and the kind of dash.
    #[must_use]
    pub fn of_document(office: &Office, document: &SourceDocument) -> Self {
        let fold = |text: &str| -> String {
            let signs = text.chars().filter(|sign| *sign != ' ');
            let mut folded = String::with_capacity(text.len());
            folded.extend(signs.map(|sign| match lower(sign) {
                'ð' => 'đ',
                '\u{2010}'..='\u{2015}' | '\u{2212}' => '-',
                other => other,
            }));
            folded
        };
        let (office, number) = (fold(office.as_str()), fold(document.number.as_str()));
        Self(hash(&[document.kind.label(), &office, &number]))
    }

    /// Name and birth date with the ward, and with a parent's name. Name and date alone are too
    /// common nationally to read every record that shares them.
    #[must_use]
    pub fn of_identity(data: &PersonData) -> Vec<Self> {
        let (name, born) = (data.name.folded(), data.birth_date.to_string());
        let ward = Locality::of(&data.permanent_residence, &data.birth_registration_place)
            .ward
            .map(|ward| ward.to_string());
        let parent = data.mother.as_ref().or(data.father.as_ref());
        let evidence = ward
            .into_iter()
            .chain(parent.map(|parent| parent.name.folded()));
        evidence
            .map(|third| Self(hash(&[&name, &born, &third])))
            .collect()
    }

    /// The term that [`Self::of_identity`] would give if the person lived in `ward`.
    pub(crate) fn of_resident(data: &PersonData, ward: crate::WardCode) -> Self {
        let (name, born) = (data.name.folded(), data.birth_date.to_string());
        Self(hash(&[&name, &born, &ward.to_string()]))
    }

    /// The terms that [`Self::of_identity`] would give with this mother and other birth dates.
    pub(crate) fn of_births(
        name: &PersonName,
        mother: &PersonName,
        dates: &[crate::CalendarDate],
    ) -> Vec<Self> {
        let (name, mother) = (name.folded(), mother.folded());
        let born = dates
            .iter()
            .map(|it| crate::BirthDate::Full(*it).to_string());
        born.map(|born| Self(hash(&[&name, &born, &mother])))
            .collect()
    }

    /// The terms that feature level 3 adds for a version: the relatives and the head whom it names
    /// but is not linked to, the household that it heads, and the import that made the record.
    #[must_use]
    pub fn of_family(version: &PersonVersion) -> Vec<Self> {
        if version.is_test() || version.is_closed() {
            return Vec::new();
        }
        let data = &*as_entered(version);
        let relatives = [
            (RelationshipRole::Parent, &data.father),
            (RelationshipRole::Parent, &data.mother),
            (RelationshipRole::Spouse, &data.spouse),
        ];
        let unlinked = relatives.into_iter().filter_map(|(tie, relative)| {
            let pin = relative.as_ref()?.pin?;
            (!version.is_linked_to(tie, pin)).then(|| Self::of_named(pin))
        });
        let household = data
            .household
            .as_ref()
            .and_then(|household| match household.head() {
                None => Self::of_heads(data, Numbers::Folded),
                Some(_) if version.residence.is_some() => None,
                Some(head) => head
                    .pin
                    .map(Self::of_named)
                    .or_else(|| Self::of_members(data, &head.name, Numbers::Folded)),
            });
        let import = ImportId::of(&version.provenance).filter(|_| version.version.get() == 1);
        let listed = version.listed().iter().map(|it| it.head);
        let is_linked = |head| {
            version
                .links
                .iter()
                .any(|it| it.person == head && it.holds() && it.from_forms)
        };
        unlinked
            .chain(household)
            .chain(listed.filter(|it| !is_linked(*it)).map(Self::of_listed))
            .chain(import.map(Self::of_import))
            .collect()
    }

    /// The terms under which later forms may look for the record that this form makes.
    pub fn of_form(data: &PersonData) -> impl Iterator<Item = Self> {
        let head = data.household.as_ref().and_then(|it| it.head()?.pin);
        let household = head
            .map(Self::of_named)
            .or_else(|| Self::of_number(data, Numbers::ByMeaning));
        let relatives = [&data.father, &data.mother, &data.spouse];
        let pins = relatives.into_iter().filter_map(|it| it.as_ref()?.pin);
        let stated = data.household.as_ref();
        let street = stated.and_then(|it| streets::of_head(it, &data.permanent_residence));
        pins.map(Self::of_named).chain(household).chain(street)
    }

    /// The records that an import made, or that an update corrected.
    #[must_use]
    pub fn of_import(import: ImportId) -> Self {
        Self(hash(&["import", &import.to_string()]))
    }

    /// The records that named this PIN while they were not linked to its holder.
    pub fn of_named(pin: Pin) -> Self {
        Self(hash(&["named", pin.as_str()]))
    }

    /// The records that a list calls this head's spouse or child, while they were not linked.
    pub(crate) fn of_listed(head: PersonId) -> Self {
        Self(hash(&["listed", &head.get().to_string()]))
    }

    /// The heads with the ward and household number of `data`.
    pub(crate) fn of_heads(data: &PersonData, numbers: Numbers) -> Option<Self> {
        Self::of_household(data, Relation::Head.label(), numbers)
    }

    /// The members with the ward and household number of `data` who name their head without a PIN.
    pub(crate) fn of_members(
        data: &PersonData,
        head: &PersonName,
        numbers: Numbers,
    ) -> Option<Self> {
        Self::of_household(data, &head.folded(), numbers)
    }

    /// The term under which a form is found by its household number, unless it gives its head's PIN.
    pub(super) fn of_number(data: &PersonData, numbers: Numbers) -> Option<Self> {
        match data.household.as_ref()?.head() {
            None => Self::of_heads(data, numbers),
            Some(head) if head.pin.is_none() => Self::of_members(data, &head.name, numbers),
            Some(_) => None,
        }
    }

    /// The members in the ward of `data` who have waited for this head under any generated number.
    pub(crate) fn of_unnumbered(data: &PersonData, head: &PersonName) -> Option<Self> {
        let (ward, head) = (data.permanent_residence.ward?, head.folded());
        Some(Self(hash(&[GENERATED_HOUSEHOLD, ward.as_str(), &head])))
    }

    fn of_household(data: &PersonData, role: &str, numbers: Numbers) -> Option<Self> {
        let ward = data.permanent_residence.ward?;
        let number = numbers.key(data.household.as_ref()?.number()?.as_str());
        Some(Self(hash(&["household", ward.as_str(), &number, role])))
    }
}
