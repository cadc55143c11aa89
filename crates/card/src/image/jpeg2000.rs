//! JPEG 2000 portraits. The decoder allocates whatever the headers ask for, so only the limits
//! of the child process bound its memory.

use hayro_jpeg2000::{DecodeSettings, DecoderContext, Image};

use super::formats::Decoded;
use super::portrait::HEIGHT;
use super::{Format, ImageError, Info, Kind, corrupt, jpeg};

pub(super) fn decode(bytes: &[u8]) -> Result<Decoded, ImageError> {
    let open = |target_resolution| {
        let settings = DecodeSettings {
            strict: true,
            target_resolution,
            ..Default::default()
        };
        let image = Image::new(bytes, &settings).map_err(corrupt)?;
        Info::within_limits(
            Kind::Portrait,
            Format::Jpeg2000,
            image.width(),
            image.height(),
        )
        .map(|info| (info, image))
    };
    let (info, _) = open(None)?;
    let (_, image) = open(Some((HEIGHT as u32, HEIGHT as u32)))?;
    let colours = image.color_space().num_channels();
    if !matches!(colours, 1 | 3) {
        return Err(ImageError::Unsupported("greyscale or RGB JPEG 2000"));
    }
    let size = [image.width() as usize, image.height() as usize];
    let channels = usize::from(colours) + usize::from(image.has_alpha());
    let mut context = DecoderContext::default();
    let samples = image
        .decode(&mut context)
        .map_err(corrupt)?
        .data_u8()
        .map_err(corrupt)?;
    if !jpeg::has_end(bytes) || samples.len() != size[0] * size[1] * channels {
        return Err(ImageError::Corrupt);
    }
    Ok(Decoded {
        info,
        size,
        channels,
        density: None,
        samples,
    })
}
