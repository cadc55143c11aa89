//! Face error rates, overall and within each self-reported group.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::Result;
use banyan_biometrics::face::{Embedding, Models};
use banyan_card::image::portrait_rgb;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{read, read_csv};

#[derive(Deserialize)]
struct Sitter {
    subject: u32,
    gender: String,
    ethnicity: String,
    /// Omits the portraits that were refused.
    #[serde(skip)]
    faces: Vec<Embedding>,
}

pub(crate) fn run(data: &Path, manifest: &Path) -> Result<Value> {
    let models = Models::load(&data.join("face_models"), manifest)?;
    let mut sitters: Vec<Sitter> = read_csv(&data.join("faces/subjects.csv"))?;
    for sitter in &mut sitters {
        for pose in ["neutral", "smiling"] {
            let file = read(&data.join(format!("faces/images/{:03}_{pose}.jpg", sitter.subject)))?;
            sitter
                .faces
                .extend(models.embed(&portrait_rgb(&file)??).ok());
        }
    }
    let everyone: Vec<_> = sitters.iter().collect();
    let (tuning, reported): (Vec<_>, Vec<_>) =
        sitters.iter().partition(|sitter| sitter.subject % 2 == 1);
    // The largest limit, in hundredths, without a false match.
    let tuned = (non_mates(&tuning).into_iter().fold(f32::MAX, f32::min) * 100.0).floor() / 100.0;
    Ok(json!({
        "model": models.version(),
        "reported_at_tuned_limit": by_group(&reported, tuned),
        "reported_at_manifest_limit": by_group(&reported, models.threshold()),
        "everyone": ([models.threshold(), 0.5, 0.6].map(|limit| by_group(&everyone, limit))),
    }))
}

fn by_group(sitters: &[&Sitter], limit: f32) -> Value {
    let mut groups = BTreeMap::<&str, Vec<&Sitter>>::new();
    for &sitter in sitters {
        for group in ["all", &sitter.ethnicity, &sitter.gender] {
            groups.entry(group).or_default().push(sitter);
        }
    }
    let groups: Value = groups
        .into_iter()
        .map(|(name, group)| (name, errors(&group, limit)))
        .collect();
    json!({ "limit": limit, "groups": groups })
}

fn errors(group: &[&Sitter], limit: f32) -> Value {
    let missed = group
        .iter()
        .filter(|sitter| !matches!(&sitter.faces[..], [a, b] if a.distance(b) <= limit));
    let distances = non_mates(group);
    json!({
        "persons": group.len(),
        "portraits_refused": group.iter().map(|sitter| 2 - sitter.faces.len()).sum::<usize>(),
        "mates_missed": missed.count(),
        "non_mates": distances.len(),
        "false_matches": distances.iter().filter(|&&distance| distance <= limit).count(),
    })
}

fn non_mates(group: &[&Sitter]) -> Vec<f32> {
    let mut distances = Vec::new();
    for (i, sitter) in group.iter().enumerate() {
        for other in group[..i].iter().flat_map(|other| &other.faces) {
            distances.extend(sitter.faces.iter().map(|face| face.distance(other)));
        }
    }
    distances
}
