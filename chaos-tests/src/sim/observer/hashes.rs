//! Hashes by which entries and their results are compared.

use std::hash::Hasher as _;

use banyan_domain::{Accepted, Pin};
use banyan_storage::EntryResult;

pub(super) fn hash_of(bytes: &[u8]) -> u64 {
    let mut hasher = std::hash::DefaultHasher::new();
    hasher.write(bytes);
    hasher.finish()
}

pub(super) fn hash_of_results(result: &EntryResult) -> u64 {
    let mut hasher = std::hash::DefaultHasher::new();
    for outcome in &result.outcomes {
        hasher.write_u64(outcome.position.index);
        hasher.write_u64(outcome.position.term);
        hasher.write_i64(outcome.time.get());
        hasher.write_u8(u8::from(outcome.replayed));
        match &outcome.result {
            Ok(Accepted::Version(made)) => {
                hasher.write_u64(made.person.get());
                hasher.write_u32(made.version.get());
                hasher.write(made.pin.as_ref().map_or("", Pin::as_str).as_bytes());
            }
            Ok(Accepted::Card(made)) => {
                hasher.write_u64(made.card.get());
                hasher.write_u32(made.version.get());
                hasher.write_i32(made.state.code());
            }
            Ok(Accepted::Recorded(_, number)) => hasher.write_u32(*number),
            Ok(Accepted::CardSettings) => {}
            Ok(Accepted::Reform(number)) => hasher.write_u32(number.0),
            Ok(Accepted::Stay(made)) => {
                hasher.write_u64(made.stay.get());
                hasher.write_u32(made.version.get());
                hasher.write_u8(made.late.into());
                made.stays()
                    .skip(1)
                    .for_each(|stay| hasher.write_u64(stay.get()));
            }
            Err(rejection) => hasher.write(rejection.name().as_bytes()),
        }
    }
    hasher.finish()
}
