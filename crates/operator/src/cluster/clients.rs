//! Clients of a local cluster, by principal.

use banyan_client::{Client, Options};
use banyan_topology::Node;

use super::{ClusterError, LocalCluster};
use crate::cluster::access;
use banyan_pki::identities;

impl LocalCluster {
    /// A client that acts as a principal of the development infrastructure, through the nodes that its context names.
    ///
    /// # Errors
    /// [`access::AccessError`].
    pub fn client(&self, principal: &str) -> Result<Client, ClusterError> {
        let nodes = identities::find(&self.topology, principal).map_or_else(Vec::new, |found| {
            identities::endpoints(&self.topology, &found)
        });
        self.client_through(principal, &nodes)
    }

    /// Gives the person with this id a certificate and a context, unless they have them. Returns
    /// the name to use with [`LocalCluster::client`] or `banyan --as`.
    ///
    /// # Errors
    /// The cluster's files cannot be written.
    pub fn citizen(&self, person: u64) -> Result<String, ClusterError> {
        self.layout.add_citizen(&self.topology, person)
    }

    /// A client that acts as a principal through the given nodes, all of them for instance.
    ///
    /// # Errors
    /// [`access::AccessError`].
    pub fn client_through(&self, principal: &str, nodes: &[&Node]) -> Result<Client, ClusterError> {
        self.client_with(principal, nodes, access::call_options())
    }

    /// A client that acts as a principal through the given nodes, with options of its own.
    ///
    /// # Errors
    /// [`access::AccessError`].
    pub fn client_with(
        &self,
        principal: &str,
        nodes: &[&Node],
        options: Options,
    ) -> Result<Client, ClusterError> {
        let pki = self.layout.pki();
        Ok(access::connect(
            &self.topology,
            &pki,
            principal,
            nodes,
            options,
        )?)
    }

    /// The centre's client, able to read at every node.
    ///
    /// # Errors
    /// As [`LocalCluster::client_through`].
    pub fn centre_everywhere(&self) -> Result<Client, ClusterError> {
        let all: Vec<&Node> = self.topology.nodes().iter().collect();
        self.client_through(&self.centre_name(), &all)
    }

    /// The name of the centre, for instance `centre@central`.
    pub fn centre_name(&self) -> String {
        format!(
            "{}@{}",
            identities::CENTRE,
            identities::centre_site(&self.topology)
        )
    }

    /// The name of who decides there on what others have recorded, for instance `reviewer@central`.
    pub fn reviewer_name(&self) -> String {
        format!(
            "{}@{}",
            identities::REVIEWER,
            identities::centre_site(&self.topology)
        )
    }

    /// The name of the site where numbers are issued in normal times.
    pub fn centre_site(&self) -> String {
        identities::centre_site(&self.topology).to_owned()
    }

    /// The operator's client.
    ///
    /// # Errors
    /// As [`LocalCluster::client`].
    pub fn operator(&self) -> Result<Client, ClusterError> {
        self.client(&self.operator_name())
    }

    /// The name of the operator, for instance `operator@central`.
    pub fn operator_name(&self) -> String {
        format!(
            "{}@{}",
            identities::OPERATOR,
            identities::centre_site(&self.topology)
        )
    }
}
