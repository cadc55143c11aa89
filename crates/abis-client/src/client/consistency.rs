//! Compares the prints of one capture or probe with each other.
//!
//! OSIA has no call for this, so a vendor's system gets one `verifyFromBio` for each pair of images.
//! `banyan-abis` checks a whole capture in one request.

use std::slice::from_ref;

use banyan_fingerprint::slap_fingers;
use futures::future::try_join_all;
use reqwest::Method;
use serde::Deserialize;
use serde_json::json;

use super::{Client, Verification, misconfigured, modality, unless_refused};
use crate::{Error, Kind, Sample};

/// What a capture's own images say about its rolled fingers, by position.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct Consistency {
    /// Fingers that count: each is found in its flat image, and is no repeat.
    pub confirmed: Vec<u8>,
    /// Further impressions of a finger that the capture already has.
    pub repeated: Vec<u8>,
    /// Flat images that disagree with their rolled fingers.
    pub mismatched: Vec<u8>,
}

impl Client {
    /// Checks rolled fingers of known position against each other and against their flat images.
    pub async fn check_capture(
        &self,
        rolled: &[Sample],
        slaps: &[Sample],
    ) -> Result<Consistency, Error> {
        if rolled.is_empty() {
            return Ok(Consistency::default());
        }
        let status = self.status().await?;
        if status["checks_captures"] == true {
            unless_refused(self.check_at_once(rolled, slaps).await)
        } else if status["fingerprint_algorithm"].is_string() {
            // Release 0.2.0 refuses flat images, which would send every file to review.
            Err(Error::Unavailable(
                "this banyan-abis cannot check flat images; upgrade it".into(),
            ))
        } else {
            self.check_in_pairs(rolled, slaps).await
        }
    }

    /// Whether a finger of an earlier capture, whose position `rolled` lacks, was rolled for another
    /// position of the same hand.
    pub async fn has_moved_finger(
        &self,
        rolled: &[Sample],
        earlier: &[Sample],
    ) -> Result<bool, Error> {
        for hand in [1..=5, 6..=10] {
            let missing = hand.clone().filter(|it| find(rolled, *it).is_none());
            let mut comparisons = Vec::new();
            for reference in missing.filter_map(|it| find(earlier, it)) {
                for finger in hand.clone().filter_map(|it| find(rolled, it)) {
                    comparisons.push(self.is_moved(finger, reference, earlier));
                }
            }
            if try_join_all(comparisons).await?.contains(&true) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Neighbouring fingers can be alike, so one that also matches its own position has not moved.
    async fn is_moved(
        &self,
        finger: &Sample,
        from: &Sample,
        earlier: &[Sample],
    ) -> Result<bool, Error> {
        let relabelled = Sample {
            kind: from.kind,
            ..finger.clone()
        };
        if self.matches(relabelled, from).await? != Some(true) {
            return Ok(false);
        }
        let Some(own) = earlier.iter().find(|it| it.kind == finger.kind) else {
            return Ok(true);
        };
        Ok(self.matches(finger.clone(), own).await? != Some(true))
    }

    /// Returns a probe in which the ABIS counts each finger once, however often it was scanned.
    pub async fn without_repeats(&self, fingers: &[Sample]) -> Result<Vec<Sample>, Error> {
        if fingers.len() < 2 || self.status().await?["checks_captures"] == true {
            return Ok(fingers.to_vec());
        }
        self.first_impressions(fingers).await
    }

    async fn check_at_once(
        &self,
        rolled: &[Sample],
        slaps: &[Sample],
    ) -> Result<Consistency, Error> {
        let body = json!({
            "biometricData1": modality(rolled, false),
            "biometricData2": modality(slaps, false),
        });
        let reply = self
            .0
            .send(Method::POST, &["v1", "verify"], &[], Some(&body))
            .await?;
        let Verification { scores, .. } = reply.json().map_err(misconfigured)?;
        scores
            .iter()
            .find_map(|it| Consistency::deserialize(&it.others["banyanConsistency"]).ok())
            .ok_or_else(|| Error::Unavailable("the response lacks banyanConsistency".into()))
    }

    async fn check_in_pairs(
        &self,
        rolled: &[Sample],
        slaps: &[Sample],
    ) -> Result<Consistency, Error> {
        let distinct = self.first_impressions(rolled).await?;
        let mut result = Consistency::default();
        for slap in 13..=15 {
            let mut outcomes = Vec::new();
            for &position in slap_fingers(slap) {
                let Some(finger) = find(rolled, position) else {
                    continue;
                };
                let outcome = match find(slaps, slap) {
                    Some(image) => self.matches(finger.clone(), image).await?,
                    None => None,
                };
                if find(&distinct, position).is_none() {
                    result.repeated.push(position);
                } else if outcome == Some(true) {
                    result.confirmed.push(position);
                }
                outcomes.push(outcome);
            }
            let agrees = outcomes.contains(&Some(true)) && !outcomes.contains(&Some(false));
            if !outcomes.is_empty() && !agrees {
                result.mismatched.push(slap);
            }
        }
        Ok(result)
    }

    async fn first_impressions(&self, fingers: &[Sample]) -> Result<Vec<Sample>, Error> {
        let mut kept: Vec<Sample> = Vec::new();
        for finger in fingers {
            let mut comparisons = Vec::new();
            for other in &kept {
                // An ABIS need not compare different positions.
                let relabelled = Sample {
                    kind: other.kind,
                    ..finger.clone()
                };
                comparisons.push(self.matches(relabelled, other));
            }
            let outcomes = try_join_all(comparisons).await?;
            if !outcomes.contains(&Some(true)) {
                kept.push(finger.clone());
            }
        }
        Ok(kept)
    }

    /// `None` if the ABIS cannot tell.
    async fn matches(&self, probe: Sample, reference: &Sample) -> Result<Option<bool>, Error> {
        let comparison = unless_refused(self.compare(&[probe], from_ref(reference)).await)?;
        Ok(comparison.fingers.map(|it| it.matched))
    }
}

fn find(samples: &[Sample], position: u8) -> Option<&Sample> {
    samples.iter().find(|it| it.kind == Kind::Finger(position))
}
