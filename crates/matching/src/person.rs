//! The model for Vietnamese person records.
//!
//! The priors are plausible assumptions, not measurements of a real registry. The PIN is not
//! compared, because the two records of a duplicate always have different PINs.

use crate::compare::Comparator::{self, Code, Date, Name, Number, Text};
use crate::compare::Level::{
    self, Different, Exact, OtherFamilyName, OtherMiddleName, Partial, Reordered, SeveralTypos,
    Similar, Typo, Unaccented,
};
use crate::model::Frequency::{PerRecord, Sharing};
use crate::model::Likeness::{self, Levels, Shared};
use crate::model::{Field, Model, Relation};
use crate::placeholder::is_placeholder;
use crate::term::Term;

/// The index of the field that takes former and other names as further values.
pub const NAME: usize = 0;
const BIRTH_DATE: usize = 1;
const SEX: usize = 2;
const CMND: usize = 3;
const FATHER: usize = 4;
const MOTHER: usize = 5;
const SPOUSE: usize = 6;
pub(crate) const BIRTH_WARD: usize = 7;
pub(crate) const NATIVE_WARD: usize = 8;
pub(crate) const HOME_WARD: usize = 9;

/// The indexes of the wards of the birth registration, the native place and the home.
pub const WARDS: [usize; 3] = [BIRTH_WARD, NATIVE_WARD, HOME_WARD];
const ADDRESS: usize = 10;
const HOUSEHOLD_NUMBER: usize = 11;
/// The index of the field of [`LINKED_MODEL`] that takes the key of each linked parent.
pub const PARENT_LINK: usize = 12;
/// The index of the field of [`LINKED_MODEL`] that takes the key of each present or former spouse.
pub const SPOUSE_LINK: usize = 13;

/// Names are full names, wards are codes, and the address is the part within the home ward.
pub static MODEL: Model = Model {
    fields: FIELDS.split_at(HOUSEHOLD_NUMBER).0,
    keys: KEYS.split_at(KEYS.len() - LINK_KEYS).0,
    ..LINKED
};

/// The fields of [`MODEL`], then the household number and the links to parents and spouses.
pub static LINKED_MODEL: Model = LINKED;

const LINKED: Model = Model {
    fields: FIELDS,
    keys: KEYS,
    small_table_keys: &[&[NAME], &[BIRTH_DATE]],
    relations: &[
        TWINS,
        SIBLINGS,
        FATHER_AND_SON,
        HOUSEHOLD,
        SUCCESSIVE_SPOUSES,
        NAMESAKES,
        NEIGHBOURS,
    ],
};

const FIELDS: &[Field] = &[
    field("name", Name, NAME_PRIORS),
    field("birth_date", Date, DATE_PRIORS),
    field("sex", Code, SEX_PRIORS),
    field("cmnd", Number, CMND_PRIORS),
    field("father", Name, RELATIVE_PRIORS),
    field("mother", Name, RELATIVE_PRIORS),
    field("spouse", Name, RELATIVE_PRIORS),
    field("birth_ward", Code, ORIGIN_PRIORS),
    field("native_ward", Code, ORIGIN_PRIORS),
    field("home_ward", Code, HOME_PRIORS),
    field("address", Text, ADDRESS_PRIORS),
    field("household", Code, HOUSEHOLD_PRIORS),
    field("parent_link", Code, LINK_PRIORS),
    field("spouse_link", Code, LINK_PRIORS),
];

/// The number of keys, at the end of [`KEYS`], that use links.
const LINK_KEYS: usize = 2;
const KEYS: &[&[usize]] = &[
    &[NAME, BIRTH_DATE],
    &[NAME, BIRTH_WARD],
    &[NAME, NATIVE_WARD],
    &[NAME, HOME_WARD],
    &[NAME, SPOUSE],
    &[NAME, FATHER, MOTHER],
    &[BIRTH_DATE, FATHER],
    &[BIRTH_DATE, MOTHER],
    &[BIRTH_DATE, BIRTH_WARD],
    &[BIRTH_DATE, HOME_WARD],
    &[FATHER, MOTHER, HOME_WARD],
    &[MOTHER, NATIVE_WARD, SEX],
    &[FATHER, BIRTH_WARD, SEX],
    &[PARENT_LINK, SEX],
    &[SPOUSE_LINK],
];

/// Returns a person's other name as a full name. One word, such as Bé, replaces the given name.
#[must_use]
pub fn other_name(name: &str, other: &str) -> String {
    let term = Term::new(other);
    match name.trim().rsplit_once(' ') {
        Some((start, _)) if !term.plain.contains(' ') && !is_placeholder(&term) => {
            format!("{start} {}", other.trim())
        }
        _ => other.to_owned(),
    }
}

type Priors = &'static [(Level, f64, f64)];

const NAME_PRIORS: Priors = &[
    (Exact, 0.68, 2e-4),
    (Unaccented, 0.1, 2e-5),
    (Reordered, 0.02, 1e-5),
    (Partial, 0.06, 5e-5),
    (Typo, 0.09, 3e-5),
    (SeveralTypos, 0.02, 3e-5),
    (Similar, 0.016, 3e-4),
    (OtherMiddleName, 0.002, 1e-3),
    (OtherFamilyName, 0.01, 1e-3),
    (Different, 0.002, 0.997),
];
const RELATIVE_PRIORS: Priors = &[
    (Exact, 0.68, 1e-3),
    (Unaccented, 0.1, 1e-4),
    (Reordered, 0.01, 1e-5),
    (Partial, 0.06, 1e-4),
    (Typo, 0.07, 1e-4),
    (SeveralTypos, 0.01, 1e-4),
    (Similar, 0.03, 1e-3),
    (OtherMiddleName, 0.01, 2e-3),
    (OtherFamilyName, 0.015, 5e-3),
    (Different, 0.015, 0.99),
];
const DATE_PRIORS: Priors = &[
    (Exact, 0.8, 5e-5),
    (Reordered, 0.03, 2e-5),
    (Partial, 0.06, 5e-4),
    (Typo, 0.08, 1e-3),
    (Similar, 0.025, 0.015),
    (Different, 0.005, 0.983),
];
const SEX_PRIORS: Priors = &[(Exact, 0.99, 0.5), (Different, 0.01, 0.5)];
/// The registry refuses a CMND that is in use, and moving to another province gave a person a new
/// one. Different numbers are therefore weak evidence.
const CMND_PRIORS: Priors = &[
    (Exact, 0.1, 1e-8),
    (Typo, 0.45, 1e-5),
    (Different, 0.45, 1.0),
];
const ORIGIN_PRIORS: Priors = &[(Exact, 0.92, 1e-3), (Different, 0.08, 0.999)];
const HOME_PRIORS: Priors = &[(Exact, 0.7, 1e-3), (Different, 0.3, 0.999)];
const ADDRESS_PRIORS: Priors = &[
    (Exact, 0.6, 0.01),
    (Typo, 0.05, 0.03),
    (Similar, 0.05, 0.03),
    (Different, 0.3, 0.93),
];
const HOUSEHOLD_PRIORS: Priors = &[(Exact, 0.5, 1e-4), (Different, 0.5, 1.0)];
/// Different links are weak evidence: the relative may have two records as well, or one record may
/// be linked to the father and the other to the mother.
const LINK_PRIORS: Priors = &[(Exact, 0.7, 1e-5), (Different, 0.3, 1.0)];

/// Twins often have rhyming given names, or the same given name with another middle name.
const TWIN_NAMES: Likeness = Levels(&[
    (Exact, 1e-3),
    (Reordered, 2e-3),
    (Partial, 5e-3),
    (Typo, 2e-3),
    (SeveralTypos, 2e-3),
    (Similar, 0.12),
    (OtherMiddleName, 0.1),
    (Different, 0.768),
]);
const SIBLING_NAMES: Likeness = Levels(&[
    (Exact, 1e-3),
    (Partial, 1e-3),
    (Similar, 0.03),
    (OtherMiddleName, 0.03),
    (Different, 0.938),
]);
/// Relatives who applied together received consecutive numbers.
const FAMILY_CMNDS: Likeness = Levels(&[(Typo, 0.3), (Different, 0.7)]);

const TWINS: Relation = Relation {
    name: "twins",
    frequency: PerRecord(0.007),
    fields: &[
        (NAME, TWIN_NAMES),
        (BIRTH_DATE, Shared(1.0)),
        (SEX, Shared(0.5)),
        (CMND, FAMILY_CMNDS),
        (FATHER, Shared(1.0)),
        (MOTHER, Shared(1.0)),
        (BIRTH_WARD, Shared(1.0)),
        (NATIVE_WARD, Shared(1.0)),
        (HOME_WARD, Shared(0.9)),
        (ADDRESS, Shared(0.9)),
        (HOUSEHOLD_NUMBER, Shared(0.9)),
        (PARENT_LINK, Shared(1.0)),
    ],
};

const SIBLINGS: Relation = Relation {
    name: "siblings",
    frequency: PerRecord(1.0),
    fields: &[
        (NAME, SIBLING_NAMES),
        (CMND, FAMILY_CMNDS),
        (FATHER, Shared(0.95)),
        (MOTHER, Shared(0.95)),
        (BIRTH_WARD, Shared(0.9)),
        (NATIVE_WARD, Shared(1.0)),
        (HOME_WARD, Shared(0.8)),
        (ADDRESS, Shared(0.8)),
        (HOUSEHOLD_NUMBER, Shared(0.8)),
        (PARENT_LINK, Shared(1.0)),
    ],
};

/// Only those who share a name.
const FATHER_AND_SON: Relation = Relation {
    name: "father_and_son",
    frequency: PerRecord(0.002),
    fields: &[
        (NAME, Shared(1.0)),
        (SEX, Shared(1.0)),
        (BIRTH_WARD, Shared(0.7)),
        (NATIVE_WARD, Shared(1.0)),
        (HOME_WARD, Shared(0.9)),
        (ADDRESS, Shared(0.9)),
        (HOUSEHOLD_NUMBER, Shared(0.9)),
    ],
};

const HOUSEHOLD: Relation = Relation {
    name: "household",
    frequency: PerRecord(1.5),
    fields: &[
        (CMND, FAMILY_CMNDS),
        (BIRTH_WARD, Shared(0.6)),
        (NATIVE_WARD, Shared(0.7)),
        (HOME_WARD, Shared(1.0)),
        (ADDRESS, Shared(1.0)),
        (HOUSEHOLD_NUMBER, Shared(1.0)),
    ],
};

/// Two persons who married the same person, one after the other.
const SUCCESSIVE_SPOUSES: Relation = Relation {
    name: "successive_spouses",
    frequency: PerRecord(0.01),
    fields: &[
        (SEX, Shared(1.0)),
        (SPOUSE, Shared(0.9)),
        (BIRTH_WARD, Shared(0.4)),
        (NATIVE_WARD, Shared(0.4)),
        (HOME_WARD, Shared(0.7)),
        (ADDRESS, Shared(0.6)),
        (HOUSEHOLD_NUMBER, Shared(0.6)),
        (SPOUSE_LINK, Shared(1.0)),
    ],
};

/// Names cluster by place and generation, so namesakes are more common than chance predicts.
const NAMESAKES: Relation = Relation {
    name: "namesakes",
    frequency: PerRecord(0.0003),
    fields: &[
        (NAME, Shared(1.0)),
        (BIRTH_DATE, Shared(1.0)),
        (SEX, Shared(1.0)),
        (BIRTH_WARD, Shared(0.5)),
        (NATIVE_WARD, Shared(0.5)),
        (HOME_WARD, Shared(0.5)),
    ],
};

const NEIGHBOURS: Relation = Relation {
    name: "neighbours",
    frequency: Sharing(BIRTH_WARD),
    fields: &[
        (BIRTH_WARD, Shared(0.9)),
        (NATIVE_WARD, Shared(0.8)),
        (HOME_WARD, Shared(0.8)),
    ],
};

const fn field(name: &'static str, comparator: Comparator, priors: Priors) -> Field {
    Field {
        name,
        comparator,
        priors,
    }
}
