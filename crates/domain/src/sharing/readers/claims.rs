//! The one comparison of a claim about a person with the reading of their record.
//!
//! A claim is about the present, and only a stated, undoubted value contradicts it.

mod relatives;

pub use relatives::ClaimedRelative;

use crate::person::readers::lists::likeness::has_day;
use crate::person::readers::lists::precision::is_shortened;
use crate::person::{Certainty, Reading};
use crate::units::PlaceOf;
use crate::values::Agreement::{self, Contradicted, Matches, Undecided};
use crate::values::address::compare_addresses;
use crate::{
    BirthDate, CalendarDate, Cmnd, CommandName, CountryCode, FieldValue, FindingCode, LifeStatus,
    PersonField, PersonId, PersonName, PersonVersion, Place, Sex, VersionNumber, View, ViewFault,
    fold,
};

/// What somebody says about one field. Parts that are left out are not compared.
#[derive(Clone)]
pub enum Claim {
    /// The whole name.
    Name(PersonName),
    /// A part of the name, in NFC.
    NamePart(NamePart, String),
    /// The day or year of birth.
    BirthDate(BirthDate),
    /// The number of a choice or a code.
    Code(PersonField, i32),
    /// The 9-digit card number.
    Cmnd(Cmnd),
    /// Some or all of the nationalities.
    Nationalities(Vec<CountryCode>),
    /// A place, in present or former units.
    Place(PersonField, Place),
    /// The temporary residence.
    Stay {
        /// Its address.
        place: Place,
        /// Its first day.
        from: Option<CalendarDate>,
        /// Its last day.
        until: Option<CalendarDate>,
    },
    /// A parent, the spouse or the legal representative.
    Relative(PersonField, ClaimedRelative),
    /// The code of a [`LifeStatus`].
    LifeStatus(i32),
    /// The day or year of death.
    DeathDate(BirthDate),
    /// A value that the field cannot hold.
    Impossible(PersonField),
}

/// A part of a name, in the order in which they are written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NamePart {
    /// The family name.
    Family,
    /// The middle name.
    Middle,
    /// The given name.
    Given,
}

impl Claim {
    /// The field of the person's data. A claim about life or death has none.
    #[must_use]
    pub const fn field(&self) -> Option<PersonField> {
        Some(match self {
            Self::Name(_) | Self::NamePart(..) => PersonField::Name,
            Self::BirthDate(_) => PersonField::BirthDate,
            Self::Cmnd(_) => PersonField::Cmnd,
            Self::Nationalities(_) => PersonField::Nationalities,
            Self::Stay { .. } => PersonField::TemporaryResidence,
            Self::Code(field, _)
            | Self::Place(field, _)
            | Self::Relative(field, _)
            | Self::Impossible(field) => *field,
            Self::LifeStatus(_) | Self::DeathDate(_) => return None,
        })
    }
}

/// Compares claims about one person.
#[derive(Clone, Copy)]
pub struct Comparer<'a> {
    /// The state.
    pub view: &'a dyn View,
    /// The person's record on `day`.
    pub facts: &'a Reading,
    /// The day of the claims.
    pub day: CalendarDate,
    /// Whether a name without diacritics matches.
    pub fold_names: bool,
}

impl Comparer<'_> {
    /// Compares one claim.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn compare(&self, claim: &Claim) -> Result<Agreement, ViewFault> {
        let (facts, field) = (self.facts, claim.field());
        let may_be_void = facts
            .relatives
            .iter()
            .any(|it| Some(it.field) == field && it.record.has_finding(FindingCode::VoidRequested));
        if may_be_void || facts.doubts(field.map_or("life_status", |it| it.info().name)) {
            return Ok(Undecided);
        }
        let is_stated = field.is_none_or(|it| facts.certainty(it) == Certainty::Stated);
        Ok(match self.value(claim)? {
            Contradicted if !is_stated => Undecided,
            outcome => outcome,
        })
    }

    /// Compares for a caller who may not read the field. Another street is undecided, because
    /// telling a wrong one from a part of the right one would spell it out word by word.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn compare_withheld(&self, claim: &Claim) -> Result<Agreement, ViewFault> {
        let (outcome, mut rest) = (self.compare(claim)?, claim.clone());
        if let Claim::Place(_, place) | Claim::Stay { place, .. } = &mut rest
            && outcome == Contradicted
        {
            place.detail = None;
            return Ok(self.compare(&rest)?.min(Undecided));
        }
        Ok(outcome)
    }

    /// Compares with the value alone, for a search or a reader who sees no findings.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn compare_shown(&self, claim: &Claim) -> Result<Agreement, ViewFault> {
        let certainty = claim.field().map(|it| self.facts.certainty(it));
        Ok(match self.value(claim)? {
            Contradicted if certainty == Some(Certainty::Unknown) => Undecided,
            outcome => outcome,
        })
    }

    /// Compares as if the field were stated and undoubted.
    fn value(&self, claim: &Claim) -> Result<Agreement, ViewFault> {
        let record = &self.facts.record;
        let data = &*record.data;
        let is_missing = record.life_status() == LifeStatus::Missing;
        Ok(match claim {
            Claim::Name(name) => names(data.name.as_str(), name.as_str(), self.fold_names),
            Claim::NamePart(part, text) => {
                let mut parts = [data.name.family(), data.name.middle(), data.name.given()];
                let held = std::mem::replace(&mut parts[*part as usize], text.as_str());
                // Only the whole name shows whether the record lacks diacritics.
                let may_be_true = may_stand_for(data.name.as_str(), &parts.join(" "));
                Agreement::from(is_spelled(held, text, self.fold_names))
                    .max(Agreement::at_best_undecided(may_be_true))
            }
            Claim::BirthDate(date) => birth_dates(known_birth(self.view, record)?, *date),
            Claim::Code(field, code) if data.value(*field) == FieldValue::Code(Some(*code)) => {
                Matches
            }
            Claim::Code(field, _) => {
                Agreement::at_best_undecided(*field == PersonField::Sex && data.sex == Sex::Unknown)
            }
            // The number may be that of a merged record.
            Claim::Cmnd(cmnd) => Agreement::from(
                data.cmnd == Some(*cmnd)
                    || self.kept(self.view.person_by_cmnd(cmnd)?)? == Some(record.person),
            ),
            Claim::Nationalities(codes) => {
                let held = data.nationalities.codes();
                codes.iter().all(|it| held.contains(it)).into()
            }
            Claim::Place(field, place) => self.place(*field, place)?,
            Claim::Stay { place, from, until } => {
                let stay = data.temporary_residence.as_ref();
                self.place(PersonField::TemporaryResidence, place)?
                    .min(part(stay.and_then(|it| it.from()), *from))
                    .min(part(stay.and_then(|it| it.until()), *until))
            }
            Claim::Relative(field, relative) => self.relative(*field, relative)?,
            Claim::LifeStatus(code) if *code == record.life_status().code() => Matches,
            // A missing person is either alive or dead.
            Claim::LifeStatus(_) => Agreement::at_best_undecided(is_missing),
            Claim::DeathDate(date) => match record.death_date() {
                Some(held) => dates(held, *date),
                None => Agreement::at_best_undecided(is_missing),
            },
            Claim::Impossible(_) => Contradicted,
        })
    }

    fn place(&self, field: PersonField, claimed: &Place) -> Result<Agreement, ViewFault> {
        let (of, record) = (PlaceOf::Field(field), &self.facts.record);
        let Some(held) = of.get(record) else {
            return Ok(Undecided);
        };
        let has_units = |it: &Place| (it.province, it.district, it.ward) != (None, None, None);
        let country = |it: &Place| it.country.or(has_units(it).then_some(CountryCode::VN));
        let units = if !has_units(claimed) {
            Matches
        } else if held.is_abroad() || claimed.is_abroad() {
            part(held.province, claimed.province)
                .min(part(held.district, claimed.district))
                .min(part(held.ward, claimed.ward))
        } else {
            let written = of.recorded_on(self.view, (record.person, record.version), held)?;
            let list = self.view.units()?.on(self.day);
            list.compare(held, written, claimed)
        };
        let street = match (&held.detail, &claimed.detail) {
            (_, None) => Matches,
            (None, Some(_)) => Undecided,
            (Some(held), Some(claimed)) => compare_addresses(held.as_str(), claimed.as_str()),
        };
        Ok(part(country(held), country(claimed)).min(units).min(street))
    }

    /// The record, or the one into which it was merged.
    fn kept(&self, person: Option<PersonId>) -> Result<Option<PersonId>, ViewFault> {
        let record = person.map_or(Ok(None), |it| self.view.version(it))?;
        Ok(record.map(|it| it.merged_into().unwrap_or(it.person)))
    }
}

/// Whether the name and birth date that accompany a number are its holder's. Doubts do not count,
/// because a doubted record must still be found. So must one that knows less than the caller.
///
/// # Errors
/// The state cannot be read.
pub fn identifies(
    view: &dyn View,
    holder: &PersonVersion,
    name: Option<&PersonName>,
    born: Option<BirthDate>,
    fold_names: bool,
) -> Result<bool, ViewFault> {
    let (held_name, held) = (holder.data.name.as_str(), known_birth(view, holder)?);
    // A PIN shows the year, so a year alone proves nothing if the day is on record.
    let is_precise = |born: BirthDate| born.day().is_some() || held.day().is_none();
    Ok(
        name.is_none_or(|it| names(held_name, it.as_str(), fold_names) != Contradicted)
            && born.is_none_or(|it| is_precise(it) && birth_dates(held, it) != Contradicted),
    )
}

/// The date of birth. 1 January stands for its year, unless the birth was registered with that day.
fn known_birth(view: &dyn View, person: &PersonVersion) -> Result<BirthDate, ViewFault> {
    let held = person.data.birth_date;
    if held.day().is_none() || has_day(held) {
        return Ok(held);
    }
    for record in person.all_records() {
        if let Some(first) = view.version_at(record, VersionNumber(1))?
            && first.provenance.command == CommandName::RegisterBirth
            && first.data.birth_date == held
        {
            return Ok(held);
        }
    }
    Ok(BirthDate::YearOnly(held.year()))
}

/// Compares a part that either side may lack.
fn part<T: PartialEq>(held: Option<T>, claimed: Option<T>) -> Agreement {
    match (held, claimed) {
        (_, None) => Matches,
        (None, Some(_)) => Undecided,
        (held, claimed) => (held == claimed).into(),
    }
}

fn names(held: &str, claimed: &str, fold_names: bool) -> Agreement {
    if is_spelled(held, claimed, fold_names) {
        return Matches;
    }
    Agreement::at_best_undecided(may_stand_for(held, claimed))
}

/// Whether the recorded name is a less precise form of the claimed one. Their first and last words
/// must agree, or one long claim could try many names.
fn may_stand_for(held: &str, claimed: &str) -> bool {
    let ends = |name: &str| {
        let first = name.split_whitespace().next().map(fold);
        (first, name.rsplit([' ', '.']).next().map(fold))
    };
    ends(held) == ends(claimed) && is_shortened(claimed, held)
}

/// With `fold_names`, a name without diacritics matches, even if it keeps a Đ. One with wrong
/// diacritics never does.
fn is_spelled(held: &str, claimed: &str, fold_names: bool) -> bool {
    let [held, claimed] = [held, claimed].map(|it| PersonName::spelling(it).replace("' ", "'"));
    let is_letter = |sign: &char| sign.is_ascii_alphabetic() || !sign.is_ascii();
    let is_plain = || {
        let held = held.chars().filter(is_letter);
        let mut letters = claimed.chars().filter(is_letter).zip(held);
        letters.all(|(claimed, held)| claimed.is_ascii() || claimed == 'đ' && held == 'đ')
    };
    held == claimed || fold_names && fold(&held) == fold(&claimed) && is_plain()
}

/// Papers write a year of birth as its 1 January.
fn birth_dates(held: BirthDate, claimed: BirthDate) -> Agreement {
    if held.day().is_none() && claimed.day() == Some(held.earliest()) {
        return Matches;
    }
    dates(held, claimed)
}

fn dates(held: BirthDate, claimed: BirthDate) -> Agreement {
    Agreement::from(held.year() == claimed.year()).min(part(held.day(), claimed.day()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spellings_match_and_wrong_diacritics_do_not() {
        for (held, claimed, fold_names, agrees) in [
            ("H'Hen Niê", "H’ Hen Niê", false, true),
            ("Đặng Thị Thúy", "đặng thị thuý", false, true),
            ("Đặng Thị Thúy", "DANG THI THUY", false, false),
            ("Đặng Thị Thúy", "DANG THI THUY", true, true),
            ("Đặng Thị Thúy", "ĐANG THI THUY", true, true),
            ("Dương Thị Thúy", "ĐUONG THI THUY", true, false),
            ("Đặng Thị Thúy", "Đặng Thị Thùy", true, false),
        ] {
            assert_eq!(names(held, claimed, fold_names), agrees.into(), "{claimed}");
        }
    }

    #[test]
    fn a_vaguer_name_contradicts_only_what_it_cannot_stand_for() {
        for (held, claimed, outcome) in [
            ("Tran Thi Luu", "Trần Thị Lựu", Undecided),
            ("Hồ V. Bảy", "Hồ Văn Bảy", Undecided),
            ("Ho Bay", "Hồ Văn Bảy", Undecided),
            ("Tran Thi Luu", "Trần Thị Lan", Contradicted),
            ("Tran Thi Luu", "Trần Thị Luu Lan", Contradicted),
            ("Hồ V. Bảy", "Hồ Đình Bảy", Contradicted),
            ("Lê Văn Thanh", "Lê Văn Thành", Contradicted),
        ] {
            assert_eq!(names(held, claimed, false), outcome, "{held} {claimed}");
        }
    }
}
