//! The text of a new history's report, which restore, recovery and take-over share.

use crate::backup::RestoredState;

const LISTED_MAX: usize = 20;

/// Describes the sources, the losses and the restrictions, one line each.
#[must_use]
pub fn describe(state: &RestoredState) -> Vec<String> {
    let sources = state.sources.iter();
    let sources = sources.map(|(name, index)| format!("{name} to position {index}"));
    let mut lines = vec![
        format!("Read: {}.", join(sources)),
        format!(
            "Continues from {}: {} persons at position {}; last write: {}.",
            state.continued_from,
            state.persons,
            state.position,
            state.last_write.as_deref().unwrap_or("none")
        ),
    ];
    let earlier = "Already discarded by an earlier restore or recovery";
    for (title, counts) in [
        ("Discarded", &state.discarded),
        (earlier, &state.discarded_earlier),
    ] {
        if !counts.is_empty() {
            let counts = counts.iter().map(|(name, count)| format!("{count} {name}"));
            lines.push(format!("{title}: {}.", join(counts)));
        }
    }
    if state.discarded.is_empty() {
        lines.push("Discarded: no write that these sources hold.".into());
    }
    lines.extend(state.unknown.iter().map(|it| format!("Unknown: {it}.")));
    if let Some([first, last]) = state.reserved_numbers.get("records") {
        lines.push(format!(
            "Reserved: {} PINs, {} card serials, records {first} to {last}, and other numbers.",
            state.reserved_pins, state.reserved_serials
        ));
    }
    for (records, text) in [
        (
            &state.records_issued_twice,
            "Issued twice already; revoke the older citizen certificates of",
        ),
        (
            &state.records_with_shared_pin,
            "Another person's papers have the PIN of",
        ),
    ] {
        if !records.is_empty() {
            let records = join(first_of(records).map(|it| format!("R{it}")));
            lines.push(format!("{text}: {records}."));
        }
    }
    let carried = first_of(&state.carried_forward);
    lines.extend(carried.map(|it| format!("Carried forward: {it}")));
    for list in &state.incomplete_customer_lists {
        lines.push(format!(
            "The list {list} has lost customers, renewals or consents; tell its owner to obtain them again."
        ));
    }
    let untold = state.discarded_subscriptions.iter();
    lines.extend(
        untold.map(|it| {
            format!("Subscription {it} is discarded and gets no notice; tell its owner.")
        }),
    );
    lines
}

fn join(items: impl Iterator<Item = String>) -> String {
    Vec::from_iter(items).join(", ")
}

fn first_of<T: ToString>(items: &[T]) -> impl Iterator<Item = String> {
    let more = items.len().checked_sub(LISTED_MAX).filter(|it| *it > 0);
    let first = items.iter().take(LISTED_MAX).map(T::to_string);
    first.chain(more.map(|more| format!("... {more} more; see the report or --json")))
}
