//! Tests of the comparison, on invented statuses.

use banyan_wire::v1::{HealthCondition, LinkProbe, SharedKey};

use super::*;

fn probe(state: ProbeState) -> Option<Probe> {
    Some(Probe {
        state: state.into(),
        cause: String::new(),
    })
}

/// A healthy voter, which has read the objects of voters 1 and 2.
fn voter(node_id: u64) -> StatusResponse {
    let store = |site: &str| StoreProbe {
        site: site.into(),
        probe: probe(ProbeState::Works),
        written_ms: 1,
        read_node_ids: vec![1, 2],
        ..Default::default()
    };
    let evidence = Evidence {
        image_stores: vec![store("central"), store("recovery")],
        repository: Some(store("")),
        matcher: probe(ProbeState::NotConfigured),
        restart: probe(ProbeState::Works),
        keys: vec![SharedKey {
            name: "images".into(),
            current: "a".into(),
            accepted: vec!["a".into()],
        }],
        ..Default::default()
    };
    StatusResponse {
        node_id,
        role: "follower".into(),
        evidence: Some(evidence.into()),
        ..Default::default()
    }
}

fn with_evidence(change: impl FnOnce(&mut Evidence)) -> StatusResponse {
    let mut node = voter(1);
    change(node.evidence.as_mut().unwrap());
    node
}

fn with_condition(name: &str, blocks: &str) -> StatusResponse {
    let condition = HealthCondition {
        name: name.into(),
        blocks: blocks.into(),
        ..Default::default()
    };
    StatusResponse {
        conditions: vec![condition],
        ..voter(1)
    }
}

fn verdict(before: &StatusResponse, now: &StatusResponse, voters: &[StatusResponse]) -> Verdict {
    let view = |node| View { node, voters };
    compare(Some(view(before)), view(now))
}

#[test]
fn a_failed_probe_counts_only_if_it_is_new() {
    let fails = || probe(ProbeState::Fails);
    for after in [
        with_evidence(|it| it.repository.as_mut().unwrap().probe = fails()),
        with_condition("matcher_unreachable", "nothing"),
        with_condition("cannot_restart", "nothing"),
        with_evidence(|it| it.image_stores[1].probe = fails()),
        with_evidence(|it| it.document_key = fails()),
        with_evidence(|it| it.image_stores[0].missing_node_ids = vec![2]),
        with_evidence(|it| it.keys[0].current = "b".into()),
        with_evidence(|it| it.keys[0].accepted.clear()),
        with_evidence(|it| {
            it.links.push(LinkProbe {
                node_id: 2,
                probe: fails(),
                ..Default::default()
            });
        }),
    ] {
        let found = verdict(&voter(1), &after, &[voter(2)]);
        assert!(matches!(found, Verdict::Worse(_)), "{after:?}");
        assert_eq!(verdict(&after, &after, &[voter(2)]), Verdict::Healthy);
    }
    let [first, second] =
        [0, 1].map(|site| with_evidence(|it| it.image_stores[site].probe = fails()));
    assert!(matches!(verdict(&first, &second, &[]), Verdict::Worse(_)));
}

#[test]
fn a_node_is_not_healthy_until_its_probes_have_results() {
    for after in [
        with_evidence(|it| it.repository = Some(StoreProbe::default())),
        with_evidence(|it| it.image_stores[1].probe = None),
        with_evidence(|it| it.image_stores[1].read_node_ids.clear()),
        with_evidence(|it| it.matcher = None),
        with_evidence(|it| it.restart = None),
        with_condition("stale", "consistency"),
    ] {
        let found = verdict(&voter(1), &after, &[voter(2)]);
        assert!(matches!(found, Verdict::Unsettled(_)), "{after:?}");
    }
    // Only voters probe the stores and the matcher.
    let mut learner = with_evidence(|it| (it.matcher, it.image_stores[0].probe) = (None, None));
    learner.role = "learner".into();
    assert_eq!(verdict(&learner, &learner, &[voter(2)]), Verdict::Healthy);
}

#[test]
fn what_a_rollout_causes_in_passing_does_not_count() {
    for after in [
        with_condition("survival_at_risk", "nothing"),
        with_condition("keys_differ", "nothing"),
        with_condition("repository_unusable", "nothing"),
        with_condition("of_a_later_release", "nothing"),
        // Voter 3 is yet to get the same change.
        with_evidence(|it| it.image_stores[0].missing_node_ids = vec![3]),
    ] {
        assert_eq!(verdict(&voter(1), &after, &[voter(2)]), Verdict::Healthy);
    }
}

#[test]
fn every_named_condition_exists() {
    macro_rules! names {
        ($($check:ident $name:literal $blocks:ident $weight:ident $area:ident $page:literal $summary:literal;)+) => {
            [$($name),+]
        };
    }
    let known = banyan_wire::health_conditions!(names);
    assert!(PROBED.iter().chain(&OWN).all(|it| known.contains(it)));
}
