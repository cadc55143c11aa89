//! A capture: the hashes of a portrait and fingerprints. The images are in object storage.

use std::collections::BTreeMap;

use crate::Text;
use crate::values::codes::coded;
use crate::values::faults::Fault;
use crate::values::reasons;

/// A 256-bit hash.
pub type Hash = [u8; 32];

coded! {
    /// The subject of an image. Fingers are numbered as in ISO/IEC 19794-4.
    ImagePosition {
        /// Rolled print.
        RightThumb = 1 "RIGHT_THUMB",
        /// Rolled print.
        RightIndex = 2 "RIGHT_INDEX",
        /// Rolled print.
        RightMiddle = 3 "RIGHT_MIDDLE",
        /// Rolled print.
        RightRing = 4 "RIGHT_RING",
        /// Rolled print.
        RightLittle = 5 "RIGHT_LITTLE",
        /// Rolled print.
        LeftThumb = 6 "LEFT_THUMB",
        /// Rolled print.
        LeftIndex = 7 "LEFT_INDEX",
        /// Rolled print.
        LeftMiddle = 8 "LEFT_MIDDLE",
        /// Rolled print.
        LeftRing = 9 "LEFT_RING",
        /// Rolled print.
        LeftLittle = 10 "LEFT_LITTLE",
        /// Flat print of four fingers.
        RightFour = 13 "RIGHT_FOUR",
        /// Flat print of four fingers.
        LeftFour = 14 "LEFT_FOUR",
        /// Flat print of both thumbs.
        Thumbs = 15 "THUMBS",
        /// The face.
        Portrait = 100 "PORTRAIT",
    }
}

coded! {
    /// Why a finger has no print.
    MissingReason {
        /// The finger is amputated or congenitally absent.
        Absent = 1 "ABSENT",
        /// The finger is injured or bandaged.
        Injured = 2 "INJURED",
        /// The ridges cannot be captured.
        Unreadable = 3 "UNREADABLE",
        /// The applicant is too young for fingerprints.
        TooYoung = 4 "TOO_YOUNG",
    }
}

impl ImagePosition {
    /// The name in file names, flags and errors, such as `right-index`.
    #[must_use]
    pub fn word(self) -> String {
        self.label().to_lowercase().replace('_', "-")
    }

    /// Whether the image shows a single finger.
    #[must_use]
    pub fn is_finger(self) -> bool {
        self <= Self::LeftLittle
    }

    /// The fingers that the image shows.
    #[must_use]
    pub fn fingers(self) -> Vec<Self> {
        match self {
            Self::Portrait => Vec::new(),
            Self::RightFour => Self::ALL[1..5].to_vec(),
            Self::LeftFour => Self::ALL[6..10].to_vec(),
            Self::Thumbs => vec![Self::RightThumb, Self::LeftThumb],
            finger => vec![finger],
        }
    }
}

/// One complete set of images.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Capture {
    /// Counts the captures of a file, from 1. Images are uploaded for one round.
    pub round: u32,
    /// The BLAKE3 hash of each image.
    pub images: BTreeMap<ImagePosition, Hash>,
    /// The fingers without a print.
    pub missing: BTreeMap<ImagePosition, MissingReason>,
    /// Identifying features, as printed on the card.
    pub features: Option<Text<200>>,
}

impl Capture {
    /// The number of single fingers with an image.
    #[must_use]
    pub fn finger_count(&self) -> usize {
        self.images.keys().filter(|it| it.is_finger()).count()
    }

    /// Whether the capture has a portrait. A small child's need not.
    #[must_use]
    pub fn has_portrait(&self) -> bool {
        self.images.contains_key(&ImagePosition::Portrait)
    }

    /// Lists what keeps the capture from being complete: each image is required unless all of its
    /// fingers are declared missing, and no file may stand for two positions. Whether the portrait
    /// is needed depends on the age.
    #[must_use]
    pub fn faults(&self, needs_portrait: bool) -> Vec<Fault> {
        let fault = |position: &ImagePosition| {
            let fingers = position.fingers();
            let excused =
                !fingers.is_empty() && fingers.iter().all(|one| self.missing.contains_key(one));
            let repeats = |hash| {
                self.images
                    .range(..position)
                    .any(|(_, other)| other == hash)
            };
            let rule = match self.images.get(position) {
                _ if fingers.len() != 1 && self.missing.contains_key(position) => {
                    reasons::FINGER_EXCUSE
                }
                Some(_) if excused => reasons::IMAGE_EXCUSED,
                Some(hash) if repeats(hash) => reasons::IMAGE_TWICE,
                None if !excused && fingers.len() == 1 => reasons::IMAGE_OR_EXCUSE,
                None if fingers.is_empty() && !needs_portrait => return None,
                None if !excused => reasons::IMAGE_REQUIRED,
                _ => return None,
            };
            Some(Fault::new(position.word(), rule))
        };
        ImagePosition::ALL.iter().filter_map(fault).collect()
    }
}
