//! `banyan_synth` as released. Generated and frozen: do not edit.

use super::*;

calls! {
    synth::Population::new(synth::PopulationSpec) -> synth::Population;
    synth::RowDefect::name(synth::RowDefect) -> &str; synth::RowDefect::refused(synth::RowDefect) ->
    bool; synth::births::birth(u64, u64, domain::CalendarDate) -> wire::v1::Command;
    synth::births::birth_in(u64, u64, domain::CalendarDate, &str) -> wire::v1::Command;
    synth::births::test_birth(u64, u64, domain::CalendarDate) -> wire::v1::Command;
    synth::duplicates::matching_values(&import::forms::Form) -> [String; 11];
}

closed_enums! {
    synth::RowDefect { MissingFields, OpenQuote, NotText, ImpossibleDate, FutureBirth, UnknownWord,
    NameMissing, NameTooLong, CombiningFlood, DecomposedName, UnknownWard, FormerWard, PinTooShort,
    PinOfOtherSex, PinOfOtherYear, DuplicateForm, TruncatedFile }
}

closed_structs! {
    synth::PopulationSpec { citizens: u64, seed: u64, dirt: f64 } synth::Summary { rows: u64,
    citizens: u64, households: u64, with_pin: u64, with_cmnd: u64, dirt:
    std::collections::BTreeMap<synth::RowDefect, u64> } synth::duplicates::Label { person: u64,
    resembles: Option<(&str, u64)> }
}

implements! {
    [Clone + Copy + Debug + Eq + Ord + PartialEq + Send + Sync] synth::RowDefect; [Clone + Copy +
    Debug + PartialEq + Send + Sync] synth::PopulationSpec; [Clone + Copy + Debug + Send + Sync]
    synth::Population, synth::duplicates::Label; [Clone + Debug + Default + Eq + PartialEq + Send +
    Sync] synth::Summary;
}

paths! {
    synth { Dirt, Population, PopulationSpec, RowDefect, Summary, forms } synth::births { birth,
    birth_in, test_birth } synth::duplicates { Label, generate, matching_values }
}

tables! {
    synth::RowDefect::OF_ROWS: synth::RowDefect;
}
