//! The set of revoked certificates and document keys, which only grows.

use std::collections::BTreeSet;

use crate::v1::{Revocations, RevokedCertificate, RevokedDocumentKey};

/// The most entries in one call or log entry.
pub const PAGE_MAX: usize = 1_000;
/// The most entries in the set. It is stored as one value.
pub const SET_MAX: usize = 100_000;

impl RevokedCertificate {
    fn key(&self) -> [&str; 2] {
        [&self.serial, &self.issuer]
    }
}

impl Revocations {
    /// The number of certificates and document keys.
    #[must_use]
    pub const fn len(&self) -> usize {
        self.certificates.len() + self.document_keys.len()
    }

    /// Whether there is no entry.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The entries that `known` lacks, in their order and without repeats.
    #[must_use]
    pub fn without(&self, known: &Self) -> Self {
        let mut unseen = BTreeSet::from_iter(self.certificates.iter().map(RevokedCertificate::key));
        for certificate in &known.certificates {
            unseen.remove(&certificate.key());
        }
        let mut seen = BTreeSet::from_iter(known.document_keys.iter().map(|it| &it.id));
        let certificates = self
            .certificates
            .iter()
            .filter(|it| unseen.remove(&it.key()));
        let keys = self.document_keys.iter().filter(|it| seen.insert(&it.id));
        Self {
            certificates: certificates.cloned().collect(),
            document_keys: keys.cloned().collect(),
        }
    }

    /// Appends the entries that are new. A document key keeps its first time of revocation.
    pub fn add(&mut self, more: &Self) {
        let new = more.without(self);
        self.certificates.extend(new.certificates);
        self.document_keys.extend(new.document_keys);
    }

    /// Splits the entries into parts of at most [`PAGE_MAX`].
    #[must_use]
    pub fn pages(&self) -> Vec<Self> {
        let keys = |page: &[RevokedDocumentKey]| Self {
            document_keys: page.to_vec(),
            ..Self::default()
        };
        let certificates = |page: &[RevokedCertificate]| Self {
            certificates: page.to_vec(),
            ..Self::default()
        };
        let pages = self.document_keys.chunks(PAGE_MAX).map(keys);
        pages
            .chain(self.certificates.chunks(PAGE_MAX).map(certificates))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn numbered(numbers: impl Iterator<Item = usize> + Clone, revoked_ms: i64) -> Revocations {
        let certificate = |number: usize| RevokedCertificate {
            issuer: format!("CN={}", number % 2),
            serial: format!("{:x}", number / 2),
        };
        let key = |number: usize| RevokedDocumentKey {
            id: number.to_string(),
            revoked_ms,
        };
        Revocations {
            certificates: numbers.clone().map(certificate).collect(),
            document_keys: numbers.map(key).collect(),
        }
    }

    #[test]
    fn adding_keeps_earlier_entries_and_repeats_none() {
        let mut set = numbered([4, 1].into_iter(), 7);
        set.add(&numbered([0, 1, 0, 5].into_iter(), 7));
        set.add(&numbered([5, 4].into_iter(), 9));
        assert_eq!(set, numbered([4, 1, 0, 5].into_iter(), 7));
    }

    #[test]
    fn pages_hold_every_entry() {
        let (all, mut joined) = (numbered(0..=2 * PAGE_MAX, 1), Revocations::default());
        for page in all.pages() {
            assert!(page.len() <= PAGE_MAX);
            joined.add(&page);
        }
        assert_eq!(joined, all);
    }
}
