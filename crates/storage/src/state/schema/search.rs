//! Keys and values of the [indexes](banyan_domain::indexes) of feature level 2.
//!
//! | tag | key after the tag | value |
//! |---|---|---|
//! | 0x58 | term 12 | its first person 8 |
//! | 0x58 | term 12, another person 8 | empty |
//! | 0x59 | name 4, province 1, birth date 4, person 8 | spelling 2, then localities of 6 each |
//! | 0x5a | locality 6 | for each measure: its number 1, count 4 |

use banyan_domain::indexes::{Measure, QualityCounts, SearchKey, SearchValue, Term};
use banyan_domain::{Locality, PersonId};

use super::places::locality_bytes;
pub use super::tags::{QUALITY, SEARCH, TERM};

type EncodedLocality = [u8; 6];

pub(in crate::state) fn first_term_key(term: &Term) -> Vec<u8> {
    [&[TERM][..], &term.0].concat()
}

pub(in crate::state) fn term_key(term: &Term, person: PersonId) -> Vec<u8> {
    [&[TERM][..], &term.0, &person.get().to_be_bytes()].concat()
}

pub(in crate::state) fn key(key: &SearchKey) -> Vec<u8> {
    [
        &[SEARCH][..],
        &key.name,
        &[key.province],
        &key.born,
        &key.person.get().to_be_bytes(),
    ]
    .concat()
}

pub(in crate::state) fn value(value: &SearchValue) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(2 + 6 * value.places.len());
    bytes.extend(value.spelling);
    for place in &value.places {
        bytes.extend(locality_bytes(place));
    }
    bytes
}

/// A search entry's key, spelling and places. Places are parsed on demand.
pub(in crate::state) fn parse<'a>(
    key: &[u8],
    value: &'a [u8],
) -> Option<(SearchKey, [u8; 2], &'a [EncodedLocality])> {
    let (&[_, name @ .., province], rest) = key.split_first_chunk::<6>()?;
    let (&born, person) = rest.split_first_chunk()?;
    let person = PersonId(u64::from_be_bytes(person.try_into().ok()?));
    let (&spelling, places) = value.split_first_chunk()?;
    Some((
        SearchKey {
            name,
            province,
            born,
            person,
        },
        spelling,
        places.as_chunks().0,
    ))
}

pub(in crate::state) fn quality_key(locality: &Locality) -> Vec<u8> {
    [&[QUALITY][..], &locality_bytes(locality)].concat()
}

pub(in crate::state) fn quality_value(counts: &QualityCounts) -> Vec<u8> {
    counts
        .iter()
        .flat_map(|(measure, count)| [measure.0].into_iter().chain(count.to_be_bytes()))
        .collect()
}

pub(in crate::state) fn parse_quality_value(value: &[u8]) -> QualityCounts {
    let counts = value.as_chunks::<5>().0.iter();
    counts
        .map(|&[measure, count @ ..]| (Measure(measure), u32::from_be_bytes(count)))
        .collect()
}
