//! `banyan import --list`: the imports and updates made in the caller's area.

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
        // A node of release 0.4 answers with imports when it is asked for updates.
        all.extend((page.imports.into_iter()).filter(|it| it.update == request.updates));
        request.cursor = page.cursor;
        if page.cursor == 0 && std::mem::replace(&mut request.updates, true) {
            break;
        }
    }
    all.sort_by_key(|it| std::cmp::Reverse(it.time_ms));
    let shape = Shape {
        imports: all.iter().map(ImportSummary::of).collect(),
    };
    global.output().answer(&shape, || {
        let mut rows = table(["id", "started", "by", "kind", "list", "records", "undo"]);
        for it in &all {
            let undo = match (it.void_requested, it.voided) {
                (true, _) => "requested",
                (_, true) => "has void records",
                _ if it.taken_back => "has reverted records",
                _ => "",
            };
            let records = format!("{}{}", it.records, if it.more_records { "+" } else { "" });
            rows.add_row([
                it.id.as_str(),
                &moment::local(it.time_ms),
                &it.principal,
                if it.update { "update" } else { "import" },
                &it.list_number,
                &records,
                undo,
            ]);
        }
        text_of(&rows)
    });
    Ok(Exit::Done)
}
