//! Fingerprint and face templates, comparison and search.

mod comparison;
mod edges;
mod fingers;
mod gallery;
mod probe;
mod template;

pub use comparison::{Comparison, Decision, FingerScore, IDENTIFY_THRESHOLD, VERIFY_THRESHOLD};
pub use fingers::{Fingers, FingersError};
pub use gallery::Gallery;
pub use probe::compare;
pub use template::{ALGORITHM, Minutia, Template, TemplateError};

pub mod face;
