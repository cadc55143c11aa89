//! Fingerprint and face templates, comparison and search.

mod comparison;
mod consistency;
mod edges;
mod fingers;
mod gallery;
mod hand;
mod placement;
mod probe;
mod ridges;
mod search;
mod slap;
mod stars;
mod template;

pub use comparison::{
    Comparison, Decision, FingerScore, IDENTIFY_THRESHOLD, VERIFY_THRESHOLD, identify_threshold,
};
pub use consistency::{Consistency, same_finger};
pub use fingers::{Fingers, FingersError};
pub use gallery::Gallery;
pub use probe::compare;
pub use search::search;
pub use template::{ALGORITHM, Minutia, Template, TemplateError};

pub mod face;
