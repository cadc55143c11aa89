//! Removes titles such as "Ông" and "Bà" from names.

use super::placeholder::{is_in, is_placeholder, names_nobody, simplified};
use super::tally::Tally;
use super::{Column, Form};
use crate::reasons;

const COMMON_FAMILY_NAMES: &str =
    "nguyễn|trần|lê|phạm|hoàng|huỳnh|phan|vũ|võ|đặng|bùi|đỗ|hồ|ngô|dương|lý";
/// These follow a family name directly.
const MIDDLE_NAMES: &str = "văn|thị";

/// Removes a title from the name that starts in the column `family`. "Ông" is also a family name,
/// so it stays unless another one follows.
pub(super) fn drop_title(form: &mut Form, family: Column, tally: &mut Tally) {
    let first_word = |column| {
        simplified(
            form.get(column)
                .split_whitespace()
                .next()
                .unwrap_or_default(),
        )
    };
    let is_own = family == Column::FamilyName;
    if !form
        .get(family)
        .trim_start()
        .starts_with(|it| "ÔôOoBbCcLl".contains(it))
    {
        return;
    }
    let first = first_word(family);
    if !is_in("ông|bà|cụ|liệt", first.trim_end_matches(':')) {
        return;
    }
    let whole = [0, 1, 2]
        .map(|part| form.get(family.offset(part)))
        .join(" ");
    let mut rest = Vec::from_iter(whole.split_whitespace().skip(1));
    let word = |at: usize| simplified(rest.get(at).unwrap_or(&""));
    let (next, own) = (word(0), first_word(Column::FamilyName));
    let statement = simplified(&rest.join(" "));
    let is_title = match &*first {
        "liệt" if !is_own && rest.len() > 2 && is_in("sĩ|sỹ", next.trim_end_matches(':')) => {
            rest.remove(0);
            true
        }
        "liệt" => return,
        _ if first.ends_with(':') => true,
        _ if rest.len() > 1 && (names_nobody(&statement) || is_placeholder(family, &statement)) => {
            !is_own
        }
        _ if is_in(MIDDLE_NAMES, &next) => return,
        _ if rest.len() < 2 => false,
        "ông" if next == first => true,
        "ông" if first == own || family == Column::MotherFamilyName => false,
        "ông" => {
            family == Column::FatherFamilyName && next == own
                || rest.len() > 2 && (is_in(COMMON_FAMILY_NAMES, &next) || word(1) == "văn")
        }
        _ => !is_own || rest.len() > 2,
    };
    if is_title && let [start, middle @ .., end] = &rest[..] {
        for (part, text) in [*start, &middle.join(" "), *end].into_iter().enumerate() {
            form.set(family.offset(part), text);
        }
        tally.count(reasons::COUNT_TITLES);
    } else {
        tally.count(reasons::COUNT_FAMILY_NAMES);
    }
}
