//! Changes the membership of a running cluster.

use std::time::{Duration, Instant};

use banyan_client::{CallError, Client};
use banyan_topology::{Node, Site, Topology};
use banyan_wire::errors::Code;
use banyan_wire::v1;

use crate::cluster::access;

/// Between two tries of a change that is not possible yet: a new node gets the log meanwhile.
const AGAIN_AFTER: Duration = Duration::from_millis(500);

/// Why a change was not confirmed, with the error of the last try.
#[derive(Debug, thiserror::Error)]
pub enum ChangeError {
    /// One of the tries may have taken effect.
    #[error("{0}")]
    InDoubt(CallError),
    #[error("{}", cause(.0))]
    NotMade(CallError),
}

/// The node's own words, if it responded.
fn cause(error: &CallError) -> String {
    let said = error.detail().map(|detail| detail.message.clone());
    said.unwrap_or_else(|| access::reason(error))
}

/// Asks for a change until it is made, or cannot be. Asking again for what was made already is no error; but once a try may have been served, a
/// later "no" speaks of the cluster as it is after it.
///
/// # Errors
/// [`ChangeError`].
pub async fn change(
    client: &Client,
    node: &str,
    request: v1::ChangeMembersRequest,
    until: Instant,
) -> Result<v1::ChangeMembersResponse, ChangeError> {
    let mut in_doubt = false;
    loop {
        let asked = client.change_members(node, request.clone()).await;
        match asked {
            Ok(answer) => return Ok(answer.answer),
            Err(error) => {
                in_doubt |= error.outcome_is_unknown();
                let not_yet =
                    error.outcome_is_unknown() || error.code() == Some(Code::MembersNotChanged);
                if !not_yet || Instant::now() + AGAIN_AFTER >= until {
                    return Err(if in_doubt {
                        ChangeError::InDoubt(error)
                    } else {
                        ChangeError::NotMade(error)
                    });
                }
            }
        }
        tokio::time::sleep(AGAIN_AFTER).await;
    }
}

/// A node of the topology, as the membership describes it.
pub fn new_member(topology: &Topology, node: &Node) -> v1::NewMember {
    let site = topology.site(node.site());
    let of_site = |text: fn(&Site) -> &str| site.map(text).unwrap_or_default().to_owned();
    v1::NewMember {
        node_id: node.id().get(),
        node: node.name().to_owned(),
        site: node.site().to_owned(),
        peer_endpoint: node.peer_endpoint(),
        client_endpoint: node.client_endpoint(),
        will_vote: node.is_voter(),
        site_role: of_site(|it| it.role().as_str()),
        province: of_site(|it| it.province().unwrap_or_default()),
        site_title: of_site(Site::title),
    }
}

/// Whether a member has other endpoints, or another site role or province, than it should.
pub fn differs(old: &v1::MemberStatus, new: &v1::NewMember, knows_sites: bool) -> bool {
    old.peer_endpoint != new.peer_endpoint
        || old.client_endpoint.trim_start_matches("https://") != new.client_endpoint
        || knows_sites && (&old.site_role, &old.province) != (&new.site_role, &new.province)
}
