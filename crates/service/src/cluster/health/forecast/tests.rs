//! Missing evidence and wording. The simulation and the node tests compare forecasts with outages.

use banyan_wire::v1::StoreProbe;
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};

use super::*;
use crate::cluster::health::evidence::probe;

/// Voters named after their sites, all connected. The first one leads.
fn table(sites: &[&str]) -> Table {
    let ids = 1..=sites.len() as u64;
    let link = |node_id| LinkProbe {
        node_id,
        probe: probe(Ok(())),
        ..Default::default()
    };
    let row = |(id, site): (u64, &&str)| {
        let evidence = Evidence {
            links: ids.clone().filter(|it| *it != id).map(link).collect(),
            ..Default::default()
        };
        let row = Row {
            name: format!("{site}-{id}"),
            site: (*site).to_owned(),
            standing: Standing::Replicates,
            evidence: Some(evidence.into()),
        };
        (NodeId(id), row)
    };
    Table {
        goal: SurvivalGoal::Site,
        leader: NodeId(1),
        voter_sets: vec![ids.clone().map(NodeId).collect()],
        rows: ids.clone().zip(sites).map(row).collect(),
        needs_matcher: false,
    }
}

fn row(table: &mut Table, node: u64) -> &mut Row {
    table.rows.get_mut(&NodeId(node)).unwrap()
}

fn change(table: &mut Table, pair: [u64; 2], change: impl Fn(&mut LinkProbe)) {
    for [from, to] in [pair, [pair[1], pair[0]]] {
        let evidence = Arc::make_mut(row(table, from).evidence.as_mut().unwrap());
        let links = evidence.links.iter_mut();
        links.filter(|it| it.node_id == to).for_each(&change);
    }
}

fn cut(link: &mut LinkProbe) {
    link.probe = probe(Err("no response".into()));
}

#[test]
fn the_verdict_names_the_link_or_clock_that_the_next_leader_would_need() {
    let mut table = table(&["a", "b", "c"]);
    assert_eq!(describe(&table.forecast()), "held");
    change(&mut table, [2, 3], |it| it.clock_differs = true);
    assert_eq!(
        describe(&table.forecast()),
        "not held now: losing a stops writes: the clocks of b-2 and c-3 differ"
    );
    change(&mut table, [2, 3], |it| it.clock_differs = false);
    change(&mut table, [2, 3], cut);
    assert_eq!(
        describe(&table.forecast()),
        "not held now: losing a stops writes: b-2 cannot reach c-3 (no response); \
         c-3 cannot reach b-2 (no response)"
    );
}

#[test]
fn both_sets_of_a_joint_membership_need_a_majority() {
    let mut table = table(&["a", "b", "c", "a"]);
    table.voter_sets = vec![[1, 2, 3].map(NodeId).into()];
    assert_eq!(table.forecast().verdict(), Verdict::Held);
    table.voter_sets.push([1, 2, 4].map(NodeId).into());
    assert_eq!(table.forecast().verdict(), Verdict::NotHeld);
}

#[test]
fn missing_evidence_is_unknown_and_never_reverses_a_verdict() {
    let mut unknown = 0;
    for seed in 0..500 {
        let mut rng = StdRng::seed_from_u64(seed);
        let mut table = table(&["a", "a", "b", "b", "c"]);
        for _ in 0..rng.random_range(0..3) {
            change(&mut table, [(); 2].map(|()| rng.random_range(2..=5)), cut);
        }
        let informed = table.forecast().verdict();
        assert_ne!(informed, Verdict::Unknown);
        for node in (2..=5).filter(|_| rng.random_bool(0.6)) {
            row(&mut table, node).evidence = None;
        }
        match table.forecast().verdict() {
            Verdict::Unknown => unknown += 1,
            verdict => assert_eq!(verdict, informed, "seed {seed}"),
        }
    }
    assert!(unknown > 100);
}

#[test]
fn a_voter_without_a_majority_or_the_matcher_is_a_worse_leader() {
    let mut table = table(&["a", "a", "b", "b", "c"]);
    assert!(table.worse_leaders().is_empty());
    (3..=5).for_each(|node| change(&mut table, [2, node], cut));
    table.needs_matcher = true;
    Arc::make_mut(row(&mut table, 5).evidence.as_mut().unwrap()).matcher =
        probe(Err("down".into()));
    assert_eq!(table.worse_leaders(), [2, 5].map(NodeId).into());
}

#[test]
fn a_voter_with_another_backup_url_counts_and_one_with_another_mount_does_not() {
    for (url, expected) in [("new", Verdict::Held), ("old", Verdict::NotHeld)] {
        let mut table = table(&["a", "b", "c"]);
        for node in 1..=3 {
            let evidence = Arc::make_mut(row(&mut table, node).evidence.as_mut().unwrap());
            evidence.repository = Some(StoreProbe {
                probe: probe(Ok(())),
                url: if node == 3 { "old" } else { url }.into(),
                written_ms: (node == 3).into(),
                missing_node_ids: Vec::from_iter((node != 3).then_some(3)),
                ..Default::default()
            });
        }
        assert_eq!(table.forecast().verdict(), expected, "{url}");
    }
}
