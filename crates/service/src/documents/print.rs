//! Names a document's issuer, and puts the document on paper in both languages.

use std::array::from_fn;

use banyan_card::sheet::{Cell, Sheet, Table};
use banyan_document::words::Language::{self, English, Vietnamese};
use banyan_document::words::lines;
use banyan_document::{Claims, SLIP};
use banyan_domain::sharing::directory::EntryKind;
use banyan_domain::{CalendarDate, Principal, Role, View as _, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::errors::Code;
use banyan_wire::v1::{DocumentFact, ErrorDetail, IssuedDocument};
use bytes::Bytes;

use crate::pipeline::consistency::ReadSnapshot;
use crate::units::places;
use crate::{CallContext, Service};

/// Crockford's base 32, which has no letters that look like digits.
const ALPHABET: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";

/// A document with only its number, office and officer. Nodes share no counter, so the number has
/// the day and 60 random bits.
pub(crate) fn letterhead(
    service: &Service,
    context: &CallContext,
    reading: &ReadSnapshot,
    prefix: &str,
    day: CalendarDate,
) -> Result<IssuedDocument, ErrorDetail> {
    let (actor, random) = (context.actor(), service.salts(1)[0]);
    let mut number = format!("{prefix}-{}", day.to_string().replace('-', ""));
    for at in 0..12 {
        number.extend((at % 4 == 0).then_some('-'));
        number.push(ALPHABET[(random >> (5 * at)) as usize % 32].into());
    }
    let (mut office, mut officer) = ("Cổng thông tin công dân".to_owned(), String::new());
    if !matches!(actor.role, Role::Citizen | Role::Agency) {
        let title = service.directory_title(EntryKind::Organisation, context.organisation());
        let units = reading.units()?.of_day(day);
        office = title.unwrap_or_else(|| places::office(units, actor.role.area()));
        officer = reading.read(|view| officer_name(view, &actor.principal))?;
    }
    Ok(IssuedDocument {
        number,
        office,
        officer,
        ..Default::default()
    })
}

/// The name in an officer's own record, or else the principal.
pub(super) fn officer_name(view: &ReadView, officer: &Principal) -> Result<String, ViewFault> {
    let record = view
        .officer(officer)?
        .map_or(Ok(None), |it| view.version(it))?;
    let record = record.filter(|it| it.officer.as_ref() == Some(officer));
    Ok(record.map_or_else(|| officer.as_str().into(), |it| it.data.name.full()))
}

/// `claims` is `None` for a code of release 0.2.0, which carries no facts.
pub(crate) async fn pdf(
    service: &Service,
    context: &CallContext,
    document: &IssuedDocument,
    claims: Option<&Claims>,
    code: &str,
) -> Result<Bytes, ErrorDetail> {
    let sheet = sheet(document, claims, code);
    let document = document.clone();
    let pdf = service.read_apart(context, move || draw(&sheet, &document));
    pdf.await.map(Bytes::from)
}

pub(super) fn draw(sheet: &Sheet, document: &IssuedDocument) -> Result<Vec<u8>, ErrorDetail> {
    let pdf = if document.specimen {
        sheet.to_specimen_pdf()
    } else {
        sheet.to_pdf()
    };
    pdf.map_err(|error| {
        let (text, located) = match error {
            banyan_card::ProduceError::MissingGlyph { .. } => (
                "a name or address has a character that the document's font lacks".into(),
                unprintable(&document.facts),
            ),
            error => (error.to_string(), None),
        };
        located.unwrap_or_else(|| {
            ErrorDetail::new(Code::ConfirmationRefused, text).because("document.unprintable", &[])
        })
    })
}

/// Names the first fact that cannot be printed. Errors carry no personal data, so a household's
/// member is named by their relation and their row.
fn unprintable(facts: &[DocumentFact]) -> Option<ErrorDetail> {
    let is_member = |fact: &&DocumentFact| fact.name.starts_with("member.");
    let at = facts
        .iter()
        .position(|fact| banyan_card::unprintable_character(&fact.value).is_some())?;
    let (fact, label) = (&facts[at], English.label(&facts[at].name));
    let refusal = |what: String| {
        let text = format!("{what} has a character that the document's font lacks");
        ErrorDetail::new(Code::ConfirmationRefused, text)
    };
    Some(if is_member(&fact) {
        let row = facts[..=at].iter().filter(is_member).count();
        refusal(format!("the name of household member {row} ({label})"))
            .because("document.unprintable_member", &[&fact.name, &row])
    } else {
        refusal(format!("the item \"{label}\"")).because("document.unprintable_item", &[&fact.name])
    })
}

pub(super) fn sheet(document: &IssuedDocument, claims: Option<&Claims>, code: &str) -> Sheet {
    let sentences = |keys: &[&str]| {
        [Vietnamese, English]
            .map(|it| Vec::from_iter(keys.iter().filter_map(|key| it.find(key))).join(" "))
    };
    let cell = |name: &str, value: &str| Cell {
        label: both(|it| it.label(name).into()),
        value: both(|it| it.value(name, value)),
        is_signed: claims.is_some_and(|it| it.facts.contains_key(name)),
    };
    let address = code.split_once('#').map_or("", |it| it.0);
    let (term, ends) = if document.kind == SLIP.name {
        (Cell::default(), "verify.outcome")
    } else {
        (cell("expiry_date", &document.expires), "verify.ends")
    };
    Sheet {
        title: sentences(&[&document.kind]),
        office: document.office.clone(),
        number: document.number.clone(),
        cells: lines(&document.facts)
            .iter()
            .map(|(name, value)| cell(name, value))
            .collect(),
        table: members(document),
        note: sentences(&[&format!("{}.note", document.kind)]),
        issue: vec![
            cell("issued_date", &document.issued),
            term,
            cell("officer", &document.officer),
        ],
        // Nobody signs a document that a citizen has printed.
        signature: (!document.officer.is_empty()).then(|| sentences(&["signature"])),
        instructions: match (claims, address) {
            (None, _) => sentences(&[ends, "verify.legacy"]),
            (_, "") => sentences(&["verify.marked", ends, "verify.office"]),
            _ => sentences(&["verify.marked", ends, "verify.online"]),
        },
        address: address.into(),
        code: code.into(),
    }
}

fn members(document: &IssuedDocument) -> Option<Table> {
    let vietnamese = Vietnamese.members(&document.facts)?;
    let english = English.members(&document.facts)?;
    let rows = vietnamese.rows.iter().zip(&english.rows);
    Some(Table {
        title: pair(vietnamese.title, english.title),
        heads: from_fn(|at| pair(vietnamese.heads[at], english.heads[at])),
        rows: rows
            .map(|(first, second)| from_fn(|at| pair(&first[at], &second[at])))
            .collect(),
    })
}

fn both(text: impl Fn(Language) -> String) -> String {
    pair(&text(Vietnamese), &text(English))
}

fn pair(vietnamese: &str, english: &str) -> String {
    match vietnamese == english {
        true => vietnamese.to_owned(),
        false => format!("{vietnamese} / {english}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unprintable_name_is_located_but_not_quoted() {
        let arguments = |facts: &[(&str, &str)]| {
            let facts = facts.iter().map(|&(name, value)| DocumentFact {
                name: name.into(),
                value: value.into(),
            });
            let detail = unprintable(&Vec::from_iter(facts)).unwrap();
            assert!(!detail.message.contains("Chu"));
            detail.causes[0].arguments.clone()
        };
        let (mother, child) = ("Lê Thị Hoa", "Chu 明 An");
        assert_eq!(
            arguments(&[("name", mother), ("father", child)]),
            ["father"]
        );
        let household = [
            ("name", mother),
            ("member.head", mother),
            ("member.child", child),
        ];
        assert_eq!(arguments(&household), ["member.child", "2"]);
    }
}
