//! The face pipeline: detect, align, embed.

use std::path::Path;

use banyan_card::image::Rgb;

use super::detect::{OUTPUTS, detect, only_face};
use super::geometry::{Landmarks, similarity};
use super::manifest::Manifest;
use super::network::{Network, failed};
use super::{Embedding, FaceError, ModelError};

/// Change this when the code computes other embeddings, so that stored ones are rebuilt.
const PIPELINE: &str = "face-1";

/// A detector and a recogniser.
pub struct Models {
    manifest: Manifest,
    detector: Network,
    recogniser: Network,
    version: String,
}

impl Models {
    /// Loads the models that the manifest at `path` names, and runs each once to check it.
    pub fn load(directory: &Path, path: &Path) -> Result<Self, ModelError> {
        let text = std::fs::read_to_string(path).map_err(ModelError::at(path))?;
        let manifest = Manifest::parse(&text).map_err(ModelError::at(path))?;
        let detector = Network::load(directory, &manifest.detector.model, &OUTPUTS)?;
        let recogniser = Network::load(directory, &manifest.recogniser.model, &[])?;
        let inputs = (
            &manifest.detector,
            &manifest.recogniser,
            detector.hash.as_bytes(),
            recogniser.hash.as_bytes(),
        );
        let hash = blake3::hash(&serde_json::to_vec(&inputs).map_err(ModelError::at(path))?);
        let version = format!("{PIPELINE}-{}", &hash.to_hex()[..16]);
        let models = Self {
            manifest,
            detector,
            recogniser,
            version,
        };

        let grey = Rgb {
            width: 32,
            height: 32,
            pixels: vec![100; 3 * 32 * 32],
        };
        detect(&models.detector, &models.manifest.detector, &grey)
            .and_then(|_| models.embed_at(&grey, models.manifest.recogniser.landmarks))
            .map_err(ModelError::at(path))?;
        Ok(models)
    }

    /// Identifies both models and their preprocessing, but not the threshold.
    pub fn version(&self) -> &str {
        &self.version
    }

    /// The greatest distance at which two faces count as similar.
    pub fn threshold(&self) -> f32 {
        self.manifest.threshold
    }

    /// Computes the embedding of a portrait, which must show exactly one usable face.
    pub fn embed(&self, image: &Rgb) -> Result<Embedding, FaceError> {
        self.embed_at(image, self.locate(image)?)
    }

    fn locate(&self, image: &Rgb) -> Result<Landmarks, FaceError> {
        let settings = &self.manifest.detector;
        only_face(&detect(&self.detector, settings, image)?, settings, image)
    }

    fn embed_at(&self, image: &Rgb, face: Landmarks) -> Result<Embedding, FaceError> {
        let settings = &self.manifest.recogniser;
        let mut values = self
            .recogniser
            .run(image, similarity(settings.landmarks, face))?
            .concat();
        if settings.normalise {
            let length = values.iter().map(|it| it * it).sum::<f32>().sqrt();
            values.iter_mut().for_each(|it| *it /= length);
        }
        Embedding::new(values).ok_or_else(|| failed("the embedding is empty or not finite"))
    }
}

#[cfg(test)]
mod tests {
    use banyan_card::image::portrait_rgb;

    use super::super::geometry::distance;
    use super::*;

    #[derive(serde::Deserialize)]
    struct Reference {
        image: String,
        landmarks: Landmarks,
        alignment_targets: Landmarks,
        embedding_by_dlib: Vec<f32>,
    }

    #[test]
    #[expect(clippy::disallowed_methods, reason = "tests have no command line")]
    #[ignore = "needs BANYAN_TEST_DATA"]
    fn dataset_the_pipeline_agrees_with_dlib() {
        let data = std::env::var_os("BANYAN_TEST_DATA").expect("BANYAN_TEST_DATA is set");
        let data = Path::new(&data);
        let read = |name: &str| std::fs::read(data.join(name)).unwrap();
        let image = |name: &str| portrait_rgb(&read(name)).unwrap().unwrap();
        let models =
            Models::load(&data.join("face_models"), Path::new("face-manifest.toml")).unwrap();
        let reference: Reference =
            serde_json::from_slice(&read("face_models/reference.json")).unwrap();
        let expected = Embedding(reference.embedding_by_dlib);
        let error = |embedding: Result<Embedding, _>| embedding.unwrap().distance(&expected);

        let chip = error(models.embed_at(
            &image("face_models/reference_chip.png"),
            reference.alignment_targets,
        ));
        let portrait = image(&reference.image);
        let found = models
            .locate(&portrait)
            .unwrap()
            .into_iter()
            .zip(reference.landmarks);
        let pixels = found.map(|(a, b)| distance(a, b)).fold(0.0, f32::max);
        let whole = error(models.embed(&portrait));
        println!("errors: chip {chip}, landmarks {pixels} px, whole pipeline {whole}");
        assert!(chip < 1e-4 && pixels < 2.0 && whole < 0.1);
        assert!(error(models.embed(&image("faces/composites/m_white.jpg"))) > models.threshold());

        let pixels = portrait
            .pixels
            .chunks(3 * portrait.width)
            .flat_map(|row| row.repeat(2))
            .collect();
        let mut twins = Rgb {
            width: 2 * portrait.width,
            height: portrait.height,
            pixels,
        };
        assert_eq!(models.embed(&twins).err(), Some(FaceError::SeveralFaces(2)));
        twins.pixels.fill(200);
        assert_eq!(models.embed(&twins).err(), Some(FaceError::NoFace));
    }
}
