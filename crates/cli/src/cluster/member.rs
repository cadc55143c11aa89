//! `banyan member`: nodes that come, vote, vote no more, and go for good.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use banyan_operator::members::{self, ChangeError, differs, new_member};
use banyan_topology::Node;
use banyan_wire::errors::Code;
use banyan_wire::v1;
use banyan_wire::v1::change_members_request::Change;
use clap::{Args, Subcommand};
use schemars::JsonSchema;
use serde::Serialize;

use super::leader::leader_status;
use super::observe::await_move;
use super::pki::read_topology;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::session::{Session, Usual};

/// The longest wait for the members to reach a moved node at its new address.
const MOVE_WAIT: Duration = Duration::from_secs(15);

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Add a new node as a learner
    Add(Add),
    /// Promote learners to voters
    Promote(Voters),
    /// Demote voters to learners
    Demote(Voters),
    /// Take a member's endpoints, site role and province from a topology file
    Update(Update),
    /// Replace a member: add the new node, promote it if the old one was a voter, remove the old
    /// one
    Replace(Replace),
    /// Remove a learner permanently; its ID cannot be reused
    Remove(Remove),
}

#[derive(Debug, Args)]
struct How {
    /// How long to wait for a node to catch up and for other membership changes to finish
    #[arg(long, value_name = "SECONDS", default_value_t = 600)]
    wait: u64,
    /// Proceed even if the survival goal would not be met; takes the full cluster name
    #[arg(long = "override", value_name = "CLUSTER", default_value = "")]
    override_goal: String,
    /// Validate the change without applying it
    #[arg(long)]
    dry_run: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Add {
    /// Name of the node in the topology file
    #[arg(value_name = "NODE")]
    new: String,
    /// Topology file that defines the node
    #[arg(long, value_name = "FILE")]
    topology: PathBuf,
    #[command(flatten)]
    how: How,
}

#[derive(Debug, Args)]
pub(crate) struct Update {
    /// Name of the node in the topology file
    #[arg(value_name = "NODE", required_unless_present = "all")]
    new: Option<String>,
    /// Update every member that differs from the topology file
    #[arg(long, conflicts_with = "new")]
    all: bool,
    /// Topology file that defines the node
    #[arg(long, value_name = "FILE")]
    topology: PathBuf,
    #[command(flatten)]
    how: How,
}

#[derive(Debug, Args)]
pub(crate) struct Voters {
    /// Members to update in a single membership change
    #[arg(required = true, value_name = "NODE")]
    nodes: Vec<String>,
    #[command(flatten)]
    how: How,
}

#[derive(Debug, Args)]
pub(crate) struct Replace {
    /// Member to replace
    #[arg(value_name = "NODE")]
    old: String,
    /// Replacement node from the topology file; must have a new ID
    #[arg(long, value_name = "NODE")]
    by: String,
    /// Topology file that defines the new node
    #[arg(long, value_name = "FILE")]
    topology: PathBuf,
    /// Proceed although the member's outbox has, or may have, open items
    #[arg(long)]
    ignore_outbox: bool,
    #[command(flatten)]
    how: How,
}

#[derive(Debug, Args)]
pub(crate) struct Remove {
    /// Member to remove
    #[arg(value_name = "NODE")]
    old: String,
    /// Proceed although the member's outbox has, or may have, open items
    #[arg(long)]
    ignore_outbox: bool,
    #[command(flatten)]
    how: How,
}

/// One change, and of whom it speaks.
struct Planned {
    step: &'static str,
    nodes: Vec<String>,
    change: Change,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    dry_run: bool,
    steps: Vec<Step>,
}

/// `before`, `during` and `after` are `held`, or the reason why the survival goal is not met.
#[derive(Serialize, JsonSchema)]
struct Step {
    /// `add`, `update`, `promote`, `demote`, `exchange` or `remove`.
    step: &'static str,
    nodes: Vec<String>,
    survival_goal: String,
    before: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    during: String,
    after: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    outbox_warning: String,
}

impl Command {
    fn how(&self) -> &How {
        match self {
            Self::Add(Add { how, .. })
            | Self::Update(Update { how, .. })
            | Self::Promote(Voters { how, .. })
            | Self::Demote(Voters { how, .. })
            | Self::Replace(Replace { how, .. })
            | Self::Remove(Remove { how, .. }) => how,
        }
    }
}

pub(crate) async fn run(global: &Global, command: &Command) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Operator)?;
    let status = leader_status(&session).await?;
    let plan = match command {
        Command::Add(Add { new, topology, .. }) => vec![add(&new_node(topology, new)?)],
        Command::Update(update) => {
            let nodes = match &update.new {
                Some(name) => vec![new_node(&update.topology, name)?],
                None => moved(&status, &update.topology)?,
            };
            Vec::from_iter(
                nodes
                    .iter()
                    .map(|node| from_topology("update", Change::Update, node)),
            )
        }
        Command::Promote(Voters { nodes, .. }) => vec![voters("promote", &status, nodes, &[])?],
        Command::Demote(Voters { nodes, .. }) => vec![voters("demote", &status, &[], nodes)?],
        Command::Remove(Remove { old, .. }) => vec![remove(&status, old)?],
        Command::Replace(replace) => steps_of(&status, replace)?,
    };
    let ignore_outbox = match command {
        Command::Replace(Replace { ignore_outbox, .. })
        | Command::Remove(Remove { ignore_outbox, .. }) => *ignore_outbox,
        _ => false,
    };
    if let Command::Replace(replace) = command
        && !ignore_outbox
    {
        check_outbox(&session, member_id(&status, &replace.old)?).await?;
    }
    let how = command.how();
    let until = Instant::now() + Duration::from_secs(how.wait);
    let mut steps = Vec::with_capacity(plan.len());
    for Planned {
        step,
        nodes,
        change,
    } in plan
    {
        let request = v1::ChangeMembersRequest {
            change: Some(change),
            dry_run: how.dry_run,
            override_goal: how.override_goal.clone(),
            ignore_outbox,
        };
        let answer = ask(&session, request, until).await?;
        steps.push(Step {
            step,
            nodes,
            survival_goal: answer.survival_goal,
            before: answer.before,
            during: answer.during,
            after: answer.after,
            outbox_warning: answer.outbox_warning,
        });
    }
    let moved = Vec::from_iter(steps.iter().flat_map(|it| it.nodes.clone()));
    // The leader judged the change by probes of the old address.
    if let (Command::Update(_), false, Some(last)) = (command, how.dry_run, steps.last_mut())
        && let Some(now) = await_move(&session.client, &session.nodes, &moved, MOVE_WAIT).await
    {
        last.after = now;
    }
    let shape = Shape {
        dry_run: how.dry_run,
        steps,
    };
    global.output().answer(&shape, || words(&shape));
    Ok(Exit::Done)
}

/// Refuses a replacement before its first step if the outbox would stop its last one.
async fn check_outbox(session: &Session, old: u64) -> Result<(), Failure> {
    let request = v1::ChangeMembersRequest {
        change: Some(Change::RemoveNodeId(old)),
        dry_run: true,
        ..Default::default()
    };
    match session
        .client
        .change_members(session.any_node()?, request)
        .await
    {
        Err(error) if error.code() == Some(Code::OutboxNotEmpty) => Err(error.into()),
        _ => Ok(()),
    }
}

/// Asks any node for a change until it is made, or cannot be.
pub(crate) async fn ask(
    session: &Session,
    request: v1::ChangeMembersRequest,
    until: Instant,
) -> Result<v1::ChangeMembersResponse, Failure> {
    let changed = members::change(&session.client, session.any_node()?, request, until);
    changed.await.map_err(|error| match error {
        ChangeError::InDoubt(error) => Failure::change_unknown(&error.to_string()),
        ChangeError::NotMade(error) => error.into(),
    })
}

fn new_node(topology: &Path, name: &str) -> Result<v1::NewMember, Failure> {
    let topology = read_topology(topology)?;
    let node = topology.node(name).ok_or_else(|| {
        let known: Vec<&str> = topology.nodes().iter().map(Node::name).collect();
        Failure::new(
            Exit::NotFound,
            format!(
                "the topology names no node {name}; it has {}",
                known.join(", ")
            ),
        )
    })?;
    Ok(new_member(&topology, node))
}

/// The members that have other endpoints, or whose site has another role or province, in the topology.
fn moved(status: &v1::StatusResponse, topology: &Path) -> Result<Vec<v1::NewMember>, Failure> {
    let has_changed = |new: &v1::NewMember| {
        let mut members = status.members.iter().filter(|it| it.node_id == new.node_id);
        members.any(|it| differs(it, new, true))
    };
    let topology = read_topology(topology)?;
    let planned = topology
        .nodes()
        .iter()
        .map(|node| new_member(&topology, node));
    Ok(planned.filter(has_changed).collect())
}

fn add(node: &v1::NewMember) -> Planned {
    from_topology("add", Change::Add, node)
}

fn from_topology(
    step: &'static str,
    change: fn(v1::NewMember) -> Change,
    node: &v1::NewMember,
) -> Planned {
    Planned {
        step,
        nodes: vec![node.node.clone()],
        change: change(node.clone()),
    }
}

fn voters(
    step: &'static str,
    status: &v1::StatusResponse,
    promote: &[String],
    demote: &[String],
) -> Result<Planned, Failure> {
    let ids = |names: &[String]| -> Result<Vec<u64>, Failure> {
        names.iter().map(|name| member_id(status, name)).collect()
    };
    Ok(Planned {
        step,
        nodes: promote.iter().chain(demote).cloned().collect(),
        change: Change::Voters(v1::ChangeVoters {
            promote_node_ids: ids(promote)?,
            demote_node_ids: ids(demote)?,
        }),
    })
}

fn remove(status: &v1::StatusResponse, name: &str) -> Result<Planned, Failure> {
    Ok(Planned {
        step: "remove",
        nodes: vec![name.to_owned()],
        change: Change::RemoveNodeId(member_id(status, name)?),
    })
}

/// What is left to be done of a replacement: it may have been begun before.
fn steps_of(status: &v1::StatusResponse, replace: &Replace) -> Result<Vec<Planned>, Failure> {
    let new = new_node(&replace.topology, &replace.by)?;
    let old = member(status, &replace.old)?;
    if new.node_id == old.node_id {
        return Err(Failure::usage(format!(
            "{} has the id of {}: a replacement node needs an id that was never used",
            replace.by, replace.old
        )));
    }
    let mut steps = vec![add(&new)];
    let joined = status
        .members
        .iter()
        .any(|member| member.node_id == new.node_id);
    // What comes after the new node has joined is judged then.
    if replace.how.dry_run && !joined {
        return Ok(steps);
    }
    if old.membership == "voter" {
        steps.push(Planned {
            step: "exchange",
            nodes: vec![replace.by.clone(), replace.old.clone()],
            change: Change::Voters(v1::ChangeVoters {
                promote_node_ids: vec![new.node_id],
                demote_node_ids: vec![old.node_id],
            }),
        });
    }
    // While it still votes it could not be removed.
    if !(replace.how.dry_run && old.membership == "voter") {
        steps.push(remove(status, &replace.old)?);
    }
    Ok(steps)
}

fn member<'a>(status: &'a v1::StatusResponse, name: &str) -> Result<&'a v1::MemberStatus, Failure> {
    let members = &status.members;
    if members.is_empty() {
        let text = format!(
            "no member is called {name}: {} has not joined a cluster",
            status.node
        );
        let advice = "Form a new cluster with `banyan cluster init`, or ask an existing member.";
        return Err(Failure::new(Exit::NotFound, text).with_advice(advice));
    }
    members
        .iter()
        .find(|member| member.node == name)
        .ok_or_else(|| {
            let known: Vec<&str> = members.iter().map(|member| member.node.as_str()).collect();
            Failure::new(
                Exit::NotFound,
                format!("no member is called {name}; there are {}", known.join(", ")),
            )
        })
}

fn member_id(status: &v1::StatusResponse, name: &str) -> Result<u64, Failure> {
    Ok(member(status, name)?.node_id)
}

fn words(shape: &Shape) -> String {
    let line = |step: &Step| {
        let what = step.nodes.join(", ");
        let done = match (step.step, shape.dry_run) {
            ("add", false) => format!("Added {what} as a member."),
            ("add", true) => format!("Would add {what} as a member."),
            ("update", false) => format!("Updated the endpoints of {what}."),
            ("update", true) => format!("Would update the endpoints of {what}."),
            ("promote", false) => format!("Promoted to voter: {what}."),
            ("promote", true) => format!("Would promote to voter: {what}."),
            ("demote", false) => format!("Demoted to learner: {what}."),
            ("demote", true) => format!("Would demote to learner: {what}."),
            ("exchange", false) => format!("{} no longer.", step.nodes.join(" votes, and ")),
            ("exchange", true) => {
                format!("{} no longer.", step.nodes.join(" would vote, and "))
            }
            (_, false) => format!("Removed {what} permanently."),
            (_, true) => format!("Would remove {what} permanently."),
        };
        let during = if step.during.is_empty() {
            String::new()
        } else {
            format!("; during it: {}", step.during)
        };
        format!(
            "{done} Survival of {}: before, {}{during}; after, {}.",
            step.survival_goal, step.before, step.after
        )
    };
    let mut lines: Vec<String> = shape.steps.iter().map(line).collect();
    for step in shape
        .steps
        .iter()
        .filter(|it| !it.outbox_warning.is_empty())
    {
        lines.push(format!("Warning: {}.", step.outbox_warning));
    }
    if shape.dry_run || lines.is_empty() {
        lines.push("Nothing was done.".to_owned());
    }
    lines.join("\n")
}
