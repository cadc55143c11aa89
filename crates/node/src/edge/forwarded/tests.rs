//! Which principals a node may forward for.

use banyan_domain::{Actor, AreaCode, Principal, Role, Units};
use banyan_service::pipeline::routing::is_transient;
use banyan_topology::Topology;

use banyan_service::pipeline::trust::may_speak_for;

use super::*;

fn local() -> Topology {
    let text = include_str!("../../../../../cluster/local.toml");
    Topology::parse(text)
        .expect("the local cluster is valid")
        .topology
}

fn actor(role: Role) -> Actor {
    Actor {
        principal: Principal::new("somebody@somewhere").expect("a principal"),
        role,
        admitted_by: NodeId(6),
        authentication: None,
    }
}

fn registrar(area: &str) -> Actor {
    let area = AreaCode::parse(area).expect("an area");
    actor(Role::Registrar { area })
}

#[test]
fn a_province_speaks_for_its_own_registrars_and_for_nobody_else() {
    let topology = local();
    let nghe_an = topology.node("nghe-an-1").expect("a node").id().get();
    let may = |actor: &Actor| may_speak_for(&topology, Units::first_list(), NodeId(nghe_an), actor);
    assert!(may(&registrar("40")), "its province");
    let ward = Units::first_list()
        .wards()
        .find(|(_, _, province)| province.as_str() == "40")
        .map(|(ward, _, _)| ward)
        .expect("a ward");
    assert!(may(&registrar(ward.as_str())), "a ward of it");
    assert!(!may(&registrar("27")), "another province");
    assert!(!may(&registrar("99999")), "a ward of no list");
    assert!(!may(&actor(Role::Centre)), "the centre");
    assert!(!may(&actor(Role::Operator)), "an operator");
    for role in [Role::Auditor, Role::Planner, Role::Agency, Role::Citizen] {
        assert!(!may(&actor(role)), "{role:?}");
    }
}

#[test]
fn the_sites_that_issue_speak_for_all_and_an_unknown_node_for_nobody() {
    let topology = local();
    for name in ["central-1", "recovery-2", "da-nang-1"] {
        let node = NodeId(topology.node(name).expect("a node").id().get());
        assert!(may_speak_for(
            &topology,
            Units::first_list(),
            node,
            &actor(Role::Centre)
        ));
        assert!(may_speak_for(
            &topology,
            Units::first_list(),
            node,
            &registrar("27")
        ));
    }
    assert!(!may_speak_for(
        &topology,
        Units::first_list(),
        NodeId(99),
        &registrar("40")
    ));
}

#[test]
fn a_leader_with_a_wrong_clock_does_not_blame_the_callers_certificate() {
    for clock in [ClockVerdict::Doubtful, ClockVerdict::Outvoted] {
        let said = not_accepted(IdentityFault::NotValid, clock);
        assert_eq!(said.known_code(), Some(Code::ClockSkewed));
        assert!(is_transient(&said) && !said.outcome_unknown);
        let stranger = not_accepted(IdentityFault::UnknownAuthority, clock);
        assert!(!is_transient(&stranger), "no clock makes that one good");
    }
    for clock in [ClockVerdict::Agreed, ClockVerdict::Unheard] {
        let said = not_accepted(IdentityFault::NotValid, clock);
        assert_eq!(said.known_code(), Some(Code::IdentityMissing));
    }
}

#[test]
fn a_node_that_reads_slowly_holds_only_its_share_of_a_relay() {
    let bodies = BodyBudget::new(16 << 20);
    let relay = |origin, effect| {
        let count = count_for_node(bodies.clone(), NodeId(origin), effect);
        count.and_then(|count| count(1 << 20)).ok()
    };
    let mut unsent = Vec::from_iter((0..100).map_while(|_| relay(6, Effect::Reads)));
    assert_eq!(unsent.len(), 8);
    unsent.extend((0..100).map_while(|_| relay(6, Effect::Writes)));
    assert!((9..16).contains(&unsent.len()));
    assert!(relay(7, Effect::Reads).is_some());
    drop(unsent);
    assert!(relay(6, Effect::Reads).is_some());
}
