//! Office spellings give the same command as a clean file, or a refusal that names the cause.

use banyan_wire::v1;

use super::*;
use crate::table::write_workbook;

const HEADER: &str = "form_number,office,family_name,middle_name,given_name,birth_date,sex,birth_registration_province";
const ROW: &str = "P-1,CA.01,Lò,Thị,Na,1987-04-05,female,01";

type Content = Result<v1::Command, Vec<RowFault>>;

fn read(file: impl AsRef<[u8]>, map: &[&str]) -> Result<Vec<Content>, OpenFault> {
    let settings = Settings {
        map: map.iter().map(|text| text.parse().unwrap()).collect(),
        ..Settings::default()
    };
    let reader = Reader::open(file.as_ref(), Format::Csv, &settings, &|| false)?;
    Ok(reader.map(|row| row.unwrap().content).collect())
}

fn with(columns: &str, cells: &str) -> Content {
    read(format!("{HEADER},{columns}\n{ROW},{cells}\n"), &[])
        .unwrap()
        .remove(0)
}

#[test]
fn office_values_equal_clean_ones() {
    let place = "native_province,native_ward,issued";
    for (columns, typed, clean) in [
        ("issued", "4/3/2024", "2024-03-04"),
        ("issued", "04.03.2024 00:00", "2024-03-04"),
        ("issued", "20122012", "2012-12-20"),
        ("pin", "001 187 000 001 ", "001187000001"),
        ("ethnicity,religion", "THÁI,Không", "03,00"),
        ("ethnicity,religion", "3,0", "03,00"),
        ("nationalities", "Việt Nam; fr", "VN;FR"),
        ("marital_status", "Goá", "divorced_or_widowed"),
        ("marital_status", "Never Married", "never_married"),
        (
            "household_number,household_relation",
            "H1,Chủ hộ",
            "H1,head",
        ),
        (place, "1,4,", "01,00004,"),
        (
            place,
            "TP. Hà Nội,Trúc Bạch,2024-03-04",
            "01,00004,2024-03-04",
        ),
        (place, "nghe an,,", "40,,"),
        ("religion", "Tin lành", "08"),
        ("religion", "Không có", "00"),
        ("ethnicity,religion", "Không rõ,chưa rõ", ","),
        ("nationalities", "Hàn Quốc;United States;Nga", "KR;US;RU"),
        ("marital_status", "Độc thân", "never_married"),
        (
            "pin,mobile,native_detail,issued",
            "000000000000,0,-,(không rõ)",
            ",,,",
        ),
        ("father_family_name,father_given_name", "Không,rõ", ","),
        ("mother_full_name,spouse_full_name", "KHÔNG RÕ,Đã mất", ","),
        (
            "native_province,native_district,native_ward",
            "Hà Nội,,Trúc Bạch",
            "01,001,00004",
        ),
    ] {
        assert_eq!(
            with(columns, typed),
            Ok(with(columns, clean).unwrap()),
            "{typed}"
        );
    }
    for (typed, code) in [("H’Mông", "08"), ("kho mu", "23")] {
        let file = format!("{HEADER},ethnicity\n{ROW},{code}\n");
        let settings = Settings {
            ethnic_codes: Some(EthnicCodes::Qcvn),
            ..Settings::default()
        };
        let mut coded = Reader::open(file.as_bytes(), Format::Csv, &settings, &|| false).unwrap();
        let clean = coded.next().unwrap().unwrap().content.unwrap();
        assert_eq!(with("ethnicity", typed), Ok(clean), "{typed}");
    }
}

#[test]
fn unclear_values_are_refused_with_column_and_cause() {
    let place = "native_province,native_ward";
    for (columns, typed, cause) in [
        ("issued", "03/25/2024", "month first"),
        ("issued", "04/03/24", "four digits"),
        ("issued", "2024-03", "only the year"),
        ("issued", "45355", "day number"),
        ("pin", "1187000001", "leading zeros"),
        ("pin", "4.01E+10", "rounded"),
        ("cmnd", "12000001", "leading zeros"),
        ("household_relation", "Ba", "one of"),
        ("issued", "2024-03-04 17:00", "time of day"),
        ("death_date", "không rõ", "must be a date"),
        ("native_detail", "nt", "ditto"),
        ("blood_group", "O-", "one of"),
        (place, "40,16.681", "plain digits"),
        (place, "79,4", "numbered unit"),
        (place, "79,Phường 4", "several units"),
        ("current_province,current_ward", "01,Trúc Bạch", "July 2025"),
    ] {
        let fault = with(columns, typed).unwrap_err().remove(0);
        assert!(
            columns.ends_with(&fault.column) && fault.reason.to_string().contains(cause),
            "{typed}: {fault:?}"
        );
    }
}

#[test]
fn office_layouts_equal_the_clean_file() {
    let clean = [Ok(with("nationalities", "VN").unwrap())];
    for (names, cells) in [("Họ và tên", "Lò Thị Na"), ("HO DEM;Tên", "Lò Thị;Na")] {
        let file = format!(
            "DANH SÁCH\r\rSTT;Số phiếu;Đơn vị;{names};\"Ngày\nsinh\";Giới tính;Mã tỉnh khai sinh;\r\
             1;P-1;CA.01;{cells};05/04/1987;Nữ;1;\r;;;\r"
        );
        assert_eq!(read(file, &[]).unwrap(), clean);
    }
    let file = format!("{HEADER},Hộ\n{ROW},x\n");
    assert!(
        read(&file, &[])
            .unwrap_err()
            .to_string()
            .contains("column 9 (Hộ)")
    );
    for mapping in ["9=-", "hộ=-"] {
        assert_eq!(read(&file, &[mapping]).unwrap(), clean);
    }
}

#[test]
fn data_is_never_dropped_silently() {
    assert!(
        with("", "x").unwrap_err()[0]
            .reason
            .to_string()
            .contains("column 9")
    );
    assert!(read(format!("{ROW}\n{HEADER}\n{ROW}\n"), &[]).is_err());
    assert!(read(format!("{HEADER},Họ tên\n"), &[]).is_err());
}

#[test]
fn a_month_first_file_does_not_swap_day_and_month() {
    let file = format!("{HEADER},issued\n{ROW},03/04/2024\n{ROW},03/25/2024\n");
    assert!(read(file, &[]).unwrap().iter().all(Result::is_err));
}

#[test]
fn a_valid_row_is_sent_as_written() {
    let [padded, plain] =
        [" Bản Na ", "Bản Na"].map(|detail| with("birth_registration_detail", detail).unwrap());
    assert_ne!(padded, plain);
}

#[test]
fn a_row_reads_the_same_after_resuming_and_from_a_workbook() {
    let file = format!("{HEADER}\n,,,\n{ROW}\n,,,\n={ROW}\n");
    let open =
        || Reader::open(file.as_bytes(), Format::Csv, &Default::default(), &|| false).unwrap();
    let last = open().last().unwrap().unwrap();
    let mut resumed = open();
    resumed.skip_rows(1).unwrap();
    assert_eq!(resumed.next().unwrap().unwrap().key_bits, last.key_bits);
    assert_eq!(resumed.blank_rows(), 2);
    let header: Vec<String> = HEADER.split(',').map(str::to_owned).collect();
    let book = write_workbook(&header, &[open().cells_at(last.line).unwrap()]).unwrap();
    assert_eq!(read(book, &[]).unwrap(), [last.content]);
}

fn update_rows(rows: &str) -> Vec<Row> {
    update(&format!("{HEADER},pin,mobile\n{rows}\n"))
}

fn data_of(row: &Row) -> v1::PersonData {
    match &row.command().unwrap().kind {
        Some(v1::command::Kind::RegisterPerson(form)) => form.data.clone().unwrap(),
        _ => panic!("no registration"),
    }
}

fn update(file: &str) -> Vec<Row> {
    let supplied = ["office=HT.40", "form_number=DS-1/{line}"];
    let settings = Settings {
        supplied: supplied.iter().map(|it| it.parse().unwrap()).collect(),
        ..Settings::default()
    };
    let mut reader = Reader::open(file.as_bytes(), Format::Csv, &settings, &|| false).unwrap();
    let mut list = List::new(&settings, Some("checked"), false);
    list.open(&mut reader);
    Vec::from_iter(std::iter::from_fn(|| list.next(&mut reader)).map(Result::unwrap))
}

#[test]
fn an_update_names_the_officers_office_and_list_beside_the_rows_own() {
    let command = update_rows(&format!("{ROW},,")).remove(0).content.unwrap();
    let terms = banyan_wire::row_of(&command).unwrap();
    assert_eq!(
        [&command.office, &terms.office, &terms.list_number],
        ["CA.01", "HT.40", "DS-1/2"]
    );
}

#[test]
fn a_faulty_row_of_an_update_has_a_stand_in_that_is_refused() {
    let undated = ROW.replace("04-05", "04-55");
    let rows = update_rows(&format!("{ROW},001187000001,12\n{undated},001187000001,"));
    assert_eq!(rows.len(), 2);
    for row in rows {
        assert!(row.content.is_err());
        let Some(v1::command::Kind::RegisterPerson(form)) = row.stand_in.unwrap().kind else {
            panic!("no registration");
        };
        assert_eq!(form.pin, "001187000001");
        assert!(form.row.is_some_and(|it| it.update && it.repeats != 0));
    }
}

#[test]
fn a_stand_in_has_the_pin_of_the_head_above() {
    let rows = update(
        "pin,full_name,birth_date,sex,household_relation\n\
         040092320009,Lang Văn Ỏn,15/07/1992,Nam,Chủ hộ\n\
         ,Lang Thị Mơ,31/04/2012,Nữ,Con\n",
    );
    assert!(rows[1].content.is_err());
    let head = data_of(&rows[1]).household.unwrap().head.unwrap();
    assert_eq!(head.pin, "040092320009");
}

#[test]
fn an_update_needs_no_sex_or_nationality() {
    let row = ROW.replace("female", "");
    let file = format!("{HEADER},nationalities\n{row},\n");
    assert!(read(&file, &[]).unwrap()[0].is_err());
    let row = update(&file).remove(0);
    assert!(row.content.is_ok());
    assert_eq!(data_of(&row).sex(), v1::Sex::Unknown);
    assert_eq!(
        row.origin.assumed,
        [banyan_domain::PersonField::Nationalities]
    );
}

#[test]
fn an_unspecified_relation_keeps_its_words() {
    for words in ["Thành viên", "Thành viên hộ", "Khác"] {
        let rows = update(&format!(
            "{HEADER},household_relation,head_full_name\n{ROW},{words},Lò Văn Tám\n"
        ));
        let household = data_of(&rows[0]).household.unwrap();
        assert_eq!(household.relation(), v1::Relation::Other);
        assert_eq!(household.relation_text, words);
    }
}

#[test]
fn an_exported_member_needs_no_head() {
    let columns = "household_number,household_relation,head_full_name,record_version";
    assert!(with(columns, "802,spouse,,2_1799185726177").is_ok());
    assert!(with(columns, "802,spouse,,").is_err());
}

#[test]
fn an_address_that_lost_its_letters_is_refused() {
    let address = |text: &str| with("permanent_ward,permanent_detail", &format!("00004,{text}"));
    for damaged in ["S? 5", "5 ??i Can", "S\u{fffd} 5"] {
        let faults = address(damaged).unwrap_err();
        assert_eq!(faults[0].column, "permanent_detail");
        assert_eq!(faults[0].reason, crate::reasons::LOST_LETTERS);
    }
    address("Thôn 3 (?)").unwrap();
}
