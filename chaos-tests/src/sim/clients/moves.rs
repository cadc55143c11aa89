//! Move requests for the adults whom the other clients move, merge and declare dead.

use banyan_domain::residence::moves::{Destination, MoveAnswer, MoveState, MoveView};
use banyan_domain::{
    AreaCode, CalendarDate, Command, CommandName, Position, Role, VersionNumber, ViewFault,
};
use banyan_wire::moves::answer_kind;
use banyan_wire::person::date_to_wire;
use banyan_wire::v1::{self, LegalBasis, command::Kind};
use rand::RngExt as _;
use rand::seq::IndexedRandom as _;

use super::{Client, now, true_time};

/// No other client registers anybody in this province.
const DESTINATION: &str = "02";

/// A registrar requests and withdraws. The centre answers for all old wards at once.
pub(super) fn officer(command: CommandName) -> Option<(&'static str, Role)> {
    let area = AreaCode::parse(DESTINATION).ok()?;
    matches!(
        command,
        CommandName::RequestMove | CommandName::WithdrawMove
    )
    .then_some(("registrar-1", Role::Registrar { area }))
}

/// Whether an acknowledged step is stored, and a confirmation has moved everybody in one entry.
pub(in crate::sim) fn is_kept(
    view: &impl MoveView,
    command: &Command,
    number: u32,
    position: Position,
) -> Result<bool, ViewFault> {
    let Some(stored) = view.move_request(number)? else {
        return Ok(false);
    };
    match (command, command.name()) {
        (Command::RequestMove(request), _) => return Ok(stored.request == **request),
        (_, CommandName::RefuseMove) => return Ok(stored.state == MoveState::Refused),
        (_, CommandName::WithdrawMove) => return Ok(stored.state == MoveState::Withdrawn),
        _ => {}
    }
    for mover in &stored.movers {
        for number in 1.. {
            let Some(it) = view.version_at(mover.person, VersionNumber(number))? else {
                return Ok(false);
            };
            let is_there = match stored.request.destination {
                Destination::Temporary(..) => it
                    .data
                    .stay_terms()
                    .any(|term| *term.place() == stored.place),
                _ => it.data.permanent_residence == stored.place,
            };
            if it.provenance.position == position && is_there {
                break;
            }
        }
    }
    Ok(stored.state == MoveState::Completed)
}

impl Client {
    pub(super) async fn request_move(&mut self) -> Option<v1::AnswerMove> {
        let adults = self.known.lock().adults.clone();
        let today = CalendarDate::in_viet_nam(true_time(now()));
        let is_stay = self.rng.random_bool(0.3);
        let (second, first_day) = match is_stay {
            true => (
                v1::Relation::Head,
                today.months_later(self.rng.random_range(0..6)),
            ),
            false => (v1::Relation::Sibling, today),
        };
        let pair = adults.sample(&mut self.rng, 2);
        let members = pair.zip([v1::Relation::Head, second]);
        let members = members.map(|(adult, relation)| v1::Newcomer {
            pin: adult.pin.clone(),
            relation: relation.into(),
            ..Default::default()
        });
        let request = v1::RequestMove {
            members: members.collect(),
            place: Some(v1::Place {
                province: DESTINATION.into(),
                ..Default::default()
            }),
            date: Some(date_to_wire(first_day)),
            until: is_stay.then(|| date_to_wire(first_day.months_later(2))),
            host: is_stay.then(|| v1::StayHost {
                name: "Nhà trọ Sen".into(),
                pin: String::new(),
            }),
            consented: true,
            ..Default::default()
        };
        Some(v1::AnswerMove {
            pin: request.members.last()?.pin.clone(),
            number: self
                .file(LegalBasis::Residence, Kind::RequestMove(request.into()))
                .await?,
            reason: "Checked".into(),
        })
    }

    /// Answers twice. [`is_kept`] fails if both answers are accepted.
    pub(super) async fn answer_move(&mut self, message: v1::AnswerMove) {
        for _ in 0..2 {
            let answer = match self.rng.random_range(0..5) {
                0 => MoveAnswer::Refuse,
                1 => MoveAnswer::Withdraw,
                _ => MoveAnswer::Confirm,
            };
            let kind = answer_kind(answer, message.clone());
            if self.file(LegalBasis::Residence, kind).await.is_some() {
                self.nation
                    .observer()
                    .sometimes("a move request was answered");
            }
        }
    }
}
