//! What a change of a purpose means for its consents.

use crate::v1::{self, DirectoryEntry};

/// Whether the entry is a purpose without a legal basis.
#[must_use]
pub fn needs_consent(entry: &DirectoryEntry) -> bool {
    (entry.purpose.as_ref()).is_some_and(|purpose| purpose.legal_basis.trim().is_empty())
}

/// What `after` allows beyond `before`.
#[must_use]
pub fn additions(before: &DirectoryEntry, after: &DirectoryEntry) -> Vec<String> {
    let [before, after] = [before, after].map(scope);
    let may_check = [before.released.clone(), before.verified].concat();
    let mut added = Vec::new();
    for (old, new) in [
        (before.released, after.released),
        (may_check, after.verified),
        (before.kinds, after.kinds),
    ] {
        added.extend(new.into_iter().filter(|item| !old.contains(item)));
    }
    if after.card_status && !before.card_status {
        added.push("card status".to_owned());
    }
    if after.biometric_verify && !before.biometric_verify {
        added.push("fingerprint verification".to_owned());
    }
    added
}

fn scope(entry: &DirectoryEntry) -> v1::ConsentScope {
    let purpose = entry.purpose.clone().unwrap_or_default();
    v1::ConsentScope {
        released: purpose.released,
        verified: purpose.verified,
        kinds: purpose.feed.unwrap_or_default().kinds,
        card_status: entry.terms.as_ref().is_some_and(|terms| terms.card_status),
        biometric_verify: purpose.biometric_verify,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_a_consent_would_not_cover_is_an_addition() {
        let words = |text: &str| Vec::from_iter(text.split_whitespace().map(String::from));
        let entry = |released: &str, verified: &str, kinds: &str, checks: bool| DirectoryEntry {
            purpose: Some(v1::Purpose {
                released: words(released),
                verified: words(verified),
                feed: Some(v1::FeedGrant {
                    kinds: words(kinds),
                    ..Default::default()
                }),
                biometric_verify: checks,
                ..Default::default()
            }),
            terms: Some(v1::Terms {
                card_status: checks,
                ..Default::default()
            }),
            ..Default::default()
        };
        let narrow = entry("", "name sex", "", false);
        let wide = entry("name sex", "cmnd", "DeathRecorded", true);
        assert_eq!(
            additions(&narrow, &wide).join(", "),
            "name, sex, cmnd, DeathRecorded, card status, fingerprint verification"
        );
        assert!(additions(&wide, &narrow).is_empty());
        assert!(additions(&wide, &wide).is_empty());
    }
}
