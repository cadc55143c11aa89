//! Terms that lead from a certificate's number to the deaths or marriages that cite it.

use super::book::book_year_of;
use super::{Term, hash};
use crate::{CommandName, DocumentKind, PersonVersion};

/// The term of a version that enters a death or a marriage from a civil-status book.
///
/// Each office keeps one book for each kind of event and year. Other documents have no term,
/// because one decision can concern several persons.
#[must_use]
pub fn certificate_term(version: &PersonVersion) -> Option<Term> {
    let source = &version.provenance;
    let book = match source.command {
        CommandName::RecordDeath if version.death_recorded == Some(version.version) => "deaths",
        CommandName::RegisterMarriage => "marriages",
        _ => return None,
    };
    let is_from_book = matches!(
        source.document.kind,
        DocumentKind::DeathCertificate
            | DocumentKind::MarriageCertificate
            | DocumentKind::CivilStatusExtract
    );
    if !is_from_book || version.is_test() {
        return None;
    }
    let mut document = [0; 16];
    document[4..].copy_from_slice(&Term::of_document(&source.office, &source.document).0);
    let document = u128::from_be_bytes(document).to_string();
    let year = book_year_of(version)?.to_string();
    Some(Term(hash(&["certificate", book, &year, &document])))
}

/// The terms that the entry `made` gains from a `correction` of its document.
///
/// Its earlier terms stay, so readers compare the document of each record that they find.
#[must_use]
pub fn corrected_terms(made: &PersonVersion, correction: &PersonVersion) -> Vec<Term> {
    let right = made.with_right_document([correction]);
    let source = &right.provenance;
    let is_first = made.version.get() == 1;
    let document = is_first.then(|| Term::of_document(&source.office, &source.document));
    document
        .into_iter()
        .chain(certificate_term(&right))
        .collect()
}
