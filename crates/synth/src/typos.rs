//! Typing errors that leave a form valid, so that the registry accepts it.

use banyan_import::forms::{Column, Form};
use unicode_normalization::UnicodeNormalization as _;

use crate::fill::place_at;
use crate::household::REFERENCE_DATE;
use crate::places;
use crate::random::Dice;

/// The five tone marks and their keys in the Telex input method.
const TONES: [(char, char); 5] = [
    ('\u{301}', 's'),
    ('\u{300}', 'f'),
    ('\u{309}', 'r'),
    ('\u{303}', 'x'),
    ('\u{323}', 'j'),
];
const KEYBOARD: &str = "qwertyuioplkjhgfdsazxcvbnmn";
/// The first column of each name, weighted by how often it gets an error.
const NAMES: [(Column, u32); 4] = [
    (Column::FamilyName, 6),
    (Column::FatherFamilyName, 2),
    (Column::MotherFamilyName, 2),
    (Column::SpouseFamilyName, 1),
];

/// Makes one random error. An error that does not apply to the form leaves it unchanged.
pub(crate) fn add(dice: &mut Dice, form: &mut Form) {
    let name = dice.weighted(&NAMES);
    match dice.below(100) {
        0..12 => drop_diacritics(form),
        12..50 => {
            let column = name.offset(dice.below(3) as usize);
            form.set(column, misspell(dice, form.get(column)));
        }
        50..58 => form.set(name.offset(1), ""),
        58..63 => {
            let initial: String = form.get(name.offset(1)).chars().take(1).collect();
            form.set(name.offset(1), initial);
        }
        63..67 => {
            let [family, given] = [0, 2].map(|part| form.get(name.offset(part)).to_owned());
            form.set(name, given);
            form.set(name.offset(2), family);
        }
        67..92 => form.set(
            Column::BirthDate,
            misdate(dice, form.get(Column::BirthDate)),
        ),
        92..94 => {
            let male = form.get(Column::Sex) == "male";
            form.set(Column::Sex, if male { "female" } else { "male" });
        }
        _ => {
            let place = *dice.pick(&[Column::BirthRegistrationProvince, Column::NativeProvince]);
            if let Ok(province) = form.get(place).parse() {
                place_at(form, place, places::ward(dice, province), "");
            }
        }
    }
}

fn drop_diacritics(form: &mut Form) {
    for (name, _) in NAMES {
        for column in (0..3).map(|part| name.offset(part)) {
            let text = form.get(column).replace('đ', "d").replace('Đ', "D");
            form.set(
                column,
                text.nfd().filter(char::is_ascii).collect::<String>(),
            );
        }
    }
}

/// Drops, doubles or swaps a letter, hits a nearby key, changes a tone or leaves a Telex key.
fn misspell(dice: &mut Dice, word: &str) -> String {
    let mut letters: Vec<char> = word.chars().collect();
    if letters.len() < 2 {
        return word.to_owned();
    }
    let at = dice.between(1, letters.len() as u32 - 1) as usize;
    let decomposed: String = word.nfd().collect();
    let tone = TONES
        .iter()
        .position(|(mark, _)| decomposed.contains(*mark));
    match (dice.below(6), tone) {
        (0, Some(tone)) => {
            let (other, _) = TONES[(tone + dice.between(1, 4) as usize) % TONES.len()];
            letters = decomposed
                .replace(TONES[tone].0, &other.to_string())
                .nfc()
                .collect();
        }
        (1, Some(tone)) => {
            let (mark, key) = TONES[tone];
            letters = decomposed.replace(mark, "").nfc().chain([key]).collect();
        }
        (2, _) => letters.insert(at, letters[at]),
        (3, _) => letters.swap(at - 1, at),
        (4, _) => {
            letters.remove(at);
        }
        _ => {
            let key = letters[at].to_lowercase().nfd().next();
            let mut keys = KEYBOARD.chars().skip_while(|other| Some(*other) != key);
            letters[at] = keys.nth(1).unwrap_or('n');
        }
    }
    letters.into_iter().collect()
}

/// Swaps day and month, keeps only the year, enters 1 January, or changes the year, day or both
/// day and month (as a lunar date does).
fn misdate(dice: &mut Dice, date: &str) -> String {
    let parts: Vec<u32> = date
        .split('-')
        .filter_map(|part| part.parse().ok())
        .collect();
    let [year, month, day] = parts[..] else {
        return date.to_owned();
    };
    let (year, month, day) = match dice.below(10) {
        // In the year of collection, a swap could put the birth after the form's date.
        0..=3 if day <= 12 && year < u32::from(REFERENCE_DATE.0) => (year, day, month),
        4 => return year.to_string(),
        5 => (year, 1, 1),
        6 | 7 => (year - dice.between(1, 3), month, day.min(28)),
        8 if month > 1 => (year, month - 1, dice.between(1, 28)),
        _ => (year, month, dice.between(1, 28)),
    };
    format!("{year}-{month:02}-{day:02}")
}
