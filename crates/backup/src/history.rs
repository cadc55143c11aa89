//! The histories in a repository, and conflicts between the clusters that write them.

use banyan_consensus::{Clock as _, SystemClock};
use banyan_wire::json::timestamp;
use serde::{Deserialize, Serialize};

use crate::Repository;
use crate::error::{Result, or_damage};

pub(crate) const CONFLICT: &str = "conflict";
/// A live archive advances within this many intervals: a follower takes over after three.
pub(crate) const QUIET_INTERVALS: u64 = 4;

/// One linear log. Later histories sort last.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct History {
    /// Counts the times that an operator made a cluster take the repository over.
    #[serde(default)]
    pub(crate) branch: u64,
    /// The time of the restore that started it; 0 if none did.
    pub(crate) timeline: i64,
    /// Counts the recoveries from quorum loss.
    pub(crate) incarnation: u64,
}

impl History {
    fn of_stream(stream: &str) -> Option<Self> {
        let mut parts = stream.strip_prefix("log/")?.splitn(3, '.');
        Some(Self {
            timeline: parts.next()?.parse().ok()?,
            incarnation: parts.next()?.parse().ok()?,
            branch: parts.next().map_or(Ok(0), str::parse).ok()?,
        })
    }

    pub(crate) fn stream(self) -> String {
        let name = format!("log/{}.{}", self.timeline, self.incarnation);
        match self.branch {
            0 => name,
            branch => format!("{name}.{branch}"),
        }
    }

    /// Whether `later` took the repository back from this history, which is then not its past.
    pub(crate) fn is_abandoned_by(self, later: Self) -> bool {
        later.branch > self.branch && later.timeline < self.timeline
    }
}

/// Left by a cluster that shares a history's past, but whose log does not continue its archive.
#[derive(Serialize, Deserialize)]
pub(crate) struct Fork {
    pub(crate) history: History,
    pub(crate) time_ms: i64,
    /// Whether it was restored while the original still ran, rather than reverted.
    pub(crate) was_restored: bool,
}

impl Repository {
    /// The histories that have a log, in order.
    pub(crate) async fn histories(&self) -> Result<Vec<History>> {
        let streams = self.directories("log").await?;
        let mut all = Vec::from_iter(streams.iter().filter_map(|it| History::of_stream(it)));
        all.sort_unstable();
        // A file system keeps empty directories.
        while let Some(stream) = all.last().map(|it| it.stream())
            && !self.contains(&format!("{stream}/head")).await?
            && self.names(&stream).await?.is_empty()
        {
            all.pop();
        }
        Ok(all)
    }

    /// Describes an earlier history that was still written after `history` was restored.
    pub(crate) async fn rival(&self, all: &[History], history: History) -> Result<Option<String>> {
        let earlier = |it: &&History| it.branch == history.branch && it.timeline < history.timeline;
        for other in all.iter().filter(earlier) {
            let head = or_damage(self.head(&other.stream()).await)?;
            // A cluster that runs replaces its damaged head.
            let until = head.ok().flatten().map_or(0, |head| head.complete_ms);
            // A time in the future came from a wrong clock.
            if (history.timeline + 1..=SystemClock.now().get()).contains(&until) {
                let [until, restored] = [until, history.timeline].map(text);
                return Ok(Some(format!(
                    "two clusters use this repository: one was restored at {restored}, and the original was still running at {until}"
                )));
            }
        }
        Ok(None)
    }

    /// Describes a cluster that ran on without being archived after `history`'s archive ended.
    pub(crate) async fn fork(&self, history: History) -> Result<Option<String>> {
        // While such a cluster runs, it rewrites a damaged note in every round.
        let Ok(Some(fork)) = or_damage(self.find_json::<Fork>(CONFLICT).await)? else {
            return Ok(None);
        };
        let head = or_damage(self.head(&history.stream()).await)?;
        let head = head.ok().flatten().unwrap_or_default();
        // The original may still be archiving, and then always lags a little.
        let (how, lag) = match fork.was_restored {
            true => ("restored", (QUIET_INTERVALS * head.interval_ms) as i64),
            false => ("reverted to older data", 0),
        };
        let until = head.complete_ms;
        Ok((fork.history == history && fork.time_ms > until + lag).then(|| {
            let [seen, until] = [fork.time_ms, until].map(text);
            format!(
                "the archive ends at {until}, but a cluster that was {how} ran until {seen} without being archived"
            )
        }))
    }
}

fn text(time_ms: i64) -> String {
    timestamp(time_ms).unwrap_or_default()
}
