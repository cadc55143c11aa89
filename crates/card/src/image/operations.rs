//! Checks and converts image files. Unlike the public functions of the same names, these tell an
//! unavailable decoder from a bad file.

use banyan_fingerprint::Grey;

use super::decoder::{Task, Verdict, picture};
use super::{Info, Kind, Rgb, corrupt, finger, grey_png, portrait};

/// See [`super::check`].
pub fn check(kind: Kind, file: &[u8]) -> Verdict<Info> {
    let task = match kind {
        Kind::Fingerprint => Task::Fingerprint,
        Kind::Portrait => Task::Portrait,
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
    let portrait = picture(Task::Portrait, file)?.and_then(portrait::accept);
    Ok(portrait.map(|it| it.jpeg))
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
