//! Card commands that read, write or collect image files.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};

use banyan_card::image::{self, Kind};
use banyan_domain::Text;
use banyan_domain::cards::{ImagePosition, MissingReason};
use banyan_issuance::{images, requests};
use banyan_wire::v1::{self, CardStep};
use clap::Args;
use rand::{RngExt as _, rngs::StdRng};
use schemars::JsonSchema;
use serde::Serialize;

use super::find;
use super::steps::Entry;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{self, Faults};
use crate::shell::session::{Session, Usual};
use crate::shell::write;

#[derive(Debug, Args)]
pub(crate) struct Capture {
    /// Directory of files named portrait (JPEG, PNG or JPEG 2000, at most 24 MiB), right-thumb,
    /// right-index, right-middle, right-ring, right-little, right-four, the same for left, and
    /// thumbs (JPEG, PNG or WSQ, at most 2 MiB each). A child under six needs none
    #[arg(long, value_name = "DIRECTORY", required_unless_present = "missing")]
    images: Option<PathBuf>,
    /// A finger without a print, and why: absent, injured, unreadable or too-young. FINGER may also
    /// be left, right or all
    #[arg(long, value_name = "FINGER=REASON", value_delimiter = ',')]
    missing: Vec<String>,
    /// Where to crop a photo that is not 3:4, from 0 (keep the left or top) to 100 (keep the right
    /// or bottom) [default: 50]
    #[arg(long, value_name = "PERCENT", requires = "images")]
    #[arg(value_parser = clap::value_parser!(u8).range(..=100))]
    crop: Option<u8>,
    /// Write the cropped portrait to a new JPEG file, also with --dry-run
    #[arg(long, value_name = "FILE", requires = "images")]
    portrait_out: Option<PathBuf>,
    /// Identifying features, stored on the chip [default: those of the last capture, or of the
    /// replaced card]
    #[arg(long, value_name = "TEXT")]
    features: Option<String>,
    #[command(flatten)]
    entry: Entry,
}

#[derive(Debug, Args)]
pub(crate) struct Download {
    /// PIN of the applicant or holder, or - to read it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
    /// Directory for the files; existing files are not overwritten
    #[arg(long, value_name = "DIRECTORY")]
    out: PathBuf,
    /// Card file [default: the person's latest]
    #[arg(long, value_name = "NUMBER")]
    file: Option<u64>,
    /// An earlier capture of that file, from 1 [default: the latest]
    #[arg(long, value_name = "NUMBER")]
    round: Option<u32>,
    /// Purpose of the read, stored in the access record
    #[arg(long, value_name = "TEXT", default_value = "")]
    purpose: String,
}

#[derive(Debug, Args)]
pub(crate) struct Collect {
    /// Only count what would be deleted and restored
    #[arg(long)]
    dry_run: bool,
    /// Also read every copy and replace corrupt ones
    #[arg(long)]
    verify: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Sample {
    /// Directory for the files; existing files are not overwritten
    #[arg(value_name = "DIRECTORY")]
    out: PathBuf,
    /// The invented person whose fingers to draw [default: random]
    #[arg(long, value_name = "NUMBER")]
    subject: Option<u64>,
    /// Another number gives different images of the same fingers
    #[arg(long, value_name = "NUMBER", default_value_t = 1, requires = "subject")]
    impression: u32,
}

pub(super) async fn capture(global: &Global, arguments: &Capture) -> Result<Exit, Failure> {
    let entry = &arguments.entry;
    let pin = input::pin(&entry.pin)?;
    let mut faults = Faults::default();
    let directory = arguments.images.as_deref();
    let crop = arguments.crop.unwrap_or(image::CROP_CENTRE);
    let files = directory.map_or(Ok(Vec::new()), |it| {
        read_cropped_images(it, "--images", Some(crop), &mut faults)
    })?;
    let mut capture = images::capture(1, &files);
    for text in &arguments.missing {
        match read_missing(text) {
            Ok(missing) => capture.images.extend(missing),
            Err(rule) => faults.add("--missing", rule),
        }
    }
    faults.check()?;
    if let Some(path) = &arguments.portrait_out {
        let portrait = files
            .iter()
            .find(|it| it.position() == v1::ImagePosition::Portrait)
            .ok_or_else(|| Failure::usage("--portrait-out needs a portrait in --images"))?;
        // A repeated command finds its own file.
        if !(path.is_file() && fs::read(path).is_ok_and(|it| it[..] == portrait.content[..])) {
            File::create_new(path)
                .and_then(|mut file| file.write_all(&portrait.content))
                .map_err(|error| Failure::usage(format!("cannot write --portrait-out: {error}")))?;
        }
    }
    let session = Session::open(global, Usual::Nobody)?;
    let card = file_of(&session, &pin, 0, "card capture").await?;
    capture.features = match &arguments.features {
        Some(given) => given.clone(),
        None => known_features(&session, &card).await?,
    };
    let latest = card.capture.unwrap_or_default();
    // If the earlier attempt took effect, repeat its command exactly to get its outcome.
    let repeats = entry.write.is_retry()
        && Text::<200>::optional(&capture.features) == Text::optional(&latest.features)
        && capture
            .images
            .iter()
            .all(|image| latest.images.contains(image));
    let round = latest.round + u32::from(!repeats);
    let command = entry.command(v1::CardCommand {
        card: card.card,
        capture: Some(v1::CardCapture { round, ..capture }),
        ..requests::step(&pin, CardStep::Capture)
    })?;
    if !repeats && !entry.write.dry_run {
        images::upload(
            &session.client,
            session.node.as_deref(),
            card.card,
            round,
            &files,
        )
        .await?;
    }
    write::submit(global, &entry.write, command).await
}

/// The features of the file's last capture, or else those of the card that it replaces.
async fn known_features(session: &Session, card: &v1::Card) -> Result<String, Failure> {
    let mut capture = card.capture.clone();
    if capture.is_none() && card.replaces != 0 {
        capture = match file_of(session, "", card.replaces, "card capture").await {
            Ok(replaced) => replaced.capture,
            // The office may not be allowed to read the earlier file.
            Err(failure) if failure.exit == Exit::Denied => None,
            Err(failure) => return Err(failure),
        };
    }
    Ok(capture.unwrap_or_default().features)
}

/// Reads and validates the images in a directory. Errors name the position and not the path, which
/// may contain a person's name.
pub(crate) fn read_images(
    directory: &Path,
    flag: &str,
    faults: &mut Faults,
) -> Result<Vec<v1::CardImage>, Failure> {
    read_cropped_images(directory, flag, None, faults)
}

/// With `crop`, crops the portrait at that position and says how much is lost.
fn read_cropped_images(
    directory: &Path,
    flag: &str,
    crop: Option<u8>,
    faults: &mut Faults,
) -> Result<Vec<v1::CardImage>, Failure> {
    let unreadable = |error| Failure::usage(format!("cannot read {flag}: {error}"));
    let mut images = Vec::new();
    for (position, path) in image_files(directory).map_err(unreadable)? {
        let content = match crop {
            Some(crop) if position == ImagePosition::Portrait => read_portrait(&path, crop)?,
            _ => read_image(&path, position)?,
        };
        match content {
            Ok(content) => images.push(v1::CardImage {
                position: position.code(),
                content: content.into(),
            }),
            Err(error) => faults.add(&position.word(), error.to_string()),
        }
    }
    images.sort_by_key(|image| image.position);
    Ok(images)
}

fn image_files(directory: &Path) -> io::Result<Vec<(ImagePosition, PathBuf)>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        let name = path
            .file_name()
            .unwrap_or_default()
            .to_string_lossy()
            .to_lowercase();
        let Some((
            stem,
            "jpg" | "jpeg" | "png" | "wsq" | "bmp" | "tif" | "tiff" | "jp2" | "j2k" | "heic"
            | "webp",
        )) = name.rsplit_once('.')
        else {
            continue;
        };
        let Ok(position) = find(ImagePosition::ALL, ImagePosition::label, stem) else {
            continue;
        };
        files.push((position, path));
    }
    Ok(files)
}

/// Returns what to upload. The inner error is a fault of the file.
pub(crate) fn read_image(
    path: &Path,
    position: ImagePosition,
) -> Result<io::Result<Vec<u8>>, Failure> {
    let is_portrait = position == ImagePosition::Portrait;
    let verdict = match read_file(path, is_portrait) {
        Ok(file) if is_portrait => image::prepare_portrait(&file),
        Ok(file) => image::check(Kind::Fingerprint, &file).map(|it| it.map(|_| file)),
        Err(error) => return Ok(Err(error)),
    };
    let verdict = verdict.map_err(|error| Failure::because(Exit::Unavailable, &error))?;
    Ok(verdict.map_err(io::Error::other))
}

fn read_portrait(path: &Path, crop: u8) -> Result<io::Result<Vec<u8>>, Failure> {
    let verdict = match read_file(path, true) {
        Ok(file) => image::crop_portrait(&file, crop),
        Err(error) => return Ok(Err(error)),
    };
    let verdict = verdict.map_err(|error| Failure::because(Exit::Unavailable, &error))?;
    if let Ok((_, [width, height])) = verdict
        && width + height > 0
    {
        let (cut, side, start, end) = if width > height {
            (width, "width", "left", "right")
        } else {
            (height, "height", "top", "bottom")
        };
        crate::shell::output::note(&format!(
            "Cropping to 3:4 cuts off {cut}% of the photo's {side}. --crop is {crop}; 0 keeps the \
             {start} and 100 the {end}. To look, use --dry-run --portrait-out FILE."
        ));
    }
    Ok(verdict.map(|it| it.0).map_err(io::Error::other))
}

fn read_file(path: &Path, is_portrait: bool) -> io::Result<Vec<u8>> {
    let metadata = fs::metadata(path)?;
    let limit = if is_portrait {
        image::PHOTO_BYTES_MAX
    } else {
        image::BYTES_MAX
    } as u64;
    if !metadata.is_file() || metadata.len() > limit {
        return Err(io::Error::other(format!(
            "must be a regular file of at most {limit} bytes"
        )));
    }
    let mut content = Vec::new();
    File::open(path)?
        .take(limit + 1)
        .read_to_end(&mut content)?;
    Ok(content)
}

fn read_missing(text: &str) -> Result<Vec<v1::CapturedImage>, String> {
    let (finger, reason) = text
        .split_once('=')
        .ok_or("must be FINGER=REASON, for example left-ring=absent")?;
    let missing = find(MissingReason::ALL, MissingReason::label, reason)
        .map_err(|rule| format!("the reason {rule}"))?
        .code();
    let all = &ImagePosition::ALL[..10];
    let fingers =
        match &*super::word(finger) {
            "all" => all,
            "right" => &all[..5],
            "left" => &all[5..],
            _ => &[find(all, ImagePosition::label, finger)
                .map_err(|rule| format!("the finger {rule}"))?],
        };
    Ok(fingers
        .iter()
        .map(|finger| v1::CapturedImage {
            position: finger.code(),
            missing,
            ..Default::default()
        })
        .collect())
}

async fn file_of(
    session: &Session,
    pin: &str,
    card: u64,
    purpose: &str,
) -> Result<v1::Card, Failure> {
    let request = v1::GetCardsRequest {
        pin: pin.to_owned(),
        card,
        consistency: requests::linearizable(),
        purpose: purpose.to_owned(),
        ..Default::default()
    };
    let found = session
        .client
        .get_cards(session.node.as_deref(), request)
        .await?;
    let none = || {
        Failure::new(Exit::NotFound, "no card application was found for this PIN")
            .with_next("banyan card apply --help")
    };
    found.answer.cards.into_iter().next().ok_or_else(none)
}

pub(super) async fn download(global: &Global, arguments: &Download) -> Result<Exit, Failure> {
    let pin = input::pin(&arguments.pin)?;
    let session = Session::open(global, Usual::Nobody)?;
    let card = file_of(
        &session,
        &pin,
        arguments.file.unwrap_or_default(),
        &arguments.purpose,
    )
    .await?;
    let request = v1::GetCardImagesRequest {
        card: card.card,
        round: arguments.round.unwrap_or_default(),
        positions: Vec::new(),
        purpose: arguments.purpose.clone(),
    };
    let images = images::download(&session.client, session.node.as_deref(), request).await?;
    save(global, &arguments.out, &images)
}

pub(super) fn sample(global: &Global, arguments: &Sample) -> Result<Exit, Failure> {
    let subject = arguments
        .subject
        .unwrap_or_else(|| rand::make_rng::<StdRng>().random());
    let images = images::generated_impression(subject, arguments.impression);
    save(global, &arguments.out, &images)
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Saved<'a> {
    files: &'a [String],
}

fn save(global: &Global, directory: &Path, images: &[v1::CardImage]) -> Result<Exit, Failure> {
    let mut files = Vec::new();
    for image in images {
        let extension = match image.content[..] {
            [0xff, 0xd8, ..] => "jpg",
            [0x89, ..] => "png",
            _ => "wsq",
        };
        let stem = ImagePosition::from_code(image.position)
            .map_or_else(|| image.position.to_string(), ImagePosition::word);
        let name = format!("{stem}.{extension}");
        fs::create_dir_all(directory)
            .and_then(|()| File::create_new(directory.join(&name))?.write_all(&image.content))
            .map_err(|error| Failure::usage(format!("cannot write {name}: {error}")))?;
        files.push(name);
    }
    global.output().answer(&Saved { files: &files }, || {
        format!("Wrote {} images.", files.len())
    });
    Ok(Exit::Done)
}

#[derive(Default, Serialize, JsonSchema)]
pub(crate) struct Collected {
    dry_run: bool,
    orphans: u64,
    repaired: u64,
    damaged_cards: Vec<u64>,
    damaged_attachments: Vec<String>,
    unreachable_sites: BTreeSet<String>,
}

pub(super) async fn collect(global: &Global, arguments: &Collect) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Nobody)?;
    let Collect { dry_run, verify } = *arguments;
    let mut total = Collected {
        dry_run,
        ..Collected::default()
    };
    let mut page = 1;
    while page > 0 {
        let request = v1::CollectCardImagesRequest {
            page,
            dry_run,
            verify,
        };
        let response = session
            .client
            .collect_card_images(session.node.as_deref(), request)
            .await?
            .answer;
        total.orphans += response.orphans;
        total.repaired += response.repaired;
        total.damaged_cards.extend(response.damaged_cards);
        total
            .damaged_attachments
            .extend(response.damaged_attachments);
        total.unreachable_sites.extend(response.unreachable_sites);
        page = response.next_page;
    }
    global.output().answer(&total, || {
        let (deleted, restored) = if dry_run {
            ("Would delete", "restore")
        } else {
            ("Deleted", "restored")
        };
        let mut lines = vec![format!(
            "{deleted} {} orphaned images and {restored} {} missing copies.",
            total.orphans, total.repaired
        )];
        lines.extend(
            total
                .damaged_cards
                .iter()
                .map(|card| format!("Card file {card} has an image that no site holds.")),
        );
        let lost = total.damaged_attachments.iter();
        lines.extend(lost.map(|id| format!("No site holds scan {id}.")));
        lines.extend(total.unreachable_sites.iter().map(|site| {
            format!(
                "Site {site} is unreachable, lacks its directory or bucket, or refuses to delete."
            )
        }));
        lines.join("\n")
    });
    let complete = total.damaged_cards.is_empty()
        && total.damaged_attachments.is_empty()
        && total.unreachable_sites.is_empty();
    Ok(if complete { Exit::Done } else { Exit::Partial })
}
