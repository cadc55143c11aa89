//! Copies of the index entries through which a form finds relatives from earlier forms.
//!
//! Relatives can be millions of rows apart, and a filter cannot help with a key that exists. Only
//! some PINs and terms are kept. The further persons of a term are kept completely or not at all.

use banyan_domain::indexes::Term;
use banyan_domain::{Command, ImportId, Numbering};

use super::segment::Change;
use super::table::{Room, Table};
use crate::state::records::open;
use crate::state::schema::{self, search};

/// A term with more further persons, such as that of an import, is no family's.
const OTHERS_PER_TERM_MAX: u8 = 64;
const OTHERS_PER_CHUNK: usize = if cfg!(test) { 10 } else { 1 << 13 };

/// The key of a term, or that of a PIN followed by zeros.
pub(super) type Id = [u8; 13];
/// The low half of a person's number.
type Person = [u8; 4];
const UNKNOWN: Person = [0; 4];

pub(super) fn id(key: &[u8]) -> Option<Id> {
    match *key {
        [schema::PIN, a, b, c, d, e] => Some([schema::PIN, a, b, c, d, e, 0, 0, 0, 0, 0, 0, 0]),
        [search::TERM, ..] => key.try_into().ok(),
        _ => None,
    }
}

fn pin(id: &Id) -> Option<&[u8; 6]> {
    id.first_chunk().filter(|_| id[0] == schema::PIN)
}

fn person(number: &[u8]) -> Option<Person> {
    number.strip_prefix(&[0; 4])?.try_into().ok()
}

/// The term in the key of a further person.
pub(super) fn term_of(key: &[u8]) -> Option<&Id> {
    match key.split_first_chunk::<13>()? {
        (term @ [search::TERM, ..], [_, ..]) => Some(term),
        _ => None,
    }
}

/// The term within whose further persons a range lies.
pub(super) fn term_of_range<'a>(from: &'a [u8], until: &[u8]) -> Option<&'a Id> {
    term_of(from).filter(|term| until.starts_with(*term))
}

/// The keys that are worth keeping if a group writes them.
#[derive(Default)]
pub(super) struct Expected {
    ids: Table<13, ()>,
    import: Option<ImportId>,
}

impl Expected {
    pub(super) fn add(&mut self, command: &Command) {
        let Some(form) = command.registration() else {
            return;
        };
        if let Numbering::Issued(pin) = &form.number {
            self.insert(&schema::pin_key(pin));
        }
        for term in Term::of_form(&form.data) {
            self.insert(&search::first_term_key(&term));
        }
        if let Command::ImportPerson(_, import) = command
            && self.import.replace(*import) != Some(*import)
        {
            self.insert(&search::first_term_key(&Term::of_import(*import)));
        }
    }

    fn insert(&mut self, key: &[u8]) {
        if let Some(id) = id(key) {
            self.ids.entry(&id, &mut Room(usize::MAX));
        }
    }

    pub(super) fn contains(&self, id: &Id) -> bool {
        self.ids.get(id).is_some()
    }
}

/// The persons under a term. The fields are bytes to avoid padding.
#[derive(Default)]
struct Persons {
    first: Person,
    /// The place of the latest further person.
    latest: [u8; 4],
    /// The number of further persons; above the maximum if they are not kept.
    others: u8,
}

#[derive(Default)]
pub(super) struct Links {
    pins: Table<6, Person>,
    terms: Table<13, Persons>,
    /// Chunks of further persons, each person with the place of the term's previous one.
    others: Vec<Vec<(Person, [u8; 4])>>,
}

impl Links {
    /// Starts to keep a key, if it fits. A term must have no further persons yet.
    pub(super) fn keep(&mut self, id: &Id, room: &mut Room) {
        if let Some(pin) = pin(id) {
            self.pins.entry(pin, room);
        } else {
            self.terms.entry(id, room);
        }
    }

    /// Must see every change of a kept key and of its further persons, in order.
    pub(super) fn note(&mut self, change: Change<'_>, room: &mut Room) {
        let plain = || open(change.key, change.value?).ok();
        if let Some(id) = id(change.key) {
            let kept = match pin(&id) {
                Some(pin) => self.pins.get_mut(pin),
                None => self.terms.get_mut(&id).map(|it| &mut it.first),
            };
            if let Some(kept) = kept {
                *kept = plain().and_then(person).unwrap_or(UNKNOWN);
            }
        } else if let Some(term) = term_of(change.key)
            && let Some(kept) = self.terms.get_mut(term)
        {
            if kept.others < OTHERS_PER_TERM_MAX
                && let (Some(person), Some([])) = (person(&change.key[term.len()..]), plain())
                && let Some(place) = append(&mut self.others, (person, kept.latest), room)
            {
                kept.latest = place.to_ne_bytes();
                kept.others += 1;
            } else {
                kept.others = u8::MAX;
            }
        }
    }

    pub(super) fn prefetch(&self, id: &Id) {
        match pin(id) {
            Some(pin) => self.pins.prefetch(pin),
            None => self.terms.prefetch(id),
        }
    }

    /// The plain value of a key, if it is kept.
    pub(super) fn get(&self, key: &[u8]) -> Option<[u8; 8]> {
        let id = id(key)?;
        let person = match pin(&id) {
            Some(pin) => *self.pins.get(pin)?,
            None => self.terms.get(&id)?.first,
        };
        (person != UNKNOWN).then(|| u64::from(u32::from_be_bytes(person)).to_be_bytes())
    }

    /// The keys in a range of further persons, if they are kept. Their values are empty.
    pub(super) fn range(&self, from: &[u8], until: &[u8]) -> Option<Vec<[u8; 21]>> {
        let term = term_of_range(from, until)?;
        let kept = self.terms.get(term);
        let kept = kept.filter(|it| it.others <= OTHERS_PER_TERM_MAX)?;
        let (mut keys, mut next) = (vec![[0; 21]; kept.others.into()], kept.latest);
        for key in &mut keys {
            let at = u32::from_ne_bytes(next) as usize;
            let (person, previous) = self.others[at / OTHERS_PER_CHUNK][at % OTHERS_PER_CHUNK];
            key[..13].copy_from_slice(term);
            key[17..].copy_from_slice(&person);
            next = previous;
        }
        keys.retain(|key| (from..until).contains(&&key[..]));
        keys.sort_unstable();
        keys.dedup();
        Some(keys)
    }
}

/// Returns the item's place, if it fits.
fn append<T>(chunks: &mut Vec<Vec<T>>, item: T, room: &mut Room) -> Option<u32> {
    if chunks.last().is_none_or(|it| it.len() == OTHERS_PER_CHUNK) {
        room.take(OTHERS_PER_CHUNK * size_of::<T>())?;
        chunks.push(Vec::with_capacity(OTHERS_PER_CHUNK));
    }
    let (last, full) = chunks.split_last_mut()?;
    let place = u32::try_from(full.len() * OTHERS_PER_CHUNK + last.len()).ok()?;
    last.push(item);
    Some(place)
}

#[cfg(test)]
mod tests {
    use banyan_domain::PersonId;

    use super::*;
    use crate::codec::{Kind, seal};
    use crate::state::schema::Family;

    const TERM: Term = Term([7; 12]);

    fn note(links: &mut Links, key: &[u8], plain: Option<&[u8]>, room: usize) {
        let sealed = plain.map(|it| seal(Kind::StateValue, key, it));
        let (family, value) = (Family::Indexes, sealed.as_deref());
        links.note(Change { family, key, value }, &mut Room(room));
    }

    #[test]
    fn what_cannot_be_kept_exactly_is_forgotten() {
        let first = search::first_term_key(&TERM);
        let other = |person| search::term_key(&TERM, PersonId(person));
        let (from, until) = (other(3), other(9));
        let kept = |it: &Links| {
            (
                it.get(&first),
                it.range(&from, &until).map(|it| it.concat()),
            )
        };
        let [small, large] = [1, u64::MAX].map(u64::to_be_bytes);
        let within = Vec::from_iter((3..9).flat_map(other));
        for (count, key, plain, room) in [
            (OTHERS_PER_TERM_MAX, &other(999), Some(&[][..]), 999),
            (20, &other(999), Some(&[]), 0),
            (20, &other(1 << 32), Some(&[]), 999),
            (20, &other(4), None, 999),
            (20, &first, None, 999),
            (20, &first, Some(&large), 999),
        ] {
            let mut links = Links::default();
            links.keep(&id(&first).unwrap(), &mut Room(999));
            note(&mut links, &first, Some(&small), 0);
            for it in 0..u64::from(count) {
                note(&mut links, &other(it * 7 % 11), Some(&[]), 999);
            }
            assert_eq!(kept(&links), (Some(small), Some(within.clone())));
            note(&mut links, key, plain, room);
            let is_first = *key == first;
            let left = (
                (!is_first).then_some(small),
                is_first.then(|| within.clone()),
            );
            assert_eq!(kept(&links), left);
        }
    }
}
