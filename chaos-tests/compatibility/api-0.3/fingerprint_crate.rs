//! `banyan_fingerprint` as released. Generated and frozen: do not edit.

use super::*;

calls! {
    fingerprint::Grey::height(&fingerprint::Grey) -> usize; fingerprint::Grey::new(usize, usize,
    Vec<u8>) -> Option<fingerprint::Grey>; fingerprint::Grey::pixels(&fingerprint::Grey) -> &[u8];
    fingerprint::Grey::scaled_from(fingerprint::Grey, u16) -> fingerprint::Grey;
    fingerprint::Grey::width(&fingerprint::Grey) -> usize;
    fingerprint::capture::check(&fingerprint::Grey) -> Result<(), fingerprint::capture::Refusal>;
    fingerprint::slap_fingers(u8) -> &[u8]; fingerprint::synthetic::print(u64, u8, u32) ->
    fingerprint::Grey; fingerprint::synthetic::side_by_side(&[fingerprint::Grey]) ->
    fingerprint::Grey; fingerprint::wsq::decode(&[u8]) -> Result<fingerprint::wsq::Decoded,
    fingerprint::wsq::DecodeError>; fingerprint::wsq::encode(&fingerprint::Grey, usize) ->
    Option<Vec<u8>>; fingerprint::wsq::is_plain(&[u8]) -> bool;
}

closed_enums! {
    fingerprint::capture::Refusal { Blank, NoRidges, Straight, Spacing } fingerprint::wsq::Cause {
    Truncated, Missing { 0: &str }, Corrupt { 0: &str }, Unsupported { 0: &str }, Dimensions {
    width: u16, height: u16 }, CoefficientCount }
}

closed_structs! {
    fingerprint::wsq::DecodeError { offset: usize, cause: fingerprint::wsq::Cause }
    fingerprint::wsq::Decoded { image: fingerprint::Grey, ppi: Option<u32> }
}

implements! {
    [Clone + Copy + Debug + Display + Eq + Error + PartialEq + Send + Sync]
    fingerprint::capture::Refusal, fingerprint::wsq::DecodeError, fingerprint::wsq::Cause; [Clone +
    Debug + Eq + PartialEq + Send + Sync] fingerprint::Grey; [Debug + Send + Sync]
    fingerprint::wsq::Decoded;
}

items! {
    fingerprint::PPI: u16; fingerprint::wsq::PIXELS_MAX: usize;
}

paths! {
    fingerprint { Grey, PPI, slap_fingers } fingerprint::capture { Refusal, check }
    fingerprint::synthetic { print, side_by_side } fingerprint::wsq { Cause, DecodeError, Decoded,
    PIXELS_MAX, decode, encode, is_plain }
}
