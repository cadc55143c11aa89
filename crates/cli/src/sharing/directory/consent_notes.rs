//! What the centre should know about a change of a purpose that needs consent.

use banyan_wire::v1::{self, DirectoryEntry};

/// `before` is empty for a new entry.
pub(super) fn of(before: &DirectoryEntry, after: &DirectoryEntry) -> Vec<String> {
    let mut notes = Vec::new();
    if !needs_consent(after) {
        let text =
            "with a legal basis, this purpose no longer needs consent: queries reach everybody";
        notes.extend(needs_consent(before).then(|| text.to_owned()));
        return notes;
    }
    if needs_consent(before) {
        let added = additions(before, after);
        if !added.is_empty() {
            notes.push(format!(
                "this change adds {}: nothing is released under a consent without that, until the \
                 citizen consents again",
                added.join(", ")
            ));
        }
    } else {
        notes.push(
            "without a legal basis, this purpose needs consent: organisations read only persons \
             who have given it"
                .to_owned(),
        );
    }
    if is_closed(after) && !is_closed(before) {
        notes.push("nobody can consent without --assurance or --paper-consent true".to_owned());
    }
    notes
}

pub(super) fn needs_consent(entry: &DirectoryEntry) -> bool {
    (entry.purpose.as_ref()).is_some_and(|purpose| purpose.legal_basis.trim().is_empty())
}

/// Whether the purpose needs a consent that there is no way to give.
fn is_closed(entry: &DirectoryEntry) -> bool {
    let is_open = |terms: &v1::Terms| terms.paper_consent || !terms.assurance.is_empty();
    needs_consent(entry) && !entry.terms.as_ref().is_some_and(is_open)
}

/// What `after` allows beyond `before`.
fn additions(before: &DirectoryEntry, after: &DirectoryEntry) -> Vec<String> {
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
