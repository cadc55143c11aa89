//! Approvals and stored applications come back as they were.

use banyan_wire::command::{envelope_from_wire, envelope_to_wire};
use banyan_wire::record::{decode_directory_value, encode_directory_value};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::generators::applications::{applied, approval, stored};
use super::generators::envelope;

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::with_cases(128) })]

    #[test]
    fn an_approval_comes_back_as_it_was(mut sent in envelope(), approval in approval(), command in applied()) {
        (sent.head.approval, sent.command) = (Some(Box::new(approval)), command);
        prop_assert_eq!(envelope_from_wire(&envelope_to_wire(&sent)).unwrap(), sent);
    }

    #[test]
    fn stored_values_come_back_as_they_were_and_damage_is_no_panic(
        entries in stored(),
        at in any::<prop::sample::Index>(),
        flip in 1_u8..,
    ) {
        for (key, value) in entries {
            let mut bytes = encode_directory_value(&value);
            prop_assert_eq!(decode_directory_value(&key, &bytes).unwrap(), value);
            if !bytes.is_empty() {
                let at = at.index(bytes.len());
                bytes[at] ^= flip;
                let _ = decode_directory_value(&key, &bytes);
                let _ = decode_directory_value(&key, &bytes[..at]);
            }
        }
    }
}
