//! `banyan events`: follows the change feed.

use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use banyan_wire::json::applications::{procedure, state};
use banyan_wire::json::{date, feed::FeedEvent, full_name, word};
use banyan_wire::v1::{self, consistency::Level};
use clap::{Args, Subcommand};

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::moment;
use crate::shell::output::{note, printable};
use crate::shell::session::{Session, Usual};

const POLL_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Print events as they happen, one per line
    Watch {
        #[command(flatten)]
        selection: Selection,
        /// Keep the cursor in this file; if it exists, it overrides --from
        #[arg(long, value_name = "FILE")]
        cursor_file: Option<PathBuf>,
        /// Stop after the latest event
        #[arg(long)]
        once: bool,
    },
}

#[derive(Debug, Args)]
pub(crate) struct Selection {
    /// A purpose that includes the change feed
    #[arg(long, value_name = "ID")]
    pub(crate) purpose: String,
    /// Only these kinds, separated by commas [default: all of the purpose]
    #[arg(long, value_name = "KIND", value_delimiter = ',')]
    pub(crate) kinds: Vec<String>,
    /// Only persons whose home is in this unit
    #[arg(long, value_name = "CODE")]
    pub(crate) area: Option<String>,
    /// Where to begin: start, now, or after a cursor
    #[arg(long, value_name = "CURSOR", default_value = "now", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    pub(crate) from: String,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    let Command::Watch {
        selection,
        cursor_file,
        once,
    } = command;
    let file_failure = |error: io::Error| Failure::usage(format!("--cursor-file: {error}"));
    let mut saved = cursor_file
        .as_deref()
        .map_or(Ok(None), load)
        .map_err(file_failure)?;
    let session = Session::open(global, Usual::Nobody)?;
    let mut request = v1::ReadEventsRequest {
        purpose: selection.purpose,
        kinds: selection.kinds,
        area: selection.area.unwrap_or_default(),
        cursor: saved.clone().unwrap_or(selection.from),
        limit: 0,
        // A run with --once must see every write that came before it.
        consistency: Some(v1::Consistency {
            level: Some(Level::Linearizable(v1::Linearizable {})),
            forward: false,
        }),
    };
    loop {
        let page = match session
            .client
            .read_events(session.node.as_deref(), request.clone())
            .await
        {
            Err(error @ banyan_client::CallError::Unavailable { .. })
                if !once && saved.is_some() =>
            {
                note(&format!("retrying: {error}"));
                tokio::time::sleep(POLL_INTERVAL).await;
                continue;
            }
            page => page?.answer,
        };
        // The cursor must not pass an event that was not written.
        match page
            .events
            .into_iter()
            .try_for_each(|event| print(global, event))
        {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => return Ok(Exit::Done),
            written => written.map_err(|error| Failure::because(Exit::Fault, &error))?,
        }
        if let Some(path) = cursor_file
            .as_ref()
            .filter(|_| saved.as_ref() != Some(&page.cursor))
        {
            save(path, &page.cursor).map_err(file_failure)?;
        }
        (saved, request.cursor) = (Some(page.cursor.clone()), page.cursor);
        match (page.more, once) {
            (true, _) => {}
            (false, false) => tokio::time::sleep(POLL_INTERVAL).await,
            (false, true) => {
                note(&format!("continue with --from {}", request.cursor));
                return Ok(Exit::Done);
            }
        }
    }
}

fn print(global: &Global, event: v1::FeedEvent) -> io::Result<()> {
    let line = if global.output().json {
        serde_json::to_string(&FeedEvent::of(event))?
    } else {
        let status = match event.life_status() {
            v1::LifeStatus::Alive => String::new(),
            other => word(other.as_str_name(), "LIFE_STATUS_"),
        };
        let name = full_name(&event.data.and_then(|it| it.name).unwrap_or_default());
        let labelled = |label: &str, value: String| match value.is_empty() {
            true => value,
            false => format!("{label} {value}"),
        };
        let day = |it: Option<v1::Date>| it.as_ref().map(date).unwrap_or_default();
        let application = event.application.map(|it| {
            format!(
                "{} {} {}",
                it.id,
                procedure(it.procedure()),
                state(it.state())
            )
        });
        let parts = [
            event.cursor,
            moment::local(event.time_ms),
            event.kind,
            event.pin,
            name,
            status,
            application.unwrap_or_default(),
            labelled("since", day(event.effective_date)),
            labelled("was", event.previous_pin),
            labelled("merged into", event.merged_into),
            labelled("takes back", event.takes_back.join(", ")),
            event.coverage,
            labelled("by", event.cause),
        ];
        Vec::from_iter(parts.into_iter().filter(|it| !it.is_empty())).join("  ")
    };
    writeln!(io::stdout(), "{}", printable(line.trim_end()))
}

fn load(path: &Path) -> io::Result<Option<String>> {
    let text = match std::fs::File::open(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        file => io::read_to_string(file?.take(100))?,
    };
    match text.trim() {
        "" => Err(io::Error::other(
            "the file is empty; delete it to begin at --from",
        )),
        cursor => Ok(Some(cursor.to_owned())),
    }
}

fn save(path: &Path, cursor: &str) -> io::Result<()> {
    banyan_io::durable::replace(path, format!("{cursor}\n").as_bytes())
}
