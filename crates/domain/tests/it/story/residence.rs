//! Commands of a story about where somebody lives.

use banyan_domain::residence::moves::{AnswerMove, Destination, MoveAnswer, RequestMove};
use banyan_domain::{
    AbsenceCase, AmendStay, Command, CommandName, EndResidence, EndStay, Host, JoinHousehold,
    NewMember, NotifyStay, RegisterHousehold, RegisterStay, RelationToHead, ResidenceEnding,
    StayId, Text,
};

use super::Registry;
use crate::words::{Given, date, day, labelled, moment, place, reason, to_head};

impl Registry {
    /// The host of a stay is `called`.
    fn stay_host(&self, given: &Given<'_>) -> Option<Host> {
        let name = Text::new(given.get("called")?).unwrap();
        let pin = given.get("host").map(|words| self.numbered(words));
        Some(Host { name, pin })
    }

    pub(super) fn members(&self, given: &Given<'_>) -> Vec<NewMember> {
        let members = given.get("members").unwrap_or_default();
        let members = members.split(", ").filter(|member| !member.is_empty());
        let member = |words: &str| {
            let relation = words.find(char::is_uppercase).expect("PIN RELATION");
            NewMember {
                pin: self.numbered(words[..relation].trim()),
                to_head: match &words[relation..] {
                    "HEAD" => RelationToHead::HEAD,
                    words => to_head(words),
                },
            }
        };
        members.map(member).collect()
    }

    pub(super) fn request_move(&self, given: &Given<'_>) -> Command {
        let to = given.get("place").map(place).unwrap_or_default();
        Command::RequestMove(Box::new(RequestMove {
            number: given.get("number").map(|it| Text::new(it).unwrap()),
            members: self.members(given),
            destination: match (given.get("with"), given.get("until")) {
                (Some(host), _) => Destination::HouseholdOf(self.numbered(host)),
                (_, Some(_)) => Destination::Temporary(to, date(given, "until")),
                _ => Destination::NewHousehold(to),
            },
            host: self.stay_host(given),
            date: day(given),
            consented: given.get("consent") != Some("no"),
        }))
    }

    pub(super) fn answer_move(&self, given: &Given<'_>, answer: MoveAnswer) -> Command {
        Command::AnswerMove(Box::new(AnswerMove {
            number: given.get("number").expect("number").parse().unwrap(),
            pin: self.pin(given),
            answer,
            reason: Some(reason(given)),
        }))
    }

    pub(super) fn residence(&self, given: &Given<'_>, name: CommandName) -> Command {
        let pin = self.pin(given);
        let consented = given.get("consent") != Some("no");
        match name {
            CommandName::RegisterStay | CommandName::DeclareAbsence => {
                Command::RegisterStay(Box::new(RegisterStay {
                    pin,
                    absence: (name == CommandName::DeclareAbsence).then(|| {
                        labelled(
                            AbsenceCase::ALL,
                            AbsenceCase::label,
                            given.get("case").unwrap_or("OTHER"),
                        )
                    }),
                    place: given.get("place").map(place).unwrap_or_default(),
                    from: date(given, "from"),
                    until: date(given, "until"),
                    host: self.stay_host(given),
                }))
            }
            CommandName::EndStay | CommandName::EndAbsence => Command::EndStay(Box::new(EndStay {
                pin,
                absence: name == CommandName::EndAbsence,
                others: self.members(given).iter().map(|it| it.pin).collect(),
                from: given.get("from").map(|_| date(given, "from")),
                last_day: given.get("until").map(|_| date(given, "until")),
            })),
            CommandName::NotifyStay => Command::NotifyStay(Box::new(NotifyStay {
                guests: std::iter::once(pin)
                    .chain(self.members(given).iter().map(|it| it.pin))
                    .map(banyan_domain::StayGuest::Pin)
                    .collect(),
                host: None,
                place: place(given.get("place").expect("place")),
                arrived: moment(given.get("arrived").expect("arrived")),
                until: date(given, "until"),
                told: given.get("told").map(moment),
                reason: reason(given),
            })),
            CommandName::AmendStay | CommandName::WithdrawStay => {
                Command::AmendStay(Box::new(AmendStay {
                    pin: Some(pin),
                    stay: StayId(given.get("stay").expect("stay").parse().unwrap()),
                    until: (name == CommandName::AmendStay).then(|| date(given, "until")),
                    reason: reason(given),
                }))
            }
            CommandName::JoinHousehold => Command::JoinHousehold(Box::new(JoinHousehold {
                pin,
                with: self.numbered(given.get("with").expect("with")),
                to_head: to_head(given.get("relation").expect("relation")),
                date: day(given),
                consented,
            })),
            CommandName::EndResidence => Command::EndResidence(Box::new(EndResidence {
                pin,
                how: labelled(
                    ResidenceEnding::ALL,
                    ResidenceEnding::label,
                    given.get("how").unwrap_or("ANNULLED"),
                ),
                date: day(given),
            })),
            _ => Command::RegisterHousehold(Box::new(RegisterHousehold {
                pin,
                place: given.get("place").map(place),
                number: given.get("number").map(|it| Text::new(it).unwrap()),
                members: self.members(given),
                date: day(given),
                consented,
            })),
        }
    }
}
