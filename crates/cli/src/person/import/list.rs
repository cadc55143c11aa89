//! `banyan import --list`: the imports made in the caller's area.

use banyan_wire::json::imports::ImportSummary;
use banyan_wire::v1;
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::moment;
use crate::shell::output::{table, text_of};
use crate::shell::session::{Session, Usual};

/// With `--list`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    imports: Vec<ImportSummary>,
}

pub(super) async fn run(global: &Global) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Nobody)?;
    let (mut request, mut all) = (v1::ListImportsRequest::default(), Vec::new());
    loop {
        let page = session
            .client
            .list_imports(session.node.as_deref(), request.clone())
            .await?
            .answer;
        all.extend(page.imports);
        request.cursor = page.cursor;
        if page.cursor == 0 {
            break;
        }
    }
    let shape = Shape {
        imports: all.iter().map(ImportSummary::of).collect(),
    };
    global.output().answer(&shape, || {
        let mut rows = table(["id", "started", "by", "records", "voiding"]);
        for it in &all {
            let voiding = match (it.void_requested, it.voided) {
                (true, _) => "requested",
                (_, true) => "has void records",
                _ => "",
            };
            let records = format!("{}{}", it.records, if it.more_records { "+" } else { "" });
            rows.add_row([
                it.id.as_str(),
                &moment::local(it.time_ms),
                &it.principal,
                &records,
                voiding,
            ]);
        }
        text_of(&rows)
    });
    Ok(Exit::Done)
}
