//! Reads the prints that `--fingers` names.

use std::path::Path;

use banyan_domain::cards::ImagePosition;
use banyan_wire::v1;

use crate::cards::find;
use crate::cards::images::{read_image, read_images};
use crate::shell::failure::Failure;
use crate::shell::input::Faults;

/// Reads a directory's prints of single fingers, or one print. If that file's name is not a
/// finger's, its position is unknown.
pub(crate) fn read_fingers(path: &Path) -> Result<Vec<v1::CardImage>, Failure> {
    let unreadable = |error| Failure::usage(format!("cannot read --fingers: {error}"));
    let mut faults = Faults::default();
    let mut images = if path.is_dir() {
        read_images(path, "--fingers", &mut faults)?
    } else {
        let stem = path.file_stem().unwrap_or_default().to_string_lossy();
        let position = find(ImagePosition::ALL, ImagePosition::label, &stem).ok();
        let content =
            read_image(path, position.unwrap_or(ImagePosition::RightThumb))?.map_err(unreadable)?;
        vec![v1::CardImage {
            position: position.map_or(0, ImagePosition::code),
            content: content.into(),
        }]
    };
    faults.check()?;
    images.retain(|it| it.position <= ImagePosition::LeftLittle.code());
    if images.is_empty() {
        return Err(Failure::usage("--fingers has no print of a single finger")
            .with_advice("In a directory, name the files right-thumb.png, left-index.wsq and so on. Portraits and prints of several fingers are not compared."));
    }
    Ok(images)
}
