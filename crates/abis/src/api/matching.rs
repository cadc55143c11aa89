//! Verification and identification. Only fingerprints decide; a face score is reported beside them.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::sync::Arc;

use banyan_abis_client::{Kind, Sample};
use banyan_biometrics::{Comparison, Consistency, Decision, Fingers, compare};
use banyan_card::image;
use serde::Deserialize;
use serde_json::{Value, json};

use super::request::{BiometricData, Members, samples};
use super::{Reply, Request};
use crate::database::Database;
use crate::encounter::ALL;
use crate::error::Failure;
use crate::index::Entry;
use crate::matcher::{FACES_OFF, Matcher, Templates};

const CANDIDATES_MAX: usize = 1_000;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Probe {
    #[serde(default)]
    filter: Members,
    biometric_data: Vec<BiometricData>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Pair {
    biometric_data1: Vec<BiometricData>,
    biometric_data2: Vec<BiometricData>,
}

/// From the weakest evidence to the strongest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
enum Outcome {
    NoMatch,
    Inconclusive,
    SimilarFace,
    Match,
}

/// The comparison of one modality with one reference.
struct Score<'a> {
    modality: &'static str,
    outcome: Outcome,
    value: f32,
    entry: Option<&'a Entry>,
}

impl<'a> Score<'a> {
    fn fingers(comparison: &Comparison, threshold: f32, entry: Option<&'a Entry>) -> Self {
        let outcome = match comparison.decision(threshold) {
            Decision::Match => Outcome::Match,
            Decision::NoMatch => Outcome::NoMatch,
            Decision::Inconclusive => Outcome::Inconclusive,
        };
        Self {
            modality: "FINGER",
            outcome,
            value: comparison.score,
            entry,
        }
    }

    fn face(comparison: Option<(f32, bool)>, entry: Option<&'a Entry>) -> Self {
        let (value, outcome) = match comparison {
            Some((value, true)) => (value, Outcome::SimilarFace),
            Some((value, false)) => (value, Outcome::NoMatch),
            None => (0.0, Outcome::Inconclusive),
        };
        Self {
            modality: "FACE",
            outcome,
            value,
            entry,
        }
    }

    fn to_osia(&self) -> Value {
        let mut score = json!({"biometricType": self.modality, "score": self.value});
        score["others"] = json!({"banyanOutcome": self.outcome});
        if let Some(entry) = self.entry {
            score["encounterId"] = json!(entry.ids.encounter_id);
            score["galleries"] = json!(entry.encounter.galleries);
        }
        score
    }
}

pub(super) fn verify(database: &Database, request: &Request) -> Reply {
    let (matcher, body) = (&database.matcher, request.object::<Pair>()?);
    let (first, second) = (
        samples("biometricData1", body.biometric_data1)?,
        samples("biometricData2", body.biometric_data2)?,
    );
    let probe = database.probe(&first)?;
    if second
        .iter()
        .all(|it| matches!(it.kind, Kind::Finger(13..)))
    {
        return check_capture(&probe.fingers, &first, &second);
    }
    // Clients check a portrait by comparing it with itself.
    let reference = if first == second {
        &probe
    } else {
        &database.probe(&second)?
    };
    decide(matcher, request, &probe, &[(reference, None)])
}

/// Compares rolled fingers with each other and with their slaps. The score counts those confirmed.
fn check_capture(rolled: &Fingers, prints: &[Sample], slaps: &[Sample]) -> Reply {
    if rolled.is_empty() || rolled.iter().any(|(position, _)| position == 0) {
        return Err(Failure::invalid(
            "slaps are compared only with single fingers of known position",
        ));
    }
    let unavailable = Cell::new(None);
    let found = Consistency::of(rolled, |position| {
        let samples = if position <= 10 { prints } else { slaps };
        let sample = samples
            .iter()
            .find(|it| it.kind == Kind::Finger(position))?;
        let verdict = image::fingerprint(&sample.image);
        verdict.map_err(|it| unavailable.set(Some(it))).ok()?.ok()
    });
    // A slap that was never decoded must not count as a mismatch.
    if let Some(error) = unavailable.take() {
        return Err(error.into());
    }
    let decision = found.repeated.is_empty() && found.mismatched.is_empty();
    let score = Score {
        modality: "FINGER",
        outcome: if decision {
            Outcome::Match
        } else {
            Outcome::NoMatch
        },
        value: found.confirmed.len() as f32,
        entry: None,
    };
    let mut score = score.to_osia();
    score["others"]["banyanConsistency"] = json!(found);
    Ok(json!({"decision": decision, "scores": [score]}))
}

pub(super) fn verify_stored(database: &Database, request: &Request) -> Reply {
    let probe = probe(database, request)?;
    let entries = active_encounters(database, &request.path[1], &request.path[0])?;
    let references: Result<Vec<_>, Failure> = entries
        .iter()
        .map(|it| Ok((it.templates()?, Some(&**it))))
        .collect();
    decide(&database.matcher, request, &probe, &references?)
}

pub(super) fn identify(database: &Database, request: &Request) -> Reply {
    database.index().check_complete()?;
    let probe = probe(database, request)?;
    if probe.fingers.is_empty() && probe.face.is_none() {
        return Err(Failure::invalid(FACES_OFF));
    }
    search(database, request, &[&probe])
}

pub(super) fn identify_stored(database: &Database, request: &Request) -> Reply {
    if !request.body.is_empty() {
        check_filter(&request.json()?)?;
    }
    let entries = match request.path.get(2) {
        None => active_encounters(database, &request.path[1], ALL)?,
        Some(id) => {
            let mut all = database.index().person(&request.path[1])?.into_iter();
            vec![
                all.find(|it| it.ids.encounter_id == *id)
                    .ok_or_else(|| Failure::not_found("encounter"))?,
            ]
        }
    };
    let probes: Vec<_> = Result::from_iter(entries.iter().map(|it| it.templates()))?;
    if probes
        .iter()
        .all(|it| it.fingers.is_empty() && it.face.is_none())
    {
        return Err(Failure::invalid("the stored images have no templates"));
    }
    search(database, request, &probes)
}

fn decide(
    matcher: &Matcher,
    request: &Request,
    probe: &Templates,
    references: &[(&Templates, Option<&Entry>)],
) -> Reply {
    let threshold = threshold(request, matcher.verify_threshold)?;
    let (fingers, mut scores) = (probe.fingers.without_repeats(), Vec::new());
    for &(reference, entry) in references {
        if !probe.fingers.is_empty() {
            scores.push(Score::fingers(
                &compare(&fingers, &reference.fingers),
                threshold,
                entry,
            ));
        }
        if probe.fingers.is_empty() || probe.face.is_some() {
            scores.push(Score::face(matcher.compare_faces(probe, reference), entry));
        }
    }
    let decision = scores.iter().any(|it| it.outcome == Outcome::Match);
    Ok(json!({"decision": decision, "scores": Value::from_iter(scores.iter().map(Score::to_osia))}))
}

/// Searches the path's gallery for persons other than the path's person.
fn search(database: &Database, request: &Request, probes: &[&Templates]) -> Reply {
    let matcher = &database.matcher;
    let limit = request.number("maxNbCand", 1..=CANDIDATES_MAX, 10)?;
    let wanted = |entry: &Entry| {
        entry.encounter.is_active_in(&request.path[0])
            && request.path.get(1) != Some(&entry.ids.person_id)
    };
    let mut entries = database.index().snapshot()?;
    entries.retain(|it| wanted(it));
    let threshold = threshold(request, matcher.identify_threshold(entries.len()))?;
    tracing::debug!(encounters = entries.len(), "searching");
    let mut hits = Vec::new();
    for probe in probes {
        if !probe.fingers.is_empty() {
            let with_fingers = entries.iter().filter_map(|it| {
                let fingers = &it.templates.as_ref()?.fingers;
                (!fingers.is_empty()).then_some((&**it, fingers))
            });
            let fingers = probe.fingers.without_repeats();
            for (entry, comparison) in banyan_biometrics::search(&fingers, with_fingers) {
                hits.push(Score::fingers(&comparison, threshold, Some(entry)));
            }
        }
        if probe.face.is_some() {
            for entry in &entries {
                hits.push(Score::face(
                    matcher.compare_faces(probe, entry.templates()?),
                    Some(entry),
                ));
            }
        }
        hits.retain(|it| it.outcome >= Outcome::SimilarFace);
    }
    Ok(candidates(hits, limit))
}

/// Groups hits by person, and ranks persons by their strongest hit.
fn candidates(mut hits: Vec<Score<'_>>, limit: usize) -> Value {
    hits.sort_by(|a, b| b.outcome.cmp(&a.outcome).then(b.value.total_cmp(&a.value)));
    let (mut ranking, mut scores) = (Vec::new(), BTreeMap::<_, Vec<_>>::new());
    for hit in &hits {
        let person = hit.entry.map(|it| &it.ids.person_id);
        if !scores.contains_key(&person) {
            ranking.push((person, hit.value));
        }
        scores.entry(person).or_default().push(hit);
    }
    let candidates = (1..=limit).zip(ranking).map(|(rank, (person, score))| {
        let scores = Value::from_iter(scores[&person].iter().map(|it| it.to_osia()));
        json!({"personId": person, "rank": rank, "score": score, "scores": scores})
    });
    candidates.collect()
}

fn active_encounters(
    database: &Database,
    person: &str,
    gallery: &str,
) -> Result<Vec<Arc<Entry>>, Failure> {
    let mut entries = database.index().person(person)?;
    entries.retain(|it| it.encounter.is_active_in(gallery));
    if entries.is_empty() {
        Err(Failure::not_found("active person in the gallery"))
    } else {
        Ok(entries)
    }
}

fn probe(database: &Database, request: &Request) -> Result<Templates, Failure> {
    let body: Probe = request.object()?;
    check_filter(&body.filter)?;
    database.probe(&samples("biometricData", body.biometric_data)?)
}

fn threshold(request: &Request, default: f32) -> Result<f32, Failure> {
    request.number("threshold", 0.0..=10_000.0, default)
}

fn check_filter(filter: &Members) -> Result<(), Failure> {
    filter
        .is_empty()
        .then_some(())
        .ok_or_else(|| Failure::invalid("filter must be empty: no biographic data is stored"))
}
