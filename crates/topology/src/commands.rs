//! What starts and ends the nodes of a real site.

use crate::check::Faults;
use crate::model::Node;
use crate::raw::{RawCommands, Value};

/// How a drill starts and ends the nodes of a real site, from the machine that it is run on. For a local cluster nobody needs any.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SiteCommands {
    /// Starts a node on its data. Returns when it is started, not when it answers.
    pub start: SiteCommand,
    /// Has a node stop in order, and returns when it has.
    pub stop: SiteCommand,
    /// Ends a node at once, as a loss of power would.
    pub kill: SiteCommand,
    /// Succeeds where a node runs.
    pub runs: SiteCommand,
    /// Suspends a node, which then answers nothing and closes no connection. Only `site-silent`
    /// needs it.
    pub freeze: Option<SiteCommand>,
}

impl SiteCommands {
    /// The commands of the script `./control`.
    pub fn of_control_script() -> Self {
        let command = SiteCommand::of_control_script;
        Self {
            start: command("start"),
            stop: command("stop"),
            kill: command("kill"),
            runs: command("runs"),
            freeze: Some(command("freeze")),
        }
    }

    pub(crate) fn by_key(&self) -> impl Iterator<Item = (&'static str, &SiteCommand)> {
        let required = [
            ("start", &self.start),
            ("stop", &self.stop),
            ("kill", &self.kill),
            ("runs", &self.runs),
        ];
        let freeze = self.freeze.iter().map(|it| ("freeze", it));
        required.into_iter().chain(freeze)
    }
}

/// A program and its arguments, in which `{node}` and `{address}` stand for those of one node. No shell reads it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SiteCommand(pub(crate) Vec<String>);

impl SiteCommand {
    /// A verb of the script `./control`.
    pub fn of_control_script(verb: &str) -> Self {
        let parts = ["./control", verb, "{node}", "{address}"];
        Self(parts.map(str::to_owned).to_vec())
    }

    /// The program and its arguments for one node.
    pub fn for_node(&self, node: &Node) -> (String, Vec<String>) {
        let filled = |part: &String| {
            part.replace("{node}", &node.name)
                .replace("{address}", &node.host)
        };
        let mut parts = self.0.iter().map(filled);
        (parts.next().unwrap_or_default(), parts.collect())
    }
}

/// All four or none: a drill that can end nodes and not start them again would be a real loss.
pub(crate) fn check(key: &str, raw: RawCommands, faults: &mut Faults) -> Option<SiteCommands> {
    let mut command = |name: &str, value: Value<Vec<String>>| {
        let key = format!("{key}.{name}");
        let parts = faults.required(&key, value)?;
        let says_which = |part: &String| part.contains("{node}") || part.contains("{address}");
        if !parts.iter().skip(1).any(says_which) {
            let rule = "must be a program and its arguments, containing {node} or {address}";
            faults.add(key, format!("{parts:?}"), rule);
            return None;
        }
        Some(SiteCommand(parts))
    };
    let start = command("start", raw.start);
    let stop = command("stop", raw.stop);
    let kill = command("kill", raw.kill);
    let runs = command("runs", raw.runs);
    let has_freeze = raw.freeze != Value::Missing;
    let freeze = has_freeze.then(|| command("freeze", raw.freeze)).flatten();
    Some(SiteCommands {
        start: start?,
        stop: stop?,
        kill: kill?,
        runs: runs?,
        freeze,
    })
}
