//! Keeps the members who follow a head in the head's batch. The registry holds back the members of
//! a head who is in doubt only as far as one batch has their rows.

use banyan_domain::values::limits::HOUSEHOLD_MEMBERS_MAX;
use banyan_wire::{household_of_row, v1};

/// Whether a full batch takes the next row too, having taken `extra` rows beyond its size. A row
/// without a command could not be read, and may stand between two members.
#[must_use]
pub fn extends_batch(next: Option<&v1::Command>, extra: usize) -> bool {
    let is_member = |row| household_of_row(row).is_some_and(|it| it.head.is_some());
    extra < HOUSEHOLD_MEMBERS_MAX && next.is_none_or(is_member)
}
