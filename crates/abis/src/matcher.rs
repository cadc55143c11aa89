//! Turns images into templates, and knows which stored templates are current.

use banyan_abis_client::{Kind, Sample};
use banyan_biometrics::face::{Embedding, FaceError, ModelError, Models};
use banyan_biometrics::{ALGORITHM, Fingers, Template, VERIFY_THRESHOLD, identify_threshold};
use banyan_card::image;
use base64::prelude::{BASE64_STANDARD, Engine as _};

use crate::Config;
use crate::encounter::Item;
use crate::error::Failure;

pub(crate) const FACES_OFF: &str = "face matching is off";

pub(crate) struct Matcher {
    pub(crate) faces: Option<Models>,
    pub(crate) verify_threshold: f32,
    identify_threshold: Option<f32>,
}

/// The decoded templates of one capture.
#[derive(Default)]
pub(crate) struct Templates {
    pub(crate) fingers: Fingers,
    pub(crate) face: Option<Embedding>,
}

impl Matcher {
    pub(crate) fn load(config: &Config) -> Result<Self, ModelError> {
        let faces = config.face_models.as_ref().map(|directory| {
            Models::load(
                directory,
                config
                    .face_manifest
                    .as_ref()
                    .unwrap_or(&directory.join("manifest.toml")),
            )
        });
        Ok(Self {
            faces: faces.transpose()?,
            verify_threshold: config.verify_threshold.unwrap_or(VERIFY_THRESHOLD),
            identify_threshold: config.identify_threshold,
        })
    }

    /// The configured threshold, or the default for a search of this many encounters.
    pub(crate) fn identify_threshold(&self, encounters: usize) -> f32 {
        self.identify_threshold
            .unwrap_or_else(|| identify_threshold(encounters))
    }

    /// An unusable image gives an item without a template, not an error.
    pub(crate) fn extract(&self, samples: &[Sample]) -> Result<Vec<Item>, Failure> {
        let item = |sample: &Sample| {
            let template = match sample.kind {
                Kind::Finger(0..=10) => finger_template(&sample.image)?,
                Kind::Finger(_) => Err("slaps are not matched: send single fingers".into()),
                Kind::Face => self.face_template(&sample.image)?,
            };
            Ok(Item {
                kind: sample.kind,
                image_bytes: sample.image.len(),
                algorithm: self.algorithm(sample.kind).map(String::from),
                template: template.map(|bytes| BASE64_STANDARD.encode(bytes)),
            })
        };
        samples.iter().map(item).collect()
    }

    /// Returns `None` if the templates must be rebuilt from their images.
    pub(crate) fn decode(&self, items: &[Item]) -> Option<Templates> {
        let mut templates = Templates::default();
        for item in items {
            let Some(algorithm) = self.algorithm(item.kind) else {
                continue;
            };
            if item.algorithm.as_deref() != Some(algorithm) {
                return None;
            }
            let Ok(template) = &item.template else {
                continue;
            };
            let bytes = BASE64_STANDARD.decode(template).ok()?;
            match item.kind {
                Kind::Finger(position) => templates
                    .fingers
                    .insert(position, Template::from_bytes(&bytes).ok()?)
                    .ok()?,
                Kind::Face => templates.face = Some(Embedding::from_bytes(&bytes)?),
            }
        }
        Some(templates)
    }

    /// Decodes the result of [`Matcher::extract`].
    pub(crate) fn decode_new(&self, items: &[Item]) -> Result<Templates, Failure> {
        self.decode(items)
            .ok_or_else(|| Failure::internal("cannot decode a new template"))
    }

    /// Refuses fingerprints of which none is usable, and an unusable portrait that came alone.
    pub(crate) fn probe(&self, items: &[Item]) -> Result<Templates, Failure> {
        let templates = self.decode_new(items)?;
        let finger = items.iter().find(|it| it.kind != Kind::Face);
        match (
            finger.map(|it| &it.template),
            items.first().map(|it| &it.template),
        ) {
            (Some(Err(reason)), _) if templates.fingers.is_empty() => Err(Failure::invalid(
                format!("no fingerprint is usable: {reason}"),
            )),
            (None, Some(Err(reason))) if self.faces.is_some() => Err(Failure::invalid(reason)),
            _ => Ok(templates),
        }
    }

    /// Returns a score of at most 1, and whether the faces are similar.
    pub(crate) fn compare_faces(&self, a: &Templates, b: &Templates) -> Option<(f32, bool)> {
        let distance = a.face.as_ref()?.distance(b.face.as_ref()?);
        Some((
            1.0 / (1.0 + distance),
            distance <= self.faces.as_ref()?.threshold(),
        ))
    }

    /// The version that is applied to this kind of image.
    pub(crate) fn algorithm(&self, kind: Kind) -> Option<&str> {
        match kind {
            Kind::Finger(position) => (position <= 10).then_some(ALGORITHM),
            Kind::Face => self.faces.as_ref().map(Models::version),
        }
    }

    fn face_template(&self, file: &[u8]) -> Result<Result<Vec<u8>, String>, Failure> {
        let Some(models) = &self.faces else {
            return Ok(Err(FACES_OFF.into()));
        };
        Ok(
            match image::portrait_rgb(file)?.map(|image| models.embed(&image)) {
                Ok(Ok(embedding)) => Ok(embedding.to_bytes()),
                Ok(Err(error @ FaceError::Model(_))) => return Err(Failure::internal(error)),
                Ok(Err(reason)) => Err(reason.to_string()),
                Err(reason) => Err(reason.to_string()),
            },
        )
    }
}

fn finger_template(file: &[u8]) -> Result<Result<Vec<u8>, String>, Failure> {
    let image = image::fingerprint(file)?.map_err(|it| it.to_string());
    let template = image.and_then(|it| Template::extract(&it).map_err(|it| it.to_string()));
    Ok(template.map(|it| it.to_bytes()))
}
