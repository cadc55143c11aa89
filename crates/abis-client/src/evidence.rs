//! Results, with fingerprint and face evidence kept apart. Scores use the ABIS's own scale.

/// The result of comparing one modality.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Evidence {
    /// Whether the score reached the ABIS's threshold.
    pub matched: bool,
    /// The best score, if the ABIS reports scores.
    pub score: Option<f32>,
}

/// The result of a 1:1 comparison. A modality is `None` if it gave no conclusion.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct Comparison {
    /// All fingers, fused.
    pub fingers: Option<Evidence>,
    /// The portraits. This is advice for an officer.
    pub face: Option<Evidence>,
}

impl Comparison {
    /// Whether the fingerprints match. The face never decides.
    pub fn is_match(&self) -> bool {
        self.fingers.is_some_and(|it| it.matched)
    }
}

/// A person whom a search found.
#[derive(Debug, Clone, PartialEq)]
pub struct Candidate {
    /// The id under which the person was enrolled.
    pub person_id: String,
    /// The score, if the fingerprints were a hit.
    pub fingers: Option<f32>,
    /// The score, if the face was a hit.
    pub face: Option<f32>,
}
