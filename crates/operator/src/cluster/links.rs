//! Nodes of a local cluster that run and hear nothing of each other.

use std::time::Duration;

use futures::future::try_join_all;

use super::{ClusterError, LocalCluster};

impl LocalCluster {
    /// Has these nodes and all others hear nothing of each other, for at most this time: then the nodes themselves heal it, whatever has become of
    /// this program. Clients reach all of them.
    ///
    /// # Errors
    /// [`ClusterError::NoNode`], or [`ClusterError::Links`] when a node does not answer or does not allow it.
    pub async fn cut_off(&self, nodes: &[String], time: Duration) -> Result<(), ClusterError> {
        for name in nodes {
            self.node_id(name)
                .ok_or_else(|| ClusterError::NoNode { name: name.clone() })?;
        }
        let is_inside = |name: &String| nodes.contains(name);
        let all = self.node_names();
        let (inside, outside): (Vec<String>, Vec<String>) = all.into_iter().partition(is_inside);
        let ids = |names: &[String]| -> Vec<u64> {
            let ids = names.iter().filter_map(|name| self.node_id(name));
            ids.map(|id| id.get()).collect()
        };
        // At both ends: a link that is cut at one end goes on carrying what was under way.
        let (inner, outer) = (ids(&inside), ids(&outside));
        let cuts = inside.iter().map(|name| (name, outer.as_slice()));
        let cuts = cuts.chain(outside.iter().map(|name| (name, inner.as_slice())));
        self.cut_links(cuts, time).await
    }

    /// Has all these nodes hear each other again.
    ///
    /// # Errors
    /// As [`LocalCluster::cut_off`].
    pub async fn heal(&self, nodes: &[String]) -> Result<(), ClusterError> {
        let whole = nodes.iter().map(|name| (name, &[][..]));
        self.cut_links(whole, Duration::ZERO).await
    }

    async fn cut_links<'a>(
        &self,
        cuts: impl Iterator<Item = (&'a String, &'a [u64])>,
        time: Duration,
    ) -> Result<(), ClusterError> {
        let operator = self.operator()?;
        let asked = cuts.map(|(node, from)| {
            let operator = operator.clone();
            async move {
                let answer = Box::pin(operator.cut_links(node, from, time)).await;
                answer.map(drop).map_err(|source| ClusterError::Links {
                    node: node.clone(),
                    source,
                })
            }
        });
        try_join_all(asked).await.map(drop)
    }
}
