//! What the centre should know about a change of a purpose that needs consent.

use banyan_wire::consent::{additions, needs_consent};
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

/// Whether the purpose needs a consent that there is no way to give.
fn is_closed(entry: &DirectoryEntry) -> bool {
    let is_open = |terms: &v1::Terms| terms.paper_consent || !terms.assurance.is_empty();
    needs_consent(entry) && !entry.terms.as_ref().is_some_and(is_open)
}
