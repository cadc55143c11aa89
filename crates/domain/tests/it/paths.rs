//! The field that a rejection names is the path of the command, the same that a fault of the request would name.

use banyan_domain::{
    Command, CorrectPerson, MemoryView, PlaceProblem, Rejection, Sex, Text, VersionNumber, apply,
};

use crate::fixtures::{
    birth_of, commit, context, day, envelope, made, person, province, registration,
};

fn refused(view: &MemoryView, number: u64, command: Command) -> Rejection {
    let transition = apply(view, &context(number, 0), &envelope(number, 1, command)).unwrap();
    transition.outcome.result.unwrap_err()
}

fn birth(born: &str, registered: &str) -> Command {
    let data = person("Trần Thị Lan", born, Sex::Female, &province(registered));
    Command::RegisterBirth(Box::new(birth_of(data, day(born))))
}

#[test]
fn a_form_names_fields_under_data_and_a_birth_at_the_top() {
    let mut view = MemoryView::new();
    let form = |born, registered| {
        registration(1, 1, person("Siu", born, Sex::Male, &province(registered))).command
    };
    let no_place = |field: &str| Rejection::BirthPlaceUnknown {
        reason: PlaceProblem::ProvinceUnknown,
        field: field.to_owned(),
    };
    let future = |field: &str| Rejection::DateInFuture {
        field: field.to_owned(),
    };
    assert_eq!(
        refused(&view, 1, form("1975", "99")),
        no_place("data.birth_registration_place")
    );
    assert_eq!(
        refused(&view, 2, birth("2026-11-20", "03")),
        no_place("birth_registration_place")
    );
    assert_eq!(
        refused(&view, 3, form("2027", "40")),
        future("data.birth_date")
    );
    assert_eq!(
        refused(&view, 4, birth("2026-11-23", "40")),
        future("birth_date")
    );

    let born = person("Siu", "1975", Sex::Male, &province("40"));
    let outcome = commit(&mut view, &context(5, 0), &registration(5, 1, born.clone()));
    let pin = made(&outcome).pin.unwrap();
    let mut data = born;
    data.birth_date = banyan_domain::BirthDate::parse("2027").unwrap();
    let correction = Command::CorrectPerson(Box::new(CorrectPerson {
        whose: pin.into(),
        expected_version: VersionNumber(1),
        since: None,
        data: data.into(),
        reason: Text::new("wrongly entered").unwrap(),
        confirm: Vec::new(),
        assumed: Vec::new(),
        to_head: None,
    }));
    assert_eq!(refused(&view, 6, correction), future("data.birth_date"));
}
