//! The pages on which a file and its options are chosen.

use maud::html;

use super::upload::BYTES_MAX;
use crate::counter::OFFICES;
use crate::form::{Field, own_place};
use crate::{Input, Page, Reply, ui};

pub(super) async fn show(page: Page) -> Reply {
    render(&page, false)
}

pub(super) async fn update(page: Page) -> Reply {
    render(&page, true)
}

fn render(page: &Page, is_update: bool) -> Reply {
    page.require(OFFICES)?;
    let field = |field: Field| field.render(page, &Input::default(), None);
    let text = |name, label, hint| field(Field::text(name, label).optional().hint(hint));
    let heads = [
        "import.line",
        "field.name",
        "import.column.form_number",
        "import.problem",
    ]
    .map(|key| page.t(key));
    let numberings = vec![
        ("qcvn".to_owned(), page.t("import.codes_qcvn").to_owned()),
        ("1979".to_owned(), page.t("import.codes_1979").to_owned()),
    ];
    let body = html! {
        (super::tabs(page))
        @if is_update { p.lead { (page.t("import.update_lead")) } }
        @else { p.lead { (page.t("import.lead")) " " a href="/console/import/template" { (page.t("import.template")) } } }
        noscript { p.notice.warn { (page.t("import.needs_script")) } }
        form id="import" method="post" action="/console/import" enctype="multipart/form-data" data-bytes-max=(BYTES_MAX) data-too-large=(page.t("import.too_large")) {
            .card {
                (field(Field::file("file", "import.file").hint("import.file_hint")))
                @if is_update {
                    (ui::hidden("update", "on"))
                    (field(Field::text("list", "import.list_number").hint("import.update_number_hint")))
                    (field(Field::text("reason", "field.reason").hint("import.reason_hint")))
                }
                details.narrow id="import-options" {
                    summary { (page.t("import.options")) }
                    @if !is_update { (text("list", "import.list_number", "import.list_number_hint")) }
                    (field(Field::date("issued", "import.list_date").optional()))
                    (text("sheet", "import.sheet", "import.sheet_hint"))
                    (text("encoding", "import.encoding", "import.encoding_hint"))
                    @if own_place(page).is_some() { (field(Field::check("local", "import.local"))) }
                    @if !is_update { (field(Field::check("distinct", "import.distinct"))) }
                    (field(Field::check("hidden_rows", "import.hidden_rows")))
                    (field(Field::select("ethnic_codes", "import.ethnic_codes", numberings).optional()))
                }
                div id="import-columns" {}
                button.button.secondary name="step" value="preview" { (page.t("import.preview")) }
            }
            .notice.bad id="import-stopped" role="alert" hidden { strong {} " " (page.t("import.stopped")) }
            div id="import-result" tabindex="-1" aria-live="polite" {}
            section id="import-rejects" hidden {
                h2 { (page.t("import.rejects")) }
                (ui::table(page.t("import.rejects"), &heads, html! {}))
            }
        }
    };
    let title = if is_update {
        "import.update"
    } else {
        "import.title"
    };
    Ok(page.render(page.t(title), body))
}
