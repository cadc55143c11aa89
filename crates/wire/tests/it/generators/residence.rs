//! Households, residences and the commands about them.

use banyan_domain::residence::moves::{AnswerMove, Destination, MoveAnswer, RequestMove};
use banyan_domain::residence::number::HouseholdNumber;
use banyan_domain::{
    AbsenceCase, AmendStay, Command, EndResidence, EndStay, HouseholdId, HouseholdVersion,
    JoinHousehold, Member, NewMember, NotifyStay, PersonId, RegisterHousehold, RegisterStay,
    Relation, RelationToHead, Residence, ResidenceEnding, ShortStay, StayId, Text, Timestamp,
    VersionNumber,
};
use proptest::collection::vec;
use proptest::option::of;
use proptest::prelude::*;
use proptest::sample::select;

use super::{date, guests, pin, place, text, version};

pub(super) fn to_head() -> BoxedStrategy<RelationToHead> {
    (select(&Relation::ALL[1..]), text())
        .prop_map(|(relation, words)| {
            let words = (relation == Relation::Other).then_some(words);
            RelationToHead::new(relation, words).unwrap()
        })
        .boxed()
}

pub(crate) fn residence() -> BoxedStrategy<Residence> {
    prop_oneof![
        (1_u64.., date()).prop_map(|(household, since)| Residence::Registered {
            household: HouseholdId(household),
            since,
        }),
        (select(ResidenceEnding::ALL), date())
            .prop_map(|(how, since)| Residence::Ended { how, since }),
    ]
    .boxed()
}

pub(crate) fn short_stay() -> BoxedStrategy<ShortStay> {
    let days = (date(), date(), any::<bool>(), any::<bool>());
    (
        place(),
        days,
        version(),
        of(guests::passport()),
        of(super::host()),
    )
        .prop_map(
            |(place, (from, until, late, withdrawn), version, passport, host)| ShortStay {
                passport,
                host,
                person: version.person,
                stay: StayId(version.provenance.position.term),
                version: version.version,
                place,
                from,
                until,
                late,
                withdrawn,
                provenance: version.provenance,
                intake: version.intake,
            },
        )
        .boxed()
}

fn number(is_given: bool) -> Option<HouseholdNumber> {
    Text::new("H06").ok().filter(|_| is_given)
}

pub(crate) fn household_version() -> BoxedStrategy<HouseholdVersion> {
    let to_head = prop_oneof![to_head(), Just(RelationToHead::HEAD)];
    let member = (any::<u64>(), to_head, any::<[bool; 2]>());
    let numbers = (any::<u64>(), any::<u32>(), any::<u64>(), any::<u32>());
    (numbers, place(), vec(member, 0..5), any::<i64>())
        .prop_map(|(numbers, place, members, time)| HouseholdVersion {
            former_head: Some(PersonId(3)),
            number: number(time % 2 == 0),
            household: HouseholdId(numbers.0),
            version: VersionNumber(numbers.1),
            place,
            members: members
                .into_iter()
                .map(|(person, to_head, [gone, from_form])| Member {
                    entered: (gone != from_form).then(|| to_head.clone()),
                    person: PersonId(person),
                    to_head,
                    gone,
                    from_form,
                })
                .collect(),
            made_by: (PersonId(numbers.2), VersionNumber(numbers.3)),
            time: Timestamp(time),
        })
        .boxed()
}

fn move_step() -> BoxedStrategy<Command> {
    let parts = (
        vec((pin(), to_head()), 1..4),
        place(),
        pin(),
        date(),
        0..6_usize,
        of(super::host()),
    );
    let step = parts.prop_map(|(named, place, pin, date, kind, host)| {
        let destination = match kind {
            0 => Destination::NewHousehold(place),
            1 => Destination::Temporary(place, date),
            2 => Destination::HouseholdOf(pin),
            _ => {
                let answer = [
                    MoveAnswer::Confirm,
                    MoveAnswer::Refuse,
                    MoveAnswer::Withdraw,
                ][kind - 3];
                let reason = banyan_domain::Reason::new("Nhập sai").ok();
                return Command::AnswerMove(Box::new(AnswerMove {
                    number: 7,
                    pin,
                    answer,
                    reason,
                }));
            }
        };
        let members = named
            .into_iter()
            .enumerate()
            .map(|(at, (pin, to_head))| NewMember {
                pin,
                to_head: match (kind, at) {
                    (0, 0) | (1, _) => RelationToHead::HEAD,
                    _ => to_head,
                },
            });
        Command::RequestMove(Box::new(RequestMove {
            number: number(kind == 0),
            members: members.collect(),
            destination,
            host: host.filter(|_| kind == 1),
            date,
            consented: kind == 2,
        }))
    });
    step.boxed()
}

pub(crate) fn command() -> BoxedStrategy<Command> {
    let member = (pin(), to_head()).prop_map(|(pin, to_head)| NewMember { pin, to_head });
    let stay = (of(select(AbsenceCase::ALL)), place(), date(), date());
    prop_oneof![
        move_step(),
        (pin(), of(place()), vec(member, 0..4), date(), any::<bool>()).prop_map(
            |(pin, place, members, date, consented)| {
                Command::RegisterHousehold(Box::new(RegisterHousehold {
                    pin,
                    place,
                    members,
                    number: number(consented),
                    date,
                    consented,
                }))
            }
        ),
        (pin(), pin(), to_head(), date(), any::<bool>()).prop_map(
            |(pin, with, to_head, date, consented)| {
                Command::JoinHousehold(Box::new(JoinHousehold {
                    pin,
                    with,
                    to_head,
                    date,
                    consented,
                }))
            }
        ),
        (pin(), select(ResidenceEnding::ALL), date()).prop_map(|(pin, how, date)| {
            Command::EndResidence(Box::new(EndResidence { pin, how, date }))
        }),
        (pin(), stay, of(super::host())).prop_filter_map(
            "a stay somewhere, in order",
            |(pin, stay, host)| {
                let (absence, place, from, until) = stay;
                let told = from <= until && (absence.is_some() || !place.is_empty());
                told.then(|| {
                    Command::RegisterStay(Box::new(RegisterStay {
                        pin,
                        absence,
                        place,
                        from,
                        until,
                        host: host.filter(|_| absence.is_none()),
                    }))
                })
            }
        ),
        (
            pin(),
            any::<bool>(),
            vec(pin(), 0..3),
            of(date()),
            of(date())
        )
            .prop_map(|(pin, absence, others, from, last_day)| {
                Command::EndStay(Box::new(match absence {
                    true => EndStay::new(pin, absence),
                    false => EndStay {
                        pin,
                        absence,
                        others,
                        from,
                        last_day,
                    },
                }))
            }),
        (
            guests::list(),
            of(super::host()),
            place(),
            1_i64..,
            date(),
            of(1_i64..),
            text()
        )
            .prop_map(|(guests, host, place, arrived, until, told, reason)| {
                Command::NotifyStay(Box::new(NotifyStay {
                    guests,
                    host,
                    place,
                    arrived: Timestamp(arrived),
                    until,
                    told: told.map(Timestamp),
                    reason,
                }))
            }),
        (of(pin()), 1_u64.., of(date()), text()).prop_map(|(pin, stay, until, reason)| {
            let stay = StayId(stay);
            Command::AmendStay(Box::new(AmendStay {
                pin,
                stay,
                until,
                reason,
            }))
        }),
    ]
    .boxed()
}
