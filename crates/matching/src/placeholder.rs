//! Words that clerks enter when they do not know a value.

use std::sync::LazyLock;

use crate::term::Term;

const PHRASES: &str = "không rõ|chưa rõ|không biết|không nhớ|không có|không khai|không xác định|\
    chưa xác định|không có thông tin|chưa có thông tin|chưa có|không tên|chưa đặt tên|vô danh|\
    khuyết danh|không|ko rõ|k rõ|kxđ|đã chết|đã mất|chết|mất|liệt sĩ|liệt sỹ|như trên|nt|\
    họ tên|tên|unknown|none|null|n/a|x|xx|xxx";

static TERMS: LazyLock<Vec<Term>> = LazyLock::new(|| PHRASES.split('|').map(Term::new).collect());

/// Whether a value is only zeros or placeholders. A form may repeat one in each part of a name.
pub(crate) fn is_placeholder(term: &Term) -> bool {
    if term.plain.bytes().all(|sign| matches!(sign, b'0' | b' ')) {
        return true;
    }
    // Diacritics tell the name Khổng Rô from "không rõ".
    let accented = !term.marks.trim().is_empty();
    consists_of_phrases(&term.plain, accented.then_some(&term.marks), PARTS_MAX)
}

/// The parts of a name, each of which may hold a phrase.
const PARTS_MAX: usize = 3;

fn consists_of_phrases(plain: &str, marks: Option<&str>, parts: usize) -> bool {
    let after = |phrase: &Term| {
        let marks = match marks {
            Some(marks) => Some(after_words(marks, &phrase.marks)?),
            None => None,
        };
        Some((after_words(plain, &phrase.plain)?, marks))
    };
    let mut rests = TERMS.iter().filter_map(after);
    parts > 0
        && rests.any(|(rest, marks)| rest.is_empty() || consists_of_phrases(rest, marks, parts - 1))
}

fn after_words<'a>(text: &'a str, words: &str) -> Option<&'a str> {
    let rest = text.strip_prefix(words)?;
    rest.strip_prefix(' ').or(rest.is_empty().then_some(rest))
}
