//! Households that move, persons who stay elsewhere, are away, or leave the country.

use banyan_wire::person::date_to_wire;
use banyan_wire::v1::{self, command::Kind};
use rand::RngExt as _;

use super::LiveError;
use super::offices::{By, Offices};
use super::village::{RESIDENCE, Village};

const DAY_MS: i64 = 24 * 60 * 60 * 1_000;
/// When guests arrive: 20:00.
const EVENING_MS: i64 = 20 * 60 * 60 * 1_000;

impl Village {
    /// A household goes to another address, now and then in another province.
    pub(super) async fn moves(&mut self, offices: &Offices) -> Result<(), LiveError> {
        let head = self.somebody(|village, person| {
            let home = village.people[person].home;
            home.is_some_and(|home| {
                village.homes[home]
                    .iter()
                    .any(|one| one.person == person && one.relation == v1::Relation::Head)
            })
        });
        let Some((head, home)) = head.and_then(|head| Some((head, self.people[head].home?))) else {
            return Ok(());
        };
        let mut all = self.household(home);
        all.retain(|&person| person != head);
        all.insert(0, head);
        let province = match self.rng.random_bool(0.4) {
            true => self.rng.random_range(0..offices.provinces()),
            false => self.people[head].province,
        };
        self.settle(offices, &all, province).await
    }

    /// A temporary residence in another province is registered, or is over.
    pub(super) async fn stay(&mut self, offices: &Offices) -> Result<(), LiveError> {
        let Some(person) = self.somebody(|_, _| true) else {
            return Ok(());
        };
        let by = self.office_of(person);
        let ends = self.people[person].facts.stays.is_some();
        let elsewhere = (self.people[person].province + 1) % offices.provinces();
        let to = offices.code(elsewhere).to_owned();
        let kind = if ends {
            Kind::EndStay(Box::new(v1::EndStay {
                pin: self.pin(person),
                absence: false,
                ..Default::default()
            }))
        } else {
            Kind::RegisterStay(Box::new(v1::RegisterStay {
                pin: self.pin(person),
                absence: v1::AbsenceCase::Unspecified.into(),
                place: Some(v1::Place {
                    province: to.clone(),
                    ..v1::Place::default()
                }),
                from: Some(date_to_wire(self.day)),
                until: Some(date_to_wire(self.day.months_later(12))),
                ..Default::default()
            }))
        };
        if self.write(offices, by, RESIDENCE, kind).await?.is_some() {
            let facts = &mut self.people[person].facts;
            facts.version += 1;
            facts.stays = (!ends).then_some(to);
        }
        Ok(())
    }

    /// A house in another province tells of a guest, now and then a day too late.
    pub(super) async fn visit(&mut self, offices: &Offices) -> Result<(), LiveError> {
        let Some(person) = self.somebody(|_, _| true) else {
            return Ok(());
        };
        let host = (self.people[person].province + 1) % offices.provinces();
        let province = offices.code(host).to_owned();
        let late = self.rng.random_bool(0.2);
        let evening = self.day.midnight_in_viet_nam().get() + EVENING_MS;
        let told = Kind::NotifyStay(Box::new(v1::NotifyStay {
            pin: self.pin(person),
            place: Some(v1::Place {
                province: province.clone(),
                ..v1::Place::default()
            }),
            arrived_ms: evening,
            until: Some(date_to_wire(self.day.days_later(3))),
            told_ms: evening + if late { DAY_MS } else { 0 },
            reason: "visits kin".to_owned(),
            ..Default::default()
        }));
        // It is that office's to enter, which may not read the record.
        let by = By::Registrar(host);
        if let Some(accepted) = self.write(offices, by, RESIDENCE, told).await? {
            let visits = &mut self.people[person].visits;
            visits.push((accepted.stay, province, late));
        }
        Ok(())
    }

    pub(super) async fn absence(&mut self, offices: &Offices) -> Result<(), LiveError> {
        let Some(person) = self.somebody(|_, _| true) else {
            return Ok(());
        };
        if self.people[person].facts.away.is_none() {
            let to = self.rng.random_range(0..offices.provinces());
            let until = self.day.months_later(14);
            let case = v1::AbsenceCase::Other;
            return self.declare(offices, person, (case, to), until).await;
        }
        let ended = Kind::EndStay(Box::new(v1::EndStay {
            pin: self.pin(person),
            absence: true,
            ..Default::default()
        }));
        let by = self.office_of(person);
        if self.write(offices, by, RESIDENCE, ended).await?.is_some() {
            let facts = &mut self.people[person].facts;
            facts.version += 1;
            facts.away = None;
        }
        Ok(())
    }

    pub(super) async fn emigration(&mut self, offices: &Offices) -> Result<(), LiveError> {
        let Some(person) = self.somebody(|village, person| village.age(person) >= 18) else {
            return Ok(());
        };
        let ended = Kind::EndResidence(Box::new(v1::EndResidence {
            pin: self.pin(person),
            how: v1::ResidenceEnding::SettledAbroad.into(),
            date: Some(date_to_wire(self.day)),
        }));
        let by = self.office_of(person);
        if self.write(offices, by, RESIDENCE, ended).await?.is_none() {
            return Ok(());
        }
        let left = self.people[person].home.take();
        let gone = &mut self.people[person];
        gone.emigrated = true;
        gone.facts.version += 1;
        gone.facts.lives = Default::default();
        gone.facts.away = None;
        match left {
            Some(left) => {
                self.homes[left].retain(|member| member.person != person);
                self.follow_departure(offices, left).await
            }
            None => Ok(()),
        }
    }
}
