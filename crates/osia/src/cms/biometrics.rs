//! The `biometricData` of a credential request as a card capture, and of a check as a probe.

use std::collections::BTreeMap;

use banyan_domain::cards::{Capture, ImagePosition, MissingReason};
use banyan_service::cards::portrait_to_upload;
use banyan_wire::cards::{IMAGE_BYTES_PER_CALL, capture_to_wire, image_hash};
use banyan_wire::v1::{self, ErrorDetail};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde::Deserialize;
use serde::de::IgnoredAny;

use super::{File, submit};
use crate::error::{Error, Result};
use crate::request::Request;

const INLINE: &str = "needs an inline image: references are not fetched";

/// Other members describe the image, which is decoded and checked instead.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Biometric {
    biometric_type: String,
    biometric_sub_type: Option<String>,
    image: Option<String>,
    #[serde(default)]
    missing: Vec<Missing>,
    encryption: Option<IgnoredAny>,
    #[serde(default)]
    integrity: Vec<IgnoredAny>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Missing {
    biometric_sub_type: String,
    presence: String,
}

/// The prints of a verification or search.
pub(crate) fn probe(items: &[Biometric]) -> Result<Vec<v1::CardImage>> {
    let read = |item: &Biometric| {
        let content = item.content()?.ok_or(INLINE)?.into();
        let position = match (
            item.biometric_type.as_str(),
            item.biometric_sub_type.as_deref(),
        ) {
            ("FINGER", None | Some("UNKNOWN")) => Some(0),
            ("FINGER", Some(name)) => finger(name).map(ImagePosition::code),
            _ => None,
        };
        Ok(v1::CardImage {
            position: position.ok_or("must be a finger")?,
            content,
        })
    };
    let invalid = |index, rule: &str| Error::invalid(&format!("biometricData[{index}]"), rule);
    items
        .iter()
        .enumerate()
        .map(|(index, item)| read(item).map_err(|rule: &str| invalid(index, rule)))
        .collect()
}

impl Biometric {
    /// Stands for a capture without images, since an empty list means that there is no capture yet.
    fn is_empty_face(&self) -> bool {
        self.biometric_type == "FACE" && self.missing.is_empty() && self.content() == Ok(None)
    }

    fn content(&self) -> Result<Option<Vec<u8>>, &'static str> {
        if self.encryption.is_some() || !self.integrity.is_empty() {
            return Err("encryption and integrity are not supported");
        }
        let decoded = self
            .image
            .as_ref()
            .map(|image| BASE64_STANDARD.decode(image));
        decoded.transpose().or(Err("image must be base64"))
    }
}

/// A complete set of images.
pub(super) struct Images {
    capture: Capture,
    images: Vec<v1::CardImage>,
}

impl Images {
    pub(super) fn parse(items: &[Biometric], is_small_child: bool) -> Result<Option<Self>> {
        if items.is_empty() {
            return Ok(None);
        }
        let capture = Capture {
            round: 0,
            images: BTreeMap::new(),
            missing: BTreeMap::new(),
            features: None,
        };
        let mut all = Self {
            capture,
            images: Vec::new(),
        };
        for (index, item) in items.iter().enumerate() {
            if is_small_child && item.is_empty_face() {
                continue;
            }
            all.add(item)
                .map_err(|rule| Error::invalid(&format!("biometricData[{index}]"), rule))?;
        }
        // OSIA has no `presence` that means too young.
        if is_small_child && all.capture.finger_count() == 0 {
            for position in (1..=10).filter_map(ImagePosition::from_code) {
                all.capture
                    .missing
                    .entry(position)
                    .or_insert(MissingReason::TooYoung);
            }
        }
        match all.capture.faults(!is_small_child).as_slice() {
            [] => Ok(Some(all)),
            faults => Err(ErrorDetail::invalid_fields(faults).into()),
        }
    }

    fn add(&mut self, item: &Biometric) -> Result<(), &'static str> {
        const POSITIONS: &str =
            "must be a portrait, a finger, four plain fingers or the plain thumbs";
        for missing in &item.missing {
            let reason = match missing.presence.as_str() {
                "AMPUTATED" => MissingReason::Absent,
                "BANDAGED" => MissingReason::Injured,
                "DAMAGED" => MissingReason::Unreadable,
                _ => return Err("presence must be AMPUTATED, BANDAGED or DAMAGED"),
            };
            self.capture.missing.insert(
                finger(&missing.biometric_sub_type).ok_or(POSITIONS)?,
                reason,
            );
        }
        let content = match item.content()? {
            Some(content) => content,
            None if item.missing.is_empty() => return Err(INLINE),
            None => return Ok(()),
        };
        let position = match (
            item.biometric_type.as_str(),
            item.biometric_sub_type.as_deref(),
        ) {
            ("FACE", None | Some("PORTRAIT")) => ImagePosition::Portrait,
            ("FINGER", Some(name)) => finger(name).ok_or(POSITIONS)?,
            _ => return Err(POSITIONS),
        };
        if self
            .capture
            .images
            .insert(position, image_hash(&content))
            .is_some()
        {
            return Err("repeats a position");
        }
        self.images.push(v1::CardImage {
            position: position.code(),
            content: content.into(),
        });
        Ok(())
    }

    /// Uploads the images and replaces the file's capture.
    pub(super) async fn attach(mut self, request: &Request, file: &File) -> Result<()> {
        if request.done("capture").await? {
            return Ok(());
        }
        let earlier = file.card.capture.clone().unwrap_or_default();
        self.capture.round = earlier.round + 1;
        for image in &mut self.images {
            if image.position() == v1::ImagePosition::Portrait {
                image.content = portrait_to_upload(image.content.clone(), None).await?;
                self.capture
                    .images
                    .insert(ImagePosition::Portrait, image_hash(&image.content));
            }
        }
        let bytes: usize = self.images.iter().map(|image| image.content.len()).sum();
        let per_call = if bytes > IMAGE_BYTES_PER_CALL {
            1
        } else {
            ImagePosition::ALL.len()
        };
        for images in self.images.chunks(per_call) {
            let upload = v1::PutCardImagesRequest {
                card: file.card.card,
                round: self.capture.round,
                images: images.to_vec(),
            };
            request.call(upload).await?;
        }
        let capture = Some(v1::CardCapture {
            features: earlier.features,
            ..capture_to_wire(&self.capture)
        });
        submit(
            request,
            "capture",
            v1::CardCommand {
                capture,
                ..file.step(v1::CardStep::Capture)
            },
        )
        .await
        .map(drop)
    }
}

fn finger(sub_type: &str) -> Option<ImagePosition> {
    match sub_type {
        "PLAIN_RIGHT_FOUR_FINGERS" => Some(ImagePosition::RightFour),
        "PLAIN_LEFT_FOUR_FINGERS" => Some(ImagePosition::LeftFour),
        "PLAIN_THUMBS" => Some(ImagePosition::Thumbs),
        _ => (1..=10)
            .filter_map(ImagePosition::from_code)
            .find(|it| it.label() == sub_type),
    }
}

#[cfg(test)]
mod tests {
    use super::{Biometric, Images, MissingReason};

    #[test]
    fn only_a_small_child_is_captured_without_prints() {
        for (json, has_portrait) in [
            (r#"[{"biometricType": "FACE"}]"#, false),
            (r#"[{"biometricType": "FACE", "image": "AAAA"}]"#, true),
        ] {
            let items: Vec<Biometric> = serde_json::from_str(json).unwrap();
            assert!(Images::parse(&items, false).is_err());
            let capture = Images::parse(&items, true).ok().flatten().unwrap().capture;
            assert_eq!(capture.has_portrait(), has_portrait);
            let reasons = Vec::from_iter(capture.missing.into_values());
            assert_eq!(reasons, [MissingReason::TooYoung; 10]);
        }
    }
}
