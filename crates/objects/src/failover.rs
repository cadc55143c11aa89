//! Failover: sends a request to sites, healthy ones first, until enough of them succeed.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use tokio::time::timeout;

use crate::error::{Error, SiteError};
use crate::site::Site;

/// After this long without a reply, other sites are tried while the slow requests continue.
/// A large transfer is not repeated elsewhere, since that would only slow it on a shared line.
const HEDGE_DELAY: Duration = Duration::from_secs(1);

/// Replies by site name.
pub(crate) struct Replies<'a, T> {
    pub(crate) succeeded: BTreeMap<&'a str, T>,
    pub(crate) failed: BTreeMap<&'a str, SiteError>,
}

impl<T> Replies<'_, T> {
    pub(crate) fn unreachable_count(&self) -> usize {
        let errors = self.failed.values();
        errors.filter(|error| error.is_unreachable()).count()
    }

    pub(crate) fn unavailable(&self) -> Error {
        Error::Unavailable {
            causes: self.causes(),
        }
    }

    /// Returns one site's result of a read, or the reason that no site has a good copy.
    pub(crate) fn into_copy(mut self) -> Result<T, Error> {
        let missing = |error: &SiteError| matches!(error, SiteError::Missing);
        match self.succeeded.pop_first() {
            Some((_, copy)) => Ok(copy),
            None if self.unreachable_count() > 0 => Err(self.unavailable()),
            None if self.failed.values().all(missing) => Err(Error::NotFound),
            None => Err(Error::Corrupt {
                causes: self.causes(),
            }),
        }
    }

    fn causes(&self) -> String {
        let causes: Vec<_> = self
            .failed
            .iter()
            .map(|(site, error)| format!("{site}: {error}"))
            .collect();
        causes.join("; ")
    }
}

/// Returns when `wanted` sites have succeeded or all sites have replied or timed out.
pub(crate) async fn gather<'a, T, F: Future<Output = Result<T, SiteError>>>(
    sites: impl IntoIterator<Item = &'a Arc<Site>>,
    wanted: usize,
    request: impl Fn(&'a Site) -> F,
) -> Replies<'a, T> {
    let mut sites = Vec::from_iter(sites);
    sites.sort_by_cached_key(|site| site.recent_demotion());
    let mut untried = sites.into_iter();
    let mut replies = Replies {
        succeeded: BTreeMap::new(),
        failed: BTreeMap::new(),
    };
    let mut running = FuturesUnordered::new();
    // The sites with a running request that is not yet overdue.
    let mut expected: Vec<&Arc<Site>> = Vec::new();
    while replies.succeeded.len() < wanted {
        while replies.succeeded.len() + expected.len() < wanted
            && let Some(site) = untried.next()
        {
            let reply = request(site);
            running.push(async move { (site.name.as_str(), reply.await) });
            expected.push(site);
        }
        let Ok(next) = timeout(HEDGE_DELAY, running.next()).await else {
            expected.iter().for_each(|site| site.demote());
            expected.retain(|site| site.is_transferring());
            continue;
        };
        let Some((name, reply)) = next else { break };
        expected.retain(|site| site.name != name);
        match reply {
            Ok(value) => {
                replies.succeeded.insert(name, value);
            }
            Err(error) => {
                replies.failed.insert(name, error);
            }
        }
    }
    replies
}
