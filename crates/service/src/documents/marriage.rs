//! What documents state about a marriage with a spouse who has no record.

use banyan_domain::engine::Feature;
use banyan_domain::person::{Reading, UnlinkedMarriage, Wedding, unlinked_marriage};
use banyan_domain::{CalendarDate, LinkEnding, PersonField, PersonVersion, Provenance};
use banyan_domain::{View as _, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::person::pin_to_wire;

use crate::units::places::Places;

/// Facts by name.
type Facts = Vec<(&'static str, String)>;

/// A node of release 0.4.0 would find a document with the details outdated.
fn has_details(view: &ReadView) -> Result<bool, ViewFault> {
    Ok(Feature::UnlinkedDetails.is_on(view.features()?))
}

/// The facts and the source of a marriage extract, unless it is about a link.
pub(super) fn extract(
    view: &ReadView,
    places: Places<'_>,
    person: &PersonVersion,
    reading: &Reading,
    today: CalendarDate,
) -> Result<Option<(Facts, Provenance)>, ViewFault> {
    let Some(UnlinkedMarriage {
        spouse,
        wedding: Some(wedding),
        end,
    }) = unlinked_marriage(view, person, today)?
    else {
        return Ok(None);
    };
    // Earlier releases overlooked an ended or merged one, and stated a link's marriage instead.
    // Those extracts stay valid.
    let was_overlooked = end.is_some() || wedding.is_merged;
    let is_recent = wedding.place.is_some() || end.is_some_and(|it| it.how.is_some());
    let has_link = reading.marriage().is_some_and(|it| !it.from_forms);
    if was_overlooked && (has_link && !is_recent || !has_details(view)?) {
        return Ok(None);
    }
    let spouse = reading.record.data.spouse.as_ref().unwrap_or(&spouse);
    let nationality = spouse.nationality.as_ref().map_or("", |it| it.as_str());
    let mut facts = vec![
        ("spouse", spouse.name.full()),
        ("spouse_nationalities", nationality.to_owned()),
        ("marriage_date", wedding.date.to_string()),
    ];
    if let Some(place) = &wedding.place {
        facts.push(("marriage_place", places.of_event(place, wedding.date)));
    }
    let (state, ended) = match (end, person.death_date()) {
        (Some(end), _) => (
            end.how.map_or("ended", LinkEnding::label),
            Some(end.date.to_string()),
        ),
        (None, Some(died)) => (LinkEnding::Death.label(), Some(died.to_string())),
        (None, None) => ("in_force", None),
    };
    facts.push(("marriage_state", state.to_lowercase()));
    facts.extend(ended.map(|date| ("marriage_end_date", date)));
    Ok(Some((facts, wedding.source)))
}

/// What a confirmation of marital status adds if no link has the marriage's details. Releases up
/// to 0.4.0 printed none of these.
pub(super) fn status_details(
    view: &ReadView,
    person: &PersonVersion,
    reading: &Reading,
    today: CalendarDate,
) -> Result<Facts, ViewFault> {
    let mut facts = Vec::new();
    if !has_details(view)? {
        return Ok(facts);
    }
    // A number that leads to an unlinked record may be a stranger's.
    let mut relatives = reading.relatives.iter();
    let is_unknown = relatives.all(|it| it.field != PersonField::Spouse);
    if (is_unknown || reading.linked(PersonField::Spouse).is_some())
        && !reading.is_inferred(PersonField::Spouse)
        && let Some(pin) = reading.record.data.spouse.as_ref().and_then(|it| it.pin)
    {
        facts.push(("spouse_pin", pin_to_wire(Some(&pin))));
    }
    match unlinked_marriage(view, person, today)? {
        Some(UnlinkedMarriage { end: Some(end), .. }) => {
            facts.push(("marriage_end_date", end.date.to_string()));
        }
        Some(UnlinkedMarriage {
            wedding: Some(Wedding { date, .. }),
            ..
        }) => facts.push(("marriage_date", date.to_string())),
        _ => {}
    }
    Ok(facts)
}
