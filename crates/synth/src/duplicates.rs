//! A labelled population with duplicate forms and with distinct persons who look like duplicates.
//!
//! The forms carry no PIN, and a duplicate omits or alters the CMND, because the registry refuses
//! a number that is in use.

use banyan_import::forms::{Column, Form};

use crate::fill::{fill, place_at};
use crate::household::{Household, Marital, Member, Parent, Relation};
use crate::names::{self, Gender, Name};
use crate::numbers::{self, PinAllotter};
use crate::random::Dice;
use crate::{places, typos};

/// The ground truth for one form.
#[derive(Debug, Clone, Copy)]
pub struct Label {
    /// Forms with the same number describe the same person.
    pub person: u64,
    /// For a hard negative, its kind and the person it resembles.
    pub resembles: Option<(&'static str, u64)>,
}

/// Passes the forms of `persons` persons to `emit`. About 5% have a second form, and some a third.
///
/// # Errors
/// The first error that `emit` returns.
pub fn generate<E>(
    persons: u64,
    seed: u64,
    mut emit: impl FnMut(&Form, Label) -> Result<(), E>,
) -> Result<(), E> {
    let mut pins = PinAllotter::new(seed);
    let mut form = Form::new();
    let (mut first, mut number) = (0, 0);
    while first < persons {
        let mut dice = Dice::new(seed, b"duplicat", number);
        let mut household = Household::generate(seed, number, first, &mut pins);
        let lookalikes = add_lookalikes(&mut dice, &mut household);
        for (person, (member, lookalike)) in
            (first..persons).zip(lookalikes.into_iter().enumerate())
        {
            let resembles = lookalike.map(|(kind, other)| (kind, first + other as u64));
            let namesake_home =
                matches!(lookalike, Some(("namesakes", _))).then(|| places::address(&mut dice));
            for copy in 0..dice.weighted(&[(1, 950), (2, 45), (3, 5)]) {
                fill(
                    &mut form,
                    &household,
                    member,
                    person + copy * persons,
                    number,
                    seed,
                );
                if let Some(address) = &namesake_home {
                    set_home(&mut form, household.members[member].birth_ward, address);
                }
                if copy > 0 {
                    collect_again(
                        &mut dice,
                        &mut form,
                        &numbers::cmnd(seed, person + copy * persons),
                    );
                } else if dice.chance(100) {
                    typos::add(&mut dice, &mut form);
                }
                omit_fields(&mut dice, &mut form);
                emit(&form, Label { person, resembles })?;
            }
        }
        first += household.members.len() as u64;
        number += 1;
    }
    Ok(())
}

/// Returns the values that duplicate detection compares, in the order of its person model.
#[must_use]
pub fn matching_values(form: &Form) -> [String; 11] {
    let name = |family: Column| {
        [0, 1, 2]
            .map(|part| form.get(family.offset(part)))
            .join(" ")
    };
    [
        name(Column::FamilyName).as_str(),
        form.get(Column::BirthDate),
        form.get(Column::Sex),
        form.get(Column::Cmnd),
        &name(Column::FatherFamilyName),
        &name(Column::MotherFamilyName),
        &name(Column::SpouseFamilyName),
        form.get(Column::BirthRegistrationWard),
        form.get(Column::NativeWard),
        form.get(Column::PermanentWard),
        form.get(Column::PermanentDetail),
    ]
    .map(str::to_owned)
}

/// Adds hard negatives. Returns, for each member, the kind and the member that it resembles.
fn add_lookalikes(
    dice: &mut Dice,
    household: &mut Household,
) -> Vec<Option<(&'static str, usize)>> {
    let members = &mut household.members;
    let mut labels = vec![None; members.len()];
    for index in 0..members.len() {
        members[index].pin = None;
        let original = &members[index];
        if dice.chance(10) {
            members.push(twin(dice, original));
            labels.push(Some(("twins", index)));
        } else if dice.chance(10) {
            members.push(namesake(dice, original, household.ethnicity));
            labels.push(Some(("namesakes", index)));
        } else if let (Gender::Male, &Parent::Member(father)) = (original.gender, &original.father)
            && dice.chance(60)
            && !labels.contains(&Some(("father_and_son", father)))
        {
            members[index].name = members[father].name.clone();
            labels[index] = Some(("father_and_son", father));
        }
    }
    labels
}

fn unmarried_copy(original: &Member) -> Member {
    Member {
        marital: Marital::Never,
        relation: Relation::Child,
        spouse: None,
        cmnd: None,
        ..original.clone()
    }
}

/// A twin of the same sex whose name differs in one part. Half have the next CMND.
fn twin(dice: &mut Dice, original: &Member) -> Member {
    let mut twin = unmarried_copy(original);
    let same_given_name = dice.chance(150);
    // Drawing several names and keeping the closest one imitates rhyming names.
    let draws = dice.weighted(&[(1, 7), (20, 3)]);
    let common_ending = |name: &Name| {
        let letters = name
            .given
            .chars()
            .rev()
            .zip(original.name.given.chars().rev());
        letters.take_while(|(a, b)| a == b).count()
    };
    while twin.name == original.name {
        let drawn = (0..draws).map(|_| names::full(dice, twin.gender, twin.birth.year, ""));
        match drawn.max_by_key(common_ending) {
            Some(name) if same_given_name => twin.name.middle = name.middle,
            Some(name) => twin.name.given = name.given,
            None => {}
        }
    }
    let cmnd = original
        .cmnd
        .as_ref()
        .and_then(|cmnd| cmnd.parse::<u32>().ok());
    twin.cmnd = cmnd
        .filter(|_| dice.chance(500))
        .map(|cmnd| format!("{:09}", cmnd ^ 1));
    twin
}

/// A person with the same name and birth date but other parents, from the same ward or province.
fn namesake(dice: &mut Dice, original: &Member, ethnicity: u8) -> Member {
    let mut namesake = unmarried_copy(original);
    let (province, year) = (original.birth_ward.province, original.birth.year - 25);
    let family = names::family(dice, ethnicity, province);
    namesake.father = Parent::Outside(names::full(dice, Gender::Male, year, original.name.family));
    namesake.mother = Parent::Outside(names::full(dice, Gender::Female, year, family));
    if dice.chance(700) {
        namesake.birth_ward = places::ward(dice, province);
        namesake.native_ward = namesake.birth_ward;
    }
    namesake
}

/// Turns a form into a later one for the same person, who may have moved.
fn collect_again(dice: &mut Dice, form: &mut Form, new_cmnd: &str) {
    if dice.chance(350) {
        let province = places::magnet(dice);
        set_home(form, places::ward(dice, province), &places::address(dice));
    }
    let cmnd = form.get(Column::Cmnd).parse::<u32>();
    let cmnd = match (cmnd, dice.below(4)) {
        (Ok(_), 0) => new_cmnd.to_owned(),
        (Ok(cmnd), 1) => {
            let error = dice.between(1, 9) * 10_u32.pow(dice.between(1, 8));
            format!("{:09}", (cmnd + error) % 1_000_000_000)
        }
        _ => String::new(),
    };
    form.set(Column::Cmnd, cmnd);
    for _ in 0..dice.weighted(&[(0, 10), (1, 45), (2, 30), (3, 15)]) {
        typos::add(dice, form);
    }
}

fn set_home(form: &mut Form, ward: &places::Ward, address: &str) {
    place_at(form, Column::PermanentProvince, ward, address);
    place_at(form, Column::CurrentProvince, ward, address);
}

fn omit_fields(dice: &mut Dice, form: &mut Form) {
    for (first, columns) in [
        (Column::FatherFamilyName, 6),
        (Column::MotherFamilyName, 6),
        (Column::SpouseFamilyName, 6),
        (Column::BirthRegistrationDistrict, 2),
        (Column::NativeDistrict, 2),
    ] {
        if dice.chance(100) {
            (0..columns).for_each(|offset| form.set(first.offset(offset), ""));
        }
    }
}
