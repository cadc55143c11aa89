//! Redacts a decoded version. [`crate::record::VersionParts`] does the same for a stored one.

use banyan_domain::PersonVersion;
use banyan_domain::law::policy::Fields;
use banyan_domain::values::Agreement;

use super::{person_version_to_wire, select};
use crate::v1;

/// A version with the fields that may be seen.
#[must_use]
pub fn with_fields(version: &PersonVersion, fields: Fields) -> v1::PersonVersion {
    let whole = person_version_to_wire(version);
    match fields {
        Fields::All => whole,
        Fields::Identity => identity_only(whole, fields),
    }
}

impl v1::PersonVersion {
    /// The data with the derived current address, if the node has sent one. It is for showing, and
    /// not for a correction.
    #[must_use]
    pub fn shown_data(&self) -> Option<v1::PersonData> {
        let mut data = self.data.clone()?;
        if self.current_address.is_some() {
            data.current_residence = self.known_address().cloned();
        }
        Some(data)
    }

    /// The derived current address, if it was requested and is known.
    #[must_use]
    pub fn known_address(&self) -> Option<&v1::Place> {
        let place = self.current_address.as_deref();
        place.filter(|it| **it != v1::Place::default())
    }
}

impl v1::QueryPersonResponse {
    /// The outcome of the claim about a field.
    #[must_use]
    pub fn agreement(&self, field: &str) -> Agreement {
        if self.under_review.iter().any(|it| it == field) {
            return Agreement::Undecided;
        }
        self.matched.iter().any(|it| it == field).into()
    }

    /// Removes the values under review, for a format that cannot mark them.
    #[must_use]
    pub fn without_doubted(mut self) -> Self {
        let is_sound = |name: &str| self.under_review.iter().all(|it| it != name);
        self.data = self
            .data
            .map(|data| select(data, |info| is_sound(info.name)));
        if !is_sound("life_status") {
            self.life_status = 0;
        }
        self
    }
}

/// The identity fields, and the names of all others. A field added later is withheld.
fn identity_only(whole: v1::PersonVersion, fields: Fields) -> v1::PersonVersion {
    let data = whole
        .data
        .map(|data| select(data, |info| fields.shows(info)));
    v1::PersonVersion {
        person_id: whole.person_id,
        version: whole.version,
        pin: whole.pin,
        data,
        life_status: whole.life_status,
        withheld: fields
            .withheld()
            .iter()
            .map(|field| (*field).to_owned())
            .collect(),
        ..v1::PersonVersion::default()
    }
}
