//! Any grouping of a log into batches gives the same transitions and the same state, and what the state promises holds.

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::statistics::Census;
use banyan_domain::{
    ApplyContext, Domicile, Envelope, FeatureLevel, FindingCode, LifeStatus, MemoryView, Mutation,
    NameKey, OverlayView, PersonId, PersonVersion, Position, Sex, Timestamp, Transition, Verdict,
    VersionNumber, View as _, apply, expire,
};
use proptest::prelude::*;

use crate::fixtures::{NOON, centre, context, key, made, person, province, registration};
use crate::households::households_agree_with_records;
use crate::links::links_are_two_sided;
use crate::plans::{Plan, plan};
use crate::watched::Watched;

/// One by one, against the state itself.
fn one_by_one(
    level: FeatureLevel,
    plans: &[Plan],
) -> (MemoryView, Vec<(ApplyContext, Envelope)>, Vec<Transition>) {
    let mut view = MemoryView::at_level(level);
    let (mut log, mut transitions) = (Vec::new(), Vec::new());
    for (index, plan) in (1..).zip(plans) {
        let envelope = plan.envelope(&view);
        let time = Timestamp(NOON.get() + plan.hours * 3_600_000);
        let context = ApplyContext {
            position: Position { term: 1, index },
            ordinal: 0,
            time,
        };
        view.absorb(expire(&view, time, 1).unwrap());
        let transition = apply(&view, &context, &envelope).unwrap();
        view.absorb(transition.mutations.clone());
        transitions.push(transition);
        log.push((context, envelope));
    }
    (view, log, transitions)
}

/// In batches of the sizes given, over and over: each against the state before the batch with the batch's changes on top.
fn in_batches(
    level: FeatureLevel,
    log: &[(ApplyContext, Envelope)],
    sizes: &[usize],
) -> (MemoryView, Vec<Transition>) {
    let mut view = MemoryView::at_level(level);
    let mut transitions = Vec::new();
    let (mut rest, mut sizes) = (log, sizes.iter().cycle());
    while !rest.is_empty() {
        let (batch, after) = rest.split_at((*sizes.next().unwrap()).min(rest.len()));
        rest = after;
        let mut overlay = OverlayView::new(&view);
        let mut changes = Vec::new();
        for (context, envelope) in batch {
            let dropped = expire(&overlay, context.time, 1).unwrap();
            overlay.absorb(dropped.clone());
            changes.extend(dropped);
            let transition = apply(&overlay, context, envelope).unwrap();
            overlay.absorb(transition.mutations.clone());
            changes.extend(transition.mutations.clone());
            transitions.push(transition);
        }
        changes.retain(|it| !it.is_total());
        changes.extend(overlay.into_totals());
        view.absorb(changes);
    }
    (view, transitions)
}

/// Every number is one person's for ever.
fn numbers_are_given_once(transitions: &[Transition]) {
    let mut given = BTreeMap::new();
    let mutations = transitions.iter().flat_map(|one| &one.mutations);
    for mutation in mutations {
        if let Mutation::PutVersion(version) = mutation
            && let Some(pin) = version.pin
        {
            let holder = *given.entry(pin).or_insert(version.person);
            assert_eq!(holder, version.person, "a number was given twice");
        }
    }
}

/// Persons, versions and events are numbered without gaps; time never goes back; every command left an audit record.
fn counters_are_gapless(view: &MemoryView, commands: usize) {
    let counters = view.counters().unwrap();
    let persons: BTreeSet<u64> = view
        .versions()
        .map(|version| version.person.get())
        .collect();
    assert!(persons.iter().copied().eq(1..counters.next_person));
    let newest = |person: &u64| view.version(PersonId(*person)).unwrap().unwrap();
    let open = persons.iter().filter(|person| !newest(person).is_closed());
    assert_eq!(counters.persons, open.count() as u64);
    for person in persons {
        let versions: Vec<u32> = view
            .history(PersonId(person))
            .map(|version| version.version.get())
            .collect();
        assert!(
            versions
                .iter()
                .copied()
                .eq(1..=u32::try_from(versions.len()).unwrap())
        );
    }
    assert!(
        view.events()
            .iter()
            .map(|event| event.sequence.get())
            .eq(1..counters.next_event)
    );
    assert_eq!(view.events().len(), view.versions().count());
    assert_eq!(view.audit().len(), commands);
    assert!(
        view.audit()
            .is_sorted_by_key(|record| (record.time, record.position))
    );
    assert_eq!(
        view.audit()
            .last()
            .map_or(Timestamp(0), |record| record.time),
        counters.last_time
    );
}

/// The indexes say about each person what the newest version says, and nothing else.
fn indexes_agree_with_records(view: &MemoryView) {
    let mut cmnds = BTreeMap::new();
    for version in view.versions() {
        let newest = view.version(version.person).unwrap().unwrap();
        let merged = newest.merged_into();
        if let Some(pin) = version.pin {
            let leads_to = merged.unwrap_or(version.person);
            assert_eq!(view.person_by_pin(&pin).unwrap(), Some(leads_to));
        }
        let key = NameKey::of(&version.data.name, version.data.birth_date);
        let indexed = view.by_name(key).any(|person| person == version.person);
        assert_eq!(
            indexed,
            merged.is_none() && key == NameKey::of(&newest.data.name, newest.data.birth_date)
        );
        if let Some(cmnd) = version.data.cmnd {
            let holder = cmnds.entry(cmnd).or_insert(None);
            // A closed record keeps its card, unless the one that stays has taken it over
            // (docs/guides/registry.md#duplicate-records).
            let kept = merged.map(|kept| view.version(kept).unwrap().unwrap());
            let taken_over = kept.is_some_and(|kept| kept.data.cmnd == Some(cmnd));
            if newest.data.cmnd == Some(cmnd) && !taken_over {
                assert!(
                    holder.is_none_or(|person| person == version.person),
                    "a card number has two holders"
                );
                *holder = Some(version.person);
            }
        }
    }
    for (cmnd, holder) in cmnds {
        assert_eq!(view.person_by_cmnd(&cmnd).unwrap(), holder);
    }
    domiciles_agree_with_records(view);
    let due = |newest: &&PersonVersion| {
        let mut findings = newest.findings.iter();
        let first = newest.pin.is_none() && newest.life_status() != LifeStatus::Deceased;
        let due = findings.any(|finding| finding.code == FindingCode::PinReestablishmentDue);
        !newest.is_closed() && (first || due)
    };
    let persons: BTreeSet<_> = view.versions().map(|version| version.person).collect();
    let newest: Vec<_> = persons
        .into_iter()
        .map(|person| view.version(person).unwrap().unwrap())
        .collect();
    let listed: BTreeSet<_> = newest.iter().filter(due).map(|one| one.person).collect();
    assert_eq!(*view.due(), listed);
}

/// Who lives is listed in one place, and counted there.
fn domiciles_agree_with_records(view: &MemoryView) {
    // The newest of a person comes last.
    let newest: BTreeMap<_, _> = view
        .versions()
        .map(|version| (version.person, version))
        .collect();
    let domiciles: BTreeSet<_> = newest
        .values()
        .filter(|newest| newest.life_status() != LifeStatus::Deceased && !newest.is_closed())
        .filter(|newest| !newest.is_emigrant())
        .map(|newest| {
            let mut domicile = Domicile::of(&newest.data);
            let census = Census::of(view.features().unwrap(), newest.person);
            domicile.household = census.domicile(newest).unwrap().household;
            // From level 4, a person whose residence has ended is in no unit.
            if view.features().unwrap().level.0 >= 4
                && newest.residence.is_some_and(|it| it.ending().is_some())
            {
                domicile.locality = Default::default();
            }
            (domicile, newest.person)
        })
        .collect();
    assert!(view.domiciles().eq(&domiciles));
    let everywhere = view.versions().map(|version| Domicile::of(&version.data));
    let mut residents: BTreeMap<_, u32> =
        everywhere.map(|domicile| (domicile.locality, 0)).collect();
    for (domicile, _) in &domiciles {
        *residents.entry(domicile.locality).or_default() += 1;
    }
    for (locality, residents) in residents {
        assert_eq!(view.residents(&locality).unwrap(), residents);
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: prop::test_runner::RngSeed::Fixed(1),
        ..ProptestConfig::with_cases(384)
    })]

    #[test]
    fn any_grouping_gives_the_same_state_and_transitions(
        plans in prop::collection::vec(plan(), 1..100),
        sizes in prop::collection::vec(1..40_usize, 1..6),
    ) {
        for level in (1..=FeatureLevel::LATEST.0).map(FeatureLevel) {
            let (view, log, transitions) = one_by_one(level, &plans);
            let (grouped, again) = in_batches(level, &log, &sizes);
            prop_assert_eq!(&transitions, &again);
            prop_assert!(view == grouped, "the states differ at level {}", level);
            numbers_are_given_once(&transitions);
            counters_are_gapless(&view, plans.len());
            indexes_agree_with_records(&view);
            links_are_two_sided(&view);
            households_agree_with_records(&view);
        }
    }
}

/// The plans above are worth something only if they reach every answer.
#[test]
fn random_plans_reach_every_answer_but_an_exhausted_bucket() {
    use proptest::strategy::ValueTree as _;
    use proptest::test_runner::TestRunner;

    let mut runner = TestRunner::deterministic();
    let mut answers = BTreeSet::new();
    let mut events = BTreeMap::new();
    for _ in 0..200 {
        let plans = prop::collection::vec(plan(), 80..100)
            .new_tree(&mut runner)
            .unwrap()
            .current();
        for transition in one_by_one(FeatureLevel::FIRST, &plans).2 {
            for mutation in &transition.mutations {
                if let Mutation::AppendEvent(event) = mutation {
                    *events.entry(event.kind.label()).or_insert(0) += 1;
                }
            }
            let replayed = transition.outcome.replayed;
            answers.insert(
                transition
                    .outcome
                    .result
                    .map_or_else(|no| no.name(), |_| if replayed { "REPLAYED" } else { "OK" }),
            );
        }
    }
    let expected = [
        "BIRTH_PLACE_UNKNOWN",
        "CMND_ALREADY_REGISTERED",
        "DATE_IN_FUTURE",
        "DEATH_BEFORE_BIRTH",
        "DOCUMENT_INSUFFICIENT",
        "DOCUMENT_MISMATCH",
        "FORM_ALREADY_REGISTERED",
        "HELD_BY_LINK",
        "IDEMPOTENCY_KEY_REUSED",
        "KEY_AHEAD",
        "LEGAL_BASIS_MISMATCH",
        "LINK_REFUSED",
        "MEMBER_NOT_FOUND",
        "NOT_ALLOWED_AT_DECISION",
        "NOT_CHANGEABLE",
        "NOT_IN_HOUSEHOLD",
        "NOT_LINKED",
        "NOT_MERGEABLE",
        "NOT_RESIDENT",
        "OK",
        "OTHER_PERSON_NOT_FOUND",
        "PERSON_ALREADY_DECEASED",
        "PERSON_NOT_DECEASED",
        "PERSON_NOT_FOUND",
        "PIN_ALREADY_REGISTERED",
        "PIN_CONTRADICTS_RECORD",
        "PIN_NOT_DUE",
        "REPLAYED",
        "RESIDENCE_REFUSED",
        "VERSION_CONFLICT",
    ];
    for merged in ["RecordsMerged", "RecordsParted"] {
        assert!(events.contains_key(merged), "{events:?}");
    }
    assert_eq!(answers.into_iter().collect::<Vec<_>>(), expected);
}

#[test]
fn births_with_equal_salts_in_one_batch_never_share_a_number() {
    let view = MemoryView::new();
    let mut overlay = OverlayView::new(&view);
    let mut numbers = BTreeSet::new();
    // More than the tries of the salted sequence, so that the scan is reached too.
    for number in 0..200_u32 {
        let data = person("Trần Thị Lan", "2026-11-20", Sex::Female, &province("40"));
        let envelope = registration(u64::from(number), 5, data);
        let transition = apply(&overlay, &context(1, number), &envelope).unwrap();
        assert!(numbers.insert(made(&transition.outcome).pin.unwrap()));
        overlay.absorb(transition.mutations);
    }
    assert_eq!(numbers.len(), 200);
    assert_eq!(view, MemoryView::new());
    assert_eq!(
        overlay
            .outcome(&centre().principal, &key(199))
            .unwrap()
            .unwrap()
            .verdict,
        Verdict::Accepted {
            person: PersonId(200),
            version: VersionNumber(1),
            other: None,
        }
    );
}

#[test]
fn a_batch_reads_a_stored_version_once() {
    let mut view = MemoryView::new();
    let data = person("Trần Thị Lan", "1990", Sex::Female, &province("40"));
    view.absorb(
        apply(&view, &context(1, 0), &registration(1, 5, data))
            .unwrap()
            .mutations,
    );
    let successor = |of: &PersonVersion| PersonVersion {
        version: VersionNumber(of.version.get() + 1),
        ..of.clone()
    };
    let id = PersonId(1);
    let first = view.version(id).unwrap().unwrap();
    let second = successor(&first);
    let third = successor(&second);
    view.absorb([Mutation::PutVersion(second.clone().into())]);

    let watched = Watched::over(&view);
    let mut overlay = OverlayView::new(&watched);
    for newest in [&second, &third] {
        assert_eq!(
            overlay.version_at(id, first.version),
            Ok(Some(first.clone()))
        );
        assert_eq!(overlay.version(id), Ok(Some(newest.clone())));
        assert_eq!(
            overlay.version_at(id, second.version),
            Ok(Some(second.clone()))
        );
        overlay.absorb([Mutation::PutVersion(third.clone().into())]);
    }
    assert_eq!(watched.versions_read.get(), 2);
}
