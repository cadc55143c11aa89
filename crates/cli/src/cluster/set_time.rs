//! `banyan cluster set-time`: confirms the voters' clocks as the registry's time.

use banyan_wire::json::timestamp;
use banyan_wire::v1::SetTimeRequest;
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::session::{Session, Usual};

#[derive(Debug, Args)]
pub(crate) struct SetTime {
    /// Today's date from a source other than the cluster; must match the leader's clock
    #[arg(long, value_name = "YYYY-MM-DD")]
    today: String,
    /// Only show what would change
    #[arg(long)]
    dry_run: bool,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    dry_run: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    before: Option<String>,
    after: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    key_floor: Option<String>,
}

pub(super) async fn run(
    global: &Global,
    SetTime { today, dry_run }: SetTime,
) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Operator)?;
    let request = SetTimeRequest { today, dry_run };
    let set = session
        .client
        .set_time(session.any_node()?, &request)
        .await?
        .answer;
    let shape = Shape {
        dry_run,
        before: timestamp(set.before_ms),
        after: timestamp(set.after_ms).unwrap_or_default(),
        key_floor: timestamp(set.key_floor_ms),
    };
    global.output().answer(&shape, || {
        let verb = if dry_run { "Would set" } else { "Set" };
        let before = shape.before.as_deref().unwrap_or("not set");
        let keys = shape.key_floor.as_ref().map(|floor| {
            format!("\nAfter this change, keys created before {floor} cannot start a new write.")
        });
        format!(
            "{verb} the registry's time to {} (before: {before}).{}",
            shape.after,
            keys.unwrap_or_default()
        )
    });
    Ok(Exit::Done)
}
