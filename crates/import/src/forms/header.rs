//! Maps the header of a table to the columns of a form.

use std::str::FromStr;

use banyan_domain::values::FaultReason;

use super::names::Target;
use super::{COLUMNS, Column, OpenFault, Settings};
use crate::reasons;
use crate::table::HEADER_NAMES_MIN;
use crate::values::same_words;

/// An override written `SOURCE=TARGET`: a header name or a position from 1, and a column name or
/// `-` to ignore the column.
#[derive(Debug, Clone)]
pub struct Mapping {
    source: String,
    target: Target,
}

impl FromStr for Mapping {
    type Err = FaultReason;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (source, target) = text.rsplit_once('=').ok_or(reasons::MAP_NOTATION)?;
        let target = match target.trim() {
            "-" => Target::Ignored,
            name => Target::of_name(name).ok_or(reasons::MAP_TARGET)?,
        };
        Ok(Self {
            source: source.trim().to_owned(),
            target,
        })
    }
}

/// The meaning of a header name; a mapping takes precedence.
pub(super) fn target_of(name: &str, map: &[Mapping]) -> Option<Target> {
    let mapped = map
        .iter()
        .find(|mapping| mapping.position().is_none() && same_words(&mapping.source, name));
    mapped
        .map(|mapping| mapping.target)
        .or_else(|| Target::of_name(name))
}

impl Mapping {
    fn position(&self) -> Option<usize> {
        self.source.parse().ok()
    }
}

/// Everything that is wrong with a header, at once.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct HeaderFault {
    /// Labels of the names that are no column.
    pub unknown: Vec<FaultReason>,
    /// Names that stand more than once.
    pub repeated: Vec<String>,
    /// Columns that every file must have and this one lacks.
    pub missing: Vec<&'static str>,
}

impl HeaderFault {
    /// A reason for each kind of fault.
    pub(super) fn reasons(&self) -> impl Iterator<Item = FaultReason> {
        let repeated = self.repeated.iter().map(|it| it.as_str().into());
        let missing = self.missing.iter().map(|it| (*it).into());
        [
            (reasons::COLUMNS_UNKNOWN, self.unknown.clone()),
            (reasons::COLUMNS_TWICE, repeated.collect()),
            (reasons::COLUMNS_MISSING, missing.collect()),
        ]
        .into_iter()
        .filter(|(_, columns)| !columns.is_empty())
        .map(|(reason, columns)| reason.with_reasons(columns, ", "))
    }

    fn is_empty(&self) -> bool {
        self.unknown.is_empty() && self.repeated.is_empty() && self.missing.is_empty()
    }
}

/// Resolves every name. An unknown one is refused, because ignoring a misspelt column loses data.
/// Appends the supplied columns that the header lacks, and returns the position of each.
pub(super) fn targets_of(
    names: &mut Vec<String>,
    settings: &Settings,
) -> Result<(Vec<Target>, Vec<usize>), OpenFault> {
    let mut targets: Vec<_> = names
        .iter()
        .map(|name| target_of(name, &settings.map))
        .collect();
    let is_header = targets.iter().flatten().count() >= HEADER_NAMES_MIN;
    apply(&settings.map, names, &mut targets)?;
    let mut positions = Vec::new();
    for supplied in &settings.supplied {
        let known = targets.iter().position(|it| match (*it, supplied.target) {
            (Some(Target::Address(first)), Target::Column(column)) => first.offset(3) == column,
            (known, target) => known == Some(target),
        });
        positions.push(known.unwrap_or_else(|| {
            names.push(supplied.target.name());
            targets.push(Some(supplied.target));
            names.len() - 1
        }));
    }
    adapt(names, &settings.map, &mut targets);
    Ok((check(names, targets, is_header)?, positions))
}

/// Decides the names whose meaning depends on the other columns.
fn adapt(names: &[String], map: &[Mapping], targets: &mut [Option<Target>]) {
    let given = targets.to_vec();
    let has = |column: Column| given.contains(&Some(Target::Column(column)));
    let has_units = |province: Column| [0, 1, 2, 4].iter().any(|part| has(province.offset(*part)));
    let month = given
        .iter()
        .position(|it| *it == Some(Target::BirthPart(1)));
    let has_birth_date = month.is_some() || has(Column::BirthDate);
    for (position, (name, target)) in (1..).zip(names.iter().zip(targets)) {
        let is_mapped = map
            .iter()
            .any(|it| it.position() == Some(position) || same_words(&it.source, name));
        *target = Some(match *target {
            Some(Target::Address(province)) if has_units(province) => {
                Target::Column(province.offset(3))
            }
            _ if is_mapped => continue,
            // "Ngày sinh" and "Năm sinh" around a month. Without diacritics, "Năm" is "Nam".
            Some(Target::Column(Column::BirthDate)) if month.is_some() => {
                Target::BirthPart(if same_words(name, "năm sinh") { 2 } else { 0 })
            }
            Some(Target::MarkOf("male") | Target::BirthDateOf("male"))
                if month.is_some_and(|at| at + 2 == position) =>
            {
                Target::BirthPart(2)
            }
            Some(Target::MarkOf(sex)) if !has_birth_date => Target::BirthDateOf(sex),
            Some(Target::Column(Column::FamilyName))
                if same_words(name, "họ") && !has(Column::MiddleName) =>
            {
                Target::FamilyAndMiddle
            }
            Some(Target::Column(detail))
                if detail.name().ends_with("_detail") && name != detail.name() =>
            {
                let province = COLUMNS[detail.position() - 3];
                if has_units(province) {
                    Target::Column(detail)
                } else {
                    Target::Address(province)
                }
            }
            _ => continue,
        });
    }
}

fn apply(
    map: &[Mapping],
    names: &[String],
    targets: &mut [Option<Target>],
) -> Result<(), OpenFault> {
    for mapping in map {
        match mapping.position() {
            Some(position) if (1..=names.len()).contains(&position) => {
                targets[position - 1] = Some(mapping.target)
            }
            None if names.iter().any(|name| same_words(&mapping.source, name)) => {}
            _ => {
                return Err(OpenFault::Malformed(
                    reasons::MAP_SOURCE.with(&[&mapping.source]),
                ));
            }
        }
    }
    for (index, (name, target)) in names.iter().zip(&*targets).enumerate() {
        let follows_name = matches!(
            targets[..index].last(),
            Some(Some(Target::FullName(_) | Target::NameEnd))
        );
        let cause = match target {
            Some(Target::NameEnd) if !follows_name => reasons::NAME_END_ALONE,
            Some(Target::Ignored)
                if follows_name && Target::of_name(name) == Some(Target::NameEnd) =>
            {
                reasons::NAME_END_IGNORED
            }
            Some(Target::FullName(Column::FamilyName))
                if targets.get(index + 1) == Some(&Some(Target::Column(Column::GivenName))) =>
            {
                reasons::NAME_TWICE
            }
            _ => continue,
        };
        return Err(OpenFault::Malformed(
            reasons::IN_COLUMN.with(&[&(index + 1)]).with_reason(cause),
        ));
    }
    Ok(())
}

fn check(
    names: &[String],
    mut targets: Vec<Option<Target>>,
    is_header: bool,
) -> Result<Vec<Target>, OpenFault> {
    let mut fault = HeaderFault::default();
    let mut unpaired: Vec<Target> = Vec::new();
    let mut columns = Vec::new();
    for (position, (name, target)) in (1..).zip(names.iter().zip(&mut targets)) {
        if target.is_none() && !name.is_empty() {
            fault.unknown.push(label(position, name, is_header));
        }
        let target = *target.get_or_insert(Target::Unnamed);
        if let Some(at) = unpaired.iter().position(|it| it.partner() == Some(target)) {
            unpaired.remove(at);
            continue;
        }
        unpaired.push(target);
        for column in target.columns() {
            if columns.contains(column) {
                fault.repeated.push(column.name().to_owned());
            }
            columns.push(*column);
        }
    }
    let count = |target| targets.iter().filter(|it| **it == Some(target)).count();
    if count(Target::Hamlet) > 1 {
        fault.repeated.push(Target::Hamlet.name());
    }
    let parts = [0, 1, 2].map(|part| count(Target::BirthPart(part)));
    if fault.is_empty() && parts != [0; 3] && parts != [1; 3] {
        return Err(OpenFault::Malformed(reasons::DATE_PARTS));
    }
    // A PIN starts with the province of birth registration.
    if columns.contains(&Column::Pin) {
        columns.push(Column::BirthRegistrationProvince);
    }
    for column in COLUMNS {
        if column.required() && !columns.contains(column) {
            fault.missing.push(column.name());
        }
    }
    if !fault.is_empty() {
        return Err(OpenFault::Header(fault));
    }
    // With mappings by position, a first row of data could otherwise pass for the header.
    let is_data = |(name, target): (&String, &Option<Target>)| {
        matches!(target, Some(Target::Column(column)) if column.takes_date())
            && crate::values::date(name).is_ok()
    };
    if names.iter().zip(&targets).any(is_data) {
        return Err(OpenFault::Malformed(reasons::NO_HEADER));
    }
    Ok(targets.into_iter().flatten().collect())
}

/// Names a column in an error, without printing the first person of a file that has no header.
pub(super) fn label(position: usize, name: &str, is_header: bool) -> FaultReason {
    if name.len() <= 40
        && name
            .bytes()
            .all(|byte| byte.is_ascii_lowercase() || byte == b'_')
    {
        name.into()
    } else if is_header {
        reasons::COLUMN.with(&[&position, &format!("{name:.40}")])
    } else {
        reasons::COLUMN_NUMBER.with(&[&position])
    }
}
