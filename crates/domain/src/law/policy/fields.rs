//! How much of a person's record a reader sees.

use crate::person::fields::{FIELDS, FieldInfo};

/// Which fields of a person a reader may see.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fields {
    /// All.
    All,
    /// Number, name, birth date, sex, nationality and life status only.
    Identity,
}

/// Members of a version, other than its data, that only [`Fields::All`] shows.
const PRIVATE_METADATA: [&str; 8] = [
    "death",
    "death_recorded",
    "residence",
    "links",
    "officer",
    "findings",
    "provenance",
    "since",
];

/// The names that [`Fields::Identity`] withholds, and their number.
const WITHHELD: ([&str; FIELDS.len() + PRIVATE_METADATA.len()], usize) = {
    let mut names = [""; FIELDS.len() + PRIVATE_METADATA.len()];
    let (mut at, mut count) = (0, 0);
    while at < names.len() {
        if at >= FIELDS.len() {
            names[count] = PRIVATE_METADATA[at - FIELDS.len()];
            count += 1;
        } else if !Fields::Identity.shows(&FIELDS[at]) {
            names[count] = FIELDS[at].name;
            count += 1;
        }
        at += 1;
    }
    (names, count)
};

impl Fields {
    /// Whether a reader with this access sees a field.
    #[must_use]
    pub const fn shows(self, field: &FieldInfo) -> bool {
        matches!(self, Self::All) || matches!(field.visibility, Self::Identity)
    }

    /// The protobuf names of the withheld members of a version and its data.
    #[must_use]
    pub const fn withheld(self) -> &'static [&'static str] {
        match self {
            Self::All => &[],
            Self::Identity => WITHHELD.0.split_at(WITHHELD.1).0,
        }
    }
}
