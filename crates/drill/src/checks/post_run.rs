//! Verifies every node against the client history after a run.

use std::collections::BTreeMap;
use std::time::Duration;

use banyan_client::Client;

use crate::checks::checker::{self, Headcount, Promises, Verdict, Violation};
use crate::checks::digest::{self, Comparison};
use crate::cluster::{ClusterError, LocalCluster, access, wait_for};
use crate::error::DrillError;
use crate::load::history::History;
use crate::load::workload::{self, Writers};
use crate::observer::Observer;

/// How many persons the nodes hold, once they agree on the test persons.
pub(crate) async fn persons_now(
    cluster: &mut LocalCluster,
    nodes: &[String],
    deadline: Duration,
) -> Result<Headcount, DrillError> {
    cluster.wait_caught_up(nodes, deadline).await?;
    let operator = cluster.operator()?;
    let agreed = wait_for::condition("one count of persons on all nodes", deadline, async || {
        let told = persons_told(&operator, nodes).await;
        let counts: Vec<Headcount> = told
            .values()
            .filter_map(|count| count.as_ref().ok().copied())
            .collect();
        // Offices keep changing the other count.
        let all_have = |count| counts.iter().all(|it| it.test_persons == count);
        match counts.first() {
            Some(first) if counts.len() == nodes.len() && all_have(first.test_persons) => {
                Ok(*first)
            }
            _ => Err(format!("{counts:?}")),
        }
    })
    .await?;
    Ok(agreed)
}

async fn persons_told(
    operator: &Client,
    nodes: &[String],
) -> BTreeMap<String, Result<Headcount, String>> {
    access::status_of_all(operator, nodes)
        .await
        .into_iter()
        .map(|(name, status)| (name, status.map(|status| Headcount::told(&status))))
        .collect()
}

/// What became of the writes once every outcome was settled.
#[derive(Debug, Clone, Copy)]
pub struct Settled {
    pub acknowledged: u64,
    pub rejected: u64,
    /// Outcomes that were open and are known now.
    pub resolved: u64,
    pub persons_expected: Headcount,
}

/// Settles open outcomes, waits until all nodes are level, reads everything back everywhere, counts, compares digests.
///
/// No load may run. `persons_before`: persons in the registry before the history began.
///
/// # Errors
/// [`DrillError`] when the comparison itself could not be made.
pub async fn compare(
    cluster: &mut LocalCluster,
    history: &History,
    persons_before: Headcount,
    deadline: Duration,
    observer: &mut dyn Observer,
) -> Result<(Verdict, Comparison, Settled), DrillError> {
    compare_with(cluster, history, persons_before, false, deadline, observer).await
}

/// Like [`compare`]. With `shared`, other clients may have registered persons meanwhile.
pub(crate) async fn compare_with(
    cluster: &mut LocalCluster,
    history: &History,
    persons_before: Headcount,
    shared: bool,
    deadline: Duration,
    observer: &mut dyn Observer,
) -> Result<(Verdict, Comparison, Settled), DrillError> {
    let all = cluster.node_names();
    let writes = history.writes();
    let writers = Writers::of(cluster)?;
    let resolved = workload::resolve(&writers, &writes, deadline).await;
    let promises = Promises::of(&writes, &resolved);
    let settled = Settled {
        acknowledged: promises.writes,
        rejected: promises.rejected,
        resolved: resolved.len() as u64,
        persons_expected: persons_before + promises.births,
    };
    cluster.wait_caught_up(&all, deadline).await?;
    let reached = cluster
        .wait_applied(&all, promises.position, deadline)
        .await;

    observer.note(&format!(
        "reading {} persons back from {} nodes, all versions",
        promises.persons.len(),
        all.len()
    ));
    let reader = cluster.centre_everywhere()?;
    let mut verdict = checker::read_back(&reader, &all, &promises).await;
    match reached {
        Ok(()) => {}
        // A log that does not reach what was acknowledged is a broken promise, and no trouble of the drill's.
        Err(ClusterError::Elapsed(elapsed)) => verdict.violations.push(Violation::Lost {
            node: "every node".to_owned(),
            position: promises.position,
            why: elapsed.to_string(),
        }),
        Err(error) => return Err(error.into()),
    }
    let operator = cluster.operator()?;
    let mut told = persons_told(&operator, &all).await;
    if shared && promises.births.persons == 0 {
        checker::discount_others(&mut told, persons_before.persons);
    }
    verdict
        .violations
        .extend(checker::check_counts(&told, settled.persons_expected));

    let digest = digest::compare_patiently(&operator, &all, deadline)
        .await
        .map_err(|source| DrillError::Call {
            what: "no digest mark could be proposed",
            source,
        })?;
    observer.note(&format!("state {}", digest.explain()));
    Ok((verdict, digest, settled))
}

/// The violations as lines, for errors.
pub fn lines(violations: &[Violation]) -> String {
    violations
        .iter()
        .map(|violation| format!("- {violation}\n"))
        .collect()
}
