//! Copies of the index entries through which a form finds relatives from earlier forms.
//!
//! Relatives can be millions of rows apart, and a filter cannot help with a key that exists. Only
//! some PINs and terms are kept. What is kept is complete: a term has all its further persons.

use std::collections::{BTreeSet, HashMap, HashSet};

use banyan_domain::Numbering;
use banyan_domain::indexes::Term;

use super::segment::Change;
use crate::state::apply::{EntryKind, StateEntry};
use crate::state::records::open;
use crate::state::schema::{self, search};

/// 1.3 GB, enough for about 40 million persons.
const KEYS_MAX: usize = 58_000_000;
/// 0.7 GB.
const OTHERS_MAX: usize = 20_000_000;
/// A term with more further persons, such as that of an import, is no family's.
const OTHERS_PER_TERM_MAX: u8 = 64;

/// The key of a term, or that of a PIN followed by zeros.
type Id = [u8; 13];

fn id(key: &[u8]) -> Option<Id> {
    match *key {
        [schema::PIN, a, b, c, d, e] => Some([schema::PIN, a, b, c, d, e, 0, 0, 0, 0, 0, 0, 0]),
        [search::TERM, ..] => key.try_into().ok(),
        _ => None,
    }
}

/// The term in the key of a further person.
fn term_of(key: &[u8]) -> Option<&Id> {
    match key.split_first_chunk::<13>()? {
        (term @ [search::TERM, ..], [_, ..]) => Some(term),
        _ => None,
    }
}

#[derive(Default)]
pub(super) struct Links {
    /// The low half of the person's number, and the count of further persons.
    persons: HashMap<Id, ([u8; 4], u8)>,
    /// The keys of further persons.
    others: BTreeSet<[u8; 21]>,
    /// The keys to keep if they are written. None while the stored keys are read, of which it is
    /// not known which belong to families.
    expected: Option<HashSet<Id>>,
}

impl Links {
    /// Announces the entries whose changes follow. This affects only speed.
    pub(super) fn expect(&mut self, entries: &[StateEntry]) {
        let expected = self.expected.get_or_insert_default();
        expected.clear();
        for entry in entries {
            let EntryKind::Commands { envelopes, .. } = &entry.kind else {
                continue;
            };
            for form in envelopes.iter().filter_map(|it| it.command.registration()) {
                if let Numbering::Issued(pin) = &form.number {
                    expected.extend(id(&schema::pin_key(pin)));
                }
                let terms = Term::of_form(&form.data);
                expected.extend(terms.filter_map(|it| id(&search::first_term_key(&it))));
            }
        }
    }

    /// Takes every change of the indexes, in order. `is_alone` says that the key has no further
    /// persons yet.
    pub(super) fn note(&mut self, change: Change<'_>, is_alone: impl FnOnce() -> bool) {
        let plain = || open(change.key, change.value?).ok();
        if let Some(id) = id(change.key) {
            let is_wanted = match &self.expected {
                Some(expected) => self.persons.len() < KEYS_MAX && expected.contains(&id),
                None => self.persons.len() < KEYS_MAX / 2,
            };
            if is_wanted
                && let Some(&[0, 0, 0, 0, a, b, c, d]) = plain()
                && (id[0] == schema::PIN || is_alone())
            {
                self.persons.insert(id, ([a, b, c, d], 0));
            } else {
                self.persons.remove(&id);
            }
        } else if let Some(term) = term_of(change.key)
            && let Some((_, count)) = self.persons.get_mut(term)
        {
            if *count < OTHERS_PER_TERM_MAX
                && self.others.len() < OTHERS_MAX
                && let (Ok(key), Some([])) = (change.key.try_into(), plain())
            {
                *count += 1;
                self.others.insert(key);
            } else {
                self.persons.remove(term);
            }
        }
    }

    /// The plain value of a key, if it is kept.
    pub(super) fn get(&self, key: &[u8]) -> Option<[u8; 8]> {
        let &([a, b, c, d], _) = self.persons.get(&id(key)?)?;
        Some([0, 0, 0, 0, a, b, c, d])
    }

    /// The keys in a range of further persons, if their term is kept. Their values are empty.
    pub(super) fn range(&self, from: &[u8], until: &[u8]) -> Option<impl Iterator<Item = &[u8]>> {
        let term = term_of(from).filter(|term| until.starts_with(*term))?;
        let from: [u8; 21] = from.try_into().ok()?;
        self.persons.get(term)?;
        let keys = self.others.range(from..).map(|it| &it[..]);
        Some(keys.take_while(move |it| *it < until))
    }
}

#[cfg(test)]
mod tests {
    use banyan_domain::PersonId;

    use super::*;
    use crate::codec::{Kind, seal};
    use crate::state::schema::Family;

    const TERM: Term = Term([7; 12]);

    fn note(links: &mut Links, key: &[u8], plain: Option<&[u8]>, is_alone: bool) {
        let sealed = plain.map(|it| seal(Kind::StateValue, key, it));
        let (family, value) = (Family::Indexes, sealed.as_deref());
        links.note(Change { family, key, value }, || is_alone);
    }

    #[test]
    fn a_term_is_kept_whole_or_not_at_all() {
        let first = search::first_term_key(&TERM);
        let other = |person| search::term_key(&TERM, PersonId(person));
        let (from, until) = (other(0), other(u64::MAX));
        let kept = |it: &Links| (it.get(&first), it.range(&from, &until).map(Iterator::count));
        let [small, large] = [1, u64::MAX].map(u64::to_be_bytes);
        for (key, plain, is_alone) in [
            (&other(999), Some(&[][..]), false),
            (&other(2), None, false),
            (&first, None, true),
            (&first, Some(&large), true),
            (&first, Some(&small), false),
        ] {
            let mut links = Links::default();
            note(&mut links, &first, Some(&small), true);
            let count = u64::from(OTHERS_PER_TERM_MAX) - u64::from(plain.is_none());
            (0..count).for_each(|it| note(&mut links, &other(2 + it), Some(&[]), false));
            assert_eq!(kept(&links), (Some(small), Some(count as usize)));
            note(&mut links, key, plain, is_alone);
            assert_eq!(kept(&links), (None, None));
        }
    }
}
