//! Reads the claims of a query.

use banyan_domain::sharing::Claim;
use banyan_domain::sharing::directory::SharedField as Field;
use banyan_domain::values::Fault;
use banyan_domain::{FIELDS, FieldKind};
use banyan_wire::cards::given;
use banyan_wire::person::{Slot, birth_date_from_wire, claim_from_wire, select, slot};
use banyan_wire::v1;

use crate::pipeline::validation::Faults;

/// The claimed fields. They are parsed before the look-up, so no error depends on the record.
pub(super) fn parse(request: &v1::QueryPersonRequest, faults: &mut Faults) -> Vec<(Field, Claim)> {
    let mut claimed = request.claimed.as_deref().cloned().unwrap_or_default();
    let mut claims = Vec::new();
    for info in FIELDS {
        let Some(code) = info.shared else { continue };
        // A query must name a relative.
        if let Slot::Relative(Some(relative)) = slot(&mut claimed, info.field) {
            relative.name.get_or_insert_default();
        }
        let path = format!("claimed.{}", info.name);
        let claim = claim_from_wire(&mut claimed, info.field, &path);
        let claim = faults.take_all(claim).flatten();
        if let Some(Claim::Place(_, place) | Claim::Stay { place, .. }) = &claim
            && (place.province, place.district, place.ward) == (None, None, None)
            && !place.is_abroad()
        {
            let rule = "must name a unit or a foreign country";
            faults.0.push(Fault::new(path.as_str(), rule));
        }
        claims.extend(claim.map(|it| (rank(info.kind), code, it)));
    }
    let first = rank(FieldKind::Date);
    if let Some(status) = given(request.claimed_life_status) {
        claims.push((first, Field::LifeStatus, Claim::LifeStatus(status)));
    }
    if let Some(date) = &request.claimed_death_date {
        let date = faults.take_all(birth_date_from_wire(date, "claimed_death_date"));
        claims.extend(date.map(|it| (first, Field::DeathDate, Claim::DeathDate(it))));
    }
    if select(claimed, |info| info.shared.is_none()) != v1::PersonData::default() {
        let names = FIELDS.iter().filter(|info| info.shared.is_none());
        let names: Vec<_> = names.map(|info| info.name).collect();
        let rule = format!("{} cannot be verified", names.join(", "));
        faults.0.push(Fault::new("claimed", rule));
    }
    claims.sort_by_key(|(rank, code, _)| (*rank, *code));
    Vec::from_iter(claims.into_iter().map(|(_, code, claim)| (code, claim)))
}

/// Responses list the checked fields in this order of kinds, then by sharing code.
const fn rank(kind: FieldKind) -> u8 {
    match kind {
        FieldKind::Name | FieldKind::Date => 0,
        FieldKind::Countries => 1,
        FieldKind::Place => 3,
        FieldKind::Relative => 4,
        FieldKind::Stay => 5,
        _ => 2,
    }
}
