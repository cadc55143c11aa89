//! One capture of a person, without its images. The JSON of these types is a stored format.

use banyan_abis_client::{Kind, Sample};
use serde::{Deserialize, Serialize};

/// The gallery that holds every encounter.
pub(crate) const ALL: &str = "ALL";

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Encounter {
    pub(crate) encounter_type: String,
    pub(crate) active: bool,
    pub(crate) galleries: Vec<String>,
    pub(crate) items: Vec<Item>,
    /// The [`digests`] of its images. Empty in files of release 0.3.0 and earlier.
    #[serde(default)]
    pub(crate) digests: Vec<String>,
}

/// What was computed from one image.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Item {
    pub(crate) kind: Kind,
    pub(crate) image_bytes: usize,
    /// The version of the algorithm or models, if any were applied.
    pub(crate) algorithm: Option<String>,
    /// The template in Base64, or the reason why there is none.
    pub(crate) template: Result<String, String>,
}

impl Encounter {
    pub(crate) fn is_in(&self, gallery: &str) -> bool {
        gallery == ALL || self.galleries.iter().any(|it| it == gallery)
    }

    pub(crate) fn is_active_in(&self, gallery: &str) -> bool {
        self.active && self.is_in(gallery)
    }
}

/// Hashes the fingerprints, and separately the portrait, with their positions and order.
pub(crate) fn digests(samples: &[Sample]) -> Vec<String> {
    let digest = |is_face: bool| {
        let mut hasher = blake3::Hasher::new();
        for sample in samples
            .iter()
            .filter(|it| (it.kind == Kind::Face) == is_face)
        {
            hasher.update(&match sample.kind {
                Kind::Finger(position) => [0, position],
                Kind::Face => [1, 0],
            });
            hasher.update(blake3::hash(&sample.image).as_bytes());
        }
        (hasher.count() > 0).then(|| hasher.finalize().to_string())
    };
    [false, true].into_iter().filter_map(digest).collect()
}
