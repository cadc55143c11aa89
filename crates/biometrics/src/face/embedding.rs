//! The template of a face.

/// A face as a vector. Embeddings are comparable only if they have the same model version.
#[derive(Clone)]
pub struct Embedding(pub(super) Vec<f32>);

impl Embedding {
    /// Returns the Euclidean distance, which is infinite if the lengths differ.
    pub fn distance(&self, other: &Self) -> f32 {
        if self.0.len() != other.0.len() {
            return f32::INFINITY;
        }
        self.0
            .iter()
            .zip(&other.0)
            .map(|(a, b)| (a - b) * (a - b))
            .sum::<f32>()
            .sqrt()
    }

    /// Encodes the values as little-endian floats.
    pub fn to_bytes(&self) -> Vec<u8> {
        self.0
            .iter()
            .flat_map(|value| value.to_le_bytes())
            .collect()
    }

    /// Decodes the result of [`Embedding::to_bytes`].
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (values, []) = bytes.as_chunks() else {
            return None;
        };
        Self::new(values.iter().copied().map(f32::from_le_bytes).collect())
    }

    pub(super) fn new(values: Vec<f32>) -> Option<Self> {
        (!values.is_empty() && values.iter().all(|it| it.is_finite())).then_some(Self(values))
    }
}

impl std::fmt::Debug for Embedding {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("Embedding(..)")
    }
}
