//! Keeps what a stated value says beyond the row's value that would replace it.

use super::RowTerms;
use super::likeness::{has_day, is_same_name, is_same_text};
use crate::values::address::is_vaguer_address;
use crate::{
    Household, MaritalStatus, PersonData, PersonField, Place, RelatedPerson, Relation,
    TemporaryStay, UnitsOn, fold,
};

/// Folded words for a member whose relation to the head is not given.
const ANY_MEMBER: &str = "khac|quanhekhac|thanhvien|thanhvienho|thanhvienkhac|nguoithan|hohang|\
    other|member|othermember";

/// The rules for one field of one row.
pub(super) struct Precision<'a> {
    units: UnitsOn<'a>,
    field: PersonField,
    has_assumed_units: bool,
    has_assumed_street: bool,
}

impl<'a> Precision<'a> {
    pub(super) fn new(units: UnitsOn<'a>, terms: &RowTerms, field: PersonField) -> Self {
        Self {
            units,
            field,
            has_assumed_units: terms.assumed_units.contains(&field),
            has_assumed_street: terms.assumed_streets.contains(&field),
        }
    }

    /// Puts back into `new` what it has lost of `old` only because the row is less precise.
    pub(super) fn keep(&self, old: &PersonData, new: &mut PersonData) {
        use PersonField as F;
        match self.field {
            F::BirthRegistrationPlace => self.place(
                &old.birth_registration_place,
                &mut new.birth_registration_place,
            ),
            F::NativePlace => self.place(&old.native_place, &mut new.native_place),
            F::BirthPlace => self.place(&old.birth_place, &mut new.birth_place),
            F::PermanentResidence => {
                self.place(&old.permanent_residence, &mut new.permanent_residence);
            }
            F::CurrentResidence => self.place(&old.current_residence, &mut new.current_residence),
            F::TemporaryResidence => self.stay(
                old.temporary_residence.as_ref(),
                &mut new.temporary_residence,
            ),
            F::TemporaryAbsence => {
                self.stay(old.temporary_absence.as_ref(), &mut new.temporary_absence);
            }
            F::Father => relative(old.father.as_ref(), new.father.as_mut()),
            F::Mother => relative(old.mother.as_ref(), new.mother.as_mut()),
            F::Spouse => relative(old.spouse.as_ref(), new.spouse.as_mut()),
            F::LegalRepresentative => relative(
                old.legal_representative.as_ref(),
                new.legal_representative.as_mut(),
            ),
            F::Household => {
                let both = old.household.as_ref().zip(new.household.as_ref());
                if let Some(kept) = both.and_then(|(old, new)| household(old, new)) {
                    new.household = Some(kept);
                }
            }
            F::Name | F::OtherName | F::BirthDate | F::Nationalities | F::MaritalStatus => {
                if is_vaguer(self.field, old, new) {
                    new.copy_field(self.field, old);
                }
            }
            // These have no degrees, apart from the unknown sex that the overlay ignores.
            F::Sex | F::Ethnicity | F::Religion | F::BloodGroup | F::Cmnd | F::Contact => {}
        }
    }

    fn place(&self, old: &Place, new: &mut Place) {
        let units = |it: &Place| (it.province, it.district, it.ward, it.country);
        let adds_units = || {
            let mut known = self.units.of(old);
            old.ward.is_none()
                && !old.is_abroad()
                && !new.is_abroad()
                && known.next().is_none_or(|it| self.units.lies_in(new, it))
        };
        if units(old) != units(new) && !adds_units() {
            // The row names another place, in which the old street does not lie.
            if self.has_assumed_units {
                new.clone_from(old);
            }
        } else if let Some(street) = &old.detail
            && (self.has_assumed_street
                || (new.detail.iter()).all(|it| is_vaguer_address(street.as_str(), it.as_str())))
        {
            new.detail = Some(street.clone());
        }
    }

    fn stay(&self, old: Option<&TemporaryStay>, new: &mut Option<TemporaryStay>) {
        let Some((old, row)) = old.zip(new.as_ref()) else {
            return;
        };
        if row.from().is_some() && old.from().is_some() && row.from() != old.from() {
            return;
        }
        let mut place = old.place().clone();
        super::overlay::place(self.units, &mut place, row.place());
        self.place(old.place(), &mut place);
        let is_there = place == *old.place() || self.units.is_same_commune(&place, old.place());
        let (from, until) = (row.from().or(old.from()), row.until().or(old.until()));
        if is_there && let Ok(stay) = TemporaryStay::new(place, from, until) {
            let stay = stay.completed_from(old);
            *new = Some(match old.absence() {
                Some(case) => stay.declared_as(case),
                None => stay,
            });
        }
    }
}

fn is_vaguer(field: PersonField, old: &PersonData, new: &PersonData) -> bool {
    match field {
        PersonField::Name => is_vaguer_name(old.name.as_str(), new.name.as_str()),
        PersonField::OtherName => (old.other_name.iter().zip(&new.other_name))
            .any(|(old, new)| is_vaguer_name(old.as_str(), new.as_str())),
        PersonField::BirthDate => {
            let (old, new) = (old.birth_date, new.birth_date);
            !has_day(new) && (has_day(old) || old.year() == new.year())
        }
        PersonField::Nationalities => {
            let known = old.nationalities.codes();
            (new.nationalities.codes().iter()).all(|it| known.contains(it))
        }
        // Lists call the divorced and the widowed single.
        PersonField::MaritalStatus => {
            old.marital_status == Some(MaritalStatus::DivorcedOrWidowed)
                && new.marital_status == Some(MaritalStatus::NeverMarried)
        }
        _ => false,
    }
}

/// Whether `new` lacks diacritics, or is `old` with words left out or cut to their initials.
fn is_vaguer_name(old: &str, new: &str) -> bool {
    new.is_ascii() && !old.is_ascii() || is_shortened(old, new)
}

/// Whether `new` is `old`, perhaps without diacritics, or with words left out or cut to initials.
pub(crate) fn is_shortened(old: &str, new: &str) -> bool {
    fn words(name: &str) -> impl Iterator<Item = &str> {
        name.split([' ', ',', '.']).filter(|it| !it.is_empty())
    }
    let fits = |known: &str, word: &str| {
        is_same_text(known, word)
            || word.chars().count() == 1 && fold(known).starts_with(&fold(word))
    };
    let mut known = words(old);
    // Beside other diacritics, "Thanh" for "Thành" is a correction.
    let is_respelled = fold(old) == fold(new) && !is_same_text(old, new);
    !is_respelled && words(new).all(|word| known.any(|it| fits(it, word)))
}

fn relative(old: Option<&RelatedPerson>, new: Option<&mut RelatedPerson>) {
    let Some((old, new)) = old.zip(new) else {
        return;
    };
    let is_same_person = match (old.pin, new.pin) {
        (Some(_), _) => old.pin == new.pin,
        (None, None) if new.cmnd == old.cmnd => true,
        (None, _) => is_same_name(&old.name, &new.name),
    };
    if is_same_person && is_vaguer_name(old.name.as_str(), new.name.as_str()) {
        new.name = old.name.clone();
        new.cmnd = new.cmnd.or(old.cmnd);
        new.nationality = new.nationality.or(old.nationality);
    }
}

/// Whether `new` has the household of `old`, and only says less about it.
pub(super) fn is_vaguer_household(old: &PersonData, new: &PersonData) -> bool {
    let both = old.household.as_ref().zip(new.household.as_ref());
    both.is_some_and(|(old, new)| household(old, new).as_ref() == Some(old))
}

/// Whether `new` has the head of `old` and the same relation to them, or only says less of either.
pub(super) fn repeats_relation(old: &Household, new: &Household) -> bool {
    let is_same_head = match (old.head(), new.head()) {
        (Some(old), Some(new)) => match old.pin.zip(new.pin) {
            Some((old, new)) => old == new,
            None => {
                is_same_name(&old.name, &new.name)
                    || is_vaguer_name(old.name.as_str(), new.name.as_str())
            }
        },
        (old, new) => old.is_none() && new.is_none(),
    };
    let mut texts = old.relation_text().into_iter().zip(new.relation_text());
    let is_same_relation = old.relation() == new.relation()
        && texts.all(|(old, new)| is_same_text(old.as_str(), new.as_str()));
    is_same_head && (is_same_relation || is_vaguer_relation(old, new))
}

/// `None` if the row's household has another head, or makes another person the head.
fn household(old: &Household, new: &Household) -> Option<Household> {
    let mut head = new.head().cloned();
    relative(old.head(), head.as_mut());
    let is_same_head = match (old.head(), &head) {
        (Some(old), Some(new)) => is_same_name(&old.name, &new.name),
        (old, new) => old.is_none() && new.is_none(),
    };
    if !is_same_head {
        return None;
    }
    let relation = if is_vaguer_relation(old, new) {
        old
    } else {
        new
    };
    let is_known = |member: &RelatedPerson| {
        old.members().iter().any(|it| {
            is_same_name(&it.name, &member.name) && member.pin.is_none_or(|pin| it.pin == Some(pin))
        })
    };
    let members = match new.members().iter().all(is_known) {
        true => old.members(),
        false => new.members(),
    };
    Household::new(
        new.number().cloned(),
        relation.relation(),
        relation.relation_text().cloned(),
        head,
        members.to_vec(),
    )
    .ok()
}

/// "Member" is vaguer than any relation, "con" than "con dâu", and "cháu" than "cháu nội".
fn is_vaguer_relation(old: &Household, new: &Household) -> bool {
    let is_in = |list: &str, word: &str| list.split('|').any(|it| it == word);
    let old_text = old.relation_text().map_or("", |it| it.as_str());
    let first = fold(old_text.split(' ').next().unwrap_or_default());
    let Some(text) = new.relation_text() else {
        let kinds = match new.relation() {
            Relation::Child => "con",
            Relation::Parent => "cha|bo|me",
            Relation::Sibling => "anh|chi|em",
            Relation::Grandparent => "ong|ba|cu",
            Relation::Grandchild | Relation::NephewOrNiece => "chau|chat",
            Relation::UncleOrAunt => "bac|chu|cau|co|di|thim|mo",
            _ => return false,
        };
        return is_in(kinds, &first);
    };
    let folded = fold(text.as_str());
    let is_niece = matches!(
        old.relation(),
        Relation::Grandchild | Relation::NephewOrNiece
    );
    is_in(ANY_MEMBER, &folded) || folded == first || folded == "chau" && is_niece
}
