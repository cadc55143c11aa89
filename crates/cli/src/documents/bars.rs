//! `banyan document bar`, `lift-bar` and `bars`.

use banyan_wire::json::parent_bars::ParentBar;
use banyan_wire::json::{AsOf, full_name, timestamp};
use banyan_wire::v1::{self, DocumentKind, LegalBasis, command::Kind};
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{Faults, pin, whose};
use crate::shell::output::{card_table, text_of};
use crate::shell::session::{Session, Usual};
use crate::shell::write::Filing;

#[derive(Debug, Args)]
pub(crate) struct Bar {
    /// The child's PIN or record number, or - to read it from standard input
    #[arg(value_name = "CHILD")]
    child: String,
    /// The parent's PIN
    #[arg(long, value_name = "PIN")]
    parent: String,
    /// Brief reason, which only offices see
    #[arg(long, value_name = "WORDS")]
    reason: String,
    /// The document is a court's decision, not an office's
    #[arg(long)]
    court: bool,
    #[command(flatten)]
    filing: Filing,
}

#[derive(Debug, Args)]
pub(crate) struct Bars {
    /// The child's PIN or record number, or - to read it from standard input
    #[arg(value_name = "CHILD")]
    child: String,
    /// Purpose of the read, stored in the access record
    #[arg(long, value_name = "TEXT", default_value = "")]
    purpose: String,
}

pub(super) async fn send(
    global: &Global,
    bar: Bar,
    kind: fn(Box<v1::BarParent>) -> Kind,
) -> Result<Exit, Failure> {
    let kind = kind(Box::new(v1::BarParent {
        pin: whose(&bar.child)?,
        other_pin: pin(&bar.parent)?,
        reason: bar.reason,
    }));
    let paper = if bar.court {
        (LegalBasis::CourtDecision, DocumentKind::CourtDecision)
    } else {
        (LegalBasis::CivilStatus, DocumentKind::AuthorityDecision)
    };
    bar.filing
        .send(global, paper, kind, Faults::default())
        .await
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    bars: Vec<ParentBar>,
    as_of: Option<AsOf>,
}

pub(super) async fn list(global: &Global, Bars { child, purpose }: Bars) -> Result<Exit, Failure> {
    let request = v1::ListParentBarsRequest {
        pin: whose(&child)?,
        purpose,
    };
    let Session { client, node, .. } = Session::open(global, Usual::Nobody)?;
    let found = client
        .list_parent_bars(node.as_deref(), request)
        .await?
        .answer;
    let bars = Vec::from_iter(found.bars.iter().map(ParentBar::of));
    let shape = Shape {
        bars,
        as_of: found.as_of.as_ref().map(AsOf::of),
    };
    global.output().answer(&shape, || {
        if found.bars.is_empty() {
            return "No parent has been barred.".into();
        }
        let mut table = card_table();
        table.set_header(["parent", "name", "barred", "lifted"]);
        for bar in &found.bars {
            let name = bar.name.as_ref().map(full_name).unwrap_or_default();
            let [entered, lifted] = [&bar.entered, &bar.lifted].map(|it| it.as_ref().map(decision));
            let lifted = lifted.unwrap_or_else(|| "no".into());
            table.add_row([&bar.pin, &name, &entered.unwrap_or_default(), &lifted]);
        }
        text_of(&table)
    });
    Ok(Exit::Done)
}

fn decision(it: &v1::Provenance) -> String {
    let number = it.document.as_ref().map_or("", |it| &it.number);
    format!(
        "{} {number}: {}",
        timestamp(it.time_ms).unwrap_or_default(),
        it.reason
    )
}
