//! `--confirm-pins`: the centre's decision that a PIN was issued with a wrong year or sex.

use banyan_domain::{IdempotencyKey, Pin};
use banyan_import::pipeline::Row;
use banyan_wire::v1::{self, command::Kind};

/// Files a row under a decision if its PIN encodes another year or sex. Other rows stay forms.
pub(super) fn confirm(row: &mut Row) {
    if let Ok(command) = &mut row.content
        && matches!(&command.kind, Some(Kind::RegisterPerson(form)) if is_misissued(form))
        && let Some(document) = &mut command.document
    {
        document.set_kind(v1::DocumentKind::AuthorityDecision);
        // The row may have been sent and refused as a form, under its own key.
        let mut bits = [0; 10];
        bits.copy_from_slice(&row.key.as_bytes()[6..]);
        bits[9] ^= 2;
        row.key = IdempotencyKey::new(row.key.made(), bits);
    }
}

fn is_misissued(form: &v1::RegisterPerson) -> bool {
    let (Ok(pin), Some(data)) = (Pin::parse(&form.pin), &form.data) else {
        return false;
    };
    let (issued, year) = (pin.bucket(), data.birth_date.as_ref().map(|it| it.year));
    issued.sex().code() != data.sex || year != Some(issued.birth_year().into())
}
