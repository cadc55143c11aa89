//! Reads of cards, and their images. Card commands take the common write path.

mod as_issued;
pub(crate) mod biometrics;
pub(crate) mod collect;
pub(crate) mod identification;
pub(crate) mod image_faults;
pub(crate) mod images;
pub(crate) mod leases;
pub(crate) mod lookup;
pub(crate) mod portrait;
pub(crate) mod printable;
pub(crate) mod queues;
pub(crate) mod specimens;
pub(crate) mod tasks;
pub(crate) mod viewer;

pub use biometrics::matcher::{SCREENING_CONCURRENCY, SCREENING_CONCURRENCY_MAX};
pub use images::decoder_error;
pub use portrait::portrait_to_upload;
