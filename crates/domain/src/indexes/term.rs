//! Terms: hashes under which a registration looks for an earlier record of the same person.

use std::fmt;

use super::hash;
use crate::values::letters::lower;
use crate::values::order::order_as_number;
use crate::{Locality, Office, PersonData, SourceDocument};

/// A key of the append-only term index.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Term(pub [u8; 12]);

order_as_number!(Term);

impl fmt::Debug for Term {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<term>")
    }
}

impl Term {
    /// Identifies a document regardless of letter case, spaces and the kind of dash.
    #[must_use]
    pub fn of_document(office: &Office, document: &SourceDocument) -> Self {
        let fold = |text: &str| -> String {
            let signs = text.chars().filter(|sign| *sign != ' ');
            let mut folded = String::with_capacity(text.len());
            folded.extend(signs.map(|sign| match lower(sign) {
                'ð' => 'đ',
                '\u{2010}'..='\u{2015}' | '\u{2212}' => '-',
                other => other,
            }));
            folded
        };
        let (office, number) = (fold(office.as_str()), fold(document.number.as_str()));
        Self(hash(&[document.kind.label(), &office, &number]))
    }

    /// Name and birth date with the ward, and with a parent's name. Name and date alone are too
    /// common nationally to read every record that shares them.
    #[must_use]
    pub fn of_identity(data: &PersonData) -> Vec<Self> {
        let (name, born) = (data.name.folded(), data.birth_date.to_string());
        let ward = Locality::of(&data.permanent_residence, &data.birth_registration_place)
            .ward
            .map(|ward| ward.to_string());
        let parent = data.mother.as_ref().or(data.father.as_ref());
        let evidence = ward
            .into_iter()
            .chain(parent.map(|parent| parent.name.folded()));
        evidence
            .map(|third| Self(hash(&[&name, &born, &third])))
            .collect()
    }
}
