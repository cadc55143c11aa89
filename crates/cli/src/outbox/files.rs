//! `banyan outbox export` and `import`: open items in a file, for a courier or a second disk.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::BufReader;
use std::path::{Path, PathBuf};

use banyan_wire::errors::Code;
use banyan_wire::json::outbox::OutboxItem;
use banyan_wire::json::timestamp;
use banyan_wire::outbox::file::{MAGIC, Page, Pages};
use banyan_wire::v1::{self, OutboxState};
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use crate::person::record::outbox as text;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::moment;
use crate::shell::new_file::NewFile;
use crate::shell::session::Session;

/// The open items that the text lists. JSON has all items.
const LISTED_MAX: usize = 20;

#[derive(Debug, Args)]
pub(crate) struct Export {
    /// Write to this new file
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct Import {
    /// Files from `outbox export`, or from a node's `outbox.copy_dir`
    #[arg(value_name = "FILE", required = true)]
    files: Vec<PathBuf>,
    /// Check the files, and show which items are still undecided
    #[arg(long)]
    dry_run: bool,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Exported {
    file: String,
    node: String,
    items: u64,
}

#[derive(Default, Serialize, JsonSchema)]
pub(crate) struct Imported {
    dry_run: bool,
    files: Vec<ImportedFile>,
    /// The decisions that this command made.
    decided: u64,
    /// Every item as it stands now.
    items: Vec<OutboxItem>,
}

#[derive(Default, Serialize, JsonSchema)]
struct ImportedFile {
    file: String,
    /// The node that signed it; null if no page could be verified.
    node: Option<String>,
    exported: Option<String>,
    #[serde(skip)]
    exported_ms: i64,
    /// Why items of it were left out or held.
    problems: BTreeSet<String>,
}

impl Export {
    pub(super) async fn run(&self, global: &Global, session: &Session) -> Result<(), Failure> {
        // A courier must not leave with the outbox of whichever node comes first.
        if global.node.is_none() && session.nodes.len() > 1 {
            let failure = Failure::usage("each node has its own outbox; select one with --node");
            return Err(failure.with_next("banyan outbox status"));
        }
        let (file, node) = (NewFile::create(&self.out)?, session.any_node()?);
        let (mut bytes, mut items, mut after) = (MAGIC.to_vec(), 0, 0);
        let node = loop {
            let page = session.client.export_outbox(node, after).await?.answer.page;
            let page = page.unwrap_or_default();
            let content = page.unverified().unwrap_or_default();
            bytes.extend(page.framed());
            (items, after) = (items + u64::from(content.count), content.last);
            if !content.has_more {
                break content.node;
            }
        };
        let file = file.publish(&bytes)?;
        let text = format!("Wrote {items} open item(s) of {node} to {file}.");
        global
            .output()
            .answer(&Exported { file, node, items }, || text);
        Ok(())
    }
}

/// An import in progress.
#[derive(Default)]
struct Progress {
    shape: Imported,
    keepers: BTreeSet<String>,
    /// The latest state of each item, by intake time and tracking number.
    items: BTreeMap<(i64, String), v1::OutboxItem>,
}

fn open(path: &Path) -> Result<Pages<BufReader<File>>, Failure> {
    let file = File::open(path).map_err(Into::into);
    file.and_then(|it| Pages::open(BufReader::new(it)))
        .map_err(|error| Failure::usage(format!("cannot read {}: {error}", path.display())))
}

impl Import {
    pub(super) async fn run(&self, global: &Global, session: &Session) -> Result<Exit, Failure> {
        let mut files = Vec::new();
        for path in &self.files {
            let mut pages = open(path)?.peekable();
            let first = pages.peek().and_then(|it| it.as_ref().ok());
            files.push((first.map(|it| it.content.exported_ms), path, pages));
        }
        // The newest first, because it has the withdrawals that an older one lacks.
        files.sort_by_key(|(exported_ms, ..)| std::cmp::Reverse(*exported_ms));
        let mut progress = Progress::default();
        progress.shape.dry_run = self.dry_run;
        for (_, path, pages) in files {
            let mut file = ImportedFile {
                file: path.display().to_string(),
                ..ImportedFile::default()
            };
            for page in pages {
                match page {
                    Ok(page) => progress.send(session, &mut file, page).await?,
                    Err(error) => drop(file.problems.insert(error.to_string())),
                }
            }
            progress.shape.files.push(file);
        }
        progress.finish(global)
    }
}

impl Progress {
    async fn send(
        &mut self,
        session: &Session,
        file: &mut ImportedFile,
        page: Page,
    ) -> Result<(), Failure> {
        let request = v1::ImportOutboxRequest {
            page: Some(page.signed),
            dry_run: self.shape.dry_run,
        };
        let response = match session
            .client
            .import_outbox(session.any_node()?, &request)
            .await
        {
            Ok(read) => read.answer,
            // The other pages may be whole, and this file their only copy.
            Err(error) if error.code() == Some(Code::InvalidFields) => {
                let faults = error.detail().into_iter().flat_map(|it| &it.faults);
                file.problems
                    .extend(faults.map(|it| format!("a page {}", it.message)));
                return Ok(());
            }
            Err(error) if self.shape.decided == 0 => return Err(error.into()),
            Err(error) => {
                let done = self.shape.decided;
                let advice = format!("Decided {done} item(s) so far. Run it again for the rest.");
                return Err(Failure::from(error).with_advice(advice));
            }
        };
        file.exported_ms = page.content.exported_ms;
        (file.node, file.exported) = (Some(page.content.node), timestamp(file.exported_ms));
        if response.is_signer_revoked {
            let text = "its node's certificate is revoked, so its waiting items need review";
            file.problems.insert(text.to_owned());
        }
        let left_out =
            |it| format!("{it} is left out, because the node may not speak for its officer");
        file.problems
            .extend(response.untrusted.iter().map(left_out));
        self.shape.decided += u64::from(response.decided);
        self.keepers.insert(response.keeper);
        for item in response.items.into_iter().map(v1::OutboxItem::from) {
            self.items
                .insert((item.intake_ms, item.tracking.clone()), item);
        }
        Ok(())
    }

    fn finish(mut self, global: &Global) -> Result<Exit, Failure> {
        let mut problems = Vec::new();
        for file in &self.shape.files {
            problems.extend(
                file.problems
                    .iter()
                    .map(|it| format!("{}: {it}", file.file)),
            );
        }
        if self.shape.files.iter().all(|it| it.node.is_none()) {
            return Err(Failure::usage(format!(
                "nothing was imported; {}",
                problems.join("; ")
            )));
        }
        let is_open = |it: &&v1::OutboxItem| {
            matches!(it.state(), OutboxState::Waiting | OutboxState::NeedsReview)
        };
        let open = Vec::from_iter(self.items.values().filter(is_open).cloned());
        self.shape.items = self.items.values().map(OutboxItem::of).collect();
        global
            .output()
            .answer(&self.shape, || self.text(&open, &problems));
        Ok(
            match problems.is_empty() && (open.is_empty() || self.shape.dry_run) {
                true => Exit::Done,
                false => Exit::Partial,
            },
        )
    }

    fn text(&self, open: &[v1::OutboxItem], problems: &[String]) -> String {
        let mut lines = Vec::new();
        for file in &self.shape.files {
            let (name, exported) = (&file.file, moment::local(file.exported_ms));
            lines.extend(
                file.node
                    .iter()
                    .map(|node| format!("{name}: signed by {node} at {exported}.")),
            );
        }
        let count = |state| self.items.values().filter(|it| it.state() == state).count();
        let [accepted, withdrawn, review, waiting] = [
            OutboxState::Accepted,
            OutboxState::Withdrawn,
            OutboxState::NeedsReview,
            OutboxState::Waiting,
        ]
        .map(count);
        let (all, decided) = (self.items.len(), self.shape.decided);
        lines.push(format!(
            "{all} item(s): {accepted} accepted, {withdrawn} withdrawn, {review} to review, {waiting} waiting."
        ));
        lines.push(match decided {
            _ if self.shape.dry_run => "Dry run: nothing was decided.".to_owned(),
            0 => "This import decided nothing new.".to_owned(),
            _ => format!("This import decided {decided} of them."),
        });
        if !open.is_empty() && !self.shape.dry_run {
            lines.push(format!(
                "\n{}",
                text::list(&open[..open.len().min(LISTED_MAX)])
            ));
            lines.extend(
                (open.len() > LISTED_MAX).then(|| "Use --json to list all of them.".to_owned()),
            );
            let keepers = Vec::from_iter(self.keepers.iter().cloned()).join(" and ");
            lines.push(format!("They stay in the outbox of {keepers} until their node, or its replacement, is connected. A registrar sees the cause with `banyan outbox show TRACKING`."));
        }
        lines.extend(problems.iter().map(|it| format!("Problem in {it}.")));
        lines.join("\n")
    }
}
