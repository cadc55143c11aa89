//! Refills the image store from a repository, and keeps a test copy out of another cluster's store.

use std::collections::{BTreeMap, BTreeSet};

use banyan_objects::{Error, Objects, Store};
use futures::{StreamExt as _, TryStreamExt as _, stream};

use crate::Repository;
use crate::error::{BackupError, Result, or_damage};
use crate::images::{CONCURRENCY, Page, unavailable};

const COPIES: usize = 2;
/// Marks a store that a test restore found empty.
const TEST_MARKER: &str = "test-copy";

impl Repository {
    /// Gives each of these images two copies in `store`. An image that has them is only listed.
    /// Returns the damage that prevents it, by name, except for losses that an operator accepted.
    pub(crate) async fn refill(
        &self,
        store: &Objects,
        page: Page,
        mut names: Vec<String>,
    ) -> Result<Vec<(String, String)>> {
        let copies = count_copies(store, &names).await?;
        // A listing does not show that a store's objects have another key.
        let listed = names.iter().find(|it| copies.contains_key(*it));
        let is_readable = match listed {
            Some(name) => !matches!(store.get(name).await, Err(Error::Corrupt { .. })),
            None => true,
        };
        names.retain(|it| !is_readable || copies.get(it) < Some(&COPIES));
        let refill = |name: String| {
            let has_copy = copies.contains_key(&name);
            async move {
                // If the repair fails, the repository's copy is stored, and that failure counts.
                if has_copy && store.repair(&name).await.is_ok() {
                    return Ok(None);
                }
                match or_damage(self.get(&name).await)? {
                    // Its retention has ended.
                    Ok(data) if data.is_empty() => Ok(None),
                    Ok(data) => store
                        .put(&name, &data)
                        .await
                        .map_err(unavailable)
                        .map(|()| None),
                    Err(cause) => Ok(Some((name, cause))),
                }
            }
        };
        let results = stream::iter(names).map(refill).buffered(CONCURRENCY);
        let lost: Vec<_> = results.try_collect().await?;
        let mut lost = Vec::from_iter(lost.into_iter().flatten());
        if !lost.is_empty() {
            let accepted = self.accepted_losses(page).await?;
            lost.retain(|(name, _)| !accepted.contains(name));
        }
        Ok(lost)
    }
}

/// How many reachable sites have each object in the directories of `names`.
async fn count_copies(store: &Objects, names: &[String]) -> Result<BTreeMap<String, usize>> {
    let directories = names.iter().filter_map(|it| Some(it.rsplit_once('/')?.0));
    let directories = BTreeSet::from_iter(directories);
    let (mut copies, mut causes, sites) = (BTreeMap::new(), Vec::new(), store.stores());
    for (site, store) in &sites {
        for directory in &directories {
            match store.list(directory).await {
                Ok(found) => found
                    .into_iter()
                    .for_each(|it| *copies.entry(it).or_default() += 1),
                Err(error) => {
                    causes.push(format!("{site}: {error}"));
                    break;
                }
            }
        }
    }
    if sites.len() - causes.len() < COPIES {
        let cause = format!("cannot use the image store: {}", causes.join("; "));
        return Err(BackupError::Unavailable(cause));
    }
    Ok(copies)
}

/// Whether the voters of a real cluster use a store. Test copies write no probes.
pub async fn is_in_production(store: &Store) -> std::result::Result<bool, Error> {
    Ok(!store.list("probes").await?.is_empty())
}

/// Marks an empty image store as a test copy's, and refuses one that holds anything else.
pub(crate) async fn claim_for_test(store: &Objects, dry_run: bool) -> Result<()> {
    let sites = store.stores();
    for (site, store) in &sites {
        let mut is_used = false;
        // Without a readable marker, the store must be empty.
        if store.get(TEST_MARKER).await.is_err() {
            for directory in ["cards", "attachments", "access"] {
                let below = store.directories(directory).await.map_err(unavailable)?;
                is_used |= !below.is_empty();
            }
        }
        if is_used || is_in_production(store).await.map_err(unavailable)? {
            return Err(BackupError::Invalid(format!(
                "image store {site} belongs to another cluster; give the test copy empty stores of its own in [images]"
            )));
        }
    }
    for (_, store) in sites.iter().filter(|_| !dry_run) {
        store.put(TEST_MARKER, &[]).await.map_err(unavailable)?;
    }
    Ok(())
}
