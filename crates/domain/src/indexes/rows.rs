//! Terms that still lead from a list's row to its record after a typing error in it is corrected.

use super::{Term, hash};
use crate::engine::gates::Feature;
use crate::{
    DocumentKind, FeatureLevel, Locality, Office, PersonData, PersonVersion, SourceDocument,
    WardCode, fold,
};

/// The terms of a record with this first version. Only forms numbered like `LIST/LINE` have any.
#[must_use]
pub fn row_terms(level: FeatureLevel, first: &PersonVersion) -> Vec<Term> {
    let (source, data) = (&first.provenance, &first.data);
    if level < Feature::RowTerms.level() || source.document.kind != DocumentKind::CollectionForm {
        return Vec::new();
    }
    let ward = Locality::of(&data.permanent_residence, &data.birth_registration_place).ward;
    of_row(&source.office, &source.document, data, ward)
}

/// One term without the birth date and one without the name's last word, in a ward or else an office.
pub(crate) fn of_row(
    office: &Office,
    document: &SourceDocument,
    data: &PersonData,
    ward: Option<WardCode>,
) -> Vec<Term> {
    let Some((list, _)) = document.number.as_str().rsplit_once('/') else {
        return Vec::new();
    };
    let place = ward.as_ref().map_or(office.as_str(), |it| it.as_str());
    let (name, born) = (data.name.as_str(), data.birth_date);
    let start = fold(name.rsplit_once(' ').map_or("", |it| it.0));
    // Many strangers in a ward share a birth year and all but one letter of their names.
    let has_day = born
        .day()
        .is_some_and(|it| (it.month(), it.day()) != (1, 1));
    let scope = if has_day { "" } else { list };
    vec![
        Term(hash(&["row name", place, &fold(name)])),
        Term(hash(&[
            "row birth",
            place,
            &start,
            &born.to_string(),
            scope,
        ])),
    ]
}
