//! `banyan_card` in release 0.2.0. Frozen: do not edit.

mod root {
    use banyan_card::image::ImageError;
    use banyan_card::{
        CardData, Images, Package, PartialDate, Pkcs11, ProduceError, SERIAL_MAX, Sex, Signer,
        SignerError, TEXT_CHARS_MAX, Verified, VerifyError, WriteError, produce, produce_at,
        verify,
    };
    use std::path::PathBuf;
    use time::OffsetDateTime;

    use crate::api_0_2::*;

    closed_structs! {
        CardData { serial: u64, pin: String, old_number: Option<String>, surname: String,
            given_names: String, birth: PartialDate, sex: Sex, nationality: String,
            ethnicity: String, religion: String, native_place: String, residence: String,
            features: String, father: String, mother: String, spouse: String, issued: time::Date,
            expires: Option<time::Date> }
        Images { portrait: Vec<u8>, fingers: Vec<(u8, Vec<u8>)> }
        PartialDate { year: u16, month: Option<u8>, day: Option<u8> }
        Pkcs11 { module: PathBuf, token: String, key_label: String, pin: String }
    }

    open_structs! {
        Verified { pin: String, serial: u64, signer: String, digest: [u8; 32], specimen: bool }
    }

    closed_enums! {
        Sex { Male, Female, Unspecified }
        WriteError { Exists { 0: PathBuf }, Io { path: PathBuf, source: std::io::Error } }
    }

    open_enums! {
        ProduceError { Data { 0: &'static str }, TooLong { field: &'static str },
            MissingGlyph { field: &'static str, position: usize }, Portrait { 0: ImageError },
            Fingerprint { 0: u8, 1: ImageError }, Encode { 0: &'static str },
            Signer { 0: SignerError } }
        SignerError { Read { path: PathBuf, source: std::io::Error }, Content { path: PathBuf,
            expected: &'static str }, Validity { from: OffsetDateTime, until: OffsetDateTime },
            KeyMismatch, Sign { 0: _ }, Module { path: PathBuf, source: _ },
            Label { object: &'static str, label: String, found: usize }, KeyExists { 0: String },
            WrongPin, Token { 0: _ } }
        VerifyError { Csca, Read { file: &'static str, source: std::io::Error },
            Malformed { 0: &'static str }, Untrusted, Validity, Signature,
            Hash { 0: &'static str } }
    }

    implements! {
        [Clone + Debug] Images, Package, Pkcs11;
        [Clone + Debug + Eq] CardData, Verified;
        [Copy + Debug + Eq] PartialDate, Sex;
        [Debug] Signer;
        [Error] ProduceError, SignerError, VerifyError, WriteError;
        [From<time::Date>] PartialDate;
    }

    items! {
        Package::digest: fn(&Package) -> [u8; 32];
        Package::file: for<'s> fn(&'s Package, &str) -> Option<&'s [u8]>;
        Package::write: fn(&Package, &'static str) -> Result<(), WriteError>;
        ProduceError::is_signer: fn(&ProduceError) -> bool;
        SERIAL_MAX: u64;
        Signer::from_key_file: fn(&'static str, &'static str) -> Result<Signer, SignerError>;
        Signer::from_key_file_at: fn(&'static str, &'static str, OffsetDateTime) -> Result<Signer,
            SignerError>;
        Signer::from_pkcs11: fn(&'static str, &Pkcs11) -> Result<Signer, SignerError>;
        Signer::id: fn(&Signer) -> String;
        Signer::is_specimen: fn(&Signer) -> bool;
        TEXT_CHARS_MAX: usize;
        produce: fn(&CardData, &Images, &Signer) -> Result<Package, ProduceError>;
        produce_at: fn(&CardData, &Images, &Signer, OffsetDateTime) -> Result<Package,
            ProduceError>;
        verify: fn(&'static str, &[u8]) -> Result<Verified, VerifyError>;
    }
}

mod authority {
    use banyan_card::authority::{AuthorityError, init, issue_signer};
    use banyan_card::{Pkcs11, SignerError};
    use std::path::PathBuf;

    use crate::api_0_2::*;

    open_enums! {
        AuthorityError { Exists { 0: PathBuf }, Name, Write { path: PathBuf,
            source: std::io::Error }, Certificate { 0: _ }, Key { 0: SignerError } }
    }

    implements! {
        [Error] AuthorityError;
    }

    items! {
        init: fn(&'static str) -> Result<(), AuthorityError>;
        issue_signer: fn(&'static str, &str, Option<&Pkcs11>) -> Result<(), AuthorityError>;
    }
}

mod confirmation {
    use banyan_card::ProduceError;
    use banyan_card::confirmation::Confirmation;

    use crate::api_0_2::*;

    closed_structs! {
        Confirmation { name: String, pin: String, birth_date: String, permanent_residence: String,
            temporary_residence: String, issued: String, expires: String, members: Vec<(String,
            String)>, code: String }
    }

    implements! {
        [Clone + Default] Confirmation;
    }

    items! {
        Confirmation::to_pdf: fn(&Confirmation) -> Result<Vec<u8>, ProduceError>;
    }
}

mod image {
    use banyan_card::image::{
        BYTES_MAX, Format, ImageError, Info, Kind, PIXELS_MAX, Rgb, SIDE_MAX, SIDE_MIN, check,
        displayable, fingerprint, portrait_rgb,
    };

    use crate::api_0_2::*;

    closed_structs! {
        Info { format: Format, width: u16, height: u16, ppi: u16 }
        Rgb { width: usize, height: usize, pixels: Vec<u8> }
    }

    closed_enums! {
        Kind { Portrait, Fingerprint }
    }

    open_enums! {
        Format { Jpeg, Png, Wsq }
        ImageError { TooLarge { 0: usize }, Dimensions { width: u32, height: u32 },
            Unsupported { 0: &'static str }, Corrupt, Wsq { 0: _ }, Resolution { 0: u32, 1: u32 },
            NotFingerprint { 0: _ } }
    }

    implements! {
        [Clone] Rgb;
        [Clone + Eq + Error] ImageError;
        [Copy + Debug + Eq] Format, Info, Kind;
    }

    items! {
        BYTES_MAX: usize;
        PIXELS_MAX: u32;
        SIDE_MAX: u32;
        SIDE_MIN: u32;
        check: fn(Kind, &[u8]) -> Result<Info, ImageError>;
        displayable: fn(&[u8]) -> Result<(&'static str, Vec<u8>), ImageError>;
        fingerprint: fn(&[u8]) -> Result<_, ImageError>;
        portrait_rgb: fn(&[u8]) -> Result<Rgb, ImageError>;
    }
}

mod image_synthetic {
    use banyan_card::image::synthetic::{fingerprint, portrait};

    use crate::api_0_2::*;

    items! {
        fingerprint: fn(u64, u8, u32) -> Vec<u8>;
        portrait: fn(u64) -> Vec<u8>;
    }
}

mod scan {
    use banyan_card::scan::{Scan, ScanError, parse};

    use crate::api_0_2::*;

    open_structs! {
        Scan { pin: String, serial: Option<u64> }
    }

    open_enums! {
        ScanError { Format, Field { 0: &'static str }, CheckDigit { 0: &'static str } }
    }

    implements! {
        [Clone + Debug + Eq] Scan;
        [Clone + Eq + Error] ScanError;
    }

    items! {
        parse: fn(&str) -> Result<Scan, ScanError>;
    }
}
