//! Forms for parentage, adoption, guardianship, and relatives who have no record.

use banyan_domain::CommandName;
use banyan_wire::v1::{self, LinkEnding, Tie, command::Kind};

use super::events::Draft;
use super::subject::{Subject, one_of};
use crate::form::{Field, choices, own_place};
use crate::{Input, Page, person, ui};

/// Suggests a parent whom the record names without a link. Otherwise an adult is taken to be the
/// parent or guardian.
pub(super) fn suggest_roles(
    page: &Page,
    person: &v1::PersonVersion,
    command: CommandName,
    input: &mut Input,
) {
    let today = page.today();
    let mut born = person.data.iter().filter_map(|data| data.birth_date);
    let is_adult = born
        .any(|born| (born.year + 18, born.month, born.day) <= (today.year, today.month, today.day));
    let mut parents = person
        .data
        .iter()
        .flat_map(|it| [&it.mother, &it.father])
        .flatten();
    let unlinked =
        parents.find(|it| !it.pin.is_empty() && person.links.iter().all(|link| link.pin != it.pin));
    if let Some(parent) = unlinked.filter(|_| command == CommandName::RecogniseParent) {
        input.set("other_pin", &parent.pin);
    } else if is_adult && person.death.is_none() {
        input.set("other_pin", &person.pin);
        input.set("pin", "");
    }
}

fn registration(page: &Page, input: &mut Input) -> [Field; 2] {
    input.suggest("date", ui::date(Some(&page.today())));
    if input.is_new() {
        input.set_place("place", own_place(page).as_ref());
    }
    [
        Field::date("date", "job.registered_on"),
        Field::unit("place", "counter.marriage_place").optional(),
    ]
}

fn link(
    page: &Page,
    input: &mut Input,
    labels: [&str; 2],
    kind: fn(Box<v1::LinkPersons>) -> Kind,
) -> Draft {
    let mut fields = vec![
        Field::person("pin", labels[0]),
        Field::person("other_pin", labels[1]),
    ];
    fields.extend(registration(page, input));
    let link = v1::LinkPersons {
        pin: input.digits("pin"),
        other_pin: input.digits("other_pin"),
        date: input.date("date"),
        place: input.place("place"),
        parents_consent: input.checked("parents_consent"),
        child_consents: input.checked("child_consents"),
    };
    (fields, kind(link.into()))
}

pub(super) fn parentage(page: &Page, input: &mut Input) -> Draft {
    link(
        page,
        input,
        ["job.child", "job.parent"],
        Kind::RecogniseParent,
    )
}

pub(super) fn guardianship(page: &Page, input: &mut Input) -> Draft {
    link(
        page,
        input,
        ["job.ward", "job.guardian"],
        Kind::AppointGuardian,
    )
}

pub(super) fn adoption(page: &Page, input: &mut Input) -> Draft {
    let (mut fields, kind) = link(
        page,
        input,
        ["job.child", "job.adopter"],
        Kind::RegisterAdoption,
    );
    fields.extend([
        Field::check("parents_consent", "job.parents_consent"),
        Field::check("child_consents", "job.child_consents"),
    ]);
    (fields, kind)
}

fn ending(page: &Page, input: &mut Input, endings: &[LinkEnding]) -> [Field; 2] {
    let endings = choices(
        page,
        endings.iter().map(|it| i32::from(*it)),
        LinkEnding::as_str_name,
    );
    [
        one_of(input, "how", "counter.ground", endings),
        Field::date("date", "counter.effective"),
    ]
}

/// Chooses one of the record's links. Returns its numbers in the order that commands take them:
/// first the child, the person under guardianship or the record that was kept.
pub(super) fn choose_link(
    page: &Page,
    input: &mut Input,
    subject: &Subject,
    label: &str,
) -> (Field, [String; 2]) {
    let links = subject.linked.iter().map(|(tie, other)| {
        let mut pair = [&subject.person, other].map(person::number);
        if matches!(
            tie,
            Tie::Child | Tie::AdoptedChild | Tie::Ward | Tie::KeptRecord
        ) {
            pair.reverse();
        }
        let identity = ui::join(
            " · ",
            [&person::name(other), &person::birth_date(other), &other.pin],
        );
        (
            pair.join("-"),
            format!("{}: {identity}", page.t(tie.as_str_name())),
        )
    });
    let field = one_of(input, "other_pin", label, links.collect());
    let (pin, other) = input
        .get("other_pin")
        .split_once('-')
        .unwrap_or((input.get("pin"), ""));
    (field, [pin.into(), other.into()])
}

fn end(
    page: &Page,
    input: &mut Input,
    subject: &Subject,
    endings: &[LinkEnding],
    kind: fn(Box<v1::EndLink>) -> Kind,
) -> Draft {
    let (link, [pin, other_pin]) = choose_link(page, input, subject, "job.which_link");
    let [how, date] = ending(page, input, endings);
    let end = v1::EndLink {
        pin,
        other_pin,
        how: input.number("how"),
        date: input.date("date"),
    };
    (vec![link, how, date], kind(end.into()))
}

pub(super) fn end_parentage(page: &Page, input: &mut Input, subject: &Subject) -> Draft {
    end(
        page,
        input,
        subject,
        &[LinkEnding::Annulment],
        Kind::EndParentage,
    )
}

pub(super) fn end_adoption(page: &Page, input: &mut Input, subject: &Subject) -> Draft {
    let endings = [LinkEnding::Termination, LinkEnding::Annulment];
    end(page, input, subject, &endings, Kind::EndAdoption)
}

pub(super) fn end_guardianship(page: &Page, input: &mut Input, subject: &Subject) -> Draft {
    let endings = [LinkEnding::Termination];
    end(page, input, subject, &endings, Kind::EndGuardianship)
}

pub(super) fn end_named_marriage(page: &Page, input: &mut Input, subject: &Subject) -> Draft {
    let spouse = subject
        .person
        .data
        .as_ref()
        .and_then(|it| it.spouse.as_ref()?.name.as_ref());
    input.suggest("spouse", ui::name(spouse));
    let [how, date] = ending(
        page,
        input,
        &[
            LinkEnding::Divorce,
            LinkEnding::Annulment,
            LinkEnding::Death,
        ],
    );
    let end = v1::EndNamedMarriage {
        pin: input.digits("pin"),
        spouse: input.name("spouse"),
        how: input.number("how"),
        date: input.date("date"),
    };
    let fields = vec![Field::name("spouse", "field.spouse.name"), how, date];
    (fields, Kind::EndNamedMarriage(end.into()))
}

fn foreigner(
    page: &Page,
    input: &mut Input,
    mut fields: Vec<Field>,
    kind: fn(Box<v1::NameForeigner>) -> Kind,
) -> Draft {
    fields.extend([
        Field::name("name", "job.foreigner"),
        Field::country("nationality", "field.nationalities"),
    ]);
    fields.extend(registration(page, input));
    let named = v1::NameForeigner {
        pin: input.digits("pin"),
        name: input.name("name"),
        nationality: input.get("nationality").into(),
        sex: input.number("sex"),
        date: input.date("date"),
        place: input.place("place"),
    };
    (fields, kind(named.into()))
}

pub(super) fn foreign_spouse(page: &Page, input: &mut Input) -> Draft {
    let fields = vec![Field::person("pin", "field.pin")];
    foreigner(page, input, fields, Kind::MarryForeigner)
}

pub(super) fn foreign_parent(page: &Page, input: &mut Input) -> Draft {
    let roles = [
        (v1::Sex::Male, "field.father"),
        (v1::Sex::Female, "field.mother"),
    ];
    let roles = roles.map(|(sex, key)| (i32::from(sex).to_string(), page.t(key).to_owned()));
    let fields = vec![
        Field::person("pin", "job.child"),
        Field::radios("sex", "job.foreigner_is", roles.into()),
    ];
    foreigner(page, input, fields, Kind::RecogniseForeignParent)
}
