//! The manifest of a model directory. `face-manifest.toml` explains each key.

use std::fmt::Display;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::geometry::{Landmarks, distance};

/// A manifest or a model cannot be used.
#[derive(Debug, thiserror::Error)]
#[error("cannot use {path}: {cause}")]
pub struct ModelError {
    path: PathBuf,
    cause: String,
}

impl ModelError {
    pub(super) fn at<E: Display>(path: &Path) -> impl Fn(E) -> Self {
        move |cause| Self {
            path: path.into(),
            cause: cause.to_string(),
        }
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Manifest {
    pub(super) threshold: f32,
    pub(super) detector: Detector,
    pub(super) recogniser: Recogniser,
}

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Detector {
    pub(super) score_min: f32,
    pub(super) eye_distance_min: f32,
    pub(super) model: ModelFile,
}

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Recogniser {
    pub(super) landmarks: Landmarks,
    pub(super) normalise: bool,
    pub(super) model: ModelFile,
}

#[derive(Clone, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ModelFile {
    /// The version covers the file's content, not its name.
    #[serde(skip_serializing)]
    pub(super) file: PathBuf,
    pub(super) size: usize,
    pub(super) channels: Channels,
    pub(super) mean: f32,
    pub(super) scale: f32,
}

#[derive(Clone, Copy, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Channels {
    #[serde(alias = "RGB")]
    Rgb,
    #[serde(alias = "BGR")]
    Bgr,
}

impl Manifest {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let manifest: Self = toml::from_str(text).map_err(|error| error.to_string())?;
        let Self {
            threshold,
            detector,
            recogniser,
        } = &manifest;
        let positive = |value: f32| value > 0.0 && value.is_finite();
        for (name, model) in [
            ("detector", &detector.model),
            ("recogniser", &recogniser.model),
        ] {
            if !(32..=1024).contains(&model.size) {
                return Err(format!("{name}.model.size must be 32 to 1024"));
            }
            if !model.mean.is_finite() || !positive(model.scale) {
                return Err(format!(
                    "{name}.model needs a finite mean and a positive scale"
                ));
            }
        }
        let (points, inside) = (recogniser.landmarks, 0.0..recogniser.model.size as f32);
        let rules = [
            (positive(*threshold), "threshold must be positive"),
            (
                positive(detector.score_min) && detector.score_min < 1.0,
                "detector.score_min must be between 0 and 1",
            ),
            (
                positive(detector.eye_distance_min),
                "detector.eye_distance_min must be positive",
            ),
            (
                detector.model.size.is_multiple_of(32),
                "detector.model.size must be a multiple of 32",
            ),
            (
                points.as_flattened().iter().all(|it| inside.contains(it))
                    && distance(points[0], points[1]) > 2.0,
                "recogniser.landmarks must be distinct pixel positions within the input",
            ),
        ];
        rules
            .iter()
            .find(|rule| !rule.0)
            .map_or(Ok(manifest), |rule| Err(rule.1.into()))
    }
}

#[cfg(test)]
pub(super) const EXAMPLE: &str = include_str!("../../face-manifest.toml");

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_names_its_key() {
        assert!(Manifest::parse(&format!("\u{feff}{}", EXAMPLE.replace('\n', "\r\n"))).is_ok());
        for (old, new, key) in [
            ("= 0.45", "= nan", "threshold"),
            ("= 0.45", "= 0,45", "threshold"),
            ("= 0.8", "= 80", "score_min"),
            ("= 320", "= 300", "detector.model.size"),
            ("= 150", "= 150000", "recogniser.model.size"),
            ("scale = 1", "scale = 0", "scale"),
            ("102.9", "1029", "landmarks"),
            ("normalise", "normalize", "normalize"),
        ] {
            let error = Manifest::parse(&EXAMPLE.replace(old, new)).err().unwrap();
            assert!(error.contains(key), "{error}");
        }
    }
}
