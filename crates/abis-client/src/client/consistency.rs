//! Compares the prints of one capture or probe with each other.
//!
//! OSIA has no call for this, so a vendor's system gets one `verifyFromBio` for each pair of images.
//! `banyan-abis` checks a whole capture in one request.

use banyan_fingerprint::slap_fingers;
use futures::future::{try_join, try_join_all};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use reqwest::Method;
use serde::Deserialize;

use super::{Client, Verification, misconfigured, modality, unless_refused};
use crate::body::{Body, Image, image};
use crate::{Error, Kind, Sample};

/// Comparisons between the fingers of one capture that are in flight.
const PAIRS_AT_ONCE: usize = 12;

/// What a capture's own images say about its rolled fingers, by position.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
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
        if self.status().await?["checks_captures"] == true {
            unless_refused(self.check_at_once(rolled, slaps).await)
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
        let relabelled = (from.kind, &finger.image[..]);
        if self.matches(relabelled, from).await? != Some(true) {
            return Ok(false);
        }
        let Some(own) = earlier.iter().find(|it| it.kind == finger.kind) else {
            return Ok(true);
        };
        Ok(self.matches(image(finger), own).await? != Some(true))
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
        let [rolled, slaps] = [rolled, slaps].map(|it| modality(it, false).unwrap_or_default());
        let body = Body::pair(rolled, slaps);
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
        let hands = try_join_all((13..=15).map(|slap| self.find_in_slap(rolled, slaps, slap)));
        let (distinct, hands) = try_join(self.first_impressions(rolled), hands).await?;
        let mut result = Consistency::default();
        for (slap, hand) in (13..).zip(hands) {
            let mut outcomes = Vec::new();
            for (position, outcome) in hand {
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

    /// Compares a flat image with each rolled finger that it should show.
    async fn find_in_slap(
        &self,
        rolled: &[Sample],
        slaps: &[Sample],
        slap: u8,
    ) -> Result<Vec<(u8, Option<bool>)>, Error> {
        let mut outcomes = Vec::new();
        for &position in slap_fingers(slap) {
            let outcome = match (find(rolled, position), find(slaps, slap)) {
                (Some(finger), Some(flat)) => self.matches(image(finger), flat).await?,
                (Some(_), None) => None,
                (None, _) => continue,
            };
            outcomes.push((position, outcome));
        }
        Ok(outcomes)
    }

    async fn first_impressions(&self, fingers: &[Sample]) -> Result<Vec<Sample>, Error> {
        let pairs = (0..fingers.len()).flat_map(|at| (0..at).map(move |other| (at, other)));
        let compare = |pair @ (at, other): (usize, usize)| async move {
            // An ABIS need not compare different positions.
            let relabelled = (fingers[other].kind, &fingers[at].image[..]);
            let outcome = self.matches(relabelled, &fingers[other]).await?;
            Ok::<_, Error>((outcome == Some(true)).then_some(pair))
        };
        let compared = stream::iter(pairs)
            .map(compare)
            .buffer_unordered(PAIRS_AT_ONCE);
        let same: Vec<_> = compared.boxed().try_collect().await?;
        let mut kept = Vec::new();
        for at in 0..fingers.len() {
            if !kept.iter().any(|other| same.contains(&Some((at, *other)))) {
                kept.push(at);
            }
        }
        Ok(kept.into_iter().map(|at| fingers[at].clone()).collect())
    }

    /// `None` if the ABIS cannot tell.
    async fn matches(&self, probe: Image<'_>, reference: &Sample) -> Result<Option<bool>, Error> {
        if probe.0 == Kind::Face || reference.kind == Kind::Face {
            return Ok(None);
        }
        let evidence = unless_refused(self.compare_pair(probe, image(reference)).await)?;
        Ok(evidence.map(|it| it.matched))
    }
}

fn find(samples: &[Sample], position: u8) -> Option<&Sample> {
    samples.iter().find(|it| it.kind == Kind::Finger(position))
}
