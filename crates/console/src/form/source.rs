//! The fields that say on what grounds a command is entered.

use banyan_domain::{CommandName as Name, DeathKind, DocumentKind as Doc};
use banyan_reports::UNNUMBERED;
use banyan_wire::v1;

use super::{Field, choices};
use crate::{Input, Page};

/// The fields that every command has, limited to the choices that fit it.
pub(crate) fn source_fields(page: &Page, command: Name, input: &mut Input) -> Vec<Field> {
    let row = command.metadata();
    let bases = row.legal_bases.iter().map(|basis| basis.code());
    let bases = choices(page, bases, v1::LegalBasis::as_str_name);
    let chosen: i32 = input.number("document.kind");
    let documents = row.documents.iter();
    let documents = documents.filter(|kind| fits(command, **kind) || kind.code() == chosen);
    let documents = choices(
        page,
        documents.map(|kind| kind.code()),
        v1::DocumentKind::as_str_name,
    );
    input.set("office", page.office());
    for (name, choices) in [("legal_basis", &bases), ("document.kind", &documents)] {
        input.suggest(name, choices.first().map_or("", |(value, _)| value));
    }
    let mut number = Field::text("document.number", "field.document_number");
    // A host gives notice by telephone or in person, usually without a numbered paper. A reply to a
    // citizen has none either.
    if matches!(
        command,
        Name::NotifyStay | Name::AmendStay | Name::WithdrawStay | Name::ResolveCorrection
    ) {
        number = number.optional();
        let is_sent = matches!(input.get("step"), "check" | "review" | "confirm" | "queue");
        if is_sent && !input.checked("document.number") {
            input.set("document.number", UNNUMBERED);
        }
    }
    vec![
        Field::heading("form.source"),
        Field::select("document.kind", "field.document_kind", documents),
        number,
        Field::date("document.issued", "field.document_issued").optional(),
        if bases.len() == 1 {
            Field::hidden("legal_basis")
        } else {
            Field::select("legal_basis", "field.legal_basis", bases)
        },
        Field::office(),
    ]
}

/// Narrows the choice where the command table accepts any document.
fn fits(command: Name, kind: Doc) -> bool {
    use Doc::{BirthCertificate, CollectionForm, DeathCertificate, Other, ResidenceForm};
    match command {
        _ if command.metadata().documents != Doc::ALL => true,
        Name::RegisterBirth => matches!(kind, BirthCertificate | Doc::CivilStatusExtract | Other),
        Name::RegisterPerson => matches!(
            kind,
            CollectionForm | ResidenceForm | BirthCertificate | Doc::AuthorityDecision | Other
        ),
        Name::RecordDeath | Name::RecordUnidentifiedDeath => {
            kind.carries_death(DeathKind::Deceased, command)
        }
        Name::AnnulDeath => kind.annuls_death(false),
        Name::CorrectPerson => kind != DeathCertificate,
        _ => kind.is_form() || matches!(kind, Doc::AuthorityDecision | Doc::CourtDecision | Other),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_command_offers_a_document_and_no_certificate_of_another_event() {
        for name in Name::ALL {
            let documents = name.metadata().documents;
            assert!(documents.iter().any(|kind| fits(*name, *kind)), "{name}");
        }
        assert!(!fits(Name::RegisterBirth, Doc::DeathCertificate));
        assert!(!fits(Name::RecordDeath, Doc::BirthCertificate));
    }
}
