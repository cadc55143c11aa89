//! Translates a JSON request to protobuf in one pass, stopping at the first error or limit.
//!
//! Only known fields are entered, so the messages themselves bound the depth. Errors are worded
//! here because serde's would quote the value, which may be personal data.

use std::fmt::{self, Write as _};

use banyan_domain::values::{Fault, FaultReason, reasons};
use banyan_service::{MESSAGE_BYTES_MAX, UPLOAD_BYTES_MAX};
use banyan_wire::bounded::{ELEMENTS_MAX, PARTS_MAX};
use banyan_wire::compiled::{Compiled, Reader};
use banyan_wire::errors::Code;
use banyan_wire::relation::other_words;
use banyan_wire::text;
use banyan_wire::v1::{
    ChangeCustomersRequest, ErrorDetail, PutApplicationScanRequest, PutAttachmentRequest,
    PutCardImagesRequest,
};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use prost::encoding::{bytes, uint64};
use prost::{DecodeError, Message as _, Name as _};
use serde::de::{DeserializeSeed, Deserializer, Error, MapAccess, SeqAccess, Visitor};

use crate::messages::{Field, Kind, MESSAGES};

/// No word, code or number is longer, so longer text is not normalised.
const TYPED_BYTES_MAX: usize = 128;

pub(crate) fn parse<M: Compiled>(json: &[u8]) -> Result<M, ErrorDetail> {
    M::decoded(Reader::copying(&translate(M::NAME, json)?)).map_err(undecodable)
}

fn undecodable(_: DecodeError) -> ErrorDetail {
    ErrorDetail::new(Code::NodeFault, "the translated request does not decode")
}

/// Encodes the JSON form of the `banyan.v1` message with this name.
///
/// # Errors
/// The JSON is invalid or too large.
///
/// # Panics
/// There is no such message.
// Not generic, so that it is compiled once for all messages.
pub fn translate(message: &str, json: &[u8]) -> Result<Vec<u8>, ErrorDetail> {
    let (mut state, mut encoded) = (State::default(), Vec::new());
    state.has_rows = message == ChangeCustomersRequest::NAME;
    let mut reader = serde_json::Deserializer::from_slice(json);
    let kind = &Kind::Object(message.to_owned());
    let root = Value {
        state: &mut state,
        out: &mut encoded,
        kind,
        number: 0,
        is_list: false,
    };
    if let Err(error) = root.deserialize(&mut reader).and_then(|()| reader.end()) {
        return Err(state.fault.filter(|_| error.is_data()).unwrap_or_else(|| {
            let text = format!(
                "invalid JSON at line {}, column {}",
                error.line(),
                error.column()
            );
            ErrorDetail::new(Code::InvalidFields, text)
        }));
    }
    let uploads = [
        PutCardImagesRequest::NAME,
        PutAttachmentRequest::NAME,
        PutApplicationScanRequest::NAME,
    ];
    let bytes_max = if uploads.contains(&message) {
        UPLOAD_BYTES_MAX
    } else {
        MESSAGE_BYTES_MAX
    };
    if encoded.len() > bytes_max {
        return Err(ErrorDetail::new(
            Code::MessageTooLarge,
            format!("the decoded request exceeds {bytes_max} bytes"),
        ));
    }
    Ok(encoded)
}

#[derive(Default)]
struct State {
    path: String,
    parts: u32,
    fault: Option<ErrorDetail>,
    /// The service answers row by row, so a bad date is passed on as an empty one.
    has_rows: bool,
    /// The words of the relation just read, if it is one like "con dâu".
    relation_words: Option<String>,
}

impl State {
    /// The name of the field that is being read.
    fn field(&self) -> &str {
        let last = self.path.rsplit('.').next().unwrap_or_default();
        last.split('[').next().unwrap_or_default()
    }

    /// Records the first, and so the innermost, error.
    fn refuse<E: Error>(&mut self, rule: impl Into<FaultReason>) -> E {
        let path = self.path.strip_prefix('.').unwrap_or("body");
        self.fault
            .get_or_insert_with(|| ErrorDetail::invalid_fields(&[Fault::new(path, rule)]));
        E::custom("")
    }

    fn count_part<E: Error>(&mut self) -> Result<(), E> {
        self.parts += 1;
        if self.parts > PARTS_MAX {
            return Err(self.refuse(format!(
                "exceeds the limit of {PARTS_MAX} objects and elements"
            )));
        }
        Ok(())
    }
}

/// Reads one JSON value and appends it to `out` as field `number`. Zero is the request itself.
struct Value<'a> {
    state: &'a mut State,
    out: &'a mut Vec<u8>,
    kind: &'a Kind,
    number: u32,
    is_list: bool,
}

impl Value<'_> {
    fn single(&self) -> Option<&Kind> {
        (!self.is_list).then_some(self.kind)
    }

    fn rule(&self) -> FaultReason {
        match self.single() {
            None => "must be an array".into(),
            Some(Kind::Bool) => "must be true or false".into(),
            Some(Kind::Number(max)) => format!("must be an integer from 0 to {max}").into(),
            Some(Kind::Text | Kind::Country | Kind::Ignored) => "must be a string".into(),
            Some(Kind::Base64) => "must be base64url".into(),
            Some(Kind::Uuid) => "must be a UUID".into(),
            Some(Kind::Date) => "must be a valid date as yyyy-mm-dd, or a year".into(),
            Some(Kind::Object(_)) => "must be an object".into(),
            Some(Kind::Word(words)) => {
                let words: Vec<&str> = words.iter().map(|(word, _)| &**word).collect();
                reasons::ONE_OF.with(&[&words.join(", ")])
            }
        }
    }

    fn put_number<E: Error>(&mut self, number: Option<u64>) -> Result<(), E> {
        uint64::encode(self.number, &number.ok_or_else(|| E::custom(""))?, self.out);
        Ok(())
    }
}

impl<'de> DeserializeSeed<'de> for Value<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(mut self, reader: D) -> Result<(), D::Error> {
        reader.deserialize_any(&mut self).inspect_err(|_| {
            self.state.refuse::<D::Error>(self.rule());
        })
    }
}

/// A member's value. `null` stands for an absent member, and reads as false.
struct Nullable<'a>(Value<'a>);

impl<'de> DeserializeSeed<'de> for Nullable<'_> {
    type Value = bool;

    fn deserialize<D: Deserializer<'de>>(self, reader: D) -> Result<bool, D::Error> {
        reader.deserialize_option(self)
    }
}

impl<'de> Visitor<'de> for Nullable<'_> {
    type Value = bool;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0.rule())
    }

    fn visit_none<E: Error>(self) -> Result<bool, E> {
        Ok(false)
    }

    fn visit_some<D: Deserializer<'de>>(self, reader: D) -> Result<bool, D::Error> {
        self.0.deserialize(reader).map(|()| true)
    }
}

impl<'de> Visitor<'de> for &mut Value<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.rule())
    }

    fn visit_bool<E: Error>(self, value: bool) -> Result<(), E> {
        self.put_number(matches!(self.single(), Some(Kind::Bool)).then_some(value.into()))
    }

    fn visit_u64<E: Error>(self, value: u64) -> Result<(), E> {
        self.put_number(
            matches!(self.single(), Some(Kind::Number(max)) if value <= *max).then_some(value),
        )
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<(), E> {
        let is_short = text.len() <= TYPED_BYTES_MAX;
        let content = match self.single() {
            Some(Kind::Word(words)) => {
                let words: Vec<_> = words.iter().map(|(word, code)| (&**word, *code)).collect();
                let code = is_short.then(|| text::word(text, &words).ok()).flatten();
                if code.is_some() && self.state.field() == "relation" {
                    self.state.relation_words = other_words(text).map(str::to_owned);
                }
                return self.put_number(code.map(|code| code.unsigned_abs().into()));
            }
            Some(Kind::Ignored) => return Ok(()),
            Some(Kind::Country) if is_short && text::country(text) == "VN" => return Ok(()),
            // The service refuses a value that does not parse, along with any other faults.
            Some(Kind::Text | Kind::Country) if is_short => {
                let value = text::normalise(self.state.field(), text);
                Some(value.map_or_else(|_| text.into(), String::into_bytes))
            }
            Some(Kind::Text | Kind::Country) => Some(text.into()),
            Some(Kind::Base64) => URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')).ok(),
            Some(Kind::Uuid) => uuid::Uuid::parse_str(text)
                .ok()
                .map(|id| id.as_bytes().into()),
            Some(Kind::Date) => text::iso_date(text)
                .map(|date| date.encode_to_vec())
                .or(self.state.has_rows.then(Vec::new)),
            _ => None,
        };
        bytes::encode(
            self.number,
            &content.ok_or_else(|| E::custom(""))?,
            self.out,
        );
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<(), A::Error> {
        if !self.is_list {
            return Err(A::Error::custom(""));
        }
        let length = self.state.path.len();
        for at in 0..=ELEMENTS_MAX {
            let _ = write!(self.state.path, "[{at}]");
            let item = Value {
                state: self.state,
                out: self.out,
                kind: self.kind,
                number: self.number,
                is_list: false,
            };
            let read = items.next_element_seed(item)?;
            self.state.path.truncate(length);
            if read.is_none() {
                return Ok(());
            }
            if !matches!(self.kind, Kind::Object(_)) {
                self.state.count_part()?;
            }
        }
        Err(self
            .state
            .refuse(format!("must have at most {ELEMENTS_MAX} elements")))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<(), A::Error> {
        let (Kind::Object(name), false) = (self.kind, self.is_list) else {
            return Err(A::Error::custom(""));
        };
        let (fields, length) = (&MESSAGES[name], self.state.path.len());
        self.state.count_part()?;
        let (mut encoded, mut seen) = (Vec::new(), Vec::<&Field>::new());
        let mut relation_words = None;
        while let Some(key) = members.next_key::<String>()? {
            let Some(field) = fields.iter().find(|field| field.name == key) else {
                let known: Vec<&str> = fields.iter().map(|field| &*field.name).collect();
                return Err(self.state.refuse(format!(
                    "{} is unknown; the fields are {}",
                    text::member_name(&key).unwrap_or_else(|| format!("member {}", seen.len() + 1)),
                    known.join(", ")
                )));
            };
            let _ = write!(self.state.path, ".{key}");
            let start = encoded.len();
            let is_given = members.next_value_seed(Nullable(Value {
                state: self.state,
                out: &mut encoded,
                kind: &field.kind,
                number: field.number,
                is_list: field.is_list,
            }))?;
            if !is_given {
                self.state.path.truncate(length);
                continue;
            }
            if let Some(other) = seen
                .iter()
                .find(|it| it.name == key || it.oneof.is_some() && it.oneof == field.oneof)
            {
                return Err(self
                    .state
                    .refuse(format!("conflicts with an earlier `{}`", other.name)));
            }
            seen.push(field);
            relation_words = relation_words.or(self.state.relation_words.take());
            if let Some(outer) = field.inside {
                // Protobuf merges the occurrences of a message field.
                bytes::encode(outer, &encoded.split_off(start), &mut encoded);
            }
            self.state.path.truncate(length);
        }
        let is_text = |field: &&Field| field.name == "relation_text";
        if let Some((field, words)) = fields.iter().find(is_text).zip(relation_words)
            && !seen.iter().any(is_text)
        {
            bytes::encode(field.number, &words.into_bytes(), &mut encoded);
        }
        if self.state.path.contains(".register_birth") {
            for field in fields
                .iter()
                .filter(|it| seen.iter().all(|seen| seen.name != it.name))
            {
                if let Some(default) = text::birth_default(&field.name) {
                    bytes::encode(field.number, &Vec::from(default), &mut encoded);
                }
            }
        }
        // The service would take a missing level for one that only a later release knows.
        if name == "Consistency" && seen.iter().all(|field| field.oneof.is_none()) {
            return Err(self
                .state
                .refuse("must have one of local, session, linearizable"));
        }
        match self.number {
            0 => *self.out = encoded,
            number => bytes::encode(number, &encoded, self.out),
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use banyan_wire::json::Person;
    use banyan_wire::json::applications::Application;
    use banyan_wire::v1;
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    const DATA: &str = r#"{"name": {"family": "Vi", "middle": "", "given": "Secret", "full": "Vi Secret"},
        "birth_date": "1950", "sex": "female", "blood_group": "AB", "nationalities": ["VN", "LA"],
        "temporary_residence": {"place": {"ward": "16681", "country": "VN"}, "from": "2024-02-29"},
        "mobile": "0900000001", "email": "na@example.org"}"#;

    #[test]
    fn a_relation_is_typed_as_in_lists() {
        for (json, words) in [
            (r#"{"relation": "Con dâu"}"#, "Con dâu"),
            (r#"{"relation_text": "dâu", "relation": "Con dâu"}"#, "dâu"),
        ] {
            let read: v1::JoinHousehold = parse(json.as_bytes()).unwrap();
            assert_eq!(
                (read.relation(), &*read.relation_text),
                (v1::Relation::Other, words)
            );
        }
    }

    #[test]
    fn a_record_is_read_in_the_shape_that_responses_have() {
        let data = Some(parse(DATA.as_bytes()).unwrap());
        let person = Person::of(&v1::PersonVersion {
            data,
            ..Default::default()
        });
        assert_eq!(
            serde_json::json!(person)["data"],
            DATA.parse::<serde_json::Value>().unwrap()
        );
    }

    #[test]
    fn a_filing_is_read_in_the_shape_that_responses_have() {
        let read = |filing: &str| {
            let request = format!(r#"{{"filing": {filing}}}"#);
            parse::<v1::FileApplicationRequest>(request.as_bytes())
                .unwrap()
                .filing
        };
        let place = r#""place": {"ward": "16681", "detail": "Xóm 3"}"#;
        let (pin, other) = (r#""pin": "040190012345""#, r#""other_pin": "001085004321""#);
        let (date, until) = (r#""date": "2026-03-02""#, r#""until": "2026-04-02""#);
        let host = format!(r#""host": {{"name": "Vi An", {pin}}}"#);
        let relation = r#""relation": "other", "relation_text": "dâu""#;
        let household = format!(
            r#"{place}, {date}, "members": [{{{pin}, {relation}}}], "consented": true, "number": "7""#
        );
        let parent = format!(r#"{{"name": {{"given": "An"}}, {pin}, "nationality": "VN"}}"#);
        let birth = format!(
            r#""name": {{"given": "Na"}}, "birth_date": "2026-03-02", "sex": "female",
            "birth_registration_{}, "native_{}, "birth_{}, "ethnicity": "01", "nationalities": ["LA"],
            "father": {parent}, "mother": {parent}, "legal_representative": {parent}"#,
            &place[1..],
            &place[1..],
            &place[1..]
        );
        let passport = r#"{"passport": {"number": "X1", "country": "LA", "name": "NOY"}}"#;
        for (kind, members) in [
            ("register_birth", birth),
            (
                "record_death",
                format!(r#"{pin}, "death": {{"kind": "deceased", {date}, {place}}}"#),
            ),
            (
                "register_marriage",
                format!("{pin}, {other}, {date}, {place}"),
            ),
            ("register_household", format!("{pin}, {household}")),
            (
                "join_household",
                format!(r#"{pin}, {other}, {relation}, {date}, "consented": true"#),
            ),
            (
                "register_stay",
                format!(r#"{pin}, {place}, "from": "2026-03-02", {until}, {host}"#),
            ),
            (
                "end_stay",
                format!(
                    r#"{pin}, "others": ["001085004321"], "from": "2026-03-02", "last_day": "2026-03-03""#
                ),
            ),
            (
                "notify_stay",
                format!(
                    r#"{place}, "arrived_ms": 5, {until}, "reason": "Thăm", "guests": [{{{pin}}}, {passport}], {host}"#
                ),
            ),
            (
                "request_move",
                format!("{household}, {other}, {until}, {host}"),
            ),
        ] {
            let json = format!(
                r#"{{"procedure": "move", "command": {{"{kind}": {{{members}}}}},
                "household": {{{other}, {relation}}}, {place}}}"#
            );
            let application = v1::Application {
                filing: read(&json),
                ..Default::default()
            };
            let shown = serde_json::json!(Application::of(&application))["filing"].to_string();
            assert!(read(&shown) == application.filing, "{shown}");
        }
    }

    #[test]
    fn errors_name_the_place_and_the_cause() {
        let long = format!(r#"{{"submissions": [{}{{}}]}}"#, "{},".repeat(1_000));
        let deep = format!(r#"{{"submissions": {}"#, "[".repeat(100_000));
        let command = |text| format!(r#"{{"submissions": [{{"command": {text}}}]}}"#);
        for (json, expected) in [
            ("[]".to_owned(), "body: must be an object"),
            ("{} x".to_owned(), "line 1, column 4"),
            (long, "submissions: must have at most 1000"),
            (deep, "submissions[0]: must be an object"),
            (
                command(r#"{"office": 7}"#),
                "[0].command.office: must be a string",
            ),
            (
                command(r#"{"office": "A", "ofice": 1}"#),
                "command: `ofice` is unknown",
            ),
            (
                command(r#"{"office": "A", "040190012345": 1}"#),
                "command: member 2 is unknown",
            ),
            (
                command(r#"{"office": "A", "office": "B"}"#),
                "earlier `office`",
            ),
            (command(r#"{"card": {}, "end_stay": {}}"#), "earlier `card`"),
            (
                command(r#"{"card": {"lease_seconds": 4294967296}}"#),
                "to 4294967295",
            ),
            (
                command(r#"{"document": {"issued": "2023-02-29"}}"#),
                "issued: must be a valid date",
            ),
        ] {
            let error = parse::<v1::SubmitBatchRequest>(json.as_bytes()).unwrap_err();
            let text = error.faults.first().map_or(error.message.clone(), |it| {
                format!("{}: {}", it.field, it.message)
            });
            assert!(text.contains(expected), "{text}");
        }
    }

    #[test]
    fn a_consistency_without_a_level_is_a_client_error() {
        let error = parse::<v1::GetPersonRequest>(br#"{"consistency": {"forward": true}}"#);
        assert_eq!(error.unwrap_err().faults[0].field, "consistency");
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..Default::default() })]
        #[test]
        fn damaged_input_is_a_client_error_that_quotes_nothing(
            at in 0..DATA.len() - 8,
            length in 0..8_usize,
            with in r#"("Secret An"|Secret An|null|-1|[\[\]{}:,"]){0,3}"#,
        ) {
            let json = [&DATA[..at], &with, &DATA[at + length..]].concat();
            if let Err(error) = parse::<v1::PersonData>(json.as_bytes()) {
                let text = format!("{error:?}");
                prop_assert!(error.code == "BNY-0101" && !text.contains("Secret"), "{}", text);
            }
        }
    }
}
