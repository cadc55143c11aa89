//! Checks and converts image files. Unlike the public functions of the same names, these tell an
//! unavailable decoder from a bad file.

use banyan_fingerprint::Grey;

use super::decoder::{Task, Verdict, picture};
use super::{Info, Kind, Rgb, corrupt, finger, grey_png, portrait};

/// The default position of a portrait's crop.
pub const CROP_CENTRE: u8 = 50;

/// See [`super::check`].
pub fn check(kind: Kind, file: &[u8]) -> Verdict<Info> {
    let task = match kind {
        Kind::Fingerprint => Task::Fingerprint,
        Kind::Portrait => Task::Portrait(CROP_CENTRE),
    };
    Ok(picture(task, file)?.and_then(|picture| {
        let info = picture.info;
        match kind {
            Kind::Fingerprint => drop(finger::accept(picture)?),
            Kind::Portrait => drop(portrait::accept(picture)?),
        }
        Ok(info)
    }))
}

/// See [`super::fingerprint`].
pub fn fingerprint(file: &[u8]) -> Verdict<Grey> {
    Ok(picture(Task::Fingerprint, file)?.and_then(finger::accept))
}

/// See [`super::prepare_portrait`].
pub fn prepare_portrait(file: &[u8]) -> Verdict<Vec<u8>> {
    Ok(crop_portrait(file, CROP_CENTRE)?.map(|it| it.0))
}

/// Crops at a position from 0 (left or top) to 100 (right or bottom). Returns the portrait, and the
/// percentages of the upright photo's width and height that were cut off.
pub fn crop_portrait(file: &[u8], position: u8) -> Verdict<(Vec<u8>, [usize; 2])> {
    Ok(
        picture(Task::Portrait(position), file)?.and_then(|picture| {
            let size = picture.uncropped;
            let jpeg = portrait::accept(picture)?.jpeg;
            let [_, kept] = portrait::window(size, 1, position);
            let cut = [0, 1].map(|axis| 100 * (size[axis] - kept[axis]) / size[axis]);
            Ok((jpeg, cut))
        }),
    )
}

/// See [`super::portrait_rgb`].
pub fn portrait_rgb(file: &[u8]) -> Verdict<Rgb> {
    Ok(picture(Task::Photo, file)?.map(|it| portrait::Portrait::from(it).image))
}

/// See [`super::displayable`].
pub fn displayable(file: &[u8]) -> Verdict<(&'static str, Vec<u8>)> {
    Ok(match file {
        [0xff, 0xd8, ..] => Ok(("image/jpeg", file.to_vec())),
        [0x89, b'P', b'N', b'G', ..] => Ok(("image/png", file.to_vec())),
        _ => picture(Task::Fingerprint, file)?.and_then(|print| {
            let size = (print.info.width.into(), print.info.height.into());
            let png = grey_png(&print.pixels, size, png::BitDepth::Eight);
            Ok(("image/png", png.map_err(corrupt)?))
        }),
    })
}
