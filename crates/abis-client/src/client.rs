//! The operations that the registry uses.
//!
//! Fingers and faces go in separate requests, because OSIA does not say how an ABIS combines them.

mod consistency;

use std::collections::BTreeSet;

use reqwest::{Method, StatusCode};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::body::{Body, Image, image};
use crate::transport::{Reply, Transport, printable};
use crate::{Candidate, Comparison, Error, Evidence, Ids, Kind, Options, Sample, SetupError};

pub use consistency::Consistency;

/// A connection pool to one ABIS.
#[derive(Debug)]
pub struct Client(Transport);

#[derive(Deserialize)]
struct Verification {
    decision: bool,
    #[serde(default)]
    scores: Vec<Score>,
}

#[derive(Deserialize)]
struct Score {
    score: f32,
    #[serde(default)]
    others: Value,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Hit {
    person_id: String,
    rank: i32,
    score: f32,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Template {
    biometric_type: String,
    biometric_sub_type: Option<String>,
}

impl Client {
    /// Checks the options and reads their files. The ABIS need not be reachable.
    pub fn new(options: Options) -> Result<Self, SetupError> {
        Transport::new(options).map(Self)
    }

    /// Checks that the ABIS answers and accepts the credentials.
    pub async fn ping(&self) -> Result<(), Error> {
        self.get(&["v1", "galleries"])
            .await?
            .json::<Vec<String>>()
            .map(drop)
            .map_err(misconfigured)
    }

    /// Whether `banyan-abis` has face models. OSIA has no such call, so other systems give `None`.
    pub async fn face_matching(&self) -> Result<Option<bool>, Error> {
        Ok(self.status().await?["face_matching"].as_bool())
    }

    /// Creates or replaces an encounter.
    pub async fn enrol(
        &self,
        gallery: &str,
        person: &str,
        encounter: &str,
        samples: &[Sample],
    ) -> Result<(), Error> {
        let path = ["v1", "persons", person, "encounters", encounter];
        let fields = json!({
            "status": "ACTIVE",
            "encounterType": "enrollment",
            "galleries": [gallery],
        });
        let body = Body::of(fields, samples.iter().map(image).collect());
        let mut reply = self.0.send(Method::POST, &path, &[], Some(&body)).await?;
        if reply.status == StatusCode::CONFLICT {
            reply = self.0.send(Method::PUT, &path, &[], Some(&body)).await?;
        }
        reply.json::<Ids>().map(drop).map_err(misconfigured)
    }

    /// Deletes an encounter if it exists.
    pub async fn delete(&self, person: &str, encounter: &str) -> Result<(), Error> {
        let path = ["v1", "persons", person, "encounters", encounter];
        found(self.0.send(Method::DELETE, &path, &[], None).await?.done()).map(drop)
    }

    /// Whether the ABIS has an encounter.
    pub async fn contains(&self, person: &str, encounter: &str) -> Result<bool, Error> {
        Ok(found(self.usable_fingers(person, encounter).await)?.is_some())
    }

    /// Counts the single fingers of an encounter that have a template. OSIA also allows 0 for images
    /// that have not been analysed.
    pub async fn usable_fingers(&self, person: &str, encounter: &str) -> Result<usize, Error> {
        let path = [
            "v1",
            "persons",
            person,
            "encounters",
            encounter,
            "templates",
        ];
        let templates: Vec<Template> = self.get(&path).await?.json()?;
        let kinds = templates
            .iter()
            .filter_map(|it| Kind::from_osia(&it.biometric_type, it.biometric_sub_type.as_deref()));
        // A finger may have templates in several formats.
        Ok(BTreeSet::from_iter(kinds.filter(|it| matches!(it, Kind::Finger(0..=10)))).len())
    }

    /// Returns one page of a gallery. An unknown gallery is empty.
    pub async fn list(
        &self,
        gallery: &str,
        offset: usize,
        limit: usize,
    ) -> Result<Vec<Ids>, Error> {
        let query = [("offset", offset), ("limit", limit)];
        let reply = self
            .0
            .send(Method::GET, &["v1", "galleries", gallery], &query, None)
            .await?;
        Ok(found(reply.json())?.unwrap_or_default())
    }

    /// Compares samples with an enrolled person.
    pub async fn verify(
        &self,
        gallery: &str,
        person: &str,
        probe: &[Sample],
    ) -> Result<Comparison, Error> {
        let body = |face| Some(Body::of(json!({}), modality(probe, face)?));
        self.comparison(&["v1", "verify", gallery, person], body(false), body(true))
            .await
    }

    /// Compares two sets of samples, and stores neither.
    pub async fn compare(
        &self,
        probe: &[Sample],
        reference: &[Sample],
    ) -> Result<Comparison, Error> {
        let body = |face| {
            Some(Body::pair(
                modality(probe, face)?,
                modality(reference, face)?,
            ))
        };
        self.comparison(&["v1", "verify"], body(false), body(true))
            .await
            .map_err(misconfigured)
    }

    /// Returns [`Error::Refused`] with a reason if the ABIS cannot use a portrait. OSIA has no
    /// quality check, so this compares the portrait with itself.
    pub async fn check_portrait(&self, image: &[u8]) -> Result<(), Error> {
        let portrait = (Kind::Face, image);
        self.compare_pair(portrait, portrait).await.map(drop)
    }

    async fn compare_pair(
        &self,
        probe: Image<'_>,
        reference: Image<'_>,
    ) -> Result<Option<Evidence>, Error> {
        let body = Body::pair(vec![probe], vec![reference]);
        self.evidence(&["v1", "verify"], Some(body))
            .await
            .map_err(misconfigured)
    }

    /// Returns up to `max` persons above the ABIS's thresholds, fingerprint hits first.
    pub async fn identify(
        &self,
        gallery: &str,
        probe: &[Sample],
        max: usize,
    ) -> Result<Vec<Candidate>, Error> {
        let fingers = self.search(gallery, modality(probe, false), max).await?;
        let faces = unless_refused(self.search(gallery, modality(probe, true), max).await)?;
        let mut candidates: Vec<Candidate> = Vec::new();
        for Hit { person_id, .. } in fingers.iter().chain(&faces) {
            let score =
                |hits: &[Hit]| Some(hits.iter().find(|it| it.person_id == *person_id)?.score);
            if candidates.len() < max && candidates.iter().all(|it| it.person_id != *person_id) {
                candidates.push(Candidate {
                    person_id: printable(person_id),
                    fingers: score(&fingers),
                    face: score(&faces),
                });
            }
        }
        Ok(candidates)
    }

    /// Like [`Self::identify`], but also finds fingers that were enrolled in other positions. Unless
    /// the ABIS says that it does so anyway, this adds a search with the positions unknown.
    pub async fn identify_across_positions(
        &self,
        gallery: &str,
        probe: &[Sample],
        max: usize,
    ) -> Result<Vec<Candidate>, Error> {
        let mut candidates = self.identify(gallery, probe, max).await?;
        if !probe
            .iter()
            .any(|it| matches!(it.kind, Kind::Finger(1..=10)))
            || self.status().await?["searches_across_positions"] == true
        {
            return Ok(candidates);
        }
        let fingers = probe
            .iter()
            .filter(|it| matches!(it.kind, Kind::Finger(0..=10)));
        let unlabelled = Vec::from_iter(fingers.map(|it| Sample {
            kind: Kind::Finger(0),
            image: it.image.clone(),
        }));
        for found in unless_refused(self.identify(gallery, &unlabelled, max).await)? {
            match candidates
                .iter_mut()
                .find(|it| it.person_id == found.person_id)
            {
                Some(known) => known.fingers = known.fingers.or(found.fingers),
                None => candidates.push(found),
            }
        }
        candidates.sort_by_key(|it| it.fingers.is_none());
        candidates.truncate(max);
        Ok(candidates)
    }

    /// The status page of `banyan-abis`, or null.
    async fn status(&self) -> Result<Value, Error> {
        Ok(self.get(&["status"]).await?.json().unwrap_or_default())
    }

    async fn search(
        &self,
        gallery: &str,
        data: Option<Vec<Image<'_>>>,
        max: usize,
    ) -> Result<Vec<Hit>, Error> {
        let Some(data) = data else {
            return Ok(Vec::new());
        };
        let body = Body::of(json!({"filter": {}}), data);
        let reply = self
            .0
            .send(
                Method::POST,
                &["v1", "identify", gallery],
                &[("maxNbCand", max)],
                Some(&body),
            )
            .await?;
        let mut hits: Vec<Hit> = reply.json().map_err(misconfigured)?;
        hits.sort_by_key(|it| it.rank);
        Ok(hits)
    }

    async fn comparison(
        &self,
        path: &[&str],
        fingers: Option<Body<'_>>,
        face: Option<Body<'_>>,
    ) -> Result<Comparison, Error> {
        Ok(Comparison {
            fingers: self.evidence(path, fingers).await?,
            face: unless_refused(self.evidence(path, face).await)?,
        })
    }

    async fn evidence(
        &self,
        path: &[&str],
        body: Option<Body<'_>>,
    ) -> Result<Option<Evidence>, Error> {
        let Some(body) = body else { return Ok(None) };
        let Verification { decision, scores } = self
            .0
            .send(Method::POST, path, &[], Some(&body))
            .await?
            .json()?;
        // An optional extension of `banyan-abis`, which says why `decision` is false.
        let reports = |outcome: &str| {
            scores
                .iter()
                .any(|it| it.others["banyanOutcome"] == outcome)
        };
        Ok((decision || !reports("INCONCLUSIVE")).then(|| Evidence {
            matched: decision || reports("SIMILAR_FACE"),
            score: scores.iter().map(|it| it.score).reduce(f32::max),
        }))
    }

    async fn get(&self, path: &[&str]) -> Result<Reply, Error> {
        self.0.send(Method::GET, path, &[], None).await
    }

    /// Returns the normalised URL of the ABIS.
    pub fn url(&self) -> &str {
        self.0.base.as_str()
    }
}

/// Returns the portraits or the fingerprints, if there are any.
fn modality(samples: &[Sample], face: bool) -> Option<Vec<Image<'_>>> {
    let samples = samples.iter().filter(|it| (it.kind == Kind::Face) == face);
    Some(Vec::from_iter(samples.map(image))).filter(|it| !it.is_empty())
}

fn found<T>(result: Result<T, Error>) -> Result<Option<T>, Error> {
    match result {
        Err(Error::NotFound) => Ok(None),
        result => result.map(Some),
    }
}

/// An unusable portrait must not hide the result of the fingerprints.
fn unless_refused<T: Default>(result: Result<T, Error>) -> Result<T, Error> {
    match result {
        Err(Error::Refused(_)) => Ok(T::default()),
        result => result,
    }
}

/// For calls that name no existing record, where a 404 must not pass for an empty result.
fn misconfigured(error: Error) -> Error {
    match error {
        Error::NotFound => Error::Unavailable("HTTP 404: check the URL and the gallery".into()),
        error => error,
    }
}
