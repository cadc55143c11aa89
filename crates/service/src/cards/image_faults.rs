//! Collects the faults of uploaded images together with their causes.

use banyan_card::image::ImageError;
use banyan_domain::values::Fault;
use banyan_wire::v1::{Cause, ErrorDetail};

use crate::pipeline::validation::Faults;

#[derive(Default)]
pub(crate) struct ImageFaults {
    pub(crate) faults: Faults,
    /// By the index of the fault.
    causes: Vec<(usize, Cause)>,
}

impl ImageFaults {
    pub(crate) fn add(&mut self, field: impl Into<String>, error: &ImageError) {
        self.causes.push((self.faults.0.len(), cause(error)));
        self.faults.0.push(Fault::new(field, error.to_string()));
    }

    pub(crate) fn none<T>(self, value: T) -> Result<T, ErrorDetail> {
        self.faults.none(value).map_err(|mut detail| {
            for (at, cause) in self.causes {
                if let Some(fault) = detail.faults.get_mut(at) {
                    fault.cause = Some(cause);
                }
            }
            detail
        })
    }
}

fn cause(error: &ImageError) -> Cause {
    match error {
        ImageError::TooLarge(_) => Cause::new("image.too_large", &[]),
        ImageError::PhotoTooLarge(_) => Cause::new("image.photo_too_large", &[]),
        ImageError::Dimensions { width, height } => {
            Cause::new("image.dimensions", &[width, height])
        }
        ImageError::TinyPortrait(width, height) => Cause::new("image.tiny", &[width, height]),
        ImageError::Unsupported(_) => Cause::new("image.format", &[]),
        ImageError::Corrupt | ImageError::Wsq(_) => Cause::new("image.corrupt", &[]),
        ImageError::Resolution(..) => Cause::new("image.resolution", &[]),
        ImageError::NotFingerprint(refusal) => Cause::of("print", refusal),
        ImageError::BlankPortrait => Cause::new("image.blank", &[]),
        ImageError::ChipShare(_) => Cause::new("image.chip", &[]),
    }
}
