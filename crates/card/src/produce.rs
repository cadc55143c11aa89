//! Assembly of a package from card data and images.

use std::fmt;

use ring::rand::{SystemRandom, generate};
use time::OffsetDateTime;

use crate::data::normalize;
use crate::image::decoder::{Picture, Verdict};
use crate::image::{ImageError, Portrait, finger};
use crate::layout::Layout;
use crate::{CardData, Images, Package, PrinterKey, Signer, SignerError, chip, lds, mrz, qr, sod};

/// Room for EF.COM, EF.SOD and the headers around the images.
const RESERVED_BYTES: usize = 4_600;
/// Keeps EF.DG2 within the offsets of a plain READ BINARY command.
const PORTRAIT_BYTES_MAX: usize = 32_000;
/// A finger's share of a 64 KiB chip. It grows in proportion on a larger one.
const FINGER_BYTES: usize = 10_000;
const BIRTH_PLACE: &str = "place of birth registration";

/// What a package needs beyond [`CardData`] and [`Images`].
#[derive(Clone)]
pub struct ProduceOptions {
    /// The room for all `EF.*` files together. The default is 64 KiB.
    pub chip_bytes: usize,
    /// Printed on cards issued from 1 July 2024.
    pub birth_registration_place: String,
    /// The recipient of the chip's private keys. Without one, the chip gets no keys.
    pub printer: Option<PrinterKey>,
    /// The signing time. The default is now.
    pub signed_at: Option<OffsetDateTime>,
}

impl Default for ProduceOptions {
    fn default() -> Self {
        Self {
            chip_bytes: 64 << 10,
            birth_registration_place: String::new(),
            printer: None,
            signed_at: None,
        }
    }
}

impl fmt::Debug for ProduceOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ProduceOptions").finish_non_exhaustive()
    }
}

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
    #[error("the files do not fit a chip of {0} bytes")]
    ChipFull(usize),
}

impl ProduceError {
    /// Returns whether the signer failed, in which case the same card can be retried later.
    pub fn is_signer(&self) -> bool {
        matches!(self, Self::Signer(_))
    }
}

/// Returns the error that production would give for the texts of this card.
pub fn check_printable(data: &CardData, options: &ProduceOptions) -> Result<(), ProduceError> {
    let data = data.normalized()?;
    mrz::lines(&data)?;
    qr::text(&data)?;
    Layout::new(
        &data,
        &normalize(BIRTH_PLACE, &options.birth_registration_place)?,
    )
    .check()
}

/// Builds and signs the files of one card in memory. The inner error is a fault of the card or the
/// signer; the outer one means that the image decoder is unavailable.
pub fn produce(
    data: &CardData,
    images: &Images,
    signer: &Signer,
    options: &ProduceOptions,
) -> Verdict<Package, ProduceError> {
    let (mut portrait, mut fingers) = (None, Vec::new());
    // A child under six has no biometrics on the card, even if some were captured.
    if data.has_portrait() {
        portrait = Some(Portrait::decode(&images.portrait)?);
        for (position, file) in &images.fingers {
            fingers.push((*position, &file[..], finger::decode(file)?));
        }
    }
    Ok(assemble(data, portrait, fingers, signer, options))
}

/// A print's position, file and pixels.
type Finger<'a> = (u8, &'a [u8], Result<Picture, ImageError>);

fn assemble(
    data: &CardData,
    portrait: Option<Result<Portrait, ImageError>>,
    fingers: Vec<Finger<'_>>,
    signer: &Signer,
    options: &ProduceOptions,
) -> Result<Package, ProduceError> {
    let data = data.normalized()?;
    let birth_place = normalize(BIRTH_PLACE, &options.birth_registration_place)?;
    signer
        .check_card_expiry(data.expires)
        .map_err(ProduceError::Signer)?;
    let portrait = portrait.transpose().map_err(ProduceError::Portrait)?;
    let keys = options.printer.as_ref().map(chip::generate).transpose()?;
    let access_number = keys.as_ref().map(|keys| keys.access_number.clone());
    let mrz = mrz::lines(&data)?;
    let qr_text = qr::text(&data)?;
    let code = qr::encode(&qr_text)?;
    let print_files = [
        (mrz.join("\n") + "\n").into_bytes(),
        (qr_text + "\n").into_bytes(),
        qr::png(&code).map_err(|_| ProduceError::Encode("qr.png"))?,
        Layout::new(&data, &birth_place)
            .draw(&mrz, &code, access_number, signer.is_specimen())?
            .finish(portrait.as_ref())?,
    ];
    let mut hashed = Vec::from_iter(lds::PRINT_FILES.into_iter().zip(print_files));
    let mut groups = vec![(1, lds::dg1(&mrz))];
    if let Some(keys) = keys {
        groups.extend(keys.groups);
        hashed.extend(chip::FILES.into_iter().zip(keys.files));
    }
    let indexed = hashed.iter().map(|((_, index), file)| (*index, &file[..]));
    groups.push((13, lds::dg13(&data, &birth_place, indexed)));
    add_images(&mut groups, portrait, fingers, options.chip_bytes)?;
    groups.sort();

    let now = options.signed_at.unwrap_or_else(OffsetDateTime::now_utc);
    let sod = sod::sign(&groups, signer, now).map_err(ProduceError::Signer)?;
    let digest = sod::sha256(&sod);
    let (numbers, groups): (Vec<_>, Vec<_>) = groups.into_iter().unzip();
    let present = lds::GROUPS.iter().filter(|file| numbers.contains(&file.1));
    let mut files = vec![("EF.COM", lds::com(&numbers)), ("EF.SOD", sod)];
    files.extend(present.map(|file| file.0).zip(groups));
    files.extend(hashed.into_iter().map(|((name, _), file)| (name, file)));
    let on_chip = files.iter().filter(|file| file.0.starts_with("EF."));
    if on_chip.map(|file| file.1.len()).sum::<usize>() > options.chip_bytes {
        return Err(ProduceError::ChipFull(options.chip_bytes));
    }
    Ok(Package { files, digest })
}

/// Adds DG2 and DG3 in the room that the other groups leave.
fn add_images(
    groups: &mut Vec<(u8, Vec<u8>)>,
    portrait: Option<Portrait>,
    fingers: Vec<Finger<'_>>,
    chip_bytes: usize,
) -> Result<(), ProduceError> {
    let used: usize = groups.iter().map(|group| group.1.len()).sum();
    let room = chip_bytes.saturating_sub(used + RESERVED_BYTES);
    let share = FINGER_BYTES * (chip_bytes >> 10).clamp(64, 1_024) / 64;
    let dg3 = fingerprints(fingers, share.min(room / 10 * 3))?;
    if let Some(portrait) = portrait {
        let fitted = portrait.within(room.saturating_sub(dg3.len()).min(PORTRAIT_BYTES_MAX));
        groups.push((2, lds::dg2(&fitted.map_err(ProduceError::Portrait)?)));
    }
    groups.push((3, dg3));
    Ok(())
}

fn fingerprints(fingers: Vec<Finger<'_>>, bytes_each: usize) -> Result<Vec<u8>, ProduceError> {
    match &fingers[..] {
        [] | [(1..=10, ..)] => {}
        [(first @ 1..=10, ..), (second @ 1..=10, ..)] if first != second => {}
        _ => {
            return Err(ProduceError::Data(
                "expected at most two fingerprints, at different positions from 1 to 10",
            ));
        }
    }
    let mut templates = Vec::new();
    for (position, file, decoded) in fingers {
        let (size, file) = decoded
            .and_then(|it| finger::for_chip(it, file, bytes_each))
            .map_err(|error| ProduceError::Fingerprint(position, error))?;
        templates.push(lds::finger(position, size, &file));
    }
    let salt: [u8; 16] = generate(&SystemRandom::new())
        .map_err(|_| ProduceError::Encode("EF.DG3"))?
        .expose();
    Ok(lds::dg3(&templates, &salt))
}
