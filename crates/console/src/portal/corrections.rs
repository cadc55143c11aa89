//! A citizen's correction requests and the office's replies.

use banyan_wire::v1;
use banyan_wire::v1::command::Kind;
use maud::{Html, html};

use super::record::own_pin;
use super::{APPLICATIONS, OFFICE};
use crate::form::{Field, Form};
use crate::{Input, Page, Reply, person, ui};

pub(super) async fn request(page: Page, input: Input) -> Reply {
    let request = v1::RequestCorrection {
        pin: own_pin(&page).await?,
        text: input.get("text").to_owned(),
    };
    let form = Form::new(
        "portal.request",
        vec![Field::textarea("text", "portal.request_text").hint("portal.request_hint")],
    );
    let command = v1::Command {
        office: OFFICE.to_owned(),
        legal_basis: v1::LegalBasis::Correction.into(),
        document: Some(v1::SourceDocument {
            kind: v1::DocumentKind::Other.into(),
            number: "portal request".to_owned(),
            issued: None,
        }),
        kind: Some(Kind::RequestCorrection(Box::new(request))),
    };
    form.run(&page, &input, command).await?;
    Ok(ui::redirect(APPLICATIONS))
}

pub(super) fn summary(page: &Page, correction: &v1::Correction) -> Html {
    let (tone, state) = match (correction.resolved_ms, correction.upheld) {
        (0, _) => ("warn", "portal.waiting"),
        (_, true) => ("good", "portal.upheld"),
        (_, false) => ("bad", "portal.declined"),
    };
    html! {
        li.card {
            h3 { (page.tf("portal.request_number", &[&correction.number])) " " span.tag.(tone) { (page.t(state)) } }
            (person::recorded(vec![
                (page.t("portal.sent"), ui::time(correction.requested_ms)),
                (page.t("portal.request_head"), correction.text.clone()),
                (page.t("portal.reply"), correction.reply.clone()),
            ]))
        }
    }
}
