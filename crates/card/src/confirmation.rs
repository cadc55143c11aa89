//! The residence confirmation of release 0.2.0's API, as a [`Sheet`] without an issuer.

use crate::ProduceError;
use crate::sheet::{Cell, Sheet};

/// The texts of a confirmation. An empty string prints as a dash.
#[derive(Clone, Default)]
pub struct Confirmation {
    pub name: String,
    pub pin: String,
    pub birth_date: String,
    pub permanent_residence: String,
    pub temporary_residence: String,
    pub issued: String,
    pub expires: String,
    /// The name of each household member, and their relation to the head.
    pub members: Vec<(String, String)>,
    /// The content of the QR code.
    pub code: String,
}

impl Confirmation {
    /// Draws the PDF. A large household takes several pages, each with the holder and the code.
    pub fn to_pdf(&self) -> Result<Vec<u8>, ProduceError> {
        let cell = |(label, value): (&str, &String)| Cell {
            label: label.into(),
            value: if value.is_empty() { "–" } else { value }.into(),
            is_signed: false,
        };
        let holder = [
            ("Họ và tên / Full name", &self.name),
            ("Số định danh / Personal number", &self.pin),
            ("Ngày sinh / Date of birth", &self.birth_date),
            (
                "Nơi thường trú / Permanent residence",
                &self.permanent_residence,
            ),
            (
                "Nơi tạm trú / Temporary residence",
                &self.temporary_residence,
            ),
        ];
        let members = self
            .members
            .iter()
            .map(|(name, relation)| (relation.as_str(), name));
        let issue = [
            ("Ngày cấp / Date of issue", &self.issued),
            ("Có giá trị đến / Valid until", &self.expires),
        ];
        let instructions = [
            "Xác minh mã QR tại cơ quan đăng ký.",
            "Verify the QR code at an office.",
        ];
        let sheet = Sheet {
            title: ["Xác nhận thông tin về cư trú", "Residence confirmation"].map(String::from),
            cells: holder.into_iter().chain(members).map(cell).collect(),
            issue: issue.map(cell).into(),
            instructions: instructions.map(String::from),
            code: self.code.clone(),
            ..Sheet::default()
        };
        sheet.to_pdf()
    }
}
