//! Civil-status books, whose numbers restart each year.

use super::hash;
use crate::engine::gates::Feature;
use crate::{
    CalendarDate, DocumentKind, DocumentNumber, FeatureLevel, FormKey, PersonVersion,
    SourceDocument, Units,
};

/// The year in which a document's number is unique: that of its issue, or else of its entry.
/// Forms, and undated papers of no known kind, are numbered once for all years.
#[must_use]
pub fn book_year(document: &SourceDocument, entered: CalendarDate) -> Option<u16> {
    match document.kind {
        kind if kind.is_form() => None,
        DocumentKind::Other => document.issued.map(|day| day.year()),
        _ => Some(document.issued.unwrap_or(entered).year()),
    }
}

/// The [`book_year`] of the document that a version was made from.
pub(crate) fn book_year_of(version: &PersonVersion) -> Option<u16> {
    let entered = CalendarDate::in_viet_nam(version.received());
    book_year(&version.provenance.document, entered)
}

/// The key under which the index of `level` holds a document of a [`book_year`].
pub(crate) fn in_book(mut key: FormKey, year: Option<u16>, level: FeatureLevel) -> FormKey {
    if let Some(year) = year.filter(|_| level >= Feature::YearlyBooks.level()) {
        // The number may already have the greatest length, so the year goes with its hash.
        let number = u128::from_be_bytes(hash(&[key.number.as_str()]));
        if let Ok(number) = DocumentNumber::new(&format!("{year}/{number:032x}")) {
            key.number = number;
        }
    }
    key
}

/// The key under which the index of `level` holds the document of a record's first version.
#[must_use]
pub fn document_key(first: &PersonVersion, units: &Units, level: FeatureLevel) -> FormKey {
    in_book(first.form_key(units), book_year_of(first), level)
}
