//! Completes the members of a household from the row of its head.

use std::collections::HashMap;
use std::io;

use banyan_domain::Pin;
use banyan_domain::person::GENERATED_HOUSEHOLD;
use banyan_domain::residence::number::canonical;
use banyan_domain::values::{FaultReason, addresses_agree};
use banyan_wire::v1::Relation;

use super::layout::Layout;
use super::tally::Tally;
use super::{Column, Form, RowFault, places, repair};
use crate::reasons;
use crate::values::{self, RELATIONS, SEXES, same_words, units_of};

/// Bounds the memory for a long file.
const HEADS_MAX: usize = 100_000;
const NO_HEAD: FaultReason = reasons::NO_HEAD;

/// What members take from their head.
#[derive(Clone)]
pub(super) struct Head {
    number: String,
    name: [String; 3],
    pin: String,
    place: [String; 5],
    has_spouse: bool,
}

impl Head {
    /// `None` if a fault touches the whole row, or a cell that members would take.
    pub(super) fn of(form: &Form, faults: &[RowFault]) -> Option<Self> {
        let is_taken = |name: &str| {
            [
                "row",
                "pin",
                "family_name",
                "middle_name",
                "given_name",
                "household_number",
            ]
            .contains(&name)
                || name.starts_with("permanent_")
        };
        (!faults.iter().any(|it| is_taken(&it.column))).then(|| Self {
            number: form.get(Column::HouseholdNumber).trim().to_owned(),
            name: block(form, Column::FamilyName),
            pin: form.get(Column::Pin).to_owned(),
            place: block(form, Column::PermanentProvince),
            has_spouse: false,
        })
    }

    /// Whether a form gives another address than the head's. One that says less or more agrees.
    fn lives_apart(&self, form: &Form) -> bool {
        let own = places::get(form, Column::PermanentProvince);
        let differs = |part: usize| !addresses_agree(&own[part], &self.place[part]);
        let lookup = repair::lookup(form, Column::PermanentProvince);
        differs(3)
            || differs(4)
            || (0..3).any(differs) && !lookup.agree(units_of(&own), units_of(&self.place))
    }

    /// Whether the head that a form names, if any, is this one.
    fn fits(&self, form: &Form) -> bool {
        let name = block::<3>(form, Column::HeadFamilyName).join(" ");
        let pin = values::compact(form.get(Column::HeadPin));
        (name.trim().is_empty() || same_words(&name, &self.name.join(" ")))
            && (pin.is_empty() || self.pin.is_empty() || pin == values::compact(&self.pin))
    }
}

fn block<const N: usize>(form: &Form, first: Column) -> [String; N] {
    std::array::from_fn(|part| form.get(first.offset(part)).to_owned())
}

pub(super) fn is_blank(form: &Form, first: Column, count: usize) -> bool {
    (0..count).all(|part| form.get(first.offset(part)).trim().is_empty())
}

fn fill(form: &mut Form, first: Column, values: &[String]) {
    for (part, value) in values.iter().enumerate() {
        form.set(first.offset(part), value);
    }
}

/// Whether a relation is that of the head; `None` if it is no relation.
pub(super) fn is_head(relation: &str) -> Option<bool> {
    let relation = Some(relation.trim()).filter(|it| !it.is_empty())?;
    Some(values::word(relation, &RELATIONS).ok()? == Relation::Head as i32)
}

/// Whether a row's PIN encodes another year or sex than its cells, so that it may yet be mended.
fn has_doubtful_pin(form: &Form) -> bool {
    let Ok(pin) = Pin::parse(&values::compact(form.get(Column::Pin))) else {
        return false;
    };
    let (issued, sex) = (pin.bucket(), form.get(Column::Sex).trim());
    let born = values::date(form.get(Column::BirthDate));
    born.is_ok_and(|date| date.year != u32::from(issued.birth_year()))
        || !sex.is_empty() && values::word(sex, &SEXES).is_ok_and(|it| it != issued.sex().code())
}

/// Whether a text is an integer with a comma between its thousands, such as `1,205`.
fn has_thousands(text: &str) -> bool {
    text.split_once(',').is_some_and(|(first, rest)| {
        first.len() <= 3
            && values::is_digits(first)
            && (rest.split(',')).all(|group| group.len() == 3 && values::is_digits(group))
    })
}

/// Reads `101.0` as `101` and `1,205` as `1205`. A spreadsheet may write numbers in these ways.
fn drop_number_format(form: &mut Form) {
    let written = form.get(Column::HouseholdNumber).trim();
    let whole = written.strip_suffix(".0").unwrap_or(written);
    if whole != written && values::is_digits(whole) || has_thousands(whole) {
        let number = whole.replace(',', "");
        form.set(Column::HouseholdNumber, number);
    }
}

/// Clears the household of a member who names no head, and returns whether the form was one.
pub(super) fn drop_headless(form: &mut Form, tally: &mut Tally) -> bool {
    let is_headless = is_head(form.get(Column::HouseholdRelation)) == Some(false)
        && is_blank(form, Column::HeadFamilyName, 6);
    if is_headless {
        tally.count(reasons::COUNT_HEADLESS);
        for column in [
            Column::HouseholdNumber,
            Column::HouseholdRelation,
            Column::HouseholdRelationText,
        ] {
            form.set(column, "");
        }
    }
    is_headless
}

/// The heads of a sheet so far.
pub(super) struct Households {
    /// A flag supplies or has supplied part of the address, so a member may lack only the rest.
    has_supplied_place: bool,
    /// Only the order of rows shows who belongs to a household.
    is_by_position: bool,
    /// The head of the rows directly above.
    current: Option<Head>,
    /// By canonical number; `None` if several heads have it, or the head's row has a fault.
    known: HashMap<String, Option<Head>>,
}

impl Households {
    pub(super) fn new(layout: &Layout) -> Self {
        let lacks = |column| layout.position(column).is_none();
        Self {
            has_supplied_place: layout.supplies_residence() || layout.is_corrections,
            is_by_position: lacks(Column::HeadFamilyName),
            current: None,
            known: HashMap::new(),
        }
    }

    /// After a row that may be a head, the next members cannot be assigned by their position.
    pub(super) fn interrupt(&mut self) {
        self.current = None;
    }

    /// Records a head or completes a member. `below` finds the head with a number in later rows,
    /// and stops at another household if it is told to.
    pub(super) fn complete(
        &mut self,
        form: &mut Form,
        faults: &[RowFault],
        below: impl FnOnce(&str, bool) -> io::Result<Option<Head>>,
        tally: &mut Tally,
    ) -> io::Result<Option<RowFault>> {
        drop_number_format(form);
        match is_head(form.get(Column::HouseholdRelation)) {
            None => self.interrupt(),
            Some(true) => self.add_head(form, faults, tally),
            Some(false) => {
                let fault = self.complete_member(form, below, tally)?;
                if fault.is_none()
                    && is_blank(form, Column::HeadPin, 1)
                    && is_blank(form, Column::HouseholdNumber, 1)
                {
                    tally.count(reasons::COUNT_NO_HOUSEHOLD);
                }
                return Ok(fault);
            }
        }
        Ok(None)
    }

    fn add_head(&mut self, form: &mut Form, faults: &[RowFault], tally: &mut Tally) {
        let withholds_pin = self.is_by_position && has_doubtful_pin(form);
        if self.is_by_position
            && (withholds_pin || is_blank(form, Column::Pin, 1))
            && is_blank(form, Column::HouseholdNumber, 1)
        {
            // Nothing else would lead the members to their head.
            let source = [
                Column::Office,
                Column::FormNumber,
                Column::GivenName,
                Column::BirthDate,
            ]
            .map(|it| form.get(it));
            let hash = blake3::hash(source.join("\n").as_bytes()).to_hex();
            form.set(
                Column::HouseholdNumber,
                format!("{GENERATED_HOUSEHOLD}{}", &hash[..10]),
            );
            tally.count(reasons::COUNT_NUMBERED);
        }
        self.current = Head::of(form, faults);
        if let Some(head) = self.current.as_mut().filter(|_| withholds_pin) {
            head.pin.clear();
        }
        // Lists repeat the head's name on every row, but a head's own form names none.
        if self.current.as_ref().is_some_and(|head| head.fits(form)) {
            (0..6).for_each(|part| form.set(Column::HeadFamilyName.offset(part), ""));
        }
        let number = canonical(form.get(Column::HouseholdNumber));
        if let Some(known) = self.known.get_mut(&number) {
            *known = None;
        } else if !number.is_empty() && self.known.len() < HEADS_MAX {
            self.known.insert(number, self.current.clone());
        }
    }

    fn complete_member(
        &mut self,
        form: &mut Form,
        below: impl FnOnce(&str, bool) -> io::Result<Option<Head>>,
        tally: &mut Tally,
    ) -> io::Result<Option<RowFault>> {
        let number = form.get(Column::HouseholdNumber).trim().to_owned();
        let meaning = canonical(&number);
        self.current
            .take_if(|head| !number.is_empty() && canonical(&head.number) != meaning);
        let lacks_head = is_blank(form, Column::HeadFamilyName, 3);
        // Only its position ties this row to the head, and its address says otherwise. The list
        // may be sorted, so the rows below cannot be assigned by position either.
        if lacks_head
            && number.is_empty()
            && is_blank(form, Column::HeadPin, 1)
            && self
                .current
                .take_if(|head| head.lives_apart(form))
                .is_some()
        {
            return Ok(Some(RowFault::of(
                Column::HeadFamilyName,
                reasons::HEAD_ELSEWHERE,
            )));
        }
        let relation = values::word(form.get(Column::HouseholdRelation), &RELATIONS);
        if relation == Ok(Relation::Spouse as i32) && is_blank(form, Column::DeathKind, 2) {
            // A second spouse belongs to the next household, whose head is below or unmarked.
            self.current.take_if(|head| {
                std::mem::replace(&mut head.has_spouse, true) && lacks_head && number.is_empty()
            });
        }

        let lacks_place = (self.has_supplied_place || is_blank(form, Column::PermanentProvince, 5))
            && is_blank(form, Column::DeathKind, 2);
        if !lacks_head && !lacks_place {
            return Ok(None);
        }
        if self.current.is_none() && !number.is_empty() {
            let above = self.known.get(&meaning);
            self.current = below(&number, above.is_some())?.or_else(|| above.cloned().flatten());
        }
        let Some(head) = self.current.as_ref().filter(|head| head.fits(form)) else {
            self.interrupt();
            if !lacks_head
                && !self.has_supplied_place
                && is_blank(form, Column::PermanentProvince, 5)
            {
                tally.count(reasons::COUNT_NO_ADDRESS);
            }
            return Ok(lacks_head.then(|| RowFault::of(Column::HeadFamilyName, NO_HEAD)));
        };
        let own: [String; 5] = block(form, Column::PermanentProvince);
        let agrees = own
            .iter()
            .zip(&head.place)
            .all(|(own, of_head)| own.trim().is_empty() || own == of_head);
        let takes_place = lacks_place && agrees && own != head.place;
        if takes_place {
            tally.count(reasons::COUNT_ADDRESS);
            fill(form, Column::PermanentProvince, &head.place);
        }
        if lacks_head {
            tally.count(reasons::COUNT_HEAD);
            fill(form, Column::HeadFamilyName, &head.name);
        }
        for (column, value) in [
            (Column::HeadPin, &head.pin),
            (Column::HouseholdNumber, &head.number),
        ] {
            if (lacks_head || takes_place) && is_blank(form, column, 1) {
                form.set(column, value);
            }
        }
        Ok(None)
    }
}
