//! The workbooks to download: a blank template, and rejected rows to correct.

use std::collections::BTreeMap;

use banyan_import::table::write_workbook;

use super::columns::assigned;
use super::upload::{ROWS_MAX, Source, Stop};
use crate::counter::OFFICES;
use crate::download::{File, send, unwritable};
use crate::i18n::Language;
use crate::{Page, Reply};

/// Columns with their Vietnamese headings. In English, the reader takes a name with spaces.
const TEMPLATE: [(&str, &str); 22] = [
    ("form_number", "Số phiếu"),
    ("issued", "Ngày lập phiếu"),
    ("full_name", "Họ và tên"),
    ("birth_date", "Ngày sinh"),
    ("sex", "Giới tính"),
    ("pin", "Số định danh"),
    ("cmnd", "Số CMND"),
    ("ethnicity", "Dân tộc"),
    ("religion", "Tôn giáo"),
    ("marital_status", "Tình trạng hôn nhân"),
    ("birth_registration_address", "Nơi đăng ký khai sinh"),
    ("native_address", "Quê quán"),
    ("permanent_address", "Nơi thường trú"),
    ("household_number", "Số hộ"),
    ("household_relation", "Quan hệ với chủ hộ"),
    ("father_full_name", "Họ tên cha"),
    ("father_pin", "Số định danh cha"),
    ("mother_full_name", "Họ tên mẹ"),
    ("mother_pin", "Số định danh mẹ"),
    ("spouse_full_name", "Họ tên vợ/chồng"),
    ("spouse_pin", "Số định danh vợ/chồng"),
    ("mobile", "Số điện thoại"),
];
/// The other columns that a workbook of rejected rows can gain.
const ADDED: [(&str, &str); 10] = [
    ("office", "Mã đơn vị"),
    ("permanent_province", "Mã tỉnh thường trú"),
    ("permanent_district", "Mã huyện thường trú"),
    ("permanent_ward", "Mã xã thường trú"),
    ("permanent_detail", "Địa chỉ thường trú"),
    ("head_full_name", "Họ tên chủ hộ"),
    ("head_pin", "Số định danh chủ hộ"),
    ("remark", "Ghi chú"),
    ("ignored", "Bỏ qua"),
    ("refusal", "Lý do từ chối"),
];

/// A heading that the reader takes for this column.
fn heading(language: Language, column: &str) -> String {
    match TEMPLATE.iter().chain(&ADDED).find(|it| it.0 == column) {
        _ if column == "-" => heading(language, "ignored"),
        Some((_, text)) if matches!(language, Language::Vietnamese) => (*text).to_owned(),
        Some((name, _)) => {
            let words = name
                .replace('_', " ")
                .replace("pin", "PIN")
                .replace("cmnd", "CMND");
            words[..1].to_uppercase() + &words[1..]
        }
        None => column.to_owned(),
    }
}

pub(super) async fn template(page: Page) -> Reply {
    page.require(OFFICES)?;
    let workbook = write_workbook(&TEMPLATE.map(|it| heading(page.language, it.0)), &[]);
    download(&page, "import.template_name", workbook.map_err(unwritable)?).await
}

/// Copies the rows on these lines, each with its reasons. Supplied values and assigned columns are
/// written out, so that they need not be chosen again.
pub(super) fn rejects(
    source: &Source,
    reasons: BTreeMap<u64, String>,
    stop: Stop<'_>,
) -> Result<Vec<u8>, String> {
    let (mut reader, own) = (source.open(stop)?, source.header(stop).len());
    // Every row is padded to the header's width, so a small file can ask for many cells.
    if (reasons.len() * reader.columns().count().max(200)) as u64 > ROWS_MAX * 200 {
        return Err(source.language.t("import.too_many_cells").to_owned());
    }
    let mut rows = Vec::new();
    for line in reasons.keys() {
        source.check(stop)?;
        rows.push(reader.copy_at(*line).map_err(|_| source.invalid())?);
    }
    let mut header = Vec::new();
    for (position, (name, target)) in (1..).zip(reader.columns()) {
        let is_new =
            own > 0 && position > own || assigned(&source.input).any(|it| it.0 == position);
        header.push(if is_new {
            heading(source.language, &target)
        } else {
            name.to_owned()
        });
    }
    let refusal = heading(source.language, "refusal");
    // The file may itself be such a workbook.
    let earlier = header.iter().position(|it| *it == refusal);
    let width = header.len();
    if let Some(at) = earlier {
        header.remove(at);
    }
    for (cells, (line, reason)) in rows.iter_mut().zip(reasons) {
        cells.resize(width, String::new());
        if let Some(at) = earlier {
            cells.remove(at);
        }
        cells.push(format!(
            "{} {line}: {reason}",
            source.language.t("import.line")
        ));
    }
    header.push(refusal);
    write_workbook(&header, &rows).map_err(|_| source.invalid())
}

pub(super) async fn download(page: &Page, name: &str, workbook: Vec<u8>) -> Reply {
    Ok(send(page, page.t(name), banyan_reports::Format::Xlsx, || {
        Ok(File::new(workbook))
    })
    .await?)
}

#[cfg(test)]
mod tests {
    use banyan_import::forms::Reader;

    use super::*;

    #[test]
    fn reading_and_copying_rows_give_up_when_told_to() {
        let header = TEMPLATE.map(|it| it.0).join(",");
        let source = Source {
            language: Language::English,
            file: format!("{header}\nDC-1,,Lê Văn Mẫu,1990,Nam{}\n", ",".repeat(17)).into(),
            input: Default::default(),
            office: "40".into(),
            area: Default::default(),
        };
        for stop in [false, true] {
            let expected = stop.then(|| source.language.t("import.too_slow").to_owned());
            assert_eq!(source.read(1, &|| stop).err(), expected);
            assert_eq!(
                rejects(&source, [(2, String::new())].into(), &|| stop).err(),
                expected
            );
        }
    }

    #[test]
    fn the_reader_knows_every_heading() {
        let columns = Vec::from_iter(TEMPLATE.iter().chain(&ADDED).map(|it| it.0));
        let expected = columns.join(",").replace("ignored,refusal", "-,-");
        for language in [Language::English, Language::Vietnamese] {
            let file = crate::ui::join(",", columns.iter().map(|it| heading(language, it)));
            let header = Reader::header(file.as_bytes(), &Default::default(), &|| false).unwrap();
            assert_eq!(
                crate::ui::join(",", header.into_iter().filter_map(|it| it.1)),
                expected
            );
        }
    }
}
