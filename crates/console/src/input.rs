//! Submitted form values, and their conversion to and from protocol types.

use std::collections::BTreeMap;
use std::str::FromStr;

use axum::body::Bytes;
use axum::extract::{FromRequest, Multipart, Request};
use axum::http::Method;
use banyan_import::values;
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, ErrorDetail};

use crate::{Failure, ui};

pub(crate) const FORM_BYTES_MAX: usize = 256 << 10;
const PARTS_MAX: usize = 200;
/// The value of a province picker for a place outside Viet Nam.
pub(crate) const ABROAD: &str = "abroad";

/// The query and, for a POST, the body. It holds personal data, so it has no `Debug`.
#[derive(Clone, Default)]
pub(crate) struct Input {
    values: BTreeMap<String, String>,
    pub(crate) posted: bool,
}

impl<S: Sync> FromRequest<S> for Input {
    type Rejection = Failure;

    async fn from_request(request: Request, _: &S) -> Result<Self, Failure> {
        let mut input = Self {
            posted: request.method() == Method::POST,
            ..Self::default()
        };
        input.decode(request.uri().query().unwrap_or_default().as_bytes());
        if input.posted {
            input.decode(
                &axum::body::to_bytes(request.into_body(), FORM_BYTES_MAX)
                    .await
                    .map_err(unreadable)?,
            );
        }
        Ok(input)
    }
}

impl Input {
    /// Reads URL-encoded values.
    pub(crate) fn parse(encoded: impl AsRef<[u8]>) -> Self {
        let mut input = Self::default();
        input.decode(encoded.as_ref());
        input
    }

    /// Reads the text fields and the files of an upload. A file field's value is its file name.
    pub(crate) async fn multipart(
        mut parts: Multipart,
    ) -> Result<(Self, BTreeMap<String, Bytes>), Failure> {
        let mut input = Self {
            posted: true,
            ..Self::default()
        };
        let mut files = BTreeMap::new();
        for _ in 0..PARTS_MAX {
            let Some(part) = parts.next_field().await.map_err(unreadable)? else {
                return Ok((input, files));
            };
            let name = part.name().unwrap_or_default().to_owned();
            let file_name = part.file_name().map(str::to_owned);
            let bytes = part.bytes().await.map_err(unreadable)?;
            match file_name {
                Some(file_name) if file_name.is_empty() => {}
                Some(file_name) => {
                    input.set(&name, file_name);
                    files.insert(name, bytes);
                }
                None if bytes.len() > FORM_BYTES_MAX => break,
                None => input.set_collapsed(&name, &String::from_utf8_lossy(&bytes)),
            }
        }
        Err(unreadable(()))
    }

    /// Controls named `name[]` make one value, separated by commas.
    fn decode(&mut self, bytes: &[u8]) {
        for (name, value) in form_urlencoded::parse(bytes) {
            let Some(name) = name.strip_suffix("[]") else {
                self.set_collapsed(&name, &value);
                continue;
            };
            let list = self.values.entry(name.to_owned()).or_default();
            if !list.is_empty() && !value.is_empty() {
                list.push_str(", ");
            }
            list.push_str(&value);
        }
    }

    /// Collapses white space, since the registry stores no line breaks.
    fn set_collapsed(&mut self, name: &str, value: &str) {
        self.set(name, ui::join(" ", value.split_whitespace()));
    }

    pub(crate) fn get(&self, name: &str) -> &str {
        self.values.get(name).map_or("", String::as_str)
    }

    /// Returns the value of `name.part`.
    pub(crate) fn part(&self, name: &str, part: &str) -> &str {
        self.get(&format!("{name}.{part}"))
    }

    pub(crate) fn set(&mut self, name: &str, value: impl Into<String>) {
        self.values.insert(name.to_owned(), value.into());
    }

    /// Removes `name` and its parts.
    pub(crate) fn clear(&mut self, name: &str) {
        self.values.retain(|path, _| !is_under(path, name));
    }

    /// Sets a value when the form is first shown, unless it has one.
    pub(crate) fn suggest(&mut self, name: &str, value: impl ToString) {
        if self.is_new() && self.get(name).is_empty() {
            self.set(name, value.to_string());
        }
    }

    /// The non-empty values of `name` and of its parts.
    pub(crate) fn under<'a>(
        &'a self,
        name: &'a str,
    ) -> impl Iterator<Item = (&'a String, &'a String)> {
        self.values
            .iter()
            .filter(move |(path, value)| is_under(path, name) && !value.is_empty())
    }

    pub(crate) fn all(&self) -> &BTreeMap<String, String> {
        &self.values
    }

    /// Whether the form is shown for the first time. A link can never submit one.
    pub(crate) fn is_new(&self) -> bool {
        !self.posted || self.get("step").is_empty()
    }

    pub(crate) fn number<T: FromStr + Default>(&self, name: &str) -> T {
        self.get(name).parse().unwrap_or_default()
    }

    pub(crate) fn checked(&self, name: &str) -> bool {
        !self.get(name).is_empty()
    }

    /// The values of the ticked boxes of [`crate::form::Field::checks`].
    pub(crate) fn ticked(&self, name: &str) -> Vec<String> {
        let paths = self.under(name).map(|(path, _)| &path[name.len()..]);
        paths
            .filter_map(|rest| Some(rest.strip_prefix('.')?.to_owned()))
            .collect()
    }

    /// A number without its spaces, or the PIN on a scanned card.
    pub(crate) fn digits(&self, name: &str) -> String {
        let text = self.get(name);
        crate::cards::scan::pin(text).unwrap_or_else(|| values::compact(text))
    }

    /// The code of the lowest unit in a place picker.
    pub(crate) fn unit(&self, name: &str) -> String {
        let place = self.place(name).unwrap_or_default();
        let mut codes = [place.ward, place.district, place.province].into_iter();
        codes.find(|code| !code.is_empty()).unwrap_or_default()
    }

    pub(crate) fn date(&self, name: &str) -> Option<v1::Date> {
        values::date(self.get(name)).ok()
    }

    pub(crate) fn name(&self, name: &str) -> Option<v1::PersonName> {
        values::split_name(self.get(name))
    }

    /// Reads a place picker. Its `ward` part is `district.ward`, either of which may be empty.
    pub(crate) fn place(&self, name: &str) -> Option<v1::Place> {
        let mut place = v1::Place {
            detail: self.part(name, "detail").to_owned(),
            ..Default::default()
        };
        match self.part(name, "province") {
            ABROAD => place.country = values::country(self.part(name, "country")),
            province => {
                let (district, ward) = self.part(name, "ward").split_once('.').unwrap_or_default();
                (place.province, place.district, place.ward) =
                    (province.into(), district.into(), ward.into());
            }
        }
        (place != v1::Place::default()).then_some(place)
    }

    pub(crate) fn set_place(&mut self, name: &str, place: Option<&v1::Place>) {
        let Some(place) = place else { return };
        let mut set = |part: &str, value: &str| self.set(&format!("{name}.{part}"), value);
        set("detail", &place.detail);
        if matches!(place.country.as_str(), "" | "VN") {
            set("province", &place.province);
        } else {
            set("province", ABROAD);
            set("country", &place.country);
        }
        if !place.district.is_empty() || !place.ward.is_empty() {
            set("ward", &format!("{}.{}", place.district, place.ward));
        }
    }

    /// Builds a command from the fields of [`crate::form::source_fields`].
    pub(crate) fn command(&self, kind: v1::command::Kind) -> v1::Command {
        v1::Command {
            office: self.get("office").to_owned(),
            legal_basis: self.number("legal_basis"),
            document: Some(v1::SourceDocument {
                kind: self.number("document.kind"),
                number: self.get("document.number").to_owned(),
                issued: self.date("document.issued"),
            }),
            kind: Some(kind),
        }
    }
}

/// Whether a dotted path is `name` or one of its parts.
pub(crate) fn is_under(path: &str, name: &str) -> bool {
    path.strip_prefix(name)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
}

fn unreadable<E>(_: E) -> Failure {
    ErrorDetail::new(Code::MessageTooLarge, "the form is incomplete or too large").into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_kind_of_place_survives_the_picker() {
        for codes in [
            ["40", "412", "16666", ""],
            ["40", "", "16666", ""],
            ["40", "412", "", ""],
            ["", "", "", ""],
            ["", "", "", "LA"],
        ] {
            let [province, district, ward, country] = codes.map(str::to_owned);
            let place = v1::Place {
                province,
                district,
                ward,
                country,
                detail: "Số 1".into(),
            };
            let mut input = Input::default();
            input.set_place("home", Some(&place));
            assert_eq!(input.place("home"), Some(place), "{codes:?}");
            assert_eq!(input.under("hom").count(), 0);
        }
    }

    #[test]
    fn lists_and_boxes_are_collected() {
        let input = Input::parse("a[]=&a[]=VN&a[]=LA&a[]=&b.x=on&b.y=&bb.z=on");
        assert_eq!(input.get("a"), "VN, LA");
        assert_eq!(input.ticked("b"), ["x"]);
    }

    #[test]
    fn a_query_is_decoded_but_does_not_submit_a_form() {
        let mut input = Input::default();
        input.decode(b"step=confirm&reason=+a%0D%0Ab+&day=03%2F04%2F2020");
        assert!(input.is_new());
        assert_eq!(input.get("reason"), "a b");
        assert_eq!(input.date("day").map(|date| date.month), Some(4));
    }
}
