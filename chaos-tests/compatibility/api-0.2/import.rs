//! `banyan_import` in release 0.2.0. Frozen: do not edit.

mod forms {
    use banyan_import::forms::{
        COLUMNS, Collection, Column, Form, FormFault, Format, HeaderFault, LINE_BYTES_MAX, Mapping,
        OpenError, Reader, Row, Writer, column_of, command_of, parse_date,
    };
    use banyan_import::table::Options;
    use std::path::Path;

    use crate::api_0_2::*;

    closed_structs! {
        FormFault { column: String, message: String }
        HeaderFault { unknown: Vec<String>, repeated: Vec<String>, missing: Vec<&'static str> }
        Row { line: u64, ordinal: u64, end_offset: u64, key_bits: [u8; 10], form_number: String,
            content: Result<v1::Command, Vec<FormFault>> }
    }

    open_enums! {
        Column { FormNumber, Office, Issued, Pin, Cmnd, FamilyName, MiddleName, GivenName,
            BirthDate, Sex, Ethnicity, Religion, Nationalities, MaritalStatus, BloodGroup,
            BirthRegistrationProvince, BirthRegistrationDistrict, BirthRegistrationWard,
            BirthRegistrationDetail, BirthRegistrationCountry, NativeProvince, NativeDistrict,
            NativeWard, NativeDetail, NativeCountry, PermanentProvince, PermanentDistrict,
            PermanentWard, PermanentDetail, PermanentCountry, TemporaryProvince, TemporaryDistrict,
            TemporaryWard, TemporaryDetail, TemporaryCountry, TemporaryFrom, TemporaryUntil,
            AbsenceProvince, AbsenceDistrict, AbsenceWard, AbsenceDetail, AbsenceCountry,
            AbsenceFrom, AbsenceUntil, CurrentProvince, CurrentDistrict, CurrentWard, CurrentDetail,
            CurrentCountry, FatherFamilyName, FatherMiddleName, FatherGivenName, FatherPin,
            FatherCmnd, FatherNationality, MotherFamilyName, MotherMiddleName, MotherGivenName,
            MotherPin, MotherCmnd, MotherNationality, SpouseFamilyName, SpouseMiddleName,
            SpouseGivenName, SpousePin, SpouseCmnd, SpouseNationality, RepresentativeFamilyName,
            RepresentativeMiddleName, RepresentativeGivenName, RepresentativePin,
            RepresentativeCmnd, RepresentativeNationality, HouseholdNumber, HouseholdRelation,
            HouseholdRelationText, HeadFamilyName, HeadMiddleName, HeadGivenName, HeadPin, HeadCmnd,
            HeadNationality, HouseholdMembers, DeathKind, DeathDate, DeathProvince, DeathDistrict,
            DeathWard, DeathDetail, DeathCountry, OtherName, BirthProvince, BirthDistrict,
            BirthWard, BirthDetail, BirthCountry, Mobile, Email }
        Format { Csv, JsonLines }
        OpenError { Io { 0: std::io::Error }, Empty, Malformed { 0: String },
            Header { 0: HeaderFault } }
    }

    implements! {
        [Clone + Debug + Default + Display + Eq] HeaderFault;
        [Clone + Debug + Default + Eq] Form;
        [Clone + Debug + Eq + Serialize] FormFault;
        [Clone + Debug + FromStr] Mapping;
        [Copy + Debug + Eq] Format;
        [Copy + Debug + Ord] Column;
        [Debug] Reader<&'static [u8]>, Row, Writer<Vec<u8>>;
        [Error] OpenError;
    }

    items! {
        COLUMNS: &[Column];
        Collection::open: fn(&'static [u8], &Options, &str, &str)
            -> std::io::Result<Collection<&'static [u8]>>;
        Collection::skip_rows: fn(&mut Collection<&'static [u8]>, u64) -> std::io::Result<()>;
        Iterator::next: fn(&mut Collection<&'static [u8]>) -> Option<std::io::Result<Row>>;
        Column::name: fn(Column) -> &'static str;
        Column::path: fn(Column) -> &'static str;
        Column::of_name: fn(&str) -> Option<Column>;
        Column::position: fn(Column) -> usize;
        Column::offset: fn(Column, usize) -> Column;
        Column::required: fn(Column) -> bool;
        Form::new: fn() -> Form;
        Form::get: fn(&Form, Column) -> &str;
        Form::set: fn(&mut Form, Column, &'static str);
        Form::value_mut: fn(&mut Form, Column) -> &mut String;
        Form::clear: fn(&mut Form);
        FormFault::of: fn(Column, &'static str) -> FormFault;
        FormFault::of_row: fn(&'static str) -> FormFault;
        Format::of_path: fn(&Path) -> Option<Format>;
        LINE_BYTES_MAX: usize;
        Reader::open: fn(&'static [u8], Format) -> Result<Reader<&'static [u8]>, OpenError>;
        Reader::open_with: fn(&'static [u8], Format, &Options, &[Mapping])
            -> Result<Reader<&'static [u8]>, OpenError>;
        Reader::notes: fn(&Reader<&'static [u8]>) -> Vec<String>;
        Reader::blank_rows: fn(&Reader<&'static [u8]>) -> u64;
        Reader::skip_rows: fn(&mut Reader<&'static [u8]>, u64) -> std::io::Result<()>;
        Reader::cells_at: fn(&mut Reader<&'static [u8]>, u64) -> std::io::Result<Vec<String>>;
        Reader::next_form: fn(&mut Reader<&'static [u8]>) -> std::io::Result<Option<Form>>;
        Iterator::next: fn(&mut Reader<&'static [u8]>) -> Option<std::io::Result<Row>>;
        Writer::new: fn(Vec<u8>, Format) -> std::io::Result<Writer<Vec<u8>>>;
        Writer::write: fn(&mut Writer<Vec<u8>>, &Form) -> std::io::Result<()>;
        Writer::encode: for<'s> fn(&'s mut Writer<Vec<u8>>, &Form) -> std::io::Result<&'s [u8]>;
        Writer::write_raw: fn(&mut Writer<Vec<u8>>, &[u8]) -> std::io::Result<()>;
        Writer::finish: fn(Writer<Vec<u8>>) -> std::io::Result<Vec<u8>>;
        column_of: fn(&str) -> Option<Column>;
        command_of: fn(Form) -> Result<v1::Command, Vec<FormFault>>;
        parse_date: fn(&str) -> Option<v1::Date>;
    }

    iterators! {
        Form::values(&Form) -> &str;
        Reader::columns(&Reader<&'static [u8]>) -> (&str, String);
    }
}

mod pipeline {
    use banyan_client::{CallError, Client};
    use banyan_domain::{IdempotencyKey, Timestamp};
    use banyan_import::pipeline::{
        BATCH_ROWS_MAX, Fault, IN_FLIGHT_MAX, ImportError, Loader, LoaderError, Loading, Options,
        Pin, Progress, Reject, Row, Summary, Taker, importable, keys_made, run, still_good,
    };
    use std::path::Path;
    use std::time::Duration;

    use crate::api_0_2::*;

    closed_structs! {
        Fault { field: String, message: String }
        Pin { 0: String }
        Reject { line: u64, form: String, field: String, code: String, reason: String }
        Row { line: u64, end_offset: u64, form: String, key: IdempotencyKey,
            content: Result<v1::Command, Vec<Fault>> }
    }

    open_structs! {
        Loading { id: String }
        Summary { progress: Progress, elapsed: Duration, sample: Vec<Pin> }
    }

    open_default_structs! {
        Options { batch_rows: usize, in_flight: usize, patience: Duration, first: Option<String>,
            sample_every: u64 }
        Progress { settled: u64, imported: u64, replayed: u64, rejected: u64, line: u64,
            end_offset: u64 }
    }

    closed_enums! {
        LoaderError { Start { program: String, source: std::io::Error }, Ended { said: String,
            code: Option<i32> } }
        Taker { Registry { 0: Client }, Loader { 0: Loader } }
    }

    open_enums! {
        ImportError { Options { rows: usize, in_flight: usize }, Read { line: u64,
            source: std::io::Error }, Observe { line: u64, source: std::io::Error },
            Submit { from: u64, to: u64, source: Box<CallError> }, Load { from: u64, to: u64,
            source: LoaderError }, Lost { from: u64, to: u64 }, NoTaker }
    }

    implements! {
        [Clone + Debug] Loader, Row, Summary, Taker;
        [Clone + Debug + Default] Options;
        [Clone + Debug + Eq] Fault, Reject;
        [Clone + Debug + Ord] Pin;
        [Copy + Debug + Default + Eq] Progress;
        [Debug] Loading;
        [Error] ImportError, LoaderError;
        [From<Client>] Taker;
        [From<Loader>] Taker;
    }

    items! {
        BATCH_ROWS_MAX: usize;
        IN_FLIGHT_MAX: usize;
        Loading::loader: fn(&Loading) -> Loader;
        Options::offline: fn() -> Options;
        Summary::imported_per_second: fn(&Summary) -> f64;
        importable: fn(banyan_import::forms::Row, Timestamp) -> Row;
        keys_made: fn(Option<std::time::SystemTime>) -> Timestamp;
        still_good: fn(Option<Timestamp>, Timestamp) -> Timestamp;
    }

    futures! {
        Loading::start(&Path, &Path, &str, &str) -> Result<Loading, LoaderError>;
        Loading::finish(Loading) -> Result<(), LoaderError>;
        Loading::ended(&mut Loading) -> LoaderError;
        run(&[Client], std::vec::IntoIter<std::io::Result<Row>>, &Options,
            &mut (dyn FnMut(&Progress, &[Reject]) -> std::io::Result<()> + Send)) -> Result<Summary,
            ImportError>;
    }
}

mod reforms {
    use banyan_import::forms::OpenError;
    use banyan_import::pipeline::Fault;
    use banyan_import::reforms::{JULY_2025, ReadError, read};
    use banyan_import::table::Options;

    use crate::api_0_2::*;

    closed_enums! {
        ReadError { Io { 0: std::io::Error }, Open { 0: OpenError }, Empty, Rows { 0: Vec<Fault> } }
    }

    implements! {
        [Error] ReadError;
    }

    items! {
        JULY_2025: &[u8];
        read: fn(&'static [u8], &Options) -> Result<Vec<v1::ReformUnits>, ReadError>;
    }
}

mod table {
    use banyan_import::table::{Options, write_workbook};

    use crate::api_0_2::*;

    open_default_structs! {
        Options { encoding: Option<String>, sheet: Option<String> }
    }

    implements! {
        [Clone + Debug + Default] Options;
    }

    items! {
        write_workbook: fn(&[String], &[Vec<String>]) -> std::io::Result<Vec<u8>>;
    }
}

mod values {
    use banyan_import::values::{
        BLOOD_GROUPS, CodeList, DEATH_KINDS, ETHNICITIES, MARITAL_STATUSES, RELATIONS, RELIGIONS,
        SEXES, compact, country, date, is_digits, split_name, word,
    };

    use crate::api_0_2::*;

    implements! {
        [Debug] CodeList;
    }

    tables! {
        BLOOD_GROUPS: (&str, i32);
        DEATH_KINDS: (&str, i32);
        MARITAL_STATUSES: (&str, i32);
        RELATIONS: (&str, i32);
        SEXES: (&str, i32);
    }

    items! {
        CodeList::describe: fn(&CodeList, &str) -> String;
        CodeList::code: fn(&CodeList, &str) -> Result<String, &'static str>;
        ETHNICITIES: CodeList;
        RELIGIONS: CodeList;
        compact: fn(&str) -> String;
        country: fn(&str) -> String;
        date: fn(&str) -> Result<v1::Date, &'static str>;
        is_digits: fn(&str) -> bool;
        split_name: fn(&str) -> Option<v1::PersonName>;
        word: fn(&str, &[(&str, i32)]) -> Result<i32, String>;
    }

    iterators! {
        CodeList::entries(&CodeList) -> (String, &'static str);
    }
}
