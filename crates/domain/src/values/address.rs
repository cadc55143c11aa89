//! Compares addresses as people write them.

use crate::fold;
use crate::values::Agreement;

/// The first word of a hamlet's name. Diacritics count, because Tô and Bàn are family names.
pub const HAMLET_WORDS: &str = "thôn|xóm|ấp|khối|khóm|tdp|thon|xom|ap";
/// Words for a hamlet that also start other phrases, such as "Bản kê" and "Tổ công tác".
pub const GROUP_WORDS: &str = "tổ|khu|tiểu|bản|làng|buôn|đội|kp";
/// The words before the name or number of a street or a house.
pub const STREET_WORDS: &str = "số|sn|nhà|đường|phố|lộ|ngõ|ngách|hẻm|kiệt|lô|căn|phòng|so|duong";
const HOUSE_WORDS: &str = "số|sn|nhà|lô|căn|phòng|so";

/// The folded labels of a house and a street.
const HOUSE: &str = "so";
const STREET: &str = "duong";
/// Folded labels that count before any word.
const LABELS: &str = "duong|xom|thon|ap|khoi|khom";
/// Folded labels that count only before a number, because they are also names, as in Ngô Quyền.
const NUMBER_LABELS: &str = "so|ngo|ngach|hem|kiet|lo|can|phong|tang|to|khu|ban|doi";
const HAMLET_LABELS: &str = "xom|thon|ap|khoi|khom|to|khu|ban|doi";
/// Other spellings of labels, in the order in which they are replaced.
const SYNONYMS: [(&str, &str); 8] = [
    (" to dan pho ", " to "),
    (" tdp ", " to "),
    (" khu pho ", " khu "),
    (" kp ", " khu "),
    (" sn ", " so "),
    (" nha ", " so "),
    (" pho ", " duong "),
    (" d ", " duong "),
];

fn is_in(list: &str, word: &str) -> bool {
    list.split('|').any(|it| it == word)
}

fn is_number(word: &str) -> bool {
    word.starts_with(|it: char| it.is_ascii_digit())
}

/// The smallest thing that an address names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Precision {
    Hamlet,
    /// A name that may be a hamlet's or a street's.
    Name,
    Street,
    House,
}

fn precision(text: &str) -> Precision {
    let is_hamlet = |word: &str| is_in(HAMLET_WORDS, word) || is_in(GROUP_WORDS, word);
    let text = text.to_lowercase();
    // A list writes "3" under "Thôn/Xóm", and that ends the address.
    let (rest, last) = text.rsplit_once(',').unwrap_or(("", text.as_str()));
    let is_bare = last.trim().chars().all(|it| it.is_ascii_digit());
    let text = if is_bare { rest } else { text.as_str() };
    let of_part = |part: &str| {
        let mut words = part
            .split(|it: char| !it.is_alphanumeric())
            .filter(|it| !it.is_empty());
        let first = words.next()?;
        Some(if is_number(first) || is_in(HOUSE_WORDS, first) {
            Precision::House
        } else if is_in(STREET_WORDS, first) {
            Precision::Street
        } else {
            // "Tổ dân phố số 3" names no street.
            let mut rest = words.skip_while(|it| is_in("dân|phố|khu|số|so", it));
            match rest.find(|it| is_in(STREET_WORDS, it)) {
                Some(word) if is_in(HOUSE_WORDS, word) => Precision::House,
                Some(_) => Precision::Street,
                None if is_hamlet(first) => Precision::Hamlet,
                None => Precision::Name,
            }
        })
    };
    let parts = text.split(',').filter_map(of_part);
    parts.max().unwrap_or(Precision::Hamlet)
}

/// A house, lane, street or hamlet that an address names, in folded words.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Part {
    /// Empty for a bare name or number, which may be of any kind.
    label: String,
    /// Never empty.
    name: Vec<String>,
}

impl Part {
    fn is_hamlet(&self) -> bool {
        is_in(HAMLET_LABELS, &self.label)
    }

    fn is_numbered(&self) -> bool {
        is_number(&self.name[0])
    }

    /// Whether `other` is this part, perhaps with words left out or abbreviated.
    fn covers(&self, other: &Self) -> bool {
        let fits = |(word, short): (&&String, &String)| {
            let is_consonant = |it: char| it.is_ascii_alphabetic() && !"aeiouy".contains(it);
            *word == short || short.chars().all(is_consonant) && word.starts_with(short.as_str())
        };
        // The name after a house number is only taken for a street's.
        let is_any = other.label.is_empty() || other.label == STREET && !other.is_numbered();
        let words = Vec::from_iter(std::iter::once(&self.label).chain(&self.name));
        let mut runs = words.windows(other.name.len());
        let initials = String::from_iter(self.name.iter().filter_map(|it| it.chars().next()));
        (is_any || self.label == other.label)
            && (runs.any(|run| run.iter().zip(&other.name).all(fits))
                || self.name.len() > 1 && other.name == [initials])
    }
}

/// Returns the folded words of a text between spaces, with one spelling for each label.
fn folded_words(text: &str) -> String {
    let mut words = String::from(" ");
    for word in text.split(|it: char| it.is_whitespace() || it.is_ascii_punctuation() && it != '/')
    {
        let word = Vec::from_iter(word.split('/').map(fold)).join("/");
        let (letters, number) =
            word.split_at(word.find(|it: char| it.is_ascii_digit()).unwrap_or(0));
        for word in [letters, number.trim_start_matches('0')] {
            if !word.is_empty() {
                words.extend([word, " "]);
            }
        }
    }
    (SYNONYMS.into_iter()).fold(words, |words, (from, to)| words.replace(from, to))
}

/// Splits an address at its commas, before its labels and after its numbers. Sorts the parts.
fn parts(text: &str) -> Vec<Part> {
    let mut parts: Vec<Part> = Vec::new();
    let mut clauses = text.split(',').map(folded_words).peekable();
    while let Some(clause) = clauses.next() {
        let words = Vec::from_iter(clause.split_whitespace());
        let is_bare = words.len() == 1 && clauses.peek().is_none();
        let (first, mut label, mut is_open) = (parts.len(), None, false);
        for (at, &word) in words.iter().enumerate() {
            let next = words[at + 1..].iter().find(|it| **it != HOUSE);
            let is_label = next.is_some_and(|next| {
                is_in(LABELS, word) || is_in(NUMBER_LABELS, word) && is_number(next)
            });
            // "Khối số 2" has one label, and "Xóm Ấp Bắc" a name that starts like one.
            if is_label && (label.is_none() || word == HOUSE) {
                (label, is_open) = (label.or(Some(word)), false);
                continue;
            }
            if !is_open {
                let follows_house = parts[first..].last().is_some_and(|it| !it.is_hamlet());
                let label = match label.take() {
                    Some(label) => label,
                    None if is_number(word) && !is_bare => HOUSE,
                    None if follows_house => STREET,
                    None => "",
                };
                parts.push(Part {
                    label: label.to_owned(),
                    name: Vec::new(),
                });
            }
            if let Some(part) = parts.last_mut() {
                part.name.push(word.to_owned());
            }
            is_open = !is_number(word);
        }
    }
    parts.sort_unstable();
    parts
}

/// A search for street addresses that have some words, in any order and spelling.
pub struct AddressSearch {
    /// Without the labels of a house and a street.
    words: Vec<String>,
    parts: Vec<Part>,
}

impl AddressSearch {
    /// Prepares a search. A text without words matches nothing.
    #[must_use]
    pub fn new(text: &str) -> Self {
        let folded = folded_words(text);
        let mut all = folded.split_whitespace();
        // A last word labels nothing, as in "Xóm Dương".
        let last = all.next_back();
        let words = all.filter(|it| ![HOUSE, STREET].contains(it)).chain(last);
        Self {
            words: words.map(str::to_owned).collect(),
            parts: parts(text),
        }
    }

    /// Whether an address has every word. The number of a house does not match that of a hamlet.
    #[must_use]
    pub fn matches(&self, address: &str) -> bool {
        let folded = folded_words(address);
        let has = |word: &String| folded.split_whitespace().any(|it| it == word);
        if self.words.is_empty() || !self.words.iter().all(has) {
            return false;
        }
        let known = parts(address);
        self.parts.iter().all(|wanted| {
            let is_bare = wanted.label.is_empty() && wanted.is_numbered();
            let is_unspecific = ["", HOUSE, STREET].contains(&wanted.label.as_str());
            let fits =
                |it: &Part| is_bare || it.label == wanted.label || is_unspecific && !it.is_hamlet();
            let mut numbers = wanted.name.iter().filter(|it| is_number(it));
            numbers.all(|number| known.iter().any(|it| fits(it) && it.name.contains(number)))
        })
    }
}

/// The parts of `new` that say something which `old` does not.
fn additions<'a>(old: &[Part], new: &'a [Part]) -> Vec<&'a Part> {
    let is_new = |part: &&Part| !old.iter().any(|it| it.covers(part));
    new.iter().filter(is_new).collect()
}

/// False if the two name different houses, lanes, streets or hamlets. A hamlet or a street may
/// have both a name and a number.
fn are_compatible(one: &[Part], other: &[Part]) -> bool {
    let apart = |these: &[Part], those: &[Part]| {
        let mut added = additions(those, these);
        added.retain(|part| !those.iter().any(|it| part.covers(it)));
        Vec::from_iter(added.iter().map(|it| (it.label.clone(), it.is_numbered())))
    };
    let kinds = apart(one, other);
    !apart(other, one).iter().any(|it| kinds.contains(it))
}

/// Whether `new` only repeats parts of `old`, in any order and spelling.
pub(crate) fn implies_address(old: &str, new: &str) -> bool {
    additions(&parts(old), &parts(new)).is_empty()
}

/// Whether `new` is less precise than `old`, only repeats some of its parts, or gives a hamlet for
/// its street.
pub(crate) fn is_vaguer_address(old: &str, new: &str) -> bool {
    let (stored, row) = (parts(old), parts(new));
    let (added, lost) = (additions(&stored, &row), additions(&row, &stored));
    precision(new) < precision(old)
        || added.is_empty()
        || are_compatible(&stored, &row)
            && added.iter().all(|it| it.is_hamlet())
            && lost.iter().any(|it| it.label == STREET)
}

/// The same parts match, in any order. Other compatible addresses are undecided.
pub(crate) fn compare_addresses(one: &str, other: &str) -> Agreement {
    let (ours, theirs) = (parts(one), parts(other));
    if ours == theirs && !ours.is_empty() {
        return Agreement::Matches;
    }
    compare_words(one, other).max(Agreement::at_best_undecided(are_compatible(&ours, &theirs)))
}

/// Whether two texts can be the same address. One may leave out the start or end of the other.
/// The replicated rules use this, so its results must not change.
#[must_use]
pub fn addresses_agree(one: &str, other: &str) -> bool {
    compare_words(one, other) != Agreement::Contradicted
}

/// Two spellings of the same words match. A text that is only a part of the other is undecided.
fn compare_words(one: &str, other: &str) -> Agreement {
    if one == other || fold(one) == fold(other) && one.contains('/') == other.contains('/') {
        return Agreement::Matches;
    }
    let (one, other) = (words(one), words(other));
    if one == other && !one.is_empty() {
        return Agreement::Matches;
    }
    Agreement::at_best_undecided(one.contains(&other) || other.contains(&one))
}

/// Returns each significant word between spaces, folded and without leading zeros.
pub(crate) fn words(text: &str) -> String {
    let mut words = String::new();
    for word in text.split(|it: char| it.is_whitespace() || it.is_ascii_punctuation() && it != '/')
    {
        // Diacritics tell these words from names such as Dương.
        if ["số", "so", "nhà", "sn", "đường", "phố", "dân"].contains(&word.to_lowercase().as_str())
        {
            continue;
        }
        let word = Vec::from_iter(word.split('/').map(fold)).join("/");
        let (letters, number) =
            word.split_at(word.find(|it: char| it.is_ascii_digit()).unwrap_or(0));
        for word in [letters, number.trim_start_matches('0')] {
            match word {
                "" => {}
                "tdp" => words.push_str(" to "),
                "kp" => words.push_str(" khu "),
                word => words.extend([" ", word, " "]),
            }
        }
    }
    words
}

/// Whether two addresses in one commune can be the same.
pub(crate) fn streets_agree(one: &crate::Place, other: &crate::Place) -> bool {
    let streets = one.detail.as_ref().zip(other.detail.as_ref());
    streets.is_none_or(|(one, other)| addresses_agree(one.as_str(), other.as_str()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hamlet_is_vaguer_than_a_street_and_a_street_than_a_house() {
        for (old, new, is_vaguer) in [
            ("Số 15 đường Phan Đình Phùng", "Khối 3", true),
            ("Số 15 đường Phan Đình Phùng", "3", true),
            ("đường Lê Lợi", "Tổ dân phố số 3", true),
            ("15 Lê Lợi, Khối 2", "đường Trần Phú", true),
            ("Số 5, ngõ 3, Khối 2", "Số 5, Khối 2", true),
            (
                "Số 42 đường Phong Định Cảng, Xóm 8",
                "So 42 duong Phong Dinh Cang",
                true,
            ),
            ("Số 42 đường Phong Định Cảng, Xóm 8", "SN 42 PĐC", true),
            ("Ngõ 5 Nguyễn Du, Xóm 9", "Ngo 5 Nguyen Du, 9", true),
            ("Ngõ 5 Nguyễn Du, Xóm 9", "Ngõ 5 Ng. Du", true),
            ("Số 5 Lê Lợi", "đường Trần Phú, 9", true),
            ("Số 5 Lê Lợi", "Số 5, Khối 2", true),
            ("Xóm 8", "X.8", true),
            ("Ngõ 5 Ng. Du", "Ngõ 5 Nguyễn Du", false),
            ("Số 5 ngõ 3 Lê Lợi", "Số 3 Lê Lợi", false),
            ("Số 15 Lê Lợi", "15 To Hieu", false),
            ("Xóm 9", "Số 8 đường Kim Đồng", false),
            ("Xóm 8", "9", false),
            ("Khối 2", "Khối 3", false),
            ("Khối 2", "Khối 2 số 15 Lê Lợi", false),
            ("Số 7, Xóm 3", "Số 3, Xóm 3", false),
        ] {
            assert_eq!(is_vaguer_address(old, new), is_vaguer, "{old}; {new}");
        }
    }

    #[test]
    fn a_search_matches_whole_words_in_any_order() {
        let home = "Số 15 đường Phan Đình Phùng, Khối 1";
        for (address, search, is_found) in [
            (home, "15 phan dinh phung", true),
            (home, "Phan Đình Phùng số 15", true),
            (home, "khoi 01, SN 15", true),
            (home, "phố Phùng Phan", true),
            (home, "1 Phan Đình Phùng", false),
            (home, "Phan Đình Phùng 1", false),
            (home, "Khối 15", false),
            (home, "15 Phan Bội Châu", false),
            (home, "-", false),
            ("15 Lê Lợi", "Số nhà 15 đường Lê Lợi", true),
            ("12/3 Lê Lợi", "12/3", true),
            ("12/3 Lê Lợi", "123 Lê Lợi", false),
            ("Số 5 đường 3 tháng 2", "3 thang 2", true),
            ("Tổ dân phố số 3", "TDP 3", true),
            ("Xóm Đông", "Xóm Dương", false),
        ] {
            let found = AddressSearch::new(search).matches(address);
            assert_eq!(found, is_found, "{address}; {search}");
        }
    }

    #[test]
    fn only_another_part_of_the_same_kind_contradicts() {
        use Agreement::{Contradicted, Matches, Undecided};
        let home = "Số 15 Lê Lợi, Khối 2";
        for (one, other, expected) in [
            (home, "Khối 2, số 15 Lê Lợi", Matches),
            (home, "15 Đ. Lê Lợi, Khối 2", Matches),
            (home, "khoi so 02 so nha 15 pho Le Loi", Matches),
            (home, "15 L. Lợi, K2", Undecided),
            (home, "Tổ dân phố số 3", Undecided),
            (home, "Số 2 Lê Lợi, Khối 15", Contradicted),
            (home, "Số 15 Trần Phú", Contradicted),
            (home, "Khối 3", Contradicted),
            ("Xóm 9", "Số 8 đường Kim Đồng", Undecided),
            ("Xóm Dương", "Xóm Đông", Contradicted),
            ("Số 5, đường 7", "Số 7, đường 5", Contradicted),
            ("12/3 Lê Lợi", "123 Lê Lợi", Contradicted),
        ] {
            assert_eq!(compare_addresses(one, other), expected, "{one}; {other}");
            assert_eq!(compare_addresses(other, one), expected, "{other}; {one}");
        }
    }

    #[test]
    fn spellings_agree_and_other_houses_do_not() {
        for (one, other, agree) in [
            ("Xóm 1", "xom 01", true),
            ("Xóm1", "Số 5, Xóm 1", true),
            ("Số 5 đường Lê Lợi", "5 Lê Lợi", true),
            ("Tổ dân phố 3", "TDP 3", true),
            ("", "Xóm 1", true),
            ("Xóm 1", "Xóm 11", false),
            ("Xóm 1", "Số 1 Xóm 7", false),
            ("12/3 Lê Lợi", "3 Lê Lợi", false),
            ("12/3 Lê Lợi", "123 Lê Lợi", false),
            ("Xóm Dương", "Xóm Đông", false),
        ] {
            assert_eq!(addresses_agree(one, other), agree, "{one}; {other}");
            assert_eq!(addresses_agree(other, one), agree, "{other}; {one}");
        }
    }
}
