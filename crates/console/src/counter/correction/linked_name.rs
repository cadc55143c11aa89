//! The way on after a correction has tried to rename a linked relative.

use banyan_domain::FIELDS;
use banyan_wire::errors::Code;
use banyan_wire::person::{Slot, slot};
use banyan_wire::v1::{self, ErrorDetail, command::Kind};
use maud::{Html, html};

use crate::{Page, person, ui};

/// Links to the correction of the relative's own record, or says that another office has it.
pub(crate) async fn advice(
    page: &Page,
    command: &v1::Command,
    detail: &ErrorDetail,
) -> Option<Html> {
    let pin = refused_relative(command, detail)?;
    let relative = page.relative(&pin).await.ok()??;
    let who = person::identity(&relative);
    Some(html! {
        p {
            @if relative.withheld.is_empty() {
                a href={ (ui::person_path(relative.person_id)) "/correct?change.name=on" } { (page.tf("civil.correct_relative", &[&who])) }
            } @else {
                (page.tf("civil.relative_elsewhere", &[&who]))
            }
        }
    })
}

/// The PIN of the relative whose name the refusal is about.
fn refused_relative(command: &v1::Command, detail: &ErrorDetail) -> Option<String> {
    let (Some(Kind::CorrectPerson(correction)), Some(Code::HeldByLink)) =
        (&command.kind, detail.known_code())
    else {
        return None;
    };
    let path = detail.faults.first()?.field.strip_prefix("data.")?;
    let name = path.strip_suffix(".name")?;
    let field = FIELDS.iter().find(|info| info.name == name)?.field;
    let mut data = correction.data.clone()?;
    match slot(&mut data, field) {
        Slot::Relative(Some(relative)) if !relative.pin.is_empty() => Some(relative.pin.clone()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use banyan_domain::Rejection;
    use banyan_wire::errors::rejected_to_wire;

    use super::*;
    use crate::i18n::Language;

    fn refusal(field: &str) -> ErrorDetail {
        let field = field.to_owned();
        ErrorDetail::rejected(rejected_to_wire(&Rejection::HeldByLink { field }))
    }

    #[test]
    fn a_refused_name_has_its_own_message() {
        for relative in ["father", "mother", "spouse", "legal_representative"] {
            let detail = refusal(&format!("data.{relative}.name"));
            let text = Language::English.fault_text(&detail, &detail.faults[0]);
            assert!(text.contains("relative’s own record"), "{text}");
        }
    }

    #[test]
    fn a_refused_name_leads_to_that_relative() {
        let father = v1::RelatedPerson {
            pin: "040090000001".into(),
            ..Default::default()
        };
        let correction = v1::CorrectPerson {
            data: Some(v1::PersonData {
                father: Some(father.clone()),
                ..Default::default()
            }),
            ..Default::default()
        };
        let command = v1::Command {
            kind: Some(Kind::CorrectPerson(correction.into())),
            ..Default::default()
        };
        let found = |field: &str| refused_relative(&command, &refusal(field));
        assert_eq!(found("data.father.name"), Some(father.pin));
        assert_eq!(found("data.father"), None);
        assert_eq!(found("data.mother.name"), None);
    }
}
