//! The escape of formulas in CSV can be reversed.

use banyan_wire::csv::{unescaped, without_formulas};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn escaped_text_is_no_formula_and_reads_back_unchanged(text in "['\"; \t=+@aó-]{0,8}") {
        let written = without_formulas(&text);
        for cell in written.split(';') {
            let is_formula = cell.trim_start_matches([' ', '\t', '"']).starts_with(['=', '+', '-', '@']);
            prop_assert!(!is_formula);
        }
        prop_assert_eq!(unescaped(&written).into_owned(), text);
    }
}

#[test]
fn other_apostrophes_are_text() {
    for text in ["H'Mông", "'Xóm 3", "a;'b", "'"] {
        assert_eq!(without_formulas(text), text);
        assert_eq!(unescaped(text), text);
    }
}
