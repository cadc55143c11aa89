//! The JSON form of responses, shared by all front ends. The shapes only ever grow.
#![expect(
    missing_docs,
    reason = "comments appear in the schemas, so obvious fields have none"
)]

mod accepted;
pub mod access;
pub mod applications;
pub mod attachments;
pub mod biometrics;
pub mod cards;
pub mod consent;
mod data;
pub mod directory;
mod effects;
pub mod feed;
mod guests;
pub mod identification;
pub mod imports;
pub mod moves;
pub mod outbox;
pub mod parent_bars;
pub mod residence;
mod revision;
pub mod statistics;
pub mod units;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use schemars::JsonSchema;
use serde::Serialize;
use time::OffsetDateTime;
use time::macros::format_description;

use crate::v1;
pub use accepted::Accepted;
use data::{Data, Place};
pub use effects::Effects;
use residence::Registered;
use revision::{Amendment, Revision};

/// What a read is based on.
#[derive(Debug, Serialize, JsonSchema)]
pub struct AsOf {
    position: u64,
    term: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    commit_time: Option<String>,
    node_id: u64,
    node: String,
    site: String,
    /// The response reflects every write acknowledged more than this long before it was sent.
    /// Absent if unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    staleness_ms: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    token: Option<String>,
}

impl AsOf {
    pub fn of(as_of: &v1::AsOf) -> Self {
        Self {
            position: as_of.position,
            term: as_of.term,
            commit_time: timestamp(as_of.commit_time_ms),
            node_id: as_of.node_id,
            node: as_of.node.clone(),
            site: as_of.site.clone(),
            staleness_ms: as_of.staleness_ms,
            token: token(&as_of.token),
        }
    }
}

/// One version of a person's record.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Person {
    person_id: u64,
    version: u32,
    /// Left out: the person has none yet.
    #[serde(skip_serializing_if = "String::is_empty")]
    pin: String,
    /// Since when that is so which this version changes. Left out: all along.
    #[serde(skip_serializing_if = "Option::is_none")]
    since: Option<String>,
    /// `alive`, `deceased`, `missing` or `voided`.
    life_status: String,
    /// Omits empty fields and those in `withheld`. A date may be a year alone.
    data: Data,
    /// In a history, the data with the form's own words, if the derived family differs.
    #[serde(skip_serializing_if = "Option::is_none")]
    entered: Option<Data>,
    #[serde(skip_serializing_if = "Option::is_none")]
    death: Option<Death>,
    /// Present once an office or forms have put the person in a household.
    #[serde(skip_serializing_if = "Option::is_none")]
    residence: Option<Registered>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    links: Vec<Link>,
    /// How the last marriage of a divorced or widowed person ended, if known: `death`, `divorce` or
    /// `remarriage`. Not in histories.
    #[serde(skip_serializing_if = "Option::is_none")]
    marriage_ended: Option<String>,
    /// The fields of `data` whose values no source has stated. Only if a look-up asks for them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    inferred: Vec<String>,
    /// Where the person lives, by the stay or absence in force, if that is known and a look-up
    /// asks for `inferred`. For an office, `data.current_residence` is only what is stored.
    #[serde(skip_serializing_if = "Option::is_none")]
    current_address: Option<Place>,
    /// The principal that this person acts as.
    #[serde(skip_serializing_if = "String::is_empty")]
    officer: String,
    findings: Vec<Finding>,
    withheld: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    provenance: Option<Provenance>,
    /// Absent if it is empty or anything is withheld.
    #[serde(skip_serializing_if = "Option::is_none")]
    revision: Option<Revision>,
    /// In a history, what later versions have made of this version's event.
    #[serde(skip_serializing_if = "Option::is_none")]
    amended: Option<Amendment>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct Death {
    kind: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    date: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    place: Option<Place>,
    /// The record version whose provenance names the officer and document.
    #[serde(skip_serializing_if = "Option::is_none")]
    version: Option<u32>,
}

/// One person's half of a marriage, a parentage, an adoption or a guardianship.
#[derive(Debug, Serialize, JsonSchema)]
struct Link {
    /// Duplicates are linked by `may_be_same`, `kept_record` and `closed_record`. Look up a closed
    /// record as `R` plus its `person_id`.
    tie: String,
    person_id: u64,
    #[serde(skip_serializing_if = "String::is_empty")]
    pin: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    since: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    place: Option<Place>,
    /// The record version whose provenance names the officer and document.
    version: u32,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    findings: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    ended: Option<LinkEnd>,
    /// The two records corroborate it, and no office has registered it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    from_forms: bool,
}

#[derive(Debug, Serialize, JsonSchema)]
struct LinkEnd {
    /// `moved`: the link is now in the other record of a merge. `corrected`: it rested on a
    /// corrected form or a voided record. `remarriage`: one spouse married again while the other
    /// was wrongly recorded as dead.
    how: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    date: Option<String>,
    version: u32,
}

/// A thing that was kept as written although it could not be checked.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Finding {
    code: String,
    field: String,
}

#[derive(Debug, Serialize, JsonSchema)]
pub struct Provenance {
    #[serde(skip_serializing_if = "Option::is_none")]
    time: Option<String>,
    /// When a cut-off node took the command in, as that node claims.
    #[serde(skip_serializing_if = "Option::is_none")]
    intake: Option<String>,
    principal: String,
    role: String,
    office: String,
    legal_basis: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    document: Option<Document>,
    command: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    reason: String,
    position: u64,
    /// `certificate` or `token`.
    #[serde(skip_serializing_if = "String::is_empty")]
    authentication: String,
}

#[derive(Debug, Serialize, JsonSchema)]
struct Document {
    kind: String,
    number: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    issued: Option<String>,
}

impl Document {
    fn of(document: &v1::SourceDocument) -> Self {
        Self {
            kind: word(document.kind().as_str_name(), "DOCUMENT_KIND_"),
            number: document.number.clone(),
            issued: document.issued.as_ref().map(date),
        }
    }
}

impl Person {
    pub fn of(person: &v1::PersonVersion) -> Self {
        Self {
            person_id: person.person_id,
            version: person.version,
            pin: person.pin.clone(),
            since: person.since.as_ref().map(date),
            life_status: word(person.life_status().as_str_name(), "LIFE_STATUS_"),
            data: person.data.as_ref().map(Data::of).unwrap_or_default(),
            entered: person.entered.as_deref().map(Data::of),
            death: person
                .death
                .as_ref()
                .map(|death| Death::of(death, person.death_recorded)),
            residence: person.residence.as_ref().map(Registered::of),
            links: person.links.iter().map(Link::of).collect(),
            marriage_ended: crate::cards::given(word(
                person.marriage_ended().as_str_name(),
                "LINK_ENDING_",
            )),
            inferred: person.inferred.clone(),
            current_address: person.known_address().map(Place::of),
            officer: person.officer.clone(),
            findings: findings(&person.findings),
            withheld: person.withheld.clone(),
            provenance: person.provenance.as_ref().map(Provenance::of),
            revision: person.revision.as_deref().map(Revision::of),
            amended: person.amended.map(Amendment::of),
        }
    }
}

/// A person's fields as the `data` of a response.
pub fn data_value(data: &v1::PersonData) -> serde_json::Value {
    serde_json::json!(Data::of(data))
}

/// Findings of a record or of an outcome.
pub fn findings(findings: &[v1::Finding]) -> Vec<Finding> {
    findings
        .iter()
        .map(|finding| Finding {
            code: finding.code.clone(),
            field: finding.field.clone(),
        })
        .collect()
}

impl Death {
    fn of(death: &v1::Death, recorded: u32) -> Self {
        Self {
            kind: word(death.kind().as_str_name(), "DEATH_KIND_"),
            date: death.date.as_ref().map(date),
            place: death.place.as_ref().map(Place::of),
            version: (recorded != 0).then_some(recorded),
        }
    }
}

impl Link {
    fn of(link: &v1::Link) -> Self {
        Self {
            tie: word(link.tie().as_str_name(), "TIE_"),
            person_id: link.person_id,
            pin: link.pin.clone(),
            since: link.since.as_ref().map(date),
            place: link.place.as_ref().map(Place::of),
            version: link.recorded,
            from_forms: link.from_forms,
            findings: link.findings.clone(),
            ended: link.ended.as_ref().map(|end| LinkEnd {
                how: word(end.how().as_str_name(), "LINK_ENDING_"),
                date: end.date.as_ref().map(date),
                version: end.recorded,
            }),
        }
    }
}

impl Provenance {
    pub fn of(provenance: &v1::Provenance) -> Self {
        Self {
            time: timestamp(provenance.time_ms),
            intake: provenance.intake().and_then(|it| timestamp(it.get())),
            principal: provenance.principal.clone(),
            role: provenance.role.clone(),
            office: provenance.office.clone(),
            legal_basis: word(provenance.legal_basis().as_str_name(), "LEGAL_BASIS_"),
            document: provenance.document.as_ref().map(Document::of),
            command: provenance.command.clone(),
            reason: provenance.reason.clone(),
            authentication: provenance.authentication.clone(),
            position: provenance.position,
        }
    }
}

/// A word of the protocol in lower case without its prefix; nothing for "unspecified".
pub fn word(name: &str, prefix: &str) -> String {
    match name.strip_prefix(prefix).unwrap_or(name) {
        "UNSPECIFIED" => String::new(),
        word => word.to_lowercase(),
    }
}

/// A date as `yyyy-mm-dd`, or the year alone.
pub fn date(date: &v1::Date) -> String {
    if date.month == 0 {
        format!("{:04}", date.year)
    } else {
        format!("{:04}-{:02}-{:02}", date.year, date.month, date.day)
    }
}

/// A name as it is written: family, middle, given.
pub fn full_name(name: &v1::PersonName) -> String {
    let parts = [&name.family, &name.middle, &name.given];
    let present: Vec<&str> = parts
        .iter()
        .map(|part| part.as_str())
        .filter(|part| !part.is_empty())
        .collect();
    present.join(" ")
}

/// A replicated time in ISO 8601, UTC, to the millisecond. `None` if it is unset.
pub fn timestamp(milliseconds: i64) -> Option<String> {
    let format =
        format_description!("[year]-[month]-[day]T[hour]:[minute]:[second].[subsecond digits:3]Z");
    let moment = OffsetDateTime::from_unix_timestamp_nanos(i128::from(milliseconds) * 1_000_000);
    moment
        .ok()
        .filter(|_| milliseconds != 0)?
        .format(format)
        .ok()
}

/// How each search result differs from the query; empty for an exact match.
pub fn differences(found: &v1::FindPersonsResponse) -> Vec<Vec<&'static str>> {
    let mut all: Vec<_> = found.matches.iter().map(match_words).collect();
    all.resize(found.persons.len(), Vec::new());
    all
}

fn match_words(how: &v1::NameMatch) -> Vec<&'static str> {
    let all = [
        ("former_name", how.former_name),
        ("other_name", how.other_name),
        ("partial_name", how.partial_name),
        ("given_name", how.given_name),
        ("spelling", how.spelling),
        ("birth_year", how.birth_year),
    ];
    all.into_iter()
        .filter_map(|(word, applies)| applies.then_some(word))
        .collect()
}

/// A session token as text. `None` if the response has no token.
pub fn token(token: &[u8]) -> Option<String> {
    (!token.is_empty()).then(|| URL_SAFE_NO_PAD.encode(token))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_and_dates_read_as_documented() {
        assert_eq!(word(v1::Sex::Female.as_str_name(), "SEX_"), "female");
        assert_eq!(word(v1::Sex::Unspecified.as_str_name(), "SEX_"), "");
        assert_eq!(
            date(&v1::Date {
                year: 1950,
                month: 0,
                day: 0
            }),
            "1950"
        );
        assert_eq!(
            date(&v1::Date {
                year: 1950,
                month: 2,
                day: 3
            }),
            "1950-02-03"
        );
    }

    #[test]
    fn a_person_as_json_keeps_its_shape() {
        let person = v1::PersonVersion {
            person_id: 7,
            version: 1,
            pin: "040187000001".into(),
            life_status: v1::LifeStatus::Alive.into(),
            data: Some(v1::PersonData {
                name: Some(v1::PersonName {
                    family: "Nguyễn".into(),
                    middle: String::new(),
                    given: "An".into(),
                }),
                birth_date: Some(v1::Date {
                    year: 1987,
                    month: 0,
                    day: 0,
                }),
                sex: v1::Sex::Female.into(),
                ..v1::PersonData::default()
            }),
            ..v1::PersonVersion::default()
        };
        let json = serde_json::to_value(Person::of(&person)).unwrap();
        let expected = serde_json::json!({
            "person_id": 7, "version": 1, "pin": "040187000001", "life_status": "alive",
            "data": {
                "name": {"family": "Nguyễn", "middle": "", "given": "An", "full": "Nguyễn An"},
                "birth_date": "1987", "sex": "female",
            },
            "findings": [], "withheld": [],
        });
        assert_eq!(json, expected);
    }
}
