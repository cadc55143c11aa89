//! `banyan_card` as released. Generated and frozen: do not edit.

use super::*;

calls! {
    card::Signer::allow_outliving_cards(&mut card::Signer) -> (); card::Signer::check(&card::Signer)
    -> Result<(), card::SignerError>; card::Signer::check_card_expiry(&card::Signer, Option<_>) ->
    Result<(), card::SignerError>; card::Signer::require_trust(&mut card::Signer, &std::path::Path,
    &[std::path::PathBuf]) -> Result<(), card::TrustError>;
    card::SignerError::is_transient(&card::SignerError) -> bool; card::Trust::new(&[u8],
    &[std::path::PathBuf]) -> Result<card::Trust, card::TrustError>;
    card::check_printable(&card::CardData, &card::ProduceOptions) -> Result<(), card::ProduceError>;
    card::image::finger_for_chip(&[u8], usize) -> Result<([u16; 2], Vec<u8>),
    card::image::ImageError>; card::image::prepare_portrait(&[u8]) -> Result<Vec<u8>,
    card::image::ImageError>; card::produce_with(&card::CardData, &card::Images, &card::Signer,
    &card::ProduceOptions) -> Result<card::Package, card::ProduceError>;
    card::sheet::Sheet::to_pdf(&card::sheet::Sheet) -> Result<Vec<u8>, card::ProduceError>;
    card::sheet::embedded_code(&[u8]) -> Option<String>;
}

closed_enums! {
    card::image::paper::Refusal { Empty, Format, Damaged, Dimensions, Encrypted, Active }
}

closed_structs! {
    card::sheet::Cell { label: String, value: String, is_signed: bool } card::sheet::Sheet { title:
    [String; 2], office: String, number: String, cells: Vec<card::sheet::Cell>, note: [String; 2],
    issue: Vec<card::sheet::Cell>, instructions: [String; 2], address: String, code: String }
}

implements! {
    [Clone + Copy + Debug + Display + Eq + Error + PartialEq + Send + Sync]
    card::image::paper::Refusal; [Clone + Copy + Debug + Eq + PartialEq + Send + Sync]
    card::PartialDate, card::Sex, card::image::Format, card::image::Kind, card::image::Info,
    card::image::paper::Format; [Clone + Debug + Default + Send + Sync] card::ProduceOptions; [Clone
    + Debug + Display + Eq + Error + PartialEq + Send + Sync] card::image::ImageError,
    card::scan::ScanError; [Clone + Debug + Display + Error + Send + Sync] card::Unsupported; [Clone
    + Debug + Eq + PartialEq + Send + Sync] card::CardData, card::Verified, card::scan::Scan; [Clone
    + Debug + Send + Sync] card::Images, card::Package, card::PrinterKey, card::Pkcs11, card::Trust;
    [Clone + Default + Send + Sync] card::confirmation::Confirmation, card::sheet::Cell,
    card::sheet::Sheet; [Clone + Eq + PartialEq + Send + Sync] card::scan::Holder; [Clone + Send +
    Sync] card::image::Rgb; [Debug + Display + Error + Send + Sync] card::WriteError,
    card::ProduceError, card::SignerError, card::TrustError, card::VerifyError,
    card::authority::AuthorityError; [Debug + Send + Sync] card::Signer;
}

items! {
    card::authority::KEY_ALGORITHMS: &[&str]; card::image::PHOTO_BYTES_MAX: usize;
}

open_enums! {
    card::ProduceError { Data { 0: &str }, TooLong { field: &str }, MissingGlyph { field: &str,
    position: usize }, Portrait { 0: card::image::ImageError }, Fingerprint { 0: u8, 1:
    card::image::ImageError }, Encode { 0: &str }, Signer { 0: card::SignerError }, ChipFull { 0:
    usize } } card::SignerError { Read { path: std::path::PathBuf, source: std::io::Error }, Content
    { path: std::path::PathBuf, expected: &str }, Validity { from: _, until: _ }, KeyMismatch, Sign
    { 0: _ }, Module { path: std::path::PathBuf, source: _ }, Label { object: &str, label: String,
    found: usize }, KeyExists { 0: String }, WrongPin, Token { 0: _ }, PinBlocked, Unsupported { 0:
    card::Unsupported }, Extension { 0: &str }, UsagePeriod { from: _, until: _ }, DocumentType { 0:
    Vec<String> }, Outlived { 0: _ }, Trust { 0: card::TrustError } } card::TrustError { Read {
    path: std::path::PathBuf, source: std::io::Error }, Csca, Crl { path: std::path::PathBuf,
    problem: &str }, Untrusted, Validity, Unsupported { 0: card::Unsupported }, Revoked, NoCrl,
    StaleCrl { 0: _ } } card::VerifyError { Csca, Read { file: &str, source: std::io::Error },
    Malformed { 0: &str }, Untrusted, Validity, Signature, Hash { 0: &str }, Unsigned { 0: &str },
    Usage { 0: card::SignerError }, Trust { 0: card::TrustError } } card::authority::AuthorityError
    { Exists { 0: std::path::PathBuf }, Name, Write { path: std::path::PathBuf, source:
    std::io::Error }, Certificate { 0: _ }, Key { 0: card::SignerError }, Organisation,
    OtherAlgorithm { 0: String } } card::image::Format { Jpeg, Png, Wsq, Jpeg2000 }
    card::image::ImageError { TooLarge { 0: usize }, Dimensions { width: u32, height: u32 },
    Unsupported { 0: &str }, Corrupt, Wsq { 0: fingerprint::wsq::DecodeError }, Resolution { 0: u32,
    1: u32 }, NotFingerprint { 0: fingerprint::capture::Refusal }, PhotoTooLarge { 0: usize },
    TinyPortrait { 0: usize, 1: usize }, BlankPortrait, ChipShare { 0: usize } }
    card::scan::ScanError { Format, Field { 0: &str }, CheckDigit { 0: &str } }
}

paths! {
    card { CardData, Images, Package, PartialDate, Pkcs11, PrinterKey, ProduceError, ProduceOptions,
    SERIAL_MAX, Sex, Signer, SignerError, TEXT_CHARS_MAX, Trust, TrustError, Unsupported, Verified,
    VerifyError, WriteError, check_printable, produce, produce_at, produce_with, verify, verify_with
    } card::authority { AuthorityError, KEY_ALGORITHMS, init, issue_printer, issue_signer,
    request_signer } card::confirmation { Confirmation } card::image { BYTES_MAX, Format,
    ImageError, Info, Kind, PHOTO_BYTES_MAX, PIXELS_MAX, Rgb, SIDE_MAX, SIDE_MIN, check,
    displayable, finger_for_chip, fingerprint, portrait_rgb, prepare_portrait } card::image::paper {
    Format, Refusal, check } card::image::synthetic { fingerprint, portrait } card::scan { Holder,
    Scan, ScanError, parse } card::sheet { Cell, Sheet, embedded_code }
}

readable_structs! {
    card::ProduceOptions { chip_bytes: usize, birth_registration_place: String, printer:
    Option<card::PrinterKey>, signed_at: Option<_> } card::Verified { pin: String, serial: u64,
    signer: String, digest: [u8; 32], specimen: bool } card::scan::Holder { name: String, birth:
    Option<card::PartialDate>, sex: Option<card::Sex>, issued: _ } card::scan::Scan { pin: String,
    serial: Option<u64>, holder: Option<card::scan::Holder> }
}
