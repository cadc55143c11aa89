//! Names the referral of a row, so that importing the row again finds it.

use crate::{AreaCode, Counters, PersonName, RegisterPerson};

/// The start of the ids of an area's referrals.
#[must_use]
pub fn referral_prefix(area: &str) -> String {
    format!("{area}-")
}

/// The id under which an area refers a form: the same for one PIN or, without any, for one name,
/// birth date, sex, street, head and mother. It is keyed, because it appears in URLs.
#[must_use]
pub fn referral_id(counters: &Counters, area: AreaCode, form: &RegisterPerson) -> String {
    let data = &form.data;
    let parts = match form.number.issued() {
        Some(pin) => vec![pin.as_str().to_owned()],
        None => {
            let head = data.household.as_ref().and_then(|it| it.head());
            let [head, mother] = [head, data.mother.as_ref()]
                .map(|it| it.map(|it| it.name.folded()).unwrap_or_default());
            let street = data.permanent_residence.detail.as_ref();
            vec![
                PersonName::spelling(&data.name.full()),
                data.birth_date.to_string(),
                data.sex.code().to_string(),
                street
                    .map(|it| crate::fold(it.as_str()))
                    .unwrap_or_default(),
                head,
                mother,
            ]
        }
    };
    let hash = blake3::Hasher::new()
        .update(&counters.opening.map_or([0; 16], |it| it.secret))
        .update(b"referral")
        .update(parts.join("\n").as_bytes())
        .finalize()
        .to_hex();
    referral_prefix(area.as_str()) + &hash[..16]
}
