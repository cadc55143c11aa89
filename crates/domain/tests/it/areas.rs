//! Which places put a record into a registrar's area.

use banyan_domain::law::policy::{Action, Denial, Fields, Resource, decide};
use banyan_domain::{
    AreaCode, CalendarDate, CommandName, Place, Role, Sex, TemporaryStay, WardCode,
};

use crate::fixtures::{actor, person, province, today, units};

#[test]
fn each_of_four_places_puts_a_record_into_an_area() {
    let vinh = Place {
        ward: Some(WardCode::new("16669").unwrap()),
        ..Place::default()
    };
    let elsewhere = person("Trần Thị Lan", "1975", Sex::Female, &province("01"));
    let with = |change: &dyn Fn(&mut banyan_domain::PersonData)| {
        let mut data = elsewhere.clone();
        change(&mut data);
        data
    };
    let stay = || Some(TemporaryStay::new(vinh.clone(), None, None).unwrap());
    let day = |day: &str| Some(CalendarDate::parse(day).unwrap());
    let stay_until = |last: &str| Some(TemporaryStay::new(vinh.clone(), None, day(last)).unwrap());
    let stay_from = |first: &str| Some(TemporaryStay::new(vinh.clone(), day(first), None).unwrap());
    let table = [
        ("nothing", elsewhere.clone(), false),
        (
            "birth registration",
            with(&|data| data.birth_registration_place = vinh.clone()),
            true,
        ),
        (
            "permanent residence",
            with(&|data| data.permanent_residence = vinh.clone()),
            true,
        ),
        (
            "current residence",
            with(&|data| data.current_residence = vinh.clone()),
            true,
        ),
        (
            "temporary residence",
            with(&|data| data.temporary_residence = stay()),
            true,
        ),
        (
            "temporary residence on its last day",
            with(&|data| data.temporary_residence = stay_until("2026-11-22")),
            true,
        ),
        (
            "temporary residence that is over",
            with(&|data| data.temporary_residence = stay_until("2026-11-21")),
            false,
        ),
        (
            "temporary residence that has not begun",
            with(&|data| data.temporary_residence = stay_from("2026-11-23")),
            true,
        ),
        (
            "native place",
            with(&|data| data.native_place = vinh.clone()),
            false,
        ),
        (
            "temporary absence",
            with(&|data| data.temporary_absence = stay()),
            false,
        ),
    ];
    for (what, data, inside) in &table {
        for (area, holds) in [
            ("40", *inside),
            ("412", *inside),
            ("16669", *inside),
            ("16670", false),
            ("01", *what != "birth registration"),
        ] {
            let role = Role::Registrar {
                area: AreaCode::parse(area).unwrap(),
            };
            let resource = Resource::Record { data, day: today() };
            let correct = Action::Submit(CommandName::CorrectPerson);
            let decided = decide(
                units(),
                &actor("registrar@somewhere", role),
                correct,
                &resource,
            );
            let expected = if holds {
                Ok(Fields::All)
            } else {
                Err(Denial::OutsideArea)
            };
            assert_eq!(decided, expected, "{what} for a registrar of {area}");
        }
    }
}
