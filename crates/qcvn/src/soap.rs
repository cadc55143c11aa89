//! SOAP 1.1 requests, responses and faults of the look-up and the verification.

use std::collections::BTreeMap;

use banyan_domain::sharing::directory::SharedField;
use banyan_domain::values::{Agreement, Fault as ElementFault};
use banyan_domain::{BirthDate, Cmnd, PersonName, Pin};
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, ErrorDetail};
use quick_xml::escape::escape;

use crate::xml::{self, Element, group, leaf};
use crate::{Layout, NAMESPACE};

const ENVELOPE: &str = "http://schemas.xmlsoap.org/soap/envelope/";
const SERVICE: &str = "http://dancuquocgia.bca";
const EXTENSIONS: &str = "urn:banyan:qcvn109";

/// The elements of a request, with their maximum lengths in characters.
const FIELDS: [(&str, usize); 12] = [
    ("MaYeuCau", 40),
    ("MaDVC", 64),
    ("MaTichHop", 20),
    ("MaCanBo", 20),
    ("MaDonVi", 35),
    ("TaiKhoan", 100),
    ("SoDienThoai", 20),
    ("SoDinhDanh", 12),
    ("SoCMND", 9),
    ("HoVaTen", 200),
    ("NgayThangNamSinh", 10),
    ("LifeStatus", 8),
];

/// The service description, for an endpoint at `address`.
#[must_use]
pub fn wsdl(address: &str) -> String {
    include_str!("service.wsdl").replace("{address}", &escape(address))
}

/// A SOAP fault.
#[derive(Debug)]
pub struct Fault {
    code: &'static str,
    /// The cause.
    pub detail: Box<ErrorDetail>,
}

impl From<ErrorDetail> for Fault {
    fn from(detail: ErrorDetail) -> Self {
        let may_retry = detail
            .known_code()
            .is_none_or(|code| matches!(code.row().http, 429 | 500..));
        Self {
            code: if may_retry { "Server" } else { "Client" },
            detail: Box::new(detail),
        }
    }
}

impl Fault {
    fn new(code: &'static str, cause: impl Into<String>) -> Self {
        Self {
            code,
            detail: Box::new(ErrorDetail::new(Code::InvalidFields, cause.into())),
        }
    }

    /// The envelope.
    #[must_use]
    pub fn to_xml(&self) -> String {
        let ErrorDetail {
            code,
            message,
            faults,
            ..
        } = &*self.detail;
        let mut causes: Vec<_> = faults
            .iter()
            .map(|it| format!("{}: {}", it.field, it.message))
            .collect();
        if causes.is_empty() {
            causes.push(message.clone());
        }
        let parts = [
            leaf("faultcode", &format!("s:{}", self.code)),
            leaf("faultstring", &format!("{code} {}", causes.join("; "))),
        ];
        envelope(String::new(), group("s:Fault", &parts))
    }
}

/// A valid request.
pub struct Request {
    /// The query that answers it.
    pub query: v1::QueryPersonRequest,
    id: String,
    is_verification: bool,
}

impl Request {
    /// Reads an envelope.
    ///
    /// # Errors
    /// The XML, the envelope or a field is invalid.
    pub fn parse(document: &[u8]) -> Result<Self, Fault> {
        let root = xml::parse(document).map_err(|error| Fault::new("Client", error.to_string()))?;
        if !root.is(ENVELOPE, "Envelope") {
            return Err(Fault::new(
                "VersionMismatch",
                "the root must be a SOAP 1.1 Envelope",
            ));
        }
        let inside = |name| {
            root.children
                .iter()
                .filter(move |it| it.is(ENVELOPE, name))
                .flat_map(|it| &it.children)
        };
        if inside("Header").any(|it| matches!(it.attribute("mustUnderstand"), Some("1" | "true"))) {
            return Err(Fault::new(
                "MustUnderstand",
                "SOAP headers are not supported",
            ));
        }
        let (operation, is_verification) = match inside("Body").collect::<Vec<_>>()[..] {
            [it] if it.is(SERVICE, "TraCuuThongTinCongDan") => (it, false),
            [it] if it.is(SERVICE, "XacThucThongTinCongDan") => (it, true),
            _ => {
                let cause = format!(
                    "the Body must hold one TraCuuThongTinCongDan or XacThucThongTinCongDan in {SERVICE}"
                );
                return Err(Fault::new("Client", cause));
            }
        };
        let invalid = |fault| ErrorDetail::invalid_fields(&[fault]);
        let fields = fields_of(operation).map_err(invalid)?;
        let id = fields
            .get("MaYeuCau")
            .copied()
            .unwrap_or_default()
            .to_owned();
        // The access record lists what the query returns, so ask only for what the response holds.
        let shown = SharedField::ALL.iter().filter(|it| match it {
            SharedField::LifeStatus => true,
            SharedField::TemporaryResidence | SharedField::BirthPlace | SharedField::DeathDate => {
                false
            }
            _ => !is_verification,
        });
        Ok(Self {
            query: v1::QueryPersonRequest {
                fields: shown.map(|it| it.label().into()).collect(),
                only_fields: true,
                ..query_of(&fields, is_verification).map_err(invalid)?
            },
            id,
            is_verification,
        })
    }

    /// The response envelope. `answer` is `None` if nobody matches.
    #[must_use]
    pub fn respond(&self, answer: Option<&v1::QueryPersonResponse>) -> String {
        // The body cannot mark a doubt, so a doubted value is neither released nor confirmed.
        let answer = answer
            .cloned()
            .map(v1::QueryPersonResponse::without_doubted);
        let identifies = |field: &String| ["pin", "name", "birth_date"].contains(&field.as_str());
        let found = answer
            .as_ref()
            .filter(|it| it.mismatched.is_empty() && !it.under_review.iter().any(identifies));
        let current = found.map(|it| &it.current_pin).filter(|it| !it.is_empty());
        let body = if self.is_verification {
            format!(
                r#"<KetQuaXacThuc xmlns="{SERVICE}"><TonTai>{}</TonTai></KetQuaXacThuc>"#,
                found.is_some()
            )
        } else {
            let citizen = found
                .and_then(|it| it.data.as_ref())
                .map(|it| Layout::Platform.citizen(current.unwrap_or(&self.query.pin), it));
            let count = u8::from(citizen.is_some());
            format!(
                r#"<CongdanCollection xmlns="{NAMESPACE}" SoCongDan="{count}">{}</CongdanCollection>"#,
                citizen.unwrap_or_default()
            )
        };
        let mut context = leaf("MaYeuCau", &self.id);
        if let Some(as_of) = found.and_then(|it| it.as_of.as_ref()) {
            context += &leaf("Node", &as_of.node);
            context.extend(
                as_of
                    .staleness_ms
                    .map(|it| leaf("StalenessMs", &it.to_string())),
            );
        }
        if let Some(found) = found.filter(|it| it.life_status != 0) {
            let status = found
                .life_status()
                .as_str_name()
                .trim_start_matches("LIFE_STATUS_");
            context += &leaf("LifeStatus", &status.to_lowercase());
        }
        if let Some(current) = current.filter(|_| found.is_some_and(|it| it.replaced)) {
            context += &leaf("ReplacedBy", current);
        }
        // A wrong claim is a plain no. Clients of an older WSDL ignore an unknown attribute.
        let is_wrong = |it: &v1::QueryPersonResponse| {
            let mut claims = it.mismatched.iter();
            claims.any(|field| it.agreement(field) == Agreement::Contradicted)
        };
        let doubts = (answer.as_ref())
            .filter(|it| !it.under_review.is_empty() && !is_wrong(it))
            .map(|it| format!(r#" UnderReview="{}""#, it.under_review.join(" ")))
            .unwrap_or_default();
        envelope(
            format!(r#"<Context xmlns="{EXTENSIONS}"{doubts}>{context}</Context>"#),
            body,
        )
    }
}

fn envelope(header: String, body: String) -> String {
    let (header, body) = (group("s:Header", &[header]), group("s:Body", &[body]));
    format!(r#"<s:Envelope xmlns:s="{ENVELOPE}">{header}{body}</s:Envelope>"#)
}

fn fields_of(operation: &Element) -> Result<BTreeMap<&'static str, &str>, ElementFault> {
    let mut fields = BTreeMap::new();
    for (path, text) in operation.values() {
        let name = match path.split_once('/') {
            Some((name @ "NgayThangNamSinh", "NgayThangNam" | "Nam")) => name,
            _ => &path,
        };
        let Some((name, max)) = FIELDS.into_iter().find(|(known, _)| *known == name) else {
            return Err(ElementFault::new(
                name,
                format!("is not a request element in {SERVICE}"),
            ));
        };
        if text.chars().count() > max {
            return Err(ElementFault::new(
                name,
                format!("must have at most {max} characters"),
            ));
        }
        if fields.insert(name, text).is_some() {
            return Err(ElementFault::new(name, "has more than one value"));
        }
    }
    Ok(fields)
}

fn query_of(
    fields: &BTreeMap<&str, &str>,
    is_verification: bool,
) -> Result<v1::QueryPersonRequest, ElementFault> {
    let required = |name: &str| {
        fields
            .get(name)
            .copied()
            .ok_or_else(|| ElementFault::new(name, "is required"))
    };
    let pin = required("SoDinhDanh")?;
    Pin::parse(pin).map_err(|fault| fault.at("SoDinhDanh"))?;
    let cmnd = fields.get("SoCMND").copied();
    cmnd.map(Cmnd::parse)
        .transpose()
        .map_err(|fault| fault.at("SoCMND"))?;
    let name = PersonName::parse(required("HoVaTen")?).map_err(|_| {
        ElementFault::new(
            "HoVaTen",
            "must be a name of at most 100 characters, without digits",
        )
    })?;
    let born = date_of(required("NgayThangNamSinh")?).ok_or_else(|| {
        ElementFault::new(
            "NgayThangNamSinh",
            "must be a date: yyyy-mm-dd, yyyymmdd or yyyy",
        )
    })?;
    let life_status = match fields.get("LifeStatus").copied() {
        None => v1::LifeStatus::Unspecified,
        Some("alive") => v1::LifeStatus::Alive,
        Some("deceased") => v1::LifeStatus::Deceased,
        Some("missing") => v1::LifeStatus::Missing,
        Some(_) => {
            let rule = "must be alive, deceased or missing";
            return Err(ElementFault::new("LifeStatus", rule));
        }
    };
    let name = v1::PersonName {
        family: name.family().into(),
        middle: name.middle().into(),
        given: name.given().into(),
    };
    // A name or date that is more precise than the record finds the person, but is not confirmed.
    let claimed = v1::PersonData {
        name: is_verification.then(|| name.clone()),
        birth_date: is_verification.then_some(born),
        cmnd: cmnd.unwrap_or_default().into(),
        ..Default::default()
    };
    Ok(v1::QueryPersonRequest {
        claimed_life_status: life_status.into(),
        purpose: required("MaDVC")?.into(),
        pin: pin.into(),
        name: Some(name),
        birth_date: Some(born),
        claimed: Some(Box::new(claimed)),
        ..Default::default()
    })
}

fn date_of(text: &str) -> Option<v1::Date> {
    let digits = match text.replace(|it: char| it.is_ascii_digit(), "0").as_str() {
        "0000" => format!("{text}0000"),
        "00000000" | "0000-00-00" => text.replace('-', ""),
        _ => return None,
    };
    let number: u32 = digits.parse().ok()?;
    let (year, month, day) = (number / 10_000, number / 100 % 100, number % 100);
    BirthDate::from_parts(year, month, day)
        .is_ok()
        .then_some(v1::Date { year, month, day })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(from: &str, to: &str) -> Result<Request, Fault> {
        let body = format!(
            "<TraCuuThongTinCongDan xmlns='{SERVICE}'><MaDVC>tax</MaDVC><SoCMND/>\
             <SoDinhDanh>040187000001</SoDinhDanh><HoVaTen>Lô An</HoVaTen>\
             <NgayThangNamSinh>19870405</NgayThangNamSinh></TraCuuThongTinCongDan>"
        );
        Request::parse(envelope("<h/>".into(), body).replace(from, to).as_bytes())
    }

    #[test]
    fn birth_dates_are_read_in_each_notation() {
        for (text, month, day) in [
            ("19870405", 4, 5),
            ("<NgayThangNam>1987-04-05</NgayThangNam>", 4, 5),
            ("<Nam>1987</Nam>", 0, 0),
        ] {
            let born = parse("19870405", text).unwrap().query.birth_date;
            assert!(
                born == Some(v1::Date {
                    year: 1987,
                    month,
                    day
                }),
                "{text}"
            );
        }
    }

    #[test]
    fn a_fault_names_the_element_and_not_its_value() {
        for (from, to, expected) in [
            ("19870405", "05/04/1987", "NgayThangNamSinh: must be a date"),
            ("0405<", "0231<", "NgayThangNamSinh: must be a date"),
            ("040187000001", "1987", "SoDinhDanh: "),
            ("tax", "", "MaDVC: is required"),
            (
                "<SoCMND/>",
                "<HoVaTen>1987</HoVaTen>",
                "HoVaTen: has more than one",
            ),
            ("<SoCMND/>", "<GioiTinh>1</GioiTinh>", "GioiTinh: is not"),
            ("TraCuu", "Xoa", "must hold one"),
            ("<h/>", "<h s:mustUnderstand='1'/>", "s:MustUnderstand"),
            (ENVELOPE, "urn:other", "s:VersionMismatch"),
        ] {
            let fault = parse(from, to).err().unwrap().to_xml();
            assert!(
                fault.contains(expected) && !fault.contains("1987"),
                "{fault}"
            );
        }
    }
}
