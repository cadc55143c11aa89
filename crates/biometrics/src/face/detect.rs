//! Decodes YuNet's outputs, and checks that a portrait has exactly one usable face.

use banyan_card::image::Rgb;

use super::geometry::{Landmarks, centre, contains, distance};
use super::manifest::Detector;
use super::network::{Network, failed};

const STRIDES: [usize; 3] = [8, 16, 32];
pub(super) const OUTPUTS: [&str; 9] = [
    "cls_8", "obj_8", "kps_8", "cls_16", "obj_16", "kps_16", "cls_32", "obj_32", "kps_32",
];
const TILT_DEGREES_MAX: f32 = 25.0;

/// Why a portrait has no embedding.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FaceError {
    /// Nothing reached the detector's minimum score.
    #[error("the portrait shows no face")]
    NoFace,
    /// The detector found this many faces.
    #[error("the portrait shows {0} faces, but must show one")]
    SeveralFaces(usize),
    /// The eyes are closer than the manifest allows.
    #[error("the face is too small: move closer or use a higher resolution")]
    TooSmall,
    /// A landmark lies outside the image.
    #[error("the face is partly outside the portrait")]
    Cropped,
    /// The head is tilted or turned.
    #[error("the face is not upright and facing the camera")]
    NotFrontal,
    /// The fault is the model's, not the portrait's.
    #[error("cannot run the face model: {0}")]
    Model(String),
}

/// Returns the landmarks of every detection, best first. Neighbouring cells report the same face.
pub(super) fn detect(
    network: &Network,
    settings: &Detector,
    image: &Rgb,
) -> Result<Vec<Landmarks>, FaceError> {
    let size = settings.model.size;
    let scale = image.width.max(image.height).max(size) as f32 / size as f32;
    let outputs = network.run(image, |point| point.map(|it| (it + 0.5) * scale - 0.5))?;
    let mut found: Vec<(f32, Landmarks)> = Vec::new();
    for (stride, [class, object, points]) in STRIDES.into_iter().zip(outputs.as_chunks().0) {
        let columns = size / stride;
        if [class.len(), object.len(), points.len() / 10] != [columns * columns; 3] {
            return Err(failed(
                "the detector's outputs do not fit detector.model.size",
            ));
        }
        for (cell, offsets) in points.as_chunks::<10>().0.iter().enumerate() {
            let score = (class[cell] * object[cell]).sqrt();
            let origin = [cell % columns, cell / columns];
            let point = |index: usize| {
                [0, 1].map(|axis: usize| {
                    (offsets[2 * index + axis] + origin[axis] as f32) * stride as f32 * scale
                })
            };
            if score >= settings.score_min {
                found.push((score, std::array::from_fn(point)));
            }
        }
    }
    found.sort_by(|a, b| b.0.total_cmp(&a.0));
    Ok(found.into_iter().map(|it| it.1).collect())
}

pub(super) fn only_face(
    detections: &[Landmarks],
    settings: &Detector,
    image: &Rgb,
) -> Result<Landmarks, FaceError> {
    let mut faces: Vec<Landmarks> = Vec::new();
    for next in detections {
        // The distance from eye to mouth measures a face even in profile.
        if faces
            .iter()
            .all(|face| distance(centre(face), centre(next)) > distance(face[0], face[3]))
        {
            faces.push(*next);
        }
    }
    let face @ [left, right, nose, ..] = match faces[..] {
        [] => return Err(FaceError::NoFace),
        [face] => face,
        _ => return Err(FaceError::SeveralFaces(faces.len())),
    };
    let (x, y) = (right[0] - left[0], right[1] - left[1]);
    let nose_between_eyes = ((nose[0] - left[0]) * x + (nose[1] - left[1]) * y) / (x * x + y * y);
    if !face.iter().all(|point| contains(image, *point)) {
        Err(FaceError::Cropped)
    } else if y.atan2(x).to_degrees().abs() > TILT_DEGREES_MAX
        || !(0.1..0.9).contains(&nose_between_eyes)
    {
        Err(FaceError::NotFrontal)
    } else if distance(left, right) < settings.eye_distance_min {
        Err(FaceError::TooSmall)
    } else {
        Ok(face)
    }
}

#[cfg(test)]
mod tests {
    use super::super::manifest::{EXAMPLE, Manifest};
    use super::*;

    #[test]
    fn a_portrait_needs_one_whole_frontal_face() {
        let manifest = Manifest::parse(EXAMPLE).unwrap();
        let image = Rgb {
            width: 400,
            height: 400,
            pixels: Vec::new(),
        };
        let check = |faces: &[Landmarks]| only_face(faces, &manifest.detector, &image);
        let face = manifest.recogniser.landmarks;
        let shifted = |by: f32| face.map(|[x, y]| [x + by, y]);
        let mut turned = face;
        turned[2][0] = 105.0;
        assert_eq!(check(&[face, shifted(3.0)]), Ok(face));
        assert_eq!(check(&[]), Err(FaceError::NoFace));
        assert_eq!(
            check(&[face, shifted(120.0), shifted(122.0)]),
            Err(FaceError::SeveralFaces(2))
        );
        assert_eq!(check(&[shifted(-50.0)]), Err(FaceError::Cropped));
        assert_eq!(check(&[turned]), Err(FaceError::NotFrontal));
        assert_eq!(
            check(&[face.map(|[x, y]| [200.0 - y, x])]),
            Err(FaceError::NotFrontal)
        );
        assert_eq!(
            check(&[face.map(|[x, y]| [x / 3.0, y / 3.0])]),
            Err(FaceError::TooSmall)
        );
    }
}
