//! `banyan_reports` as released. Generated and frozen: do not edit.

use super::*;

calls! {
    reports::Households::id_of(&wire::v1::PersonVersion) -> u64;
    reports::Households::members(&reports::Households, u64) -> &[wire::v1::HouseholdMember];
    reports::duplicates::Identity::number(&reports::duplicates::Identity) -> String;
    reports::duplicates::Records::add_born_in(&mut reports::duplicates::Records,
    &std::ops::RangeInclusive<u32>, &[wire::v1::PersonVersion]) -> ();
    reports::duplicates::Records::add_name(&mut reports::duplicates::Records, u32, &str) -> bool;
    reports::duplicates::Records::identities(&reports::duplicates::Records, [u32; 2]) ->
    [&reports::duplicates::Identity; 2];
    reports::duplicates::Records::identity(&reports::duplicates::Records, u32) ->
    &reports::duplicates::Identity;
    reports::duplicates::Records::status(&reports::duplicates::Records, [u32; 2]) ->
    reports::duplicates::Status; reports::duplicates::Records::table(&reports::duplicates::Records)
    -> &matching::Table; reports::parse_month(&str) -> Result<(u32, u32), &str>;
}

closed_enums! {
    reports::Format { Xml, Csv, Xlsx } reports::duplicates::Status { New, Reported, Dismissed }
}

closed_structs! {
    reports::duplicates::Identity { person_id: u64, pin: String, version: u32 }
}

implements! {
    [Clone + Copy + Debug + Eq + PartialEq + Send + Sync] reports::Format; [Clone + Copy + Eq +
    PartialEq + Send + Serialize + Sync] reports::duplicates::Status; [Default + Send + Serialize +
    Sync] reports::duplicates::Histories; [Default + Send + Sync] reports::Households,
    reports::duplicates::Records; [Send + Serialize + Sync] reports::duplicates::Identity;
}

paths! {
    reports { Export, Format, Households, Sheet, Source, Target, parse_month } reports::duplicates {
    Duplicates, Histories, Identity, Level, Pair, Records, Status, search }
}

readable_structs! {
    reports::duplicates::Histories { unread: usize }
}
