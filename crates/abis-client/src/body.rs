//! Request bodies. They borrow their images, so a call that waits for a connection holds no copy.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::Value;

use crate::sample::describe;
use crate::{Kind, Sample};

/// Room for the text around one image.
const DESCRIPTION_BYTES: usize = 192;

pub(crate) type Image<'a> = (Kind, &'a [u8]);

pub(crate) fn image(sample: &Sample) -> Image<'_> {
    (sample.kind, &sample.image)
}

pub(crate) struct Body<'a> {
    /// An object with the fields that hold no images.
    fields: Value,
    lists: Vec<(&'static str, Vec<Image<'a>>)>,
}

impl<'a> Body<'a> {
    pub(crate) fn of(fields: Value, images: Vec<Image<'a>>) -> Self {
        Self {
            fields,
            lists: vec![("biometricData", images)],
        }
    }

    /// The body of `verifyFromBio`.
    pub(crate) fn pair(probe: Vec<Image<'a>>, reference: Vec<Image<'a>>) -> Self {
        Self {
            fields: serde_json::json!({}),
            lists: vec![("biometricData1", probe), ("biometricData2", reference)],
        }
    }

    /// Writes JSON. Base64 needs no escaping, so images are encoded in place.
    pub(crate) fn encode(&self) -> String {
        let (mut text, images) = (
            self.fields.to_string(),
            self.lists.iter().flat_map(|it| &it.1),
        );
        text.reserve_exact(
            images
                .map(|it| it.1.len() / 3 * 4 + DESCRIPTION_BYTES)
                .sum(),
        );
        for (name, images) in &self.lists {
            begin_field(&mut text, name);
            text.push('[');
            for (at, &(kind, bytes)) in images.iter().enumerate() {
                text.extend((at > 0).then_some(','));
                text.push_str(&describe(kind, bytes).to_string());
                begin_field(&mut text, "image");
                text.push('"');
                BASE64_STANDARD.encode_string(bytes, &mut text);
                text.push_str("\"}");
            }
            text.push_str("]}");
        }
        text
    }
}

/// Reopens the object at the end of `text` for another field.
fn begin_field(text: &mut String, name: &str) {
    text.pop();
    let comma = if text.ends_with('{') { "" } else { "," };
    text.extend([comma, "\"", name, "\":"]);
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_body_is_the_json_of_its_samples() {
        let parse = |body: Body<'_>| serde_json::from_str::<Value>(&body.encode()).unwrap();
        for count in 0..6 {
            let samples = Vec::from_iter((0..count).map(|it| Sample {
                kind: Kind::Finger(it),
                image: [0xff, 0xa0].repeat(it.into()),
            }));
            let images = || Vec::from_iter(samples.iter().map(image));
            let data = Value::from_iter(samples.iter().map(Sample::to_osia));
            assert_eq!(
                parse(Body::of(json!({"filter": {}}), images())),
                json!({"filter": {}, "biometricData": data})
            );
            assert_eq!(
                parse(Body::pair(images(), images())),
                json!({"biometricData1": data, "biometricData2": data})
            );
        }
    }
}
