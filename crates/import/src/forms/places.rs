//! Fills the places of a form: from its own cells first, then from flags and headings.

use banyan_domain::values::FaultReason;

use super::placeholder::is_placeholder;
use super::tally::Tally;
use super::{COLUMNS, Column, Form, repair};
use crate::reasons;
use crate::values::{self, hamlet, units_of};

/// A province, a district, a ward, the rest of the address and a country.
pub(super) type Place = [String; 5];

/// The first column of the place to which a column belongs.
pub(super) fn first_of(column: Column) -> Option<Column> {
    let candidates = COLUMNS[..=column.position()].iter().rev().take(5);
    candidates
        .copied()
        .find(|it| it.name().ends_with("_province"))
}

pub(super) fn get(form: &Form, first: Column) -> Place {
    std::array::from_fn(|part| {
        let (column, text) = (first.offset(part), form.get(first.offset(part)));
        if is_placeholder(column, text) {
            ""
        } else {
            text
        }
        .to_owned()
    })
}

fn set(form: &mut Form, first: Column, place: &Place) {
    for (part, text) in place.iter().enumerate() {
        form.set(first.offset(part), text);
    }
}

/// Whether the form gives a unit or a country for a place.
pub(super) fn has_units(form: &Form, first: Column) -> bool {
    let place = get(form, first);
    units_of(&place) != [""; 3] || !place[4].trim().is_empty()
}

fn is_abroad(place: &Place) -> bool {
    !place[4].trim().is_empty() && values::country(&place[4]) != "VN"
}

/// Reads a cell with an address. It must agree with the row's own units, and overrides the
/// `supplied` ones.
pub(super) fn read(
    form: &mut Form,
    first: Column,
    text: &str,
    supplied: &Place,
    tally: &mut Tally,
) -> Result<(), FaultReason> {
    let (lookup, own) = (repair::lookup(form, first), get(form, first));
    let has_own = has_units(form, first);
    let given = units_of(if has_own { &own } else { supplied });
    let parts = lookup.read_address(text, given)?;
    let Some(parts) = parts.filter(|it| !is_abroad(it) || !is_abroad(&own)) else {
        if !has_own && given == [""; 3] {
            tally.count(reasons::COUNT_NO_PROVINCE);
        }
        form.set(first.offset(3), text);
        return Ok(());
    };
    let units = units_of(&parts);
    if has_own && (is_abroad(&parts) || is_abroad(&own) || !lookup.agree(units, given)) {
        return Err(reasons::ADDRESS_DIFFERS);
    }
    if has_own && (!given[2].is_empty() || units[2].is_empty()) {
        form.set(first.offset(3), text);
        return Ok(());
    }
    if is_abroad(&parts) {
        tally.count(reasons::COUNT_ABROAD);
    } else if units[2].is_empty() && given[2].is_empty() && !parts[3].is_empty() {
        tally.count(reasons::COUNT_NO_WARD);
    } else if lookup.namesake_district(units).is_some() {
        // The ward decides which office a resident belongs to.
        if !lookup.is_past && (given[2].is_empty() || !lookup.agree(units, given)) {
            return Err(reasons::WARD_OR_DISTRICT);
        }
        tally.count(reasons::COUNT_NAMESAKE);
    }
    if units[2].is_empty() && !given[2].is_empty() && !is_abroad(&parts) {
        // The supplied ward lies in the units that the cell names.
        form.set(first.offset(3), &parts[3]);
    } else {
        set(form, first, &parts);
    }
    Ok(())
}

/// Fills what a place lacks, unless it lies elsewhere. Returns whether it is in the supplied ward.
pub(super) fn supply(form: &mut Form, first: Column, supplied: &Place, tally: &mut Tally) -> bool {
    let (lookup, mut own) = (repair::lookup(form, first), get(form, first));
    let is_blank = own.each_ref().map(|it| it.trim().is_empty());
    // The name of a ward or a district is looked up within the supplied units above it.
    if is_blank[0] && !is_abroad(&own) {
        let above = (0..3).take_while(|level| is_blank[*level]).count();
        own[..above.min(2)].clone_from_slice(&supplied[..above.min(2)]);
    }
    let is_here = is_abroad(&own) == is_abroad(supplied)
        && lookup.agree(units_of(&own), units_of(supplied))
        || is_blank[..3] == [true; 3] && is_blank[4];
    if is_here {
        for part in (0..5).filter(|part| is_blank[*part] && (is_blank[2] || *part > 2)) {
            own[part].clone_from(&supplied[part]);
        }
    } else {
        tally.count(reasons::COUNT_ELSEWHERE);
    }
    set(form, first, &own);
    is_here
}

/// Adds the hamlet of a heading to the permanent address, unless that may name its own.
pub(super) fn add_heading(form: &mut Form, heading: &str, tally: &mut Tally) {
    let detail = form.get(Column::PermanentDetail);
    if !hamlet::names_hamlet(detail)
        && detail.split(',').all(hamlet::is_below_ward)
        && let Some(whole) = hamlet::with_hamlet(detail, heading)
    {
        tally.count(reasons::COUNT_HAMLET);
        form.set(Column::PermanentDetail, whole);
    }
}
