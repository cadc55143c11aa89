//! Takes the fingerprint data set through the capture check and the extractor.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use banyan_biometrics::Template;
use banyan_card::image;
use banyan_fingerprint::Grey;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::accuracy::Subject;
use crate::{cpu_seconds, read, read_csv};

#[derive(Deserialize)]
struct Row {
    file: String,
    subject: u32,
    card: char,
    finger_position: u8,
}

/// Returns the subjects whose numbers have this parity, and a report on their images.
pub(crate) fn load(data: &Path, parity: u32) -> Result<(Vec<Subject>, Value)> {
    let mut rows: Vec<Row> = read_csv(&data.join("fingerprints/index.csv"))?;
    rows.retain(|row| row.subject % 2 == parity);
    let mut subjects = BTreeMap::<u32, Subject>::new();
    let mut refused = BTreeMap::<String, u32>::new();
    let start = cpu_seconds();
    for row in &rows {
        let subject = subjects.entry(row.subject).or_default();
        match extract(&read(&data.join("fingerprints/images").join(&row.file))?) {
            Ok((template, image)) if row.card == 'a' => {
                subject.enrolled.insert(row.finger_position, template)?;
                subject.images.insert(row.finger_position, image);
            }
            Ok((template, image)) => {
                subject.probe.insert(row.finger_position, template)?;
                subject.probe_images.insert(row.finger_position, image);
            }
            Err(reason) => *refused.entry(reason.to_string()).or_default() += 1,
        }
    }
    ensure!(
        (2..=500).contains(&subjects.len()),
        "each half of index.csv must have 2 to 500 subjects"
    );
    let seconds = (cpu_seconds() - start) / rows.len() as f64;
    let report = json!({ "images": rows.len(), "refused": refused, "seconds_per_image": seconds });
    Ok((subjects.into_values().collect(), report))
}

/// Counts the files of a directory that pass as fingerprints.
pub(crate) fn count_accepted(directory: &Path) -> Result<Value> {
    let (mut images, mut accepted) = (0, 0);
    for entry in
        fs::read_dir(directory).with_context(|| format!("cannot list {}", directory.display()))?
    {
        images += 1;
        accepted += u32::from(image::fingerprint(&read(&entry?.path())?)?.is_ok());
    }
    Ok(json!({ "images": images, "accepted": accepted }))
}

fn extract(file: &[u8]) -> Result<(Template, Grey)> {
    let image = image::fingerprint(file)??;
    Ok((Template::extract(&image)?, image))
}
