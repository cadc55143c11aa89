//! Applications to register a birth, a marriage or a death.

use banyan_domain::PersonField::{self, *};
use banyan_domain::units::PlaceOf;
use banyan_wire::person::{Entry, take_birth};
use banyan_wire::v1::{self, applied_command::Kind};

use super::{Asking, filing};
use crate::counter::{newborn, person_form};
use crate::form::Field;
use crate::relation;

impl Asking<'_> {
    fn control(&self, field: PersonField, part: &'static str) -> Field {
        person_form::control(self.page, self.input, Entry { field, part })
    }

    /// A child's data, as far as the parent's record suggests it.
    fn inherited(&self, other: PersonField) -> v1::PersonData {
        let own = &self.own.data;
        let spouse = self.own.spouse().map(|it| v1::RelatedPerson {
            cmnd: String::new(),
            ..it.clone()
        });
        v1::PersonData {
            ethnicity: own.ethnicity.clone(),
            native_place: self.own.today(
                self.page,
                PlaceOf::Field(NativePlace),
                own.native_place.as_ref(),
            ),
            nationalities: vec!["VN".to_owned()],
            birth_registration_place: self.own.ward(self.page),
            father: spouse.clone().filter(|_| other == Father),
            mother: spouse.filter(|_| other == Mother),
            ..Default::default()
        }
    }
}

pub(super) fn birth(form: &mut Asking<'_>) -> v1::Filing {
    let own = form.own;
    let other = if own.data.sex() == v1::Sex::Male {
        Mother
    } else {
        Father
    };
    let mut data = form.inherited(other);
    for (name, value) in person_form::filled(data.clone()).all() {
        form.input.suggest(name, value);
    }
    form.ask(
        "apply.child",
        [Name, BirthDate, Sex].map(|it| form.control(it, "")),
    );
    form.ask(
        "apply.birth_place",
        [form
            .control(BirthPlace, "")
            .required()
            .hint("apply.birth_place_hint")],
    );

    let other_pin = form.input.digits(&format!("{}.pin", other.info().name));
    let name = form.control(other, "name").hint("apply.other_parent_hint");
    let is_named = form.input.checked(&name.name);
    let name = if other_pin.is_empty() {
        name
    } else {
        name.required()
    };
    let fields = [
        name,
        form.control(other, "pin"),
        form.control(other, "nationality"),
    ];
    form.confirm("apply.other_parent", own.spouse().is_some(), fields);
    let origin = [Ethnicity, NativePlace, Nationalities].map(|it| form.control(it, ""));
    form.confirm("apply.origin", true, origin);

    let household = household(form, &other_pin);
    // The other parent's ward is not the applicant's to look up.
    let is_elsewhere = household
        .as_ref()
        .is_some_and(|it| it.other_pin != own.record.pin);
    let ward = if is_elsewhere {
        "their_ward"
    } else {
        "birth_registration_place"
    };
    let field = Field::unit(ward, "field.birth_registration_place");
    let field = form.in_ward(field.sent_as(|_| "birth_registration_place".to_owned()));
    form.confirm(
        if is_elsewhere {
            "apply.their_ward"
        } else {
            "apply.which_ward"
        },
        !is_elsewhere,
        [field],
    );

    person_form::apply_edits(
        &mut data,
        form.input,
        Entry::all().filter(|it| it.is_at_birth()),
    );
    data.birth_registration_place = form.input.place(ward);
    let (mine, theirs) = match other {
        Mother => (&mut data.father, &mut data.mother),
        _ => (&mut data.mother, &mut data.father),
    };
    theirs.take_if(|_| !is_named);
    *mine = None;
    Entry::fill_birth_defaults(&mut data, |entry| form.input.checked(&entry.path()));
    let nationality = own.data.nationalities.iter().min_by_key(|it| *it != "VN");
    *(if other == Mother {
        &mut data.father
    } else {
        &mut data.mother
    }) = Some(v1::RelatedPerson {
        name: own.data.name.clone(),
        pin: own.pin(),
        nationality: nationality.cloned().unwrap_or_default(),
        cmnd: String::new(),
    });
    v1::Filing {
        household,
        ..filing(Kind::RegisterBirth(take_birth(&mut data)))
    }
}

/// Asks which household the child joins.
fn household(form: &mut Asking<'_>, other_pin: &str) -> Option<v1::NewbornHousehold> {
    let (own, mut choices) = (form.own, Vec::new());
    if own
        .members()
        .iter()
        .any(|it| it.relation() == v1::Relation::Head)
    {
        let home = form.page.home(&own.record);
        choices.push(("mine".to_owned(), form.page.tf("apply.with_me", &[&home])));
    }
    if !other_pin.is_empty() && own.member(other_pin).is_none() {
        choices.push(form.choice("theirs", "apply.with_other"));
    }
    choices.push(form.choice("later", "apply.not_now"));
    let (pin, known) = match form
        .choose("apply.child_home", "lives", "newborn.title", choices)
        .as_str()
    {
        "mine" => {
            let of = |pin: &str| newborn::relation_of_child(own.member(pin)?.relation());
            (own.pin(), of(&own.record.pin).or_else(|| of(other_pin)))
        }
        "theirs" => (other_pin.to_owned(), None),
        _ => return None,
    };
    let known = known.map(|it| relation::answers(it, "", v1::Sex::Unspecified));
    let child = form.input.get("name").to_owned();
    let entered = form.relation(&pin, &child, known);
    Some(v1::NewbornHousehold {
        other_pin: pin,
        relation: entered.relation,
        relation_text: entered.text,
    })
}

pub(super) fn marriage(form: &mut Asking<'_>) -> v1::Filing {
    let other_pin = form.input.digits("other_pin");
    let partner = Field::person("other_pin", "apply.partner_pin").hint("apply.partner_hint");
    form.ask(
        "apply.partner",
        [partner.refuse_if(other_pin == form.own.record.pin, "apply.own_pin")],
    );
    form.prefill("place", form.own.ward(form.page).as_ref());
    let ward = Field::unit("place", "counter.marriage_place").hint("apply.marriage_place_hint");
    form.ask("apply.which_ward", [form.in_ward(ward)]);
    // The officer enters the day on which the couple comes.
    form.suggest_today("date");
    let link = v1::LinkPersons {
        pin: form.own.pin(),
        other_pin,
        date: form.input.date("date"),
        place: form.input.place("place"),
        ..Default::default()
    };
    filing(Kind::RegisterMarriage(link))
}

pub(super) fn death(form: &mut Asking<'_>) -> v1::Filing {
    const OTHER: &str = "other";
    let own = form.own;
    let mut known = own.family().split_off(1);
    for parent in own.data.mother.iter().chain(&own.data.father) {
        if !parent.pin.is_empty() && known.iter().all(|it| it.0 != parent.pin) {
            known.push((parent.pin.clone(), own.name_of(&parent.pin)));
        }
    }
    known.push(form.choice(OTHER, "apply.somebody_else"));
    let mut pin = form.choose("apply.who_died", "who", "apply.deceased", known);
    if pin == OTHER {
        pin = form.input.digits("pin");
        let field = Field::person("pin", "field.pin");
        form.ask(
            "apply.their_pin",
            [field.refuse_if(pin == own.record.pin, "apply.own_pin")],
        );
    }
    form.ask(
        "apply.when_died",
        [Field::date("death.date", "job.death_date")],
    );
    form.ask(
        "apply.where_died",
        [Field::place("death.place", "counter.death_place").dated_by("death.date")],
    );
    let is_member = own.member(&pin).is_some();
    let ward = if is_member { "our_ward" } else { "place" };
    if is_member {
        form.prefill(ward, own.ward(form.page).as_ref());
    }
    let field = Field::unit(ward, "apply.last_home").sent_as(|_| "place".to_owned());
    form.confirm("apply.where_lived", is_member, [form.in_ward(field)]);
    let death = Some(v1::Death {
        kind: v1::DeathKind::Deceased.into(),
        date: form.input.date("death.date"),
        place: form.input.place("death.place"),
    });
    v1::Filing {
        place: form.input.place(ward),
        ..filing(Kind::RecordDeath(v1::RecordDeath { pin, death }))
    }
}
