//! Random values of the domain's types, within their bounds. Boxed: their value trees are too large for a test's stack.

pub(crate) mod applications;
mod decisions;
mod guests;
mod records;
mod residence;
mod units;

use banyan_domain::civil::{Entered, LaterSpouse, Listed, Remarriage, Words};
use banyan_domain::{
    AbsenceCase, Actor, AllotPin, AnnulDeath, AreaCode, BirthDate, BloodGroup, CalendarDate, Cmnd,
    Command, CommandHead, CommandName, Contact, CorrectPerson, CountryCode, Death, DeathKind,
    DistrictCode, DocumentKind, DocumentNumber, EmailAddress, EndLink, Envelope, Ethnicity,
    Finding, FindingCode, Fingerprint, Host, Household, IdempotencyKey, LegalBasis, Link, LinkEnd,
    LinkEnding, LinkPersons, MaritalStatus, MobileNumber, Nationalities, NodeId, Numbering, Office,
    PersonData, PersonId, PersonName, PersonRef, PersonVersion, Pin, Place, Position, Principal,
    Provenance, ProvinceCode, RecordDeath, RegisterBirth, RegisterPerson, RelatedPerson, Relation,
    RelationshipKind, RelationshipRole, Religion, Role, Sex, SourceDocument, TemporaryStay, Text,
    Timestamp, VersionNumber, WardCode,
};
use proptest::collection::vec;
use proptest::option::of;
use proptest::prelude::*;
use proptest::sample::select;

pub(crate) use decisions::{audit, stored_outcome};
pub(crate) use residence::{household_version, short_stay};
pub(crate) use units::reform_record;

/// Composed, decomposed, with marks that no letter composes with, with spaces to fold: normalised by the domain.
const WORD: &str = "[A-Za-zĐđÀ-ỹƠơƯư'’.\u{301}\u{323} -]{0,12}";

pub(crate) fn name() -> BoxedStrategy<PersonName> {
    (WORD, WORD, WORD)
        .prop_filter_map("a name that the domain takes", |(family, middle, given)| {
            PersonName::new(&family, &middle, &given).ok()
        })
        .boxed()
}

pub(crate) fn date() -> BoxedStrategy<CalendarDate> {
    (1800_u16..=2399, 1_u8..=12, 1_u8..=31)
        .prop_filter_map("a day that exists", |(year, month, day)| {
            CalendarDate::new(year, month, day).ok()
        })
        .boxed()
}

pub(crate) fn birth_date() -> BoxedStrategy<BirthDate> {
    prop_oneof![
        date().prop_map(BirthDate::Full),
        (1800_u16..=2399).prop_map(|year| BirthDate::year_only(year).unwrap()),
    ]
    .boxed()
}

fn country() -> BoxedStrategy<CountryCode> {
    "[A-Z]{2}"
        .prop_map(|code| CountryCode::new(&code).unwrap())
        .boxed()
}

fn text<const MAX: usize>() -> BoxedStrategy<Text<MAX>> {
    "[ -~À-ỹ\u{301}]{1,30}"
        .prop_filter_map("a text that the domain takes", |raw| Text::new(&raw).ok())
        .boxed()
}

pub(crate) fn place() -> BoxedStrategy<Place> {
    (
        of("[0-9]{2}"),
        of("[0-9]{3}"),
        of("[0-9]{5}"),
        of(text()),
        of(country()),
    )
        .prop_map(|(province, district, ward, detail, country)| Place {
            province: province.map(|code| ProvinceCode::new(&code).unwrap()),
            district: district.map(|code| DistrictCode::new(&code).unwrap()),
            ward: ward.map(|code| WardCode::new(&code).unwrap()),
            detail,
            country,
        })
        .boxed()
}

fn pin() -> BoxedStrategy<Pin> {
    "[0-9]{12}"
        .prop_filter_map("a number of the legal form", |digits| {
            Pin::parse(&digits).ok()
        })
        .boxed()
}

fn cmnd() -> BoxedStrategy<Cmnd> {
    "[0-9]{9}"
        .prop_filter_map("a card number of the legal form", |digits| {
            Cmnd::parse(&digits).ok()
        })
        .boxed()
}

fn related() -> BoxedStrategy<RelatedPerson> {
    (name(), of(pin()), of(cmnd()), of(country()))
        .prop_map(|(name, pin, cmnd, nationality)| RelatedPerson {
            name,
            pin,
            cmnd,
            nationality,
        })
        .boxed()
}

fn household() -> BoxedStrategy<Household> {
    (
        of(text()),
        select(Relation::ALL),
        text(),
        related(),
        vec(related(), 0..4),
    )
        .prop_map(|(number, relation, words, head, members)| {
            let words = (relation == Relation::Other).then_some(words);
            let head = (relation != Relation::Head).then_some(head);
            Household::new(number, relation, words, head, members).unwrap()
        })
        .boxed()
}

fn host() -> BoxedStrategy<Host> {
    (text(), of(pin()))
        .prop_map(|(name, pin)| Host { name, pin })
        .boxed()
}

/// A temporary residence, with the earlier term if that ends in time.
fn hosted_stay() -> BoxedStrategy<TemporaryStay> {
    (stay(), of(host()), stay(), of(host()))
        .prop_map(|(last, host, earlier, earlier_host)| {
            let last = last.hosted_by(host);
            let both = last.clone().after(&[earlier.hosted_by(earlier_host)]);
            both.unwrap_or(last)
        })
        .boxed()
}

fn stay() -> BoxedStrategy<TemporaryStay> {
    let days = (of(date()), of(date()), of(select(AbsenceCase::ALL)));
    (place(), days)
        .prop_filter_map("a stay that ends after it began", |(place, days)| {
            let (from, until, case) = days;
            let stay = TemporaryStay::new(place, from, until).ok()?;
            Some(match case {
                Some(case) => stay.declared_as(case),
                None => stay,
            })
        })
        .boxed()
}

fn nationalities() -> BoxedStrategy<Nationalities> {
    vec(country(), 1..=3)
        .prop_filter_map("different nationalities", |codes| {
            Nationalities::new(codes).ok()
        })
        .boxed()
}

pub(crate) fn death() -> BoxedStrategy<Death> {
    (select(DeathKind::ALL), birth_date(), place())
        .prop_map(|(kind, date, place)| Death { kind, date, place })
        .boxed()
}

pub(crate) fn data() -> BoxedStrategy<PersonData> {
    let identity = (name(), birth_date(), select(Sex::ALL), nationalities());
    let places = (
        [place(), place(), place(), place(), place()],
        of(hosted_stay()),
        of(stay()),
    );
    let codes = (
        of((1_u8..=54).prop_map(|code| Ethnicity::new(&format!("{code:02}")).unwrap())),
        of((0_u8..=99).prop_map(|code| Religion::new(&format!("{code:02}")).unwrap())),
        of(select(MaritalStatus::ALL)),
        of(select(BloodGroup::ALL)),
        of(cmnd()),
    );
    let relatives = (
        of(related()),
        of(related()),
        of(related()),
        of(related()),
        of(household()),
    );
    let mobile = "0[1-9][0-9]{8}".prop_map(|number| MobileNumber::parse(&number).unwrap());
    let email = "[a-z.]{1,9}@[a-z]{1,9}[.]vn".prop_map(|text| EmailAddress::parse(&text).unwrap());
    let contact = (of(mobile), of(email)).prop_map(|(mobile, email)| Contact { mobile, email });
    let called = (of(text()), contact);
    (identity, places, codes, relatives, called)
        .prop_map(|(identity, places, codes, relatives, called)| PersonData {
            name: identity.0,
            birth_date: identity.1,
            sex: identity.2,
            nationalities: identity.3,
            birth_registration_place: places.0[0].clone(),
            native_place: places.0[1].clone(),
            permanent_residence: places.0[2].clone(),
            current_residence: places.0[3].clone(),
            birth_place: places.0[4].clone(),
            temporary_residence: places.1,
            temporary_absence: places.2,
            ethnicity: codes.0,
            religion: codes.1,
            marital_status: codes.2,
            blood_group: codes.3,
            cmnd: codes.4,
            father: relatives.0,
            mother: relatives.1,
            spouse: relatives.2,
            legal_representative: relatives.3,
            household: relatives.4,
            other_name: called.0,
            contact: called.1,
        })
        .boxed()
}

fn code<const MAX: usize>() -> BoxedStrategy<banyan_domain::AsciiCode<MAX>> {
    "[A-Za-z0-9./@-]{1,35}"
        .prop_map(|text| banyan_domain::AsciiCode::new(&text).unwrap())
        .boxed()
}

fn area() -> BoxedStrategy<AreaCode> {
    prop_oneof!["[0-9]{2}", "[0-9]{3}", "[0-9]{5}"]
        .prop_map(|digits| AreaCode::parse(&digits).unwrap())
        .boxed()
}

fn role() -> BoxedStrategy<Role> {
    prop_oneof![
        area().prop_map(|area| Role::Registrar { area }),
        Just(Role::Centre),
        select(vec![
            Role::Operator,
            Role::Auditor,
            Role::Planner,
            Role::Agency,
            Role::Citizen
        ]),
    ]
    .boxed()
}

pub(crate) fn actor() -> BoxedStrategy<Actor> {
    let principal: BoxedStrategy<Principal> = code();
    (principal, role(), 1_u64..100)
        .prop_map(|(principal, role, node)| Actor {
            principal,
            role,
            admitted_by: NodeId(node),
            authentication: None,
        })
        .boxed()
}

fn document() -> BoxedStrategy<SourceDocument> {
    let number: BoxedStrategy<DocumentNumber> = text();
    (select(DocumentKind::ALL), number, of(date()))
        .prop_map(|(kind, number, issued)| SourceDocument {
            kind,
            number,
            issued,
        })
        .boxed()
}

pub(crate) fn key() -> BoxedStrategy<IdempotencyKey> {
    (any::<i64>(), any::<[u8; 10]>())
        .prop_map(|(made, random)| IdempotencyKey::new(Timestamp(made), random))
        .boxed()
}

fn time() -> BoxedStrategy<Timestamp> {
    any::<i64>().prop_map(Timestamp).boxed()
}

fn findings() -> BoxedStrategy<Vec<Finding>> {
    vec(
        (select(FindingCode::ALL), "[a-z_.]{1,40}")
            .prop_map(|(code, field)| Finding { code, field }),
        0..4,
    )
    .boxed()
}

pub(crate) fn head() -> BoxedStrategy<CommandHead> {
    let office: BoxedStrategy<Office> = code();
    (
        office,
        select(LegalBasis::ALL)
            .prop_filter("for cards", |basis| *basis != LegalBasis::IdentityCard),
        document(),
    )
        .prop_map(|(office, legal_basis, document)| CommandHead {
            approval: None,
            office,
            legal_basis,
            document,
        })
        .boxed()
}

/// Some of the fields that have no value, in their order.
fn some_fields(data: &PersonData) -> Vec<banyan_domain::PersonField> {
    let fields = banyan_domain::FIELDS.iter().map(|it| it.field);
    let empty = fields.filter(|it| data.value(*it).is_empty());
    empty.take(3).collect()
}

fn entered(link: &Link, data: &PersonData) -> Box<Entered> {
    let (former, tie) = (link.person, link.tie);
    let later = [
        LaterSpouse::Nobody,
        LaterSpouse::Named(link.since),
        LaterSpouse::Linked(PersonId(7)),
    ];
    Box::new(Entered {
        words: link.pin.map(|_| Words {
            fields: banyan_domain::FIELDS.iter().map(|it| it.field).collect(),
            data: data.clone().into(),
        }),
        marriage_stated: Some(link.recorded).filter(|it| it.get() > 0),
        listed: vec![Listed { head: former, tie }],
        is_list_read: link.from_forms,
        remarriages: later.map(|later| Remarriage { former, later }).into(),
        household_number: data.household.as_ref().and_then(|it| it.number().cloned()),
        is_derived: link.holds(),
        assumed: some_fields(data),
        is_confirmation: link.pin.is_none(),
        unlinked: link.pin.map(|_| {
            Box::new(match &link.ended {
                Some(end) => banyan_domain::civil::UnlinkedEvent::Ended(end.how),
                None => banyan_domain::civil::UnlinkedEvent::Registered(link.place.clone()),
            })
        }),
    })
}

pub(crate) fn version() -> BoxedStrategy<PersonVersion> {
    let numbers = (
        any::<u64>(),
        any::<u32>(),
        any::<u64>(),
        any::<u64>(),
        of(date()),
    );
    let commanded = (select(CommandName::ALL), of(text()));
    let death = of((death(), 1_u32..));
    let who = (actor(), head(), commanded, time(), key(), of(1_i64..));
    let kin = (
        vec(link(), 0..4),
        of(residence::residence()),
        of(records::principal()),
        records::revision(),
    );
    (numbers, of(pin()), data(), death, findings(), who, kin)
        .prop_map(|(numbers, pin, data, death, findings, who, kin)| {
            let (links, residence, officer, revision) = kin;
            let (actor, head, (command, reason), time, key, intake) = who;
            PersonVersion {
                person: PersonId(numbers.0),
                version: VersionNumber(numbers.1),
                since: numbers.4,
                entered: links.first().map(|it| entered(it, &data)),
                revision,
                late_change: numbers.4.map(|_| data.clone().into()),
                pin,
                data: data.into(),
                death_recorded: death.as_ref().map(|(_, version)| VersionNumber(*version)),
                death: death.map(|(death, _)| death),
                residence,
                links,
                officer,
                findings,
                intake: intake.map(Timestamp),
                provenance: Provenance {
                    time,
                    actor,
                    office: head.office,
                    legal_basis: head.legal_basis,
                    document: head.document,
                    command,
                    reason,
                    position: Position {
                        term: numbers.3,
                        index: numbers.2,
                    },
                },
                key,
            }
        })
        .boxed()
}

fn link() -> BoxedStrategy<Link> {
    let ended = (select(LinkEnding::ALL), birth_date(), 1_u32..);
    let ended = ended.prop_map(|(how, date, version)| LinkEnd {
        how,
        date,
        recorded: VersionNumber(version),
    });
    let findings = vec(select(FindingCode::ALL), 0..3);
    let whom = (
        select(RelationshipRole::ALL),
        any::<u64>(),
        of(pin()),
        date(),
        place(),
    );
    (whom, 1_u32.., findings, of(ended), any::<bool>())
        .prop_map(
            |((tie, person, pin, since, place), version, findings, ended, from_forms)| Link {
                from_forms,
                tie,
                person: PersonId(person),
                pin,
                since,
                place,
                recorded: VersionNumber(version),
                findings,
                ended,
            },
        )
        .boxed()
}

fn numbering() -> BoxedStrategy<Numbering> {
    prop_oneof![
        pin().prop_map(Numbering::Issued),
        Just(Numbering::Now),
        Just(Numbering::Later)
    ]
    .boxed()
}

fn whose() -> BoxedStrategy<PersonRef> {
    prop_oneof![
        pin().prop_map(PersonRef::Pin),
        (1_u64..).prop_map(|person| PersonRef::Record(PersonId(person)))
    ]
    .boxed()
}

pub(crate) fn command() -> BoxedStrategy<Command> {
    prop_oneof![11 => of_the_counter(), 1 => applications::step()].boxed()
}

fn of_the_counter() -> BoxedStrategy<Command> {
    let birth = (
        name(),
        date(),
        select(Sex::ALL),
        place(),
        place(),
        nationalities(),
        of(related()),
        of(related()),
    );
    prop_oneof![
        (data(), numbering(), of(death())).prop_map(|(data, number, death)| {
            Command::RegisterPerson(Box::new(RegisterPerson {
                assumed: some_fields(&data),
                data: data.into(),
                number,
                death,
            }))
        }),
        (1_u64.., of(pin())).prop_map(|(person, pin)| {
            Command::AllotPin(AllotPin {
                person: PersonId(person),
                pin,
            })
        }),
        birth.prop_map(|birth| {
            Command::RegisterBirth(Box::new(RegisterBirth {
                name: birth.0,
                birth_date: birth.1,
                sex: birth.2,
                birth_place: birth.3.clone(),
                birth_registration_place: birth.3,
                native_place: birth.4,
                ethnicity: None,
                nationalities: birth.5,
                father: birth.6.clone(),
                mother: birth.7,
                legal_representative: birth.6,
            }))
        }),
        (whose(), 1_u32.., of(date()), data(), text()).prop_map(
            |(whose, version, since, data, reason)| {
                let expected_version = VersionNumber(version);
                Command::CorrectPerson(Box::new(CorrectPerson {
                    whose,
                    expected_version,
                    since,
                    confirm: some_fields(&data),
                    assumed: some_fields(&data).into_iter().skip(1).collect(),
                    to_head: None,
                    data: data.into(),
                    reason,
                }))
            }
        ),
        (whose(), death()).prop_map(|(whose, death)| {
            Command::RecordDeath(Box::new(RecordDeath { whose, death }))
        }),
        (whose(), 1_u32.., text()).prop_map(|(whose, version, reason)| {
            Command::AnnulDeath(Box::new(AnnulDeath {
                whose,
                expected_version: VersionNumber(version),
                reason,
            }))
        }),
        (
            select(RelationshipKind::ALL),
            pin(),
            pin(),
            date(),
            place(),
            any::<[bool; 2]>()
        )
            .prop_map(|(bond, pin, other, date, place, consents)| {
                Command::LinkPersons(Box::new(LinkPersons {
                    bond,
                    pin,
                    other,
                    date,
                    place,
                    parents_consent: consents[0],
                    child_consents: consents[1],
                }))
            }),
        residence::command(),
        units::reform().prop_map(|reform| Command::ReformUnits(Box::new(reform))),
        records::command(),
        (
            select(RelationshipKind::ALL),
            pin(),
            pin(),
            any::<usize>(),
            date()
        )
            .prop_map(|(bond, pin, other, how, date)| {
                let all = LinkEnding::ALL.iter().copied();
                let ways: Vec<LinkEnding> = all.filter(|how| bond.ends_by(*how)).collect();
                Command::EndLink(Box::new(EndLink {
                    bond,
                    pin,
                    other,
                    how: ways[how % ways.len()],
                    date,
                }))
            }),
    ]
    .boxed()
}

pub(crate) fn envelope() -> BoxedStrategy<Envelope> {
    (
        actor(),
        key(),
        any::<[u8; 16]>(),
        any::<u64>(),
        head(),
        command(),
    )
        .prop_map(|(actor, key, fingerprint, salt, head, command)| Envelope {
            actor,
            key,
            fingerprint: Fingerprint(fingerprint),
            salt,
            head,
            command,
        })
        .boxed()
}
