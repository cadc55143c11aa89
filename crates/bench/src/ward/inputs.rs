//! Writes the files that the samples import or upload.

use std::fs::{self, File};
use std::io::{BufWriter, Cursor, Write as _};
use std::path::Path;

use anyhow::Result;
use banyan_import::forms::{Column, Form, Format, Reader, Writer};
use jpeg_encoder::{ColorType, Encoder};

use super::values::Adult;
use crate::cli;

/// The wards that became ward 16681 in 2025.
const MERGED: [&str; 6] = ["16663", "16669", "16672", "16678", "16681", "18013"];
const RESIDENTS: u64 = 400;
/// Province, district, ward and country.
#[rustfmt::skip]
const PLACES: [[Column; 4]; 3] = {
    use Column::*;
    [
        [PermanentProvince, PermanentDistrict, PermanentWard, PermanentCountry],
        [CurrentProvince, CurrentDistrict, CurrentWard, CurrentCountry],
        [TemporaryProvince, TemporaryDistrict, TemporaryWard, TemporaryCountry],
    ]
};

/// A population whose households all live in the merged wards.
pub(super) async fn ward(folder: &Path, seed: u64) -> Result<Vec<Adult>> {
    cli::synth(folder, RESIDENTS, seed).await?;
    split(folder, "ward", |form| {
        let code: usize = form.get(Column::PermanentWard).parse().unwrap_or(0);
        for place in &PLACES[..2] {
            for (&column, value) in place
                .iter()
                .zip(["40", "", MERGED[code % MERGED.len()], "VN"])
            {
                form.set(column, value);
            }
        }
        true
    })
}

/// A population that lives everywhere else.
pub(super) async fn country(folder: &Path, persons: u64, seed: u64) -> Result<Vec<Adult>> {
    cli::synth(folder, persons, seed).await?;
    split(folder, "country", |form| {
        !MERGED.contains(&form.get(Column::PermanentWard))
    })
}

/// Moves the forms that `edit` keeps to `NAME.csv` and, for persons who will await a PIN, to
/// `NAME-waiting.csv`. A tenth get a stay that has ended. Returns the living adults with a PIN.
fn split(folder: &Path, name: &str, edit: impl Fn(&mut Form) -> bool) -> Result<Vec<Adult>> {
    let source = folder.join("forms.csv");
    let content = Cursor::new(fs::read(&source)?);
    fs::remove_file(source)?;
    let mut forms = Reader::open(content, Format::Csv, &Default::default(), &|| false)?;
    let create = |ending: &str| {
        let file = File::create(folder.join(format!("{name}{ending}.csv")))?;
        Writer::new(BufWriter::new(file), Format::Csv)
    };
    let (mut numbered, mut waiting) = (create("")?, create("-waiting")?);
    let (mut adults, [permanent, _, temporary]) = (Vec::new(), PLACES);
    for number in 0_u64.. {
        let Some(mut form) = forms.next_form()? else {
            break;
        };
        if !edit(&mut form) {
            continue;
        }
        let is_resident =
            !form.get(Column::PermanentWard).is_empty() && form.get(Column::DeathKind).is_empty();
        if is_resident && number % 10 == 1 {
            for (from, to) in permanent.into_iter().zip(temporary) {
                let value = form.get(from).to_owned();
                form.set(to, value);
            }
            form.set(Column::TemporaryFrom, "");
            form.set(Column::TemporaryUntil, "2025-03-01");
        }
        let (has_pin, born) = (
            !form.get(Column::Pin).is_empty(),
            form.get(Column::BirthDate),
        );
        if is_resident && has_pin && born.len() == "yyyy-mm-dd".len() && born < "2008" {
            let fields = [
                ("pin", Column::Pin),
                ("family", Column::FamilyName),
                ("middle", Column::MiddleName),
                ("given", Column::GivenName),
                ("born", Column::BirthDate),
            ];
            adults.push(fields.map(|(field, column)| (field, form.get(column).to_owned())));
        }
        if !has_pin && number.is_multiple_of(5) {
            waiting.write(&form)?;
        } else {
            numbered.write(&form)?;
        }
    }
    numbered.finish()?.flush()?;
    waiting.finish()?.flush()?;
    Ok(adults)
}

/// Two scans of a page with lines of grain. One has ten times the pixels of the other.
pub(super) fn scans(folder: &Path) -> Result<()> {
    for (name, width, height) in [("small", 400_u16, 560_u16), ("large", 1_265, 1_770)] {
        let columns = usize::from(width);
        let pixels = (0..columns * usize::from(height)).map(|at| match at / columns / 8 % 3 {
            0 => (at * 7_919 / 8) as u8,
            _ => u8::MAX,
        });
        let mut file = Vec::new();
        Encoder::new(&mut file, 80).encode(
            &Vec::from_iter(pixels),
            width,
            height,
            ColorType::Luma,
        )?;
        fs::write(folder.join(format!("scan-{name}.jpg")), file)?;
    }
    Ok(())
}
