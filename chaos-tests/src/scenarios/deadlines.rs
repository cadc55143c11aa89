//! A node without a quorum responds by the caller's deadline. Time is virtual, so the bound is exact.

use std::time::Duration;

use banyan_consensus::ReadLevel;
use banyan_domain::{
    Actor, CalendarDate, Envelope, IdempotencyKey, NodeId, Pin, Position, Principal, Role,
};
use banyan_drill::load::commands;
use banyan_wire::command::{command_from_wire, fingerprint};

use super::starvation::simulate;
use crate::sim::{
    clock::true_time,
    node::{Ask, Told},
    peers::{Answer, CLIENTS, Request},
    runtime::now,
};

const DEADLINE: Duration = Duration::from_millis(300);
const ROUND_TRIP: Duration = Duration::from_millis(3);
const CALLER: u64 = 1_000;

fn birth() -> Envelope {
    let birth = commands::birth(1, 1, CalendarDate::new(2026, 2, 25).unwrap(), Some("40"));
    let (head, command) = command_from_wire(&birth).unwrap();
    Envelope {
        actor: Actor {
            principal: Principal::new("centre").unwrap(),
            role: Role::Centre,
            admitted_by: NodeId(1),
            authentication: None,
        },
        key: IdempotencyKey::new(true_time(now()), [1; 10]),
        fingerprint: fingerprint(&birth),
        salt: 0,
        head,
        command,
    }
}

pub fn reads_and_writes_without_a_quorum_end_by_their_deadline() {
    simulate(async |nation, leader| {
        let all = Vec::from_iter(nation.living().iter().map(|it| it.id()));
        nation.cut(&all, &all, true);
        let pin = Pin::parse("040226000001").unwrap();
        let (term, index) = (1, 1_000);
        let levels = [
            ReadLevel::Linearizable,
            ReadLevel::Within(DEADLINE / 2),
            ReadLevel::After(Position { term, index }),
        ];
        // The leader comes first, while it still accepts writes.
        for node in [leader.id()].into_iter().chain(all) {
            let reads = levels.map(|level| Ask::Read { pin, level });
            for ask in [Ask::Submit(vec![birth()])].into_iter().chain(reads) {
                let request = Request::Client(Box::new(ask.clone()), DEADLINE);
                let (net, within) = (nation.net(), DEADLINE + ROUND_TRIP);
                match net.call(CALLER, node, CLIENTS, 512, within, request).await {
                    Ok(Answer::Client(Told::Refused | Told::Unknown | Told::NotProposed(_))) => {}
                    other => panic!("node {node}, {ask:?}: {other:?}"),
                }
            }
        }
    });
}
