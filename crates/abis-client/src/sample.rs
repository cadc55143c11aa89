//! Images and ids, and their names in OSIA.

use std::fmt;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// ISO 19794 finger positions and their `biometricSubType`.
const POSITIONS: [(u8, &str); 14] = [
    (0, "UNKNOWN"),
    (1, "RIGHT_THUMB"),
    (2, "RIGHT_INDEX"),
    (3, "RIGHT_MIDDLE"),
    (4, "RIGHT_RING"),
    (5, "RIGHT_LITTLE"),
    (6, "LEFT_THUMB"),
    (7, "LEFT_INDEX"),
    (8, "LEFT_MIDDLE"),
    (9, "LEFT_RING"),
    (10, "LEFT_LITTLE"),
    (13, "PLAIN_RIGHT_FOUR_FINGERS"),
    (14, "PLAIN_LEFT_FOUR_FINGERS"),
    (15, "PLAIN_THUMBS"),
];

/// The ids of an encounter, which is one capture of a person.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Ids {
    /// The person's opaque id.
    pub person_id: String,
    /// Unique within the person.
    pub encounter_id: String,
}

/// Checks that an id is safe in a URL and as part of a file name.
pub fn check_id(id: &str) -> Result<(), &'static str> {
    let allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._:~-".contains(&byte);
    let valid = (1..=100).contains(&id.len()) && !id.starts_with('.') && id.bytes().all(allowed);
    valid
        .then_some(())
        .ok_or("must be 1 to 100 letters, digits or . _ : ~ -, and not start with a dot")
}

/// What an image shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Kind {
    /// An ISO 19794 position: 0 if unknown, 1 to 10 for a finger, 13 to 15 for a slap.
    Finger(u8),
    /// A frontal portrait.
    Face,
}

impl Kind {
    /// Parses `biometricType` and `biometricSubType`.
    pub fn from_osia(modality: &str, subtype: Option<&str>) -> Option<Self> {
        match (modality, subtype.unwrap_or("UNKNOWN")) {
            ("FACE", "PORTRAIT" | "UNKNOWN") => Some(Self::Face),
            ("FINGER", name) => POSITIONS
                .iter()
                .find(|it| it.1 == name)
                .map(|it| Self::Finger(it.0)),
            _ => None,
        }
    }

    /// Returns an object with `biometricType` and `biometricSubType`.
    pub fn to_osia(self) -> Value {
        let (modality, subtype) = match self {
            Self::Face => ("FACE", "PORTRAIT"),
            Self::Finger(code) => (
                "FINGER",
                POSITIONS
                    .iter()
                    .find(|it| it.0 == code)
                    .map_or("UNKNOWN", |it| it.1),
            ),
        };
        json!({"biometricType": modality, "biometricSubType": subtype})
    }
}

/// One image.
#[derive(Clone, PartialEq, Eq)]
pub struct Sample {
    /// What it shows.
    pub kind: Kind,
    /// A JPEG, PNG or WSQ file.
    pub image: Vec<u8>,
}

impl Sample {
    /// Returns the sample as OSIA's `BiometricData`.
    pub fn to_osia(&self) -> Value {
        let mut data = describe(self.kind, &self.image);
        data["image"] = BASE64_STANDARD.encode(&self.image).into();
        data
    }
}

/// Returns OSIA's `BiometricData` without the image itself.
pub(crate) fn describe(kind: Kind, image: &[u8]) -> Value {
    let mut data = kind.to_osia();
    let (compression, media_type) = match image {
        [0xff, 0xd8, ..] => ("JPEG", "image/jpeg"),
        [0xff, 0xa0, ..] => ("WSQ", "image/x-wsq"),
        [0x89, b'P', ..] => ("PNG", "image/png"),
        _ => return data,
    };
    data["compression"] = compression.into();
    data["mimeType"] = media_type.into();
    data
}

impl fmt::Debug for Sample {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_tuple("Sample")
            .field(&self.kind)
            .finish_non_exhaustive()
    }
}
