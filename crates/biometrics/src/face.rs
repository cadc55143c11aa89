//! Face embeddings, computed with ONNX models that the operator supplies.
//!
//! Error rates differ widely between ethnic groups, so a distance is only advice for an officer.

mod detect;
mod embedding;
mod geometry;
mod manifest;
mod models;
mod network;

pub use detect::FaceError;
pub use embedding::Embedding;
pub use manifest::ModelError;
pub use models::Models;
