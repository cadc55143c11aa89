//! Which callers a node is trusted to act for.

use banyan_domain::{Actor, AreaCode, NodeId, UnitsOn};
use banyan_topology::{SiteRole, Topology};
use banyan_wire::internal_v1::{ClusterFacts, MemberSite};

use crate::Service;
use crate::cluster::sites::{role_of, site_by_id};

/// Applies the rule of trust to a planned node. A running cluster uses the replicated sites instead.
#[must_use]
pub fn may_speak_for(topology: &Topology, units: UnitsOn<'_>, node: NodeId, actor: &Actor) -> bool {
    let site = site_by_id(&ClusterFacts::default(), topology, node);
    site_speaks_for(site.as_ref(), units, actor)
}

/// Whether a member of the running cluster may act for a caller.
#[must_use]
pub fn speaks_for(service: &Service, units: UnitsOn<'_>, node: NodeId, actor: &Actor) -> bool {
    site_speaks_for(service.site_of_node(node).as_ref(), units, actor)
}

/// A provincial node may act only for its own registrars; any other known node, for everyone.
#[must_use]
pub fn site_speaks_for(site: Option<&MemberSite>, units: UnitsOn<'_>, actor: &Actor) -> bool {
    match site.and_then(|it| Some((role_of(it)?, &it.province))) {
        None => false,
        Some((SiteRole::Central | SiteRole::Recovery | SiteRole::Quorum, _)) => true,
        Some((SiteRole::Province, province)) => {
            // Provinces that have become one are one.
            let around = |area| match units.province_around(area) {
                province @ AreaCode::Province(_) => Some(province),
                _ => None,
            };
            let own = AreaCode::parse(province).ok().and_then(around);
            own.is_some() && own == actor.role.area().and_then(around)
        }
    }
}
