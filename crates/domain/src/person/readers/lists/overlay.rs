//! Lays a row's values over stored ones. A value that is empty, or that the stored one implies in
//! any spelling, changes nothing.

use super::likeness::{is_same_name, is_same_text};
use crate::person::GENERATED_HOUSEHOLD;
use crate::person::timeline::Item;
use crate::residence::number::canonical;
use crate::values::address::implies_address;
use crate::{
    BirthDate, Household, PersonData, PersonField, Place, RelatedPerson, Sex, TemporaryStay,
    UnitsOn,
};

pub(super) struct Overlay<'a> {
    units: UnitsOn<'a>,
    row: &'a PersonData,
}

impl<'a> Overlay<'a> {
    pub(super) const fn new(units: UnitsOn<'a>, row: &'a PersonData) -> Self {
        Self { units, row }
    }

    /// Returns `stored` with the row's value of an item, if that changes it.
    pub(super) fn apply(&self, item: Item, stored: &PersonData) -> Option<PersonData> {
        let row = self.row;
        if !is_stated(item, row) || item.value(row) == item.value(stored) {
            return None;
        }
        let mut new = stored.clone();
        match item {
            Item::Field(field) => self.apply_field(field, &mut new),
            Item::Mobile | Item::Email => item.copy(row, &mut new),
        }
        (item.value(&new) != item.value(stored)).then_some(new)
    }

    /// Whether the row states the value that `earlier` has, in any spelling.
    pub(super) fn repeats(&self, item: Item, earlier: &PersonData) -> bool {
        match item {
            Item::Field(PersonField::Name) if earlier.name.full().is_ascii() => {
                earlier.name.folded() == self.row.name.folded()
            }
            _ => self.apply(item, earlier).is_none(),
        }
    }

    /// Returns `stored` with the row's name, if that is the same one in proper case and parts.
    pub(super) fn polish_name(&self, stored: &PersonData) -> Option<PersonData> {
        let name = &self.row.name;
        let full = name.full();
        let is_proper = full.chars().any(char::is_lowercase)
            && full.split(' ').all(|it| it.starts_with(char::is_uppercase));
        (is_proper && *name != stored.name && name.is_spelling_of(&stored.name)).then(|| {
            PersonData {
                name: name.clone(),
                ..stored.clone()
            }
        })
    }

    /// Whether the row's current address only repeats a stay, an absence or the home, as that of an
    /// export does.
    fn repeats_derived_address(&self, data: &PersonData) -> bool {
        let stays = data.temporary_residence.iter().flat_map(|it| it.terms());
        let places = stays.chain(&data.temporary_absence).map(|it| it.place());
        let home = data
            .current_residence
            .is_empty()
            .then_some(&data.permanent_residence);
        places.chain(home).any(|place| {
            let mut updated = place.clone();
            self.place(&mut updated, &self.row.current_residence);
            updated == *place
        })
    }

    fn apply_field(&self, field: PersonField, data: &mut PersonData) {
        use PersonField as F;
        let row = self.row;
        match field {
            F::Name if is_same_text(&data.name.full(), &row.name.full()) => {}
            F::BirthDate if row.birth_date == BirthDate::YearOnly(data.birth_date.year()) => {}
            F::Sex if row.sex == Sex::Unknown => {}
            F::OtherName
                if (data.other_name.iter().zip(&row.other_name))
                    .any(|(old, new)| is_same_text(old.as_str(), new.as_str())) => {}
            F::BirthRegistrationPlace => self.place(
                &mut data.birth_registration_place,
                &row.birth_registration_place,
            ),
            F::NativePlace => self.place(&mut data.native_place, &row.native_place),
            F::BirthPlace => self.place(&mut data.birth_place, &row.birth_place),
            F::PermanentResidence => {
                self.place(&mut data.permanent_residence, &row.permanent_residence);
            }
            F::CurrentResidence if self.repeats_derived_address(data) => {}
            F::CurrentResidence => self.place(&mut data.current_residence, &row.current_residence),
            F::TemporaryResidence
                if self.is_same_stay([&data.temporary_residence, &row.temporary_residence]) => {}
            F::TemporaryAbsence
                if self.is_same_stay([&data.temporary_absence, &row.temporary_absence]) => {}
            F::Father => relative(&mut data.father, row.father.as_ref()),
            F::Mother => relative(&mut data.mother, row.mother.as_ref()),
            F::Spouse => relative(&mut data.spouse, row.spouse.as_ref()),
            F::LegalRepresentative => relative(
                &mut data.legal_representative,
                row.legal_representative.as_ref(),
            ),
            F::Household => {
                let new = row.household.as_ref();
                let merged = new.and_then(|it| household(data.household.as_ref(), it));
                data.household = merged.or_else(|| new.cloned());
            }
            _ => data.copy_field(field, row),
        }
    }

    fn place(&self, stored: &mut Place, row: &Place) {
        place(self.units, stored, row);
    }

    fn is_same_stay(&self, [stored, row]: [&Option<TemporaryStay>; 2]) -> bool {
        let Some(new) = row else { return false };
        stored.iter().flat_map(TemporaryStay::terms).any(|old| {
            let mut place = old.place().clone();
            self.place(&mut place, new.place());
            place == *old.place()
                && new.from().is_none_or(|it| Some(it) == old.from())
                && new.until().is_none_or(|it| Some(it) == old.until())
        })
    }
}

pub(super) fn place(units: UnitsOn<'_>, stored: &mut Place, row: &Place) {
    let has_units = (row.province.is_none() || row.province == stored.province)
        && (row.district.is_none() || row.district == stored.district)
        && (row.ward.is_none() || row.ward == stored.ward);
    // A list may name the units of before or after a reform.
    let lies_in = || match row.ward {
        Some(_) => units.is_same_commune(stored, row),
        None => (units.of(row).next()).is_some_and(|it| units.lies_in(stored, it)),
    };
    let is_same_country = match row.country {
        Some(_) if row.is_abroad() => row.country == stored.country,
        Some(_) => !stored.is_abroad(),
        None => true,
    };
    if !is_same_country || !has_units && !lies_in() {
        stored.clone_from(row);
    } else if let Some(new) = &row.detail {
        let says_less =
            |old: &str| is_same_text(old, new.as_str()) || implies_address(old, new.as_str());
        if !stored.detail.iter().any(|it| says_less(it.as_str())) {
            stored.detail = Some(new.clone());
        }
    }
}

pub(super) fn is_stated(item: Item, data: &PersonData) -> bool {
    match item {
        Item::Field(field) => !data.value(field).is_empty(),
        Item::Mobile => data.contact.mobile.is_some(),
        Item::Email => data.contact.email.is_some(),
    }
}

fn relative(stored: &mut Option<RelatedPerson>, row: Option<&RelatedPerson>) {
    match (stored, row) {
        (Some(old), Some(new)) if new.pin.is_none() || new.pin == old.pin => {
            if !is_same_text(&old.name.full(), &new.name.full()) {
                old.name = new.name.clone();
            }
            // A linked relative's old card number is not shown, and so cannot be compared.
            if old.pin.is_none() || old.cmnd.is_some() {
                old.cmnd = new.cmnd.or(old.cmnd);
            }
            old.nationality = new.nationality.or(old.nationality);
        }
        (stored, Some(new)) => *stored = Some(new.clone()),
        (_, None) => {}
    }
}

/// The household's number, unless the reader or an export made it up.
pub(super) fn real_number(household: &Household) -> Option<&str> {
    let number = household.number()?.as_str();
    (!number.starts_with(GENERATED_HOUSEHOLD) && !number.starts_with('#')).then_some(number)
}

/// `None` if the row's household replaces the stored one whole.
fn household(stored: Option<&Household>, row: &Household) -> Option<Household> {
    let stored = stored.filter(|it| it.head().is_some() == row.head().is_some())?;
    let is_renumbered = real_number(row).is_some_and(|new| {
        (stored.number()).is_none_or(|old| canonical(old.as_str()) != canonical(new))
    });
    let number = if is_renumbered { row } else { stored }.number();
    let is_same_relation = (stored.relation_text().zip(row.relation_text()))
        .is_some_and(|(old, new)| is_same_text(old.as_str(), new.as_str()));
    let relation = if is_same_relation { stored } else { row };
    let mut head = stored.head().cloned();
    relative(&mut head, row.head());
    let members = if row.members().is_empty() {
        stored
    } else {
        row
    }
    .members();
    let text = relation.relation_text().cloned();
    Household::new(
        number.cloned(),
        relation.relation(),
        text,
        head,
        members.to_vec(),
    )
    .ok()
}

/// The PIN field of a relative whom the row would give another person's name, but a stored number.
pub(super) fn other_relative(
    stored: &PersonData,
    new: &PersonData,
    row: &PersonData,
) -> Option<&'static str> {
    fn relatives(it: &PersonData) -> [Option<&RelatedPerson>; 5] {
        [
            it.father.as_ref(),
            it.mother.as_ref(),
            it.spouse.as_ref(),
            it.legal_representative.as_ref(),
            it.household.as_ref().and_then(Household::head),
        ]
    }
    let fields = [
        "data.father.pin",
        "data.mother.pin",
        "data.spouse.pin",
        "data.legal_representative.pin",
        "data.household.head.pin",
    ];
    let [stored, new, row] = [stored, new, row].map(relatives);
    (0..).zip(fields).find_map(|(at, field): (usize, _)| {
        let (old, new, given) = (stored[at]?, new[at]?, row[at]?);
        let keeps_number = given.pin.is_none()
            && (new.pin.is_some() || given.cmnd.is_none() && new.cmnd.is_some());
        (keeps_number && !is_same_name(&old.name, &new.name)).then_some(field)
    })
}
