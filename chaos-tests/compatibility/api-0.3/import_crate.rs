//! `banyan_import` as released. Generated and frozen: do not edit.

use super::*;

calls! {
    import::forms::EthnicCodes::note(import::forms::EthnicCodes) -> &str;
    import::pipeline::Taker::for_import(import::pipeline::Taker, domain::ImportId) ->
    import::pipeline::Taker; import::pipeline::import_id(&[u8], domain::Timestamp) ->
    domain::ImportId; import::table::isolate_workbooks() -> ();
}

implements! {
    [Clone + Copy + Debug + Default + Eq + FromStr + PartialEq + Send + Sync]
    import::forms::EthnicCodes; [Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync]
    import::pipeline::Progress; [Clone + Copy + Debug + Eq + Ord + PartialEq + Send + Sync]
    import::forms::Column; [Clone + Copy + Debug + Eq + PartialEq + Send + Sync]
    import::forms::Format; [Clone + Debug + Default + Display + Eq + PartialEq + Send + Sync]
    import::forms::HeaderFault; [Clone + Debug + Default + Eq + PartialEq + Send + Sync]
    import::forms::Form; [Clone + Debug + Default + Send + Sync] import::forms::Settings,
    import::pipeline::Options, import::table::Options, import::forms::cards::Settings; [Clone +
    Debug + Display + FromStr + Send + Sync] import::forms::Supplied; [Clone + Debug + Eq + Ord +
    PartialEq + Send + Sync] import::pipeline::Pin; [Clone + Debug + Eq + PartialEq + Send +
    Serialize + Sync] import::forms::FormFault; [Clone + Debug + Eq + PartialEq + Send + Sync]
    import::pipeline::Reject, import::pipeline::Fault; [Clone + Debug + FromStr + Send + Sync]
    import::forms::Mapping, import::forms::cards::Mapping; [Clone + Debug + Send + Sync]
    import::pipeline::Loader, import::pipeline::Row, import::pipeline::Taker,
    import::pipeline::Summary; [Debug + Display + Error + Send + Sync] import::forms::OpenError,
    import::pipeline::LoaderError, import::pipeline::ImportError, import::reforms::ReadError; [Debug
    + Send + Sync] import::forms::Row, import::pipeline::Loading; [Send + Sync]
    import::forms::cards::Row;
}

items! {
    import::reasons::ABOVE_HEADER: &str; import::reasons::ALL: &[(&str, &str)];
    import::reasons::BOTH_SEXES: &str; import::reasons::COLUMN: &str;
    import::reasons::COLUMNS_MISSING: &str; import::reasons::COLUMNS_TWICE: &str;
    import::reasons::COLUMNS_UNKNOWN: &str; import::reasons::COLUMN_NUMBER: &str;
    import::reasons::COUNT_ABROAD: &str; import::reasons::COUNT_ADDRESS: &str;
    import::reasons::COUNT_CLEARED: &str; import::reasons::COUNT_DITTO: &str;
    import::reasons::COUNT_FAMILY_NAMES: &str; import::reasons::COUNT_FONT: &str;
    import::reasons::COUNT_HEAD: &str; import::reasons::COUNT_INCLUDED: &str;
    import::reasons::COUNT_NO_ADDRESS: &str; import::reasons::COUNT_NO_HOUSEHOLD: &str;
    import::reasons::COUNT_NO_PROVINCE: &str; import::reasons::COUNT_NO_WARD: &str;
    import::reasons::COUNT_NUMBERED: &str; import::reasons::COUNT_REFUSED: &str;
    import::reasons::COUNT_REMARKS: &str; import::reasons::COUNT_TITLES: &str;
    import::reasons::COUNT_UNLINKED: &str; import::reasons::CUT_OFF: &str; import::reasons::DAMAGED:
    &str; import::reasons::DATE_ORDER: &str; import::reasons::DEATH_REMARK: &str;
    import::reasons::DITTO: &str; import::reasons::ENCODING: &str; import::reasons::ENCRYPTED: &str;
    import::reasons::FILE_EMPTY: &str; import::reasons::FORMULA: &str; import::reasons::FULL_NAME:
    &str; import::reasons::HEADER_FAULTS: &str; import::reasons::HEADER_UNREAD: &str;
    import::reasons::HIDDEN: &str; import::reasons::IN_COLUMN: &str; import::reasons::IN_COUNT:
    &str; import::reasons::IN_FILE: &str; import::reasons::IN_HEADER: &str;
    import::reasons::IN_SHEET: &str; import::reasons::JSON_STRING: &str;
    import::reasons::JSON_SYNTAX: &str; import::reasons::JSON_TWICE: &str;
    import::reasons::JSON_UNKNOWN: &str; import::reasons::LINE_LONG: &str;
    import::reasons::MAP_JSON: &str; import::reasons::MAP_NOTATION: &str;
    import::reasons::MAP_SOURCE: &str; import::reasons::MAP_TARGET: &str; import::reasons::MEMBERS:
    &str; import::reasons::MEMORY: &str; import::reasons::MIXED_FONTS: &str;
    import::reasons::NAME_END_ALONE: &str; import::reasons::NAME_END_IGNORED: &str;
    import::reasons::NAME_REMARK: &str; import::reasons::NAME_TWICE: &str;
    import::reasons::NOTE_1979: &str; import::reasons::NOTE_CONTINUES: &str;
    import::reasons::NOTE_FOOTER: &str; import::reasons::NOTE_HEADER: &str;
    import::reasons::NOTE_HEADERS: &str; import::reasons::NOTE_HIDDEN_SHEETS: &str;
    import::reasons::NOTE_IGNORED: &str; import::reasons::NOTE_LINE: &str;
    import::reasons::NOTE_NATIONALITY: &str; import::reasons::NOTE_PROVINCE: &str;
    import::reasons::NOTE_QCVN: &str; import::reasons::NOTE_RELATIONS: &str;
    import::reasons::NOTE_SHEET: &str; import::reasons::NOTE_XML_NATIONALITY: &str;
    import::reasons::NOT_UTF8: &str; import::reasons::NO_HEAD: &str; import::reasons::NO_HEADER:
    &str; import::reasons::NO_SHEET: &str; import::reasons::ONE_SHEET: &str;
    import::reasons::OTHER_COLUMNS: &str; import::reasons::PROCESS: &str; import::reasons::QUOTE:
    &str; import::reasons::REFORM_CODE: &str; import::reasons::REFORM_ENDS: &str;
    import::reasons::REFORM_ZEROS: &str; import::reasons::ROUNDED: &str;
    import::reasons::SEVERAL_SHEETS: &str; import::reasons::SEX_MARK: &str;
    import::reasons::SHEETS_MAX: &str; import::reasons::SLOW: &str; import::reasons::SWAPPED: &str;
    import::reasons::TCVN3: &str; import::reasons::TURNED_DATE: &str; import::reasons::UNIT_CHANGED:
    &str; import::reasons::UNIT_NOTATION: &str; import::reasons::UNIT_NUMBER: &str;
    import::reasons::UNIT_SEVERAL: &str; import::reasons::UNIT_UNDATED: &str;
    import::reasons::UNIT_UNKNOWN: &str; import::reasons::UNNAMED: &str;
    import::reasons::UNNAMED_AFTER_NAME: &str; import::reasons::UNPACKED: &str;
    import::reasons::UNREADABLE: &str; import::reasons::UTF32: &str; import::reasons::VNI: &str;
    import::reasons::WIDTH: &str; import::reasons::YEAR_AS_DATE: &str; import::reasons::ZEROS: &str;
}

open_enums! {
    import::forms::Column { FormNumber, Office, Issued, Pin, Cmnd, FamilyName, MiddleName,
    GivenName, BirthDate, Sex, Ethnicity, Religion, Nationalities, MaritalStatus, BloodGroup,
    BirthRegistrationProvince, BirthRegistrationDistrict, BirthRegistrationWard,
    BirthRegistrationDetail, BirthRegistrationCountry, NativeProvince, NativeDistrict, NativeWard,
    NativeDetail, NativeCountry, PermanentProvince, PermanentDistrict, PermanentWard,
    PermanentDetail, PermanentCountry, TemporaryProvince, TemporaryDistrict, TemporaryWard,
    TemporaryDetail, TemporaryCountry, TemporaryFrom, TemporaryUntil, AbsenceProvince,
    AbsenceDistrict, AbsenceWard, AbsenceDetail, AbsenceCountry, AbsenceFrom, AbsenceUntil,
    CurrentProvince, CurrentDistrict, CurrentWard, CurrentDetail, CurrentCountry, FatherFamilyName,
    FatherMiddleName, FatherGivenName, FatherPin, FatherCmnd, FatherNationality, MotherFamilyName,
    MotherMiddleName, MotherGivenName, MotherPin, MotherCmnd, MotherNationality, SpouseFamilyName,
    SpouseMiddleName, SpouseGivenName, SpousePin, SpouseCmnd, SpouseNationality,
    RepresentativeFamilyName, RepresentativeMiddleName, RepresentativeGivenName, RepresentativePin,
    RepresentativeCmnd, RepresentativeNationality, HouseholdNumber, HouseholdRelation,
    HouseholdRelationText, HeadFamilyName, HeadMiddleName, HeadGivenName, HeadPin, HeadCmnd,
    HeadNationality, HouseholdMembers, DeathKind, DeathDate, DeathProvince, DeathDistrict,
    DeathWard, DeathDetail, DeathCountry, OtherName, BirthProvince, BirthDistrict, BirthWard,
    BirthDetail, BirthCountry, Mobile, Email } import::forms::EthnicCodes { Qcvn, List1979 }
    import::forms::Format { Csv, JsonLines } import::forms::OpenError { Io { 0: std::io::Error },
    Empty, Malformed { 0: String }, Header { 0: import::forms::HeaderFault } }
    import::pipeline::ImportError { Options { rows: usize, in_flight: usize }, Read { line: u64,
    source: std::io::Error }, Observe { line: u64, source: std::io::Error }, Submit { from: u64, to:
    u64, source: Box<client::CallError> }, Load { from: u64, to: u64, source:
    import::pipeline::LoaderError }, Lost { from: u64, to: u64 }, NoTaker }
}

paths! {
    import::forms { COLUMNS, Collection, Column, EthnicCodes, Form, FormFault, Format, HeaderFault,
    LINE_BYTES_MAX, Mapping, OpenError, Reader, Row, Settings, Supplied, Writer, column_of,
    command_of, parse_date } import::forms::cards { Mapping, Reader, Row, Settings }
    import::pipeline { BATCH_ROWS_MAX, Fault, IN_FLIGHT_MAX, ImportError, Loader, LoaderError,
    Loading, Options, Pin, Progress, Reject, Row, Summary, Taker, import_id, importable, keys_made,
    run, still_good } import::reasons { ABOVE_HEADER, ALL, BOTH_SEXES, COLUMN, COLUMNS_MISSING,
    COLUMNS_TWICE, COLUMNS_UNKNOWN, COLUMN_NUMBER, COUNT_ABROAD, COUNT_ADDRESS, COUNT_CLEARED,
    COUNT_DITTO, COUNT_FAMILY_NAMES, COUNT_FONT, COUNT_HEAD, COUNT_INCLUDED, COUNT_NO_ADDRESS,
    COUNT_NO_HOUSEHOLD, COUNT_NO_PROVINCE, COUNT_NO_WARD, COUNT_NUMBERED, COUNT_REFUSED,
    COUNT_REMARKS, COUNT_TITLES, COUNT_UNLINKED, CUT_OFF, DAMAGED, DATE_ORDER, DEATH_REMARK, DITTO,
    ENCODING, ENCRYPTED, FILE_EMPTY, FORMULA, FULL_NAME, HEADER_FAULTS, HEADER_UNREAD, HIDDEN,
    IN_COLUMN, IN_COUNT, IN_FILE, IN_HEADER, IN_SHEET, JSON_STRING, JSON_SYNTAX, JSON_TWICE,
    JSON_UNKNOWN, LINE_LONG, MAP_JSON, MAP_NOTATION, MAP_SOURCE, MAP_TARGET, MEMBERS, MEMORY,
    MIXED_FONTS, NAME_END_ALONE, NAME_END_IGNORED, NAME_REMARK, NAME_TWICE, NOTE_1979,
    NOTE_CONTINUES, NOTE_FOOTER, NOTE_HEADER, NOTE_HEADERS, NOTE_HIDDEN_SHEETS, NOTE_IGNORED,
    NOTE_LINE, NOTE_NATIONALITY, NOTE_PROVINCE, NOTE_QCVN, NOTE_RELATIONS, NOTE_SHEET,
    NOTE_XML_NATIONALITY, NOT_UTF8, NO_HEAD, NO_HEADER, NO_SHEET, ONE_SHEET, OTHER_COLUMNS, PROCESS,
    QUOTE, REFORM_CODE, REFORM_ENDS, REFORM_ZEROS, ROUNDED, SEVERAL_SHEETS, SEX_MARK, SHEETS_MAX,
    SLOW, SWAPPED, TCVN3, TURNED_DATE, UNIT_CHANGED, UNIT_NOTATION, UNIT_NUMBER, UNIT_SEVERAL,
    UNIT_UNDATED, UNIT_UNKNOWN, UNNAMED, UNNAMED_AFTER_NAME, UNPACKED, UNREADABLE, UTF32, VNI,
    WIDTH, YEAR_AS_DATE, ZEROS } import::reforms { JULY_2025, ReadError, read } import::table {
    Options, isolate_workbooks, write_workbook } import::values { BLOOD_GROUPS, CodeList,
    DEATH_KINDS, ETHNICITIES, MARITAL_STATUSES, RELATIONS, RELIGIONS, SEXES, compact, country, date,
    is_digits, split_name, word }
}

readable_structs! {
    import::forms::Settings { map: Vec<import::forms::Mapping>, supplied:
    Vec<import::forms::Supplied>, ethnic_codes: import::forms::EthnicCodes, include_hidden: bool }
    import::forms::cards::Settings { table: import::table::Options, map:
    Vec<import::forms::cards::Mapping>, include_hidden: bool } import::pipeline::Options {
    batch_rows: usize, in_flight: usize, patience: std::time::Duration, first: Option<String>,
    sample_every: u64 } import::pipeline::Progress { settled: u64, imported: u64, replayed: u64,
    rejected: u64, line: u64, end_offset: u64 } import::pipeline::Summary { progress:
    import::pipeline::Progress, elapsed: std::time::Duration, sample: Vec<import::pipeline::Pin> }
    import::table::Options { encoding: Option<String>, sheet: Option<String> }
}
