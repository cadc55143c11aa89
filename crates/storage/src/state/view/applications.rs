//! The offices' lists of applications and the monthly figures, which are kept by locality.

use banyan_domain::applications::{ApplicationId, ApplicationList, Figures, Month, Procedure};
use banyan_domain::sharing::directory::{DirectoryKey, DirectoryValue};
use banyan_domain::units::Area;
use banyan_domain::{CalendarDate, Locality, ViewFault};
use banyan_wire::record::decode_directory_value;

use super::localities::Next;
use super::{StateView, fault};
use crate::state::records::Records;
use crate::state::schema::{directory, tags};

impl<S: Records> StateView<S> {
    /// Visits the list of each locality of an area, from a day and tracking number on, until
    /// `visit` returns false for it.
    pub fn visit_applications_in(
        &self,
        area: &Area<'_>,
        list: ApplicationList,
        from: Option<(CalendarDate, ApplicationId)>,
        mut visit: impl FnMut(CalendarDate, ApplicationId) -> bool,
    ) -> Result<(), ViewFault> {
        let prefix = [tags::LISTED_APPLICATION, list as u8];
        let from = from.map_or_else(Vec::new, |(day, id)| directory::application_suffix(day, id));
        self.scan_area(&prefix, area, Locality::default(), |_, suffix, _| {
            if suffix < from.as_slice() {
                return Ok(Next::Suffix(from.clone()));
            }
            let (day, id) = directory::listed_application(suffix)
                .ok_or_else(|| fault("a key of a list of applications does not parse"))?;
            Ok(if visit(day, id) {
                Next::Key
            } else {
                Next::Locality
            })
        })
    }

    /// Visits a month's figures of each locality of an area.
    pub fn visit_application_figures(
        &self,
        area: &Area<'_>,
        month: Month,
        mut visit: impl FnMut(Locality, Procedure, Figures),
    ) -> Result<(), ViewFault> {
        let prefix = directory::figures_prefix(month);
        self.scan_area(
            &prefix,
            area,
            Locality::default(),
            |locality, suffix, value| {
                let procedure = suffix
                    .first()
                    .and_then(|code| Procedure::from_code((*code).into()));
                let procedure =
                    procedure.ok_or_else(|| fault("a key of figures does not parse"))?;
                let key = DirectoryKey::ApplicationFigures(month, locality, procedure);
                if let DirectoryValue::Figures(figures) =
                    decode_directory_value(&key, value).map_err(fault)?
                {
                    visit(locality, procedure, *figures);
                }
                Ok(Next::Key)
            },
        )
    }
}
