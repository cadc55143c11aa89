//! Rehearses recovery from quorum loss on a copy of one voter.

use std::time::{Duration, Instant};

use banyan_client::new_key;
use banyan_domain::{CalendarDate, ProvinceCode};
use banyan_wire::v1;
use schemars::JsonSchema;
use serde::Serialize;

use crate::checks::checker::Headcount;
use crate::cluster::LocalCluster;
use crate::error::DrillError;
use crate::load::commands;
use crate::observer::Observer;
use crate::rehearsal::status;

const LEADS_WITHIN: Duration = Duration::from_secs(60);
const LEVEL_WITHIN: Duration = Duration::from_secs(120);
const STOPPED_WITHIN: Duration = Duration::from_secs(20);

/// What came of it.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Rehearsed {
    /// Whose data it was.
    pub node: String,
    /// For how long the cluster was without that node, until it had caught up again.
    pub away_ms: u64,
    /// What `banyand recover` took, with the copy.
    pub begun_after_ms: u64,
    /// From its begin until the copy, started after it, had registered somebody.
    pub writes_after_ms: u64,
    /// Citizens on record in the copy, and in the node before it was copied.
    pub persons: u64,
    pub persons_before: u64,
    /// Broken promises, for people; empty where all was well.
    pub broken: Vec<String>,
}

/// Copies what a voter holds, begins the cluster anew from the copy, counts, registers a test person there and reads it back. The copy is deleted.
///
/// A rehearsal that fails or is dropped on the way may leave the node away, and the copy: [`LocalCluster::restore`] sees to both.
///
/// # Errors
/// [`DrillError`] when something stood in the way. What the copy did wrong is in [`Rehearsed::broken`].
pub async fn rehearse(
    cluster: &mut LocalCluster,
    node: &str,
    day: CalendarDate,
    observer: &mut dyn Observer,
) -> Result<Rehearsed, DrillError> {
    let known = status(&cluster.operator()?, node).await?;
    let before = Headcount::told(&known);
    let others = known.members.iter().map(|member| member.node.clone());
    let others: Vec<String> = others.filter(|name| name != node).collect();
    observer.phase(&format!("copying the data of {node}"));
    let stopped = Instant::now();
    let copy = cluster.copy_of(node).await?;
    let all = cluster.node_names();
    cluster.wait_caught_up(&all, LEVEL_WITHIN).await?;
    let away = stopped.elapsed();
    observer.note(&format!("{node} was down for {} ms", away.as_millis()));

    observer.phase("recovering a single-node cluster from the copy");
    let started = Instant::now();
    let mut copy = copy.begin_anew(&others)?;
    let begun_after = started.elapsed();
    copy.start_node(node)?;
    copy.wait_answering(&[node.to_owned()], LEADS_WITHIN)
        .await?;
    copy.wait_leading(node, LEADS_WITHIN).await?;
    let registered = register(&copy, node, day).await?;
    let writes_after = started.elapsed();
    // What was registered last is applied last: the log is in the state now.
    let found = Headcount::told(&status(&copy.operator()?, node).await?);
    copy.stop(STOPPED_WITHIN).await?;
    drop(copy);
    cluster.drop_copy()?;

    let mut broken = Vec::new();
    // The node may have applied more between the question and its end.
    if found.persons < before.persons || found.test_persons < before.test_persons {
        broken.push(format!("the copy holds {found}, {node} held {before}"));
    }
    if !registered {
        broken.push("the copy did not find the person it had just registered".to_owned());
    }
    let ms = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
    Ok(Rehearsed {
        node: node.to_owned(),
        away_ms: ms(away),
        begun_after_ms: ms(begun_after),
        writes_after_ms: ms(writes_after),
        persons: found.persons,
        persons_before: before.persons,
        broken,
    })
}

/// Registers a test person and reads it back: whether it was found.
async fn register(
    cluster: &LocalCluster,
    node: &str,
    day: CalendarDate,
) -> Result<bool, DrillError> {
    let alone: Vec<_> = cluster.topology().node(node).into_iter().collect();
    let centre = cluster.client_through(&cluster.centre_name(), &alone)?;
    // Nobody was registered with these papers before.
    let key = new_key();
    let [.., a, b, c, d, e, f] = *key.as_bytes();
    let seed = u64::from_be_bytes([0, 0, a, b, c, d, e, f]);
    let birth = commands::birth(seed, 1, day, Some(ProvinceCode::TEST.as_str()));
    let call = |what| move |source| DrillError::Call { what, source };
    let submitted = centre
        .submit(key, birth)
        .await
        .map_err(call("the copy failed to register a person"))?;
    let Some(accepted) = submitted.accepted() else {
        return Ok(false);
    };
    let request = v1::GetPersonRequest {
        number: Some(v1::get_person_request::Number::Pin(accepted.pin.clone())),
        consistency: Some(v1::Consistency {
            level: Some(v1::consistency::Level::Linearizable(v1::Linearizable {})),
            forward: false,
        }),
        purpose: "drill".to_owned(),
        ..v1::GetPersonRequest::default()
    };
    let read = centre
        .get_person(request)
        .await
        .map_err(call("the copy could not be read"))?;
    Ok(read.answer.person.is_some())
}
