//! What an adapter does with a photo before it uploads it.

use banyan_card::image::{BYTES_MAX, CROP_CENTRE, ImageError, crop_portrait};
use banyan_domain::cards::ImagePosition;
use banyan_wire::v1::ErrorDetail;
use bytes::Bytes;

use super::image_faults::ImageFaults;
use super::images::{decoder_error, run_decoder};

/// Converts a photo only if it is large or its crop was moved. The upload checks and converts the
/// others, so they are decoded once.
///
/// # Errors
/// The photo needs converting and is not usable, or the decoder is unavailable.
pub async fn portrait_to_upload(photo: Bytes, crop: Option<u8>) -> Result<Bytes, ErrorDetail> {
    let crop = crop.unwrap_or(CROP_CENTRE);
    if crop == CROP_CENTRE && photo.len() <= BYTES_MAX {
        return Ok(photo);
    }
    let verdict = run_decoder(move || crop_portrait(&photo, crop)).await;
    let verdict = verdict.unwrap_or(Ok(Err(ImageError::Corrupt)));
    match verdict.map_err(decoder_error)? {
        Ok((portrait, _)) => Ok(portrait.into()),
        Err(error) => {
            let mut faults = ImageFaults::default();
            faults.add(ImagePosition::Portrait.word(), &error);
            faults.none(Bytes::new())
        }
    }
}
