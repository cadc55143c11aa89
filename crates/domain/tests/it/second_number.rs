//! One number for each citizen (Law 59/2014 Art. 12): registrars give none to those who must have one.

use banyan_domain::law::policy::{Action, Denial, Fields, Resource, decide};
use banyan_domain::{AreaCode, CommandName, Role, Sex};

use crate::fixtures::{actor, centre, person, province, units};

const REGISTER: Action = Action::Submit(CommandName::RegisterPerson);

#[test]
fn nobody_born_with_a_number_elsewhere_gets_another_one() {
    let born = |year: &str, at: &str| {
        let mut data = person("Trần Thị Lan", year, Sex::Female, &province(at));
        data.permanent_residence = province("40");
        data
    };
    let registrar = actor(
        "registrar@40",
        Role::Registrar {
            area: AreaCode::parse("40").unwrap(),
        },
    );
    for (data, expected) in [
        (born("2015", "42"), Ok(Fields::All)),
        (born("2016", "42"), Err(Denial::NumberUnconfirmed)),
        (born("2026", "40"), Ok(Fields::All)),
    ] {
        let form = Resource::Registration {
            data: &data,
            pin: None,
        };
        let year = data.birth_date.year();
        assert_eq!(
            decide(units(), &registrar, REGISTER, &form),
            expected,
            "{year}"
        );
        assert_eq!(decide(units(), &centre(), REGISTER, &form), Ok(Fields::All));
    }
}
