//! Lists updates from lists and their corrections, so that an officer can undo one.

use banyan_domain::engine::Feature;
use banyan_domain::indexes::Term;
use banyan_domain::mistakes::update_entries;
use banyan_domain::sharing::directory::{DirectoryKey, DirectoryValue};
use banyan_domain::units::Area;
use banyan_domain::{AreaCode, ImportId, PersonId, UnitsOn, View as _, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::v1;

use super::imports::{COUNTED_MAX, PAGE_IMPORTS, SAMPLE_RECORDS};
use crate::Service;

impl Service {
    /// Whether the cluster's feature level gives updates an id. Not part of the stable API.
    #[must_use]
    pub fn has_undoable_updates(&self) -> bool {
        self.enables(Feature::UndoableUpdates)
    }

    /// The same for a write, which must not go ahead without its id if the level cannot be read.
    pub(crate) fn gives_updates_ids(&self) -> Result<bool, v1::ErrorDetail> {
        self.read_local(|view| Ok(Feature::UndoableUpdates.is_on(view.features()?)))
    }
}

/// The updates of the offices in an area, from the event sequence `newest` back.
pub(super) fn page(
    view: &ReadView,
    units: UnitsOn<'_>,
    own: Option<AreaCode>,
    newest: u64,
) -> Result<v1::ListImportsResponse, ViewFault> {
    let area = own.map(|it| Area::new(units, Some(it)));
    let found = view.updates_in(area.as_ref(), newest, PAGE_IMPORTS + 1)?;
    let mut page = v1::ListImportsResponse {
        cursor: found.get(PAGE_IMPORTS).map_or(0, |(sequence, _)| *sequence),
        ..Default::default()
    };
    for (sequence, area) in found.into_iter().take(PAGE_IMPORTS) {
        if own.is_none_or(|own| area.is_some_and(|it| units.is_within(it, own)))
            && let Some(DirectoryValue::Number(id)) =
                view.directory_value(&DirectoryKey::Update(sequence, area))?
            && let Some(id) = std::num::NonZeroU64::new(id)
        {
            page.imports.extend(summary(view, ImportId(id))?);
        }
    }
    Ok(page)
}

fn summary(view: &ReadView, id: ImportId) -> Result<Option<v1::ImportSummary>, ViewFault> {
    let term = Term::of_import(id);
    let (first, others) = (
        view.first_by_term(&term)?,
        view.others_by_term(&term, COUNTED_MAX)?,
    );
    let mut entries = Vec::new();
    for person in first.iter().chain(&others).take(SAMPLE_RECORDS) {
        entries.extend(update_entries(view, *person, id)?);
    }
    let Some(oldest) = entries.iter().min_by_key(|it| it.sequence) else {
        return Ok(None);
    };
    let made = &oldest.made.provenance;
    Ok(Some(v1::ImportSummary {
        id: id.to_string(),
        time_ms: made.time.get(),
        principal: made.actor.principal.as_str().into(),
        area: (made.actor.role.area()).map_or_else(String::new, |it| it.as_str().into()),
        records: COUNTED_MAX.min(others.len() + 1) as u32,
        more_records: others.len() == COUNTED_MAX,
        update: true,
        list_number: list_of(made.document.number.as_str()).to_owned(),
        taken_back: entries.iter().any(|it| it.is_taken_back),
        ..Default::default()
    }))
}

/// Removes the line from a document number of the form `LIST/LINE`.
fn list_of(number: &str) -> &str {
    match number.rsplit_once('/') {
        Some((list, line)) if line.parse::<u64>().is_ok() => list,
        _ => number,
    }
}

/// The corrections that an update made to some records. An import has none.
pub(crate) fn entries(
    view: &ReadView,
    records: &[v1::PersonVersion],
    id: ImportId,
) -> Result<Vec<v1::UpdateEntry>, ViewFault> {
    let mut entries = Vec::new();
    for record in records {
        if record.version == 1 || !record.withheld.is_empty() {
            continue;
        }
        let person = PersonId(record.person_id);
        for entry in update_entries(view, person, id)? {
            entries.push(v1::UpdateEntry {
                person_id: record.person_id,
                pin: entry.whose.text(),
                version: entry.made.version.get(),
                sequence: entry.sequence,
                stands: entry.stands,
                taken_back: entry.is_taken_back,
                assigned_pin: entry.has_assigned_pin,
                closed: view.version(person)?.is_none_or(|it| it.is_closed()),
            });
        }
    }
    Ok(entries)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_number_has_no_line() {
        assert_eq!(list_of("DS-77/2026/5"), "DS-77/2026");
        assert_eq!(list_of("12/UBND"), "12/UBND");
    }
}
