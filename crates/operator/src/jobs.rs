//! Runs a node's background job for an operator.

use std::time::Duration;

use banyan_client::Client;
use banyan_wire::v1;
use tokio::time::{Instant, sleep};

use crate::cluster::access::reason;

const POLL: Duration = Duration::from_millis(100);
/// A busy node may miss a poll.
const SILENCE_MAX: Duration = Duration::from_secs(10);

/// Starts a job on one node, and returns its status once that run has ended.
///
/// # Errors
/// The node refused, stopped answering or restarted.
pub async fn run(
    operator: &Client,
    node: &str,
    job: &v1::RunJobRequest,
) -> Result<v1::Job, String> {
    let (name, began) = (job.name.as_str(), Instant::now());
    let started = Box::pin(operator.run_job(node, job)).await;
    let (request, mut heard) = (
        started.map_err(|it| reason(&it))?.answer.request,
        Instant::now(),
    );
    loop {
        sleep(POLL.max(began.elapsed() / 20).min(SILENCE_MAX / 4)).await;
        let jobs = match Box::pin(operator.list_jobs(node)).await {
            Ok(read) => read.answer.jobs,
            Err(_) if heard.elapsed() < SILENCE_MAX => continue,
            Err(error) => return Err(reason(&error)),
        };
        heard = Instant::now();
        match jobs.into_iter().find(|it| it.name == name) {
            Some(job) if job.served_request >= request => return Ok(job),
            Some(job) if job.requests >= request => {}
            _ => return Err("the node restarted during the run; see its log".into()),
        }
    }
}
