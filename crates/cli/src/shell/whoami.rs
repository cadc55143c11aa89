//! `banyan whoami`.

use banyan_wire::json::directory::Caller;
use banyan_wire::v1::WhoAmIRequest;

use crate::sharing::directory::describe;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::{card_table, text_of};
use crate::shell::session::{Session, Usual};

pub(crate) async fn run(global: &Global) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Nobody)?;
    let me = session
        .client
        .who_am_i(session.node.as_deref(), WhoAmIRequest {})
        .await?
        .answer;
    global.output().answer(&Caller::of(me.clone()), || {
        let facts = [
            ["principal", &me.principal],
            ["role", &me.role],
            ["area", &me.area],
            ["organisation", &me.organisation],
            ["office", &me.office],
            ["PIN", &me.pin],
        ];
        let mut rows = card_table();
        rows.add_rows(facts.into_iter().filter(|[_, value]| !value.is_empty()));
        for purpose in &me.purposes {
            rows.add_row([format!("purpose {}", purpose.id), describe(purpose)]);
        }
        text_of(&rows)
    });
    Ok(Exit::Done)
}
