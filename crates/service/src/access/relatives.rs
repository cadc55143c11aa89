//! Tells the subjects of a read from the persons who were only named in it.
//!
//! The reader, place and purpose say where a subject is and what they are doing. A relative must
//! not learn that, so wherever a record leaves doubt, a person counts as a relative.

use banyan_wire::internal_v1::StoredAccess;
use banyan_wire::v1::ErrorDetail;

use crate::pipeline::operation::{Operation, Row};
use crate::pipeline::purposes::CONSOLE_PURPOSE;
use crate::{CallContext, Service};

/// A local read that an adapter makes to name the relatives on another person's page or form. No
/// request has such a flag, because a client could hide behind it.
pub struct AsRelatives<O>(pub O);

impl<O: Operation> Operation for AsRelatives<O> {
    type Response = O::Response;

    fn row(&self) -> &'static Row {
        self.0.row()
    }

    fn execute(
        self,
        service: &Service,
        mut context: CallContext,
    ) -> impl Future<Output = Result<Self::Response, ErrorDetail>> + Send {
        context.reads_relatives = true;
        self.0.execute(service, context)
    }
}

/// Whether a read was certainly about this person.
pub(super) fn is_subject(record: &StoredAccess, person: u64) -> bool {
    record.person_ids.contains(&person)
        && !record.relative_ids.contains(&person)
        && (record.disclosure_resolved || was_subject(record, person))
}

/// For releases before 0.4.0, which left the relatives of these methods unmarked.
fn was_subject(record: &StoredAccess, person: u64) -> bool {
    let is_first = record.person_ids.first() == Some(&person);
    let is_alone = record.person_ids.len() == 1;
    let is_from_0_3 = !record.released.is_empty();
    let is_centre_or_own_office =
        record.area.is_empty() || is_from_0_3 && !record.identity_ids.contains(&person);
    match record.method.as_str() {
        "IssueConfirmation" | "VerifyConfirmation" => is_first,
        "GetResidence" => is_from_0_3 || is_alone,
        "GetAttachment" => is_alone,
        // The console read several persons only to name them on another person's page.
        "GetPersons" => record.purpose != CONSOLE_PURPOSE,
        "CheckRules" => false,
        // A birth lists a parent first, so the office must also be the centre or the person's own.
        "DryRun" => is_first && is_centre_or_own_office,
        // Forms used these for parents and spouses too.
        "GetPerson" | "FindPersons" => record.purpose != CONSOLE_PURPOSE || is_centre_or_own_office,
        _ => true,
    }
}
