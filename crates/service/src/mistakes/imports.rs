//! Lists imports, so that an officer can find one to undo. The list names no citizen.

use banyan_domain::indexes::Term;
use banyan_domain::mistakes::has_request_outside_undo;
use banyan_domain::units::Area;
use banyan_domain::{
    AreaCode, FindingCode, ImportId, PersonId, VersionNumber, View as _, ViewFault,
};
use banyan_storage::ReadView;
use banyan_wire::cards::given;
use banyan_wire::v1::{self, ErrorDetail};

use crate::pipeline::consistency::ReadSnapshot;
use crate::{CallContext, Service};

pub(super) const PAGE_IMPORTS: usize = 20;
/// Bounds the work of a page for a small area below feature level 4.
const VISITED_MAX: usize = 20_000;
pub(super) const COUNTED_MAX: usize = 10_000;
pub(super) const SAMPLE_RECORDS: usize = 50;

pub(crate) async fn list_imports(
    service: &Service,
    context: &CallContext,
    request: &v1::ListImportsRequest,
) -> Result<v1::ListImportsResponse, ErrorDetail> {
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let (newest, own) = (
        given(request.cursor).unwrap_or(u64::MAX),
        context.actor().role.area(),
    );
    let read = || match request.updates {
        true => {
            let units = reading.units()?;
            reading.read(|view| super::updates::page(view, units, own, newest))
        }
        false => page(&reading, own, PersonId(newest)),
    };
    let page = service.read_apart(context, read).await?;
    Ok(v1::ListImportsResponse {
        as_of: Some(service.close_reading(reading)?),
        ..page
    })
}

fn page(
    reading: &ReadSnapshot,
    own: Option<AreaCode>,
    newest: PersonId,
) -> Result<v1::ListImportsResponse, ErrorDetail> {
    let units = reading.units()?;
    let (mut firsts, mut cursor, mut visited) = (Vec::new(), 0, 0);
    reading.read(|view| {
        if let Some(own) = own
            && view.has_work_index()?
        {
            let found = view.imports_in(&Area::new(units, Some(own)), newest, PAGE_IMPORTS + 1)?;
            cursor = found.get(PAGE_IMPORTS).map_or(0, |it| it.0.get());
            let page = found.into_iter().take(PAGE_IMPORTS);
            firsts.extend(
                page.filter_map(|(first, area)| units.is_within(area?, own).then_some(first)),
            );
            return Ok(());
        }
        view.visit_imports(newest, |first, area| {
            let is_own = own.is_none_or(|own| area.is_some_and(|it| units.is_within(it, own)));
            visited += 1;
            if visited > VISITED_MAX || is_own && firsts.len() == PAGE_IMPORTS {
                cursor = first.0;
            } else if is_own {
                firsts.push(first);
            }
            cursor == 0
        })
    })?;
    let mut imports = Vec::new();
    for first in firsts {
        imports.extend(reading.read(|view| summary(view, first))?);
    }
    Ok(v1::ListImportsResponse {
        imports,
        cursor,
        as_of: None,
    })
}

fn summary(view: &ReadView, first: PersonId) -> Result<Option<v1::ImportSummary>, ViewFault> {
    let made = view
        .version_at(first, VersionNumber(1))?
        .map(|it| it.provenance);
    let Some((id, made)) = made.and_then(|it| Some((ImportId::of(&it)?, it))) else {
        return Ok(None);
    };
    let others = view.others_by_term(&Term::of_import(id), COUNTED_MAX)?;
    let mut summary = v1::ImportSummary {
        id: id.to_string(),
        time_ms: made.time.get(),
        principal: made.actor.principal.as_str().into(),
        area: made
            .actor
            .role
            .area()
            .map(|it| it.as_str().into())
            .unwrap_or_default(),
        records: COUNTED_MAX.min(others.len() + 1) as u32,
        more_records: others.len() == COUNTED_MAX,
        ..Default::default()
    };
    for person in [first].into_iter().chain(others).take(SAMPLE_RECORDS) {
        let Some(record) = view.version(person)? else {
            continue;
        };
        for finding in &record.findings {
            summary.void_requested |= finding.code == FindingCode::VoidRequested
                && !has_request_outside_undo(view, &record)?;
            summary.voided |= finding.code == FindingCode::RecordVoided;
        }
    }
    Ok(Some(summary))
}

impl Service {
    /// Whether a record has a request to void that the undo of its import leaves alone.
    ///
    /// This checks no policy: pass only records that an operation has returned to the caller.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn is_requested_outside_undo(&self, person: PersonId) -> Result<bool, ErrorDetail> {
        self.read_local(|view| {
            view.version(person)?
                .map_or(Ok(false), |it| has_request_outside_undo(view, &it))
        })
    }
}
