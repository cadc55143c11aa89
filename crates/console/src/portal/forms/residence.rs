//! Applications about residence, and the report of guests.
//!
//! Stays and moves are filed as move requests, which work whichever ward a person comes from.

use banyan_domain::PersonField;
use banyan_domain::units::PlaceOf;
use banyan_wire::person::{date_from_wire, date_to_wire};
use banyan_wire::v1::{self, Relation, applied_command::Kind};

use super::{Asking, filing};
use crate::counter::{guests, short_stays};
use crate::form::{Field, Question, choices};
use crate::{person, relation, ui};

impl Asking<'_> {
    /// Asks who takes part: the citizen or one of their minor children, and any of the family.
    fn persons(&mut self, heading: &'static str) -> Vec<String> {
        let own = self.own;
        let family = own.family();
        if family.len() == 1 {
            return vec![own.pin()];
        }
        self.input.suggest(&format!("who.{}", own.record.pin), "on");
        let chosen = self.ticked(&family);
        let may_apply = chosen
            .iter()
            .any(|it| *it == own.record.pin || own.is_minor(it));
        let field = Field::checks("who", "portal.persons", family).hint("apply.others_agree");
        self.ask(heading, [field.refuse_if(!may_apply, "apply.not_yours")]);
        chosen
    }

    /// Asks who goes with the citizen, and returns them all with the citizen first.
    fn companions(
        &mut self,
        heading: &'static str,
        mut family: Vec<(String, String)>,
    ) -> Vec<String> {
        family.retain(|it| it.0 != self.own.record.pin);
        let chosen = [vec![self.own.pin()], self.ticked(&family)].concat();
        if !family.is_empty() {
            let field = Field::checks("who", "apply.others", family);
            self.ask(heading, [field.optional().hint("apply.others_agree")]);
        }
        chosen
    }

    fn ticked(&self, persons: &[(String, String)]) -> Vec<String> {
        let pins = persons.iter().map(|it| it.0.clone());
        pins.filter(|pin| !self.input.part("who", pin).is_empty())
            .collect()
    }

    /// The field for the last day of something that begins on `first`.
    fn last_day(&self, name: &str, label: &str, first: Option<v1::Date>) -> Field {
        let day = |it: Option<v1::Date>| date_from_wire(&it?, "").ok();
        let days = day(first).zip(day(self.input.date(name)));
        Field::date(name, label).refuse_if(
            days.is_some_and(|(first, last)| last < first),
            "apply.ends_early",
        )
    }

    /// Asks which of the citizen's temporary residences is meant, and describes it.
    fn which_stay(&mut self) -> (v1::Stay, String) {
        let (page, own) = (self.page, self.own);
        let value = |stay: &v1::Stay| {
            ui::join(
                "-",
                [ui::date(stay.since.as_ref()), ui::date(stay.until.as_ref())],
            )
        };
        let describe = |stay: &v1::Stay| {
            let term = person::period(page, stay.since.as_ref(), stay.until.as_ref());
            ui::join(
                " · ",
                [page.dated_place(stay.place.as_ref(), stay.since), term],
            )
        };
        let stays = &own.residence.stays;
        let all = stays.iter().map(|it| (value(it), describe(it))).collect();
        let chosen = self.choose("apply.which_stay", "stay", "field.temporary_residence", all);
        let stay = stays
            .iter()
            .find(|it| value(it) == chosen)
            .cloned()
            .unwrap_or_default();
        let text = describe(&stay);
        (stay, text)
    }

    /// Asks who heads the new household, and returns everybody with the head first.
    fn new_household(&mut self, mut persons: Vec<String>) -> Vec<v1::Newcomer> {
        let own = self.own;
        let has_adult = persons.iter().any(|it| !own.is_minor(it));
        let adults = persons.iter().filter(|it| !has_adult || !own.is_minor(it));
        let adults = adults.map(|it| (it.clone(), own.name_of(it))).collect();
        let head = self.choose("apply.who_heads", "head", "field.head", adults);
        persons.retain(|it| *it != head);
        let stays_head = own
            .member(&head)
            .is_some_and(|it| it.relation() == Relation::Head);
        let mut members = vec![v1::Newcomer {
            pin: head.clone(),
            ..Default::default()
        }];
        for pin in persons {
            let listed = own.member(&pin).filter(|it| stays_head && it.relation != 0);
            let linked = match (head == own.record.pin, pin == own.record.pin) {
                (true, _) => own.kinship(&pin),
                (_, true) => own.kinship(&head).filter(|it| *it == Relation::Spouse),
                _ => None,
            };
            let known = listed.map(|it| (it.relation(), it.relation_text.as_str()));
            let known = known.or(linked.map(|it| (it, "")));
            let known =
                known.map(|(it, text)| relation::answers(it, text, relation::sex_in_pin(&pin)));
            members.push(self.newcomer(pin, &head, known));
        }
        members
    }

    fn newcomer(&mut self, pin: String, to: &str, known: Option<[String; 2]>) -> v1::Newcomer {
        let entered = self.relation(&format!("{pin} {to}"), &self.own.name_of(&pin), known);
        v1::Newcomer {
            pin,
            relation: entered.relation,
            relation_text: entered.text,
        }
    }

    fn address(&mut self, heading: &'static str, is_known: bool) {
        let field = self.in_ward(Field::place("place", "apply.address"));
        self.confirm(heading, is_known, [field]);
    }

    /// Asks for the first day at the new address, which must have come.
    fn moved_on(&mut self, is_known: bool) -> Option<v1::Date> {
        self.suggest_today("date");
        let (date, today) = (self.input.date("date"), self.page.today());
        let is_ahead = date
            .is_some_and(|it| (it.year, it.month, it.day) > (today.year, today.month, today.day));
        let field = Field::date("date", "counter.first_day").refuse_if(is_ahead, "apply.in_future");
        self.confirm("apply.since", is_known, [field]);
        date
    }
}

/// The agreements that the application collects are the consent that the command declares.
fn request(request: v1::RequestMove) -> v1::Filing {
    filing(Kind::RequestMove(v1::RequestMove {
        consented: true,
        ..request
    }))
}

fn tenants(pins: Vec<String>) -> Vec<v1::Newcomer> {
    pins.into_iter()
        .map(|pin| v1::Newcomer {
            pin,
            ..Default::default()
        })
        .collect()
}

pub(super) fn stay(form: &mut Asking<'_>) -> v1::Filing {
    let members = tenants(form.persons("apply.who_stays"));
    form.address("apply.where_stay", false);
    form.suggest_today("date");
    let date = form.input.date("date");
    let until = form
        .last_day("until", "counter.last_day", date)
        .hint("apply.term_hint");
    form.ask(
        "apply.how_long",
        [Field::date("date", "counter.first_day"), until],
    );
    let host = v1::StayHost {
        name: form.input.get("host.name").to_owned(),
        pin: form.input.digits("host.pin"),
    };
    let name = Field::text("host.name", "homes.host").hint("apply.host_hint");
    let pin = Field::person("host.pin", "homes.host_pin").hint("apply.host_pin_hint");
    form.ask(
        "apply.host",
        [
            if host.pin.is_empty() {
                name.optional()
            } else {
                name
            },
            pin.optional(),
        ],
    );
    request(v1::RequestMove {
        members,
        place: form.input.place("place"),
        date,
        until: Some(form.input.date("until").unwrap_or_default()),
        host: Some(host).filter(|it| !it.name.is_empty()),
        ..Default::default()
    })
}

pub(super) fn renewal(form: &mut Asking<'_>) -> v1::Filing {
    let (stay, description) = form.which_stay();
    let members = tenants(form.companions("apply.who_else_stays", form.own.family()));
    // The new term continues the old one without a gap.
    let ends = stay.until.and_then(|it| date_from_wire(&it, "").ok());
    form.suggest_today("date");
    let date = ends
        .map(|it| date_to_wire(it.days_later(1)))
        .or(form.input.date("date"));
    let until = form.last_day("until", "job.new_last_day", date);
    form.questions
        .push(Question::new("apply.until_when", [until]).about(&description));
    let of = PlaceOf::Field(PersonField::TemporaryResidence);
    let mut place = form.own.today(form.page, of, stay.place.as_ref());
    // Only the tenant knows which successor of a split ward has the house.
    if place.as_ref().is_none_or(|it| it.ward.is_empty()) {
        form.prefill("place", place.as_ref());
        form.address("apply.where_stay", false);
        place = form.input.place("place");
    }
    // The registry does not show a tenant the host's PIN. A renewal that names no host keeps them.
    let host = stay.host.and_then(|host| {
        let field = Field::person("host.pin", "homes.host_pin").hint("apply.host_pin_hint");
        let question = Question::new("apply.host_agrees", [field.optional()]);
        form.questions.push(question.about(&host.name));
        let pin = form.input.digits("host.pin");
        (!pin.is_empty()).then_some(v1::StayHost { pin, ..host })
    });
    request(v1::RequestMove {
        members,
        place,
        date,
        until: Some(form.input.date("until").unwrap_or_default()),
        host,
        ..Default::default()
    })
}

pub(super) fn end_stay(form: &mut Asking<'_>) -> v1::Filing {
    let (stay, description) = form.which_stay();
    let others = form
        .companions("apply.who_else_leaves", form.own.family())
        .split_off(1);
    let last_day = form.last_day("last_day", "homes.last_day", stay.since);
    let field = last_day.optional().hint("homes.last_day_hint");
    form.questions
        .push(Question::new("apply.when_left", [field]).about(&description));
    let end = v1::EndStay {
        pin: form.own.pin(),
        absence: false,
        others,
        from: stay.since,
        last_day: form.input.date("last_day"),
    };
    filing(Kind::EndStay(end))
}

pub(super) fn relocation(form: &mut Asking<'_>) -> v1::Filing {
    let persons = form.persons("apply.who_moves");
    let ways = vec![
        form.choice("new", "apply.own_household"),
        form.choice("join", "apply.join_household"),
    ];
    if form.choose("apply.how_move", "way", "newborn.title", ways) != "join" {
        form.address("apply.where_move", false);
        return request(v1::RequestMove {
            members: form.new_household(persons),
            place: form.input.place("place"),
            date: form.moved_on(false),
            ..Default::default()
        });
    }
    let other_pin = form.input.digits("other_pin");
    let field = Field::person("other_pin", "counter.host_pin").hint("apply.join_hint");
    form.ask(
        "apply.which_household",
        [field.refuse_if(persons.contains(&other_pin), "apply.moves_too")],
    );
    let ward = Field::unit("ward", "apply.household_ward").sent_as(|_| "place".to_owned());
    form.ask("apply.their_ward", [form.in_ward(ward)]);
    let members = persons
        .into_iter()
        .map(|pin| form.newcomer(pin, &other_pin, None))
        .collect();
    let date = form.moved_on(false);
    v1::Filing {
        place: form.input.place("ward"),
        ..request(v1::RequestMove {
            members,
            other_pin,
            date,
            ..Default::default()
        })
    }
}

pub(super) fn split(form: &mut Asking<'_>) -> v1::Filing {
    let own = form.own;
    let mut household = own.family();
    household.retain(|it| own.member(&it.0).is_some());
    let persons = form.companions("apply.who_splits", household);
    let members = form.new_household(persons);
    form.prefill("place", own.home(form.page).as_ref());
    form.address("apply.where_split", true);
    request(v1::RequestMove {
        members,
        place: form.input.place("place"),
        date: form.moved_on(true),
        ..Default::default()
    })
}

pub(super) fn absence(form: &mut Asking<'_>) -> v1::Filing {
    let own = form.own;
    let mut persons = own.family();
    persons.retain(|it| it.0 == own.record.pin || own.is_minor(&it.0));
    let pin = form.choose("apply.who_away", "who", "portal.persons", persons);
    // A move has its own form.
    let grounds = choices(
        form.page,
        1..v1::AbsenceCase::Moving as i32,
        v1::AbsenceCase::as_str_name,
    );
    form.choose("apply.why_away", "absence", "counter.ground", grounds);
    form.ask(
        "apply.where_away",
        [Field::place("place", "counter.destination")],
    );
    form.suggest_today("from");
    let from = form.input.date("from");
    let until = form.last_day("until", "counter.last_day", from);
    form.ask(
        "apply.how_long",
        [Field::date("from", "counter.first_day"), until],
    );
    let stay = v1::RegisterStay {
        pin,
        absence: form.input.number("absence"),
        place: form.input.place("place"),
        from,
        until: form.input.date("until"),
        host: None,
    };
    filing(Kind::RegisterStay(stay))
}

pub(super) fn guests(form: &mut Asking<'_>) -> v1::Filing {
    let (page, own) = (form.page, form.own);
    let listed = guests::take(form.input);
    form.ask(
        "apply.who_visits",
        guests::fields(page, form.input, &listed),
    );
    form.prefill("place", own.home(page).as_ref());
    // A tenant may lodge guests at either address.
    form.address("apply.where_guests", own.residence.stays.is_empty());
    form.input.suggest("arrived_ms", ui::time(page.now_ms()));
    let arrived = short_stays::moment(form.input.get("arrived_ms"));
    let time = Field::text("arrived_ms", "job.arrived").hint("job.time_hint");
    let fields = [
        time.refuse_if(arrived.is_none(), "job.bad_time"),
        Field::date("until", "counter.last_day"),
    ];
    form.ask("apply.how_long", fields);
    form.ask(
        "apply.why_guests",
        [Field::text("reason", "job.stay_reason")],
    );
    let notice = v1::NotifyStay {
        host: Some(v1::StayHost {
            name: own.name(),
            pin: own.pin(),
        }),
        place: form.input.place("place"),
        arrived_ms: arrived.unwrap_or_default(),
        until: form.input.date("until"),
        reason: form.input.get("reason").to_owned(),
        ..Default::default()
    };
    filing(Kind::NotifyStay(notice.with_guests(listed)))
}
