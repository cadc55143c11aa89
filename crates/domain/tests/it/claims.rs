//! Claims about a record or a relative that is vague or in doubt.

use banyan_domain::person::read;
use banyan_domain::sharing::{Claim, ClaimedRelative, Comparer, NamePart, identifies};
use banyan_domain::values::Agreement::{self, Contradicted, Matches, Undecided};
use banyan_domain::{BirthDate, PersonField, PersonName};

use crate::fixtures::today;
use crate::story::Registry;

/// A registry after these commands.
fn registry(lines: &[&str]) -> Registry {
    let mut registry = Registry::default();
    for line in lines {
        registry.send_line(line).outcome.result.unwrap();
    }
    registry
}

fn compare(registry: &Registry, person: u64, claim: &Claim) -> Agreement {
    let facts = read(&registry.view, &registry.record(person), today()).unwrap();
    let comparer = Comparer {
        view: &registry.view,
        facts: &facts,
        day: today(),
        fold_names: false,
    };
    comparer.compare(claim).unwrap()
}

#[test]
fn a_birth_date_identifies_if_it_knows_as_much_as_the_record() {
    let (form, birth) = ("RegisterPerson", "RegisterBirth");
    for (command, held, claimed, outcome, is_enough) in [
        (form, "1950-06-01", "1950", Matches, false),
        (form, "1950-06-01", "1950-01-01", Contradicted, false),
        (form, "1950", "1950", Matches, true),
        (form, "1950", "1950-01-01", Matches, true),
        (form, "1950", "1950-06-01", Undecided, true),
        (form, "1950", "1951-01-01", Contradicted, false),
        (form, "1950-01-01", "1950", Matches, true),
        (form, "1950-01-01", "1950-01-01", Matches, true),
        (form, "1950-01-01", "1950-06-01", Undecided, true),
        (birth, "2026-01-01", "2026", Matches, false),
        (birth, "2026-01-01", "2026-06-01", Contradicted, false),
    ] {
        let it = registry(&[&format!("{command}; born: {held}")]);
        let born = BirthDate::parse(claimed).unwrap();
        let found = (
            compare(&it, 1, &Claim::BirthDate(born)),
            identifies(&it.view, &it.record(1), None, Some(born), false).unwrap(),
        );
        assert_eq!(found, (outcome, is_enough), "{held} {claimed}");
    }
}

#[test]
fn a_name_identifies_a_record_that_lacks_its_diacritics() {
    for (held, outcome) in [
        ("Le Van Thanh", Undecided),
        ("Le Van Thang", Contradicted),
        ("Lê Văn Thanh", Contradicted),
    ] {
        let it = registry(&[&format!("RegisterPerson; name: {held}")]);
        let name = PersonName::parse("Lê Văn Thành").unwrap();
        let is_found = identifies(&it.view, &it.record(1), Some(&name), None, false).unwrap();
        assert_eq!(is_found, outcome == Undecided, "{held}");
        let given = Claim::NamePart(NamePart::Given, "thành".into());
        for claim in [Claim::Name(name), given] {
            assert_eq!(compare(&it, 1, &claim), outcome, "{held}");
        }
    }
}

#[test]
fn a_relative_who_is_vague_or_may_be_void_is_undecided() {
    let mother = "RegisterPerson; name: Trần Thị Lựu; born: 1990";
    let child = "RegisterBirth; name: Lê Thị Bé; mother: Trần Thị Lựu of person 1";
    let vague = "RegisterBirth; name: Lê Thị Bé; mother: Tran T. Luu";
    for (lines, outcome) in [
        (&[mother, child][..], Matches),
        (
            &[mother, child, "RequestVoid; pin: of person 1"][..],
            Undecided,
        ),
        (&[mother, vague][..], Undecided),
    ] {
        let it = registry(lines);
        let claimed = ClaimedRelative {
            name: Some(it.record(1).data.name.clone()),
            pin: it.record(1).pin,
            ..Default::default()
        };
        let claim = Claim::Relative(PersonField::Mother, claimed);
        assert_eq!(compare(&it, 2, &claim), outcome, "{lines:?}");
    }
}
