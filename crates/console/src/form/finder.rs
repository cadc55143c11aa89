//! Finds a person by name for a field that takes their number.

use banyan_import::values;
use banyan_service::access::AsRelatives;
use banyan_wire::v1;
use maud::{Html, html};

use crate::{Input, Page, person, ui};

const RESULTS_MAX: u32 = 10;

/// Serves the choices that the script shows below the field.
pub(crate) async fn find_person(page: Page, input: Input) -> axum::response::Html<String> {
    let found = Box::pin(choices(&page, &input)).await;
    axum::response::Html(
        found
            .unwrap_or_else(|text| html! { p.error { (text) } })
            .into_string(),
    )
}

/// The field may be a parent or spouse on another person's form, so the choices are read as
/// relatives. The form reads its own subject separately.
async fn choices(page: &Page, input: &Input) -> Result<Html, String> {
    let (text, number) = (input.get("query"), input.digits("query").to_uppercase());
    let (persons, more) = if is_number(&number) {
        let found = page
            .relative(&number)
            .await
            .map_err(|it| page.error_text(&it))?;
        (Vec::from_iter(found), false)
    } else {
        let digit = text.find(|sign: char| sign.is_ascii_digit());
        let (name, date) = text.split_at(digit.unwrap_or(text.len()));
        let name = values::split_name(name.trim_end_matches([' ', ',']));
        let date = (!date.is_empty()).then(|| values::date(date)).transpose();
        let (Some(name), Ok(birth_date)) = (name, date) else {
            return Err(page.t("form.find_how").to_owned());
        };
        let request = v1::FindPersonsRequest {
            name: Some(name),
            birth_date,
            purpose: page.purpose(),
            limit: RESULTS_MAX,
            approximate: true,
            ..Default::default()
        };
        let found = page
            .call(AsRelatives(request))
            .await
            .map_err(|it| page.error_text(&it))?;
        (found.persons, found.more)
    };
    Ok(html! {
        @for one in &persons {
            button type="button" value=(person::number(one)) {
                strong { (person::identity(one)) } " "
                @if one.life_status() != v1::LifeStatus::Alive { (person::status(page, one)) }
                small { (page.home(one)) }
            }
        }
        @if more || persons.is_empty() {
            @let outcome = if more { "form.find_more" } else { "form.find_none" };
            p.hint { (ui::join(" ", [page.t(outcome), page.t("form.find_how")])) }
        }
    })
}

/// Whether the text is meant as a PIN or a record number. The service checks the rest.
pub(super) fn is_number(text: &str) -> bool {
    values::is_digits(text.strip_prefix(['R', 'r']).unwrap_or(text))
}
