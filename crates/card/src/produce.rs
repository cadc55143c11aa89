//! Assembly of a package from card data and images.

use ring::rand::{SystemRandom, generate};
use time::OffsetDateTime;

use crate::image::{self, ImageError, Portrait};
use crate::{CardData, Images, Package, Signer, SignerError, layout, lds, mrz, qr, sod};

/// Why a card could not be produced.
#[derive(Debug, thiserror::Error)]
pub enum ProduceError {
    #[error("invalid card data: {0}")]
    Data(&'static str),
    #[error("the {field} text is too long for the card")]
    TooLong { field: &'static str },
    #[error("the card font has no glyph for character {position} of the {field}")]
    MissingGlyph {
        field: &'static str,
        position: usize,
    },
    #[error("cannot use the portrait")]
    Portrait(#[source] ImageError),
    #[error("cannot use the fingerprint at position {0}")]
    Fingerprint(u8, #[source] ImageError),
    #[error("cannot encode {0}")]
    Encode(&'static str),
    #[error("cannot sign the card")]
    Signer(#[source] SignerError),
}

impl ProduceError {
    /// Returns whether the signer failed, in which case the same card can be retried later.
    pub fn is_signer(&self) -> bool {
        matches!(self, Self::Signer(_))
    }
}

/// Builds and signs the files of one card in memory.
pub fn produce(data: &CardData, images: &Images, signer: &Signer) -> Result<Package, ProduceError> {
    produce_at(data, images, signer, OffsetDateTime::now_utc())
}

/// Like [`produce`], with `now` as the signing time.
pub fn produce_at(
    data: &CardData,
    images: &Images,
    signer: &Signer,
    now: OffsetDateTime,
) -> Result<Package, ProduceError> {
    let data = data.normalized()?;
    let dg3 = fingerprints(&images.fingers)?;
    let portrait = Portrait::new(&images.portrait).map_err(ProduceError::Portrait)?;
    let aspect = f32::from(portrait.width) / f32::from(portrait.height);
    let mrz = mrz::lines(&data)?;
    let qr_text = qr::text(&data);
    let code = qr::encode(&qr_text)?;
    let print_files = [
        (mrz.join("\n") + "\n").into_bytes(),
        (qr_text + "\n").into_bytes(),
        qr::png(&code).map_err(|_| ProduceError::Encode("qr.png"))?,
        layout::draw(&data, &mrz, &code, aspect, signer.is_specimen())?.finish(Some(&portrait))?,
    ];
    let groups = [
        lds::dg1(&mrz),
        lds::dg2(&portrait),
        dg3,
        lds::dg13(&data, &print_files),
    ];
    let sod = sod::sign(&groups, signer, now).map_err(ProduceError::Signer)?;
    let digest = sod::sha256(&sod);
    let mut files = vec![("EF.COM", lds::com()), ("EF.SOD", sod)];
    files.extend(lds::GROUPS.iter().map(|file| file.0).zip(groups));
    files.extend(lds::PRINT_FILES.iter().map(|file| file.0).zip(print_files));
    Ok(Package { files, digest })
}

fn fingerprints(fingers: &[(u8, Vec<u8>)]) -> Result<Vec<u8>, ProduceError> {
    match fingers {
        [] | [(1..=10, _)] => {}
        [(first @ 1..=10, _), (second @ 1..=10, _)] if first != second => {}
        _ => {
            return Err(ProduceError::Data(
                "expected at most two fingerprints, at different positions from 1 to 10",
            ));
        }
    }
    let mut templates = Vec::new();
    for (position, bytes) in fingers {
        let info = image::fingerprint_info(bytes)
            .map_err(|error| ProduceError::Fingerprint(*position, error))?;
        templates.push(lds::finger(*position, info, bytes));
    }
    let salt: [u8; 16] = generate(&SystemRandom::new())
        .map_err(|_| ProduceError::Encode("EF.DG3"))?
        .expose();
    Ok(lds::dg3(&templates, &salt))
}
