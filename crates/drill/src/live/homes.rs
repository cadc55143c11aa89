//! Households: who lives together, moves in, moves out, and is the head.

use banyan_domain::CalendarDate;
use banyan_wire::person::date_to_wire;
use banyan_wire::v1::{self, command::Kind};
use rand::RngExt as _;

use super::LiveError;
use super::offices::{By, Offices};
use super::village::{Member, RESIDENCE, Village};

/// Share of moves to another province that the centre registers at once.
const BY_CENTRE: f64 = 0.2;
/// Months for which somebody who moves has declared to be away. From today: the offices decide today, whatever day the papers name.
const ON_THE_WAY: u16 = 2;

/// What somebody is to the head of a household, where it is none of the usual things.
const KIN: &str = "họ hàng";

impl Village {
    /// A household for these persons at an address in a province, wherever they have lived.
    pub(super) async fn settle(
        &mut self,
        offices: &Offices,
        persons: &[usize],
        province: usize,
    ) -> Result<(), LiveError> {
        let Some((&head, others)) = persons.split_first() else {
            return Ok(());
        };
        let place = self.address(offices, province);
        let by_centre = self.rng.random_bool(BY_CENTRE);
        if !by_centre {
            for &person in persons {
                self.let_go(offices, person, province).await?;
            }
        }
        let members: Vec<Member> = std::iter::once((head, v1::Relation::Head))
            .chain(others.iter().map(|&one| (one, self.relation(head, one))))
            .map(|(person, relation)| Member {
                person,
                relation,
                gone: false,
                from_form: false,
            })
            .collect();
        let registered = Kind::RegisterHousehold(Box::new(v1::RegisterHousehold {
            pin: self.pin(head),
            place: Some(place.clone()),
            members: self.named(&members),
            number: String::new(),
            date: Some(date_to_wire(self.day)),
            consented: true,
        }));
        let by = if by_centre {
            By::Centre
        } else {
            By::Registrar(province)
        };
        let accepted = self.write(offices, by, RESIDENCE, registered).await?;
        if accepted.is_none() {
            return Ok(());
        }
        let left: Vec<usize> = persons
            .iter()
            .filter_map(|&one| self.people[one].home)
            .collect();
        self.homes.push(Vec::new());
        for &person in persons {
            self.moves_in(person, self.homes.len() - 1, &place, province);
        }
        if let Some(home) = self.homes.last_mut() {
            *home = members;
        }
        for home in left {
            self.follow_departure(offices, home).await?;
        }
        Ok(())
    }

    /// Registers somebody in the household of another person.
    pub(super) async fn join(
        &mut self,
        offices: &Offices,
        (person, with): (usize, usize),
        newborn: bool,
    ) -> Result<(), LiveError> {
        let (Some(home), left) = (self.people[with].home, self.people[person].home) else {
            return Ok(());
        };
        if left == Some(home) {
            return Ok(());
        }
        let province = self.people[with].province;
        if !newborn {
            self.let_go(offices, person, province).await?;
        }
        let relation = self
            .head(home)
            .map_or(v1::Relation::Other, |head| self.relation(head, person));
        let joined = Kind::JoinHousehold(Box::new(v1::JoinHousehold {
            pin: self.pin(person),
            other_pin: self.pin(with),
            relation: relation.into(),
            relation_text: words_for(relation),
            date: Some(date_to_wire(self.day)),
            consented: true,
        }));
        let by = By::Registrar(province);
        let accepted = self.write(offices, by, RESIDENCE, joined).await?;
        if accepted.is_none() {
            return Ok(());
        }
        let (ward, detail) = self.people[with].facts.lives.clone();
        let place = v1::Place {
            ward,
            detail,
            ..v1::Place::default()
        };
        self.moves_in(person, home, &place, province);
        self.homes[home].push(Member {
            person,
            relation,
            gone: false,
            from_form: false,
        });
        match left {
            Some(left) => self.follow_departure(offices, left).await,
            None => Ok(()),
        }
    }

    /// The office of the home takes the declaration of whoever goes to another province.
    async fn let_go(
        &mut self,
        offices: &Offices,
        person: usize,
        province: usize,
    ) -> Result<(), LiveError> {
        if self.people[person].province == province {
            return Ok(());
        }
        let case = v1::AbsenceCase::Moving;
        let until = self.today.months_later(ON_THE_WAY);
        self.declare(offices, person, (case, province), until).await
    }

    /// Declares that somebody is away.
    pub(super) async fn declare(
        &mut self,
        offices: &Offices,
        person: usize,
        (case, province): (v1::AbsenceCase, usize),
        until: CalendarDate,
    ) -> Result<(), LiveError> {
        let to = offices.code(province).to_owned();
        let declared = Kind::RegisterStay(Box::new(v1::RegisterStay {
            pin: self.pin(person),
            absence: case.into(),
            place: Some(v1::Place {
                province: to.clone(),
                ..v1::Place::default()
            }),
            from: Some(date_to_wire(self.day)),
            until: Some(date_to_wire(until)),
            ..Default::default()
        }));
        let by = self.office_of(person);
        if self
            .write(offices, by, RESIDENCE, declared)
            .await?
            .is_some()
        {
            let facts = &mut self.people[person].facts;
            facts.version += 1;
            facts.away = Some((to, case.into()));
        }
        Ok(())
    }

    fn moves_in(&mut self, person: usize, home: usize, place: &v1::Place, province: usize) {
        if let Some(left) = self.people[person].home {
            self.homes[left].retain(|member| member.person != person);
        }
        let person = &mut self.people[person];
        let same_ward = !place.ward.is_empty() && person.facts.lives.0 == place.ward;
        if !same_ward {
            person.facts.away = None;
        }
        person.facts.version += 1;
        person.facts.lives = (place.ward.clone(), place.detail.clone());
        (person.home, person.province) = (Some(home), province);
    }

    pub(super) fn head(&self, home: usize) -> Option<usize> {
        let mut members = self.homes[home].iter();
        members
            .find(|one| !one.gone && one.relation == v1::Relation::Head)
            .map(|one| one.person)
    }

    /// Counts a version of each record that names the head, except those `counted` for the command.
    pub(super) fn head_changed(&mut self, home: usize, counted: &[Option<usize>]) {
        for one in &self.homes[home] {
            if one.from_form && !one.gone && !counted.contains(&Some(one.person)) {
                self.people[one.person].facts.version += 1;
            }
        }
    }

    pub(super) async fn follow_departure(
        &mut self,
        offices: &Offices,
        home: usize,
    ) -> Result<(), LiveError> {
        if self.head(home).is_none() {
            self.head_changed(home, &[]);
        }
        self.choose_head(offices, home).await
    }

    /// Where the head has died or left, the eldest is the next one.
    pub(super) async fn choose_head(
        &mut self,
        offices: &Offices,
        home: usize,
    ) -> Result<(), LiveError> {
        let mut living = self.household(home);
        let has_head = self.head(home).is_some();
        living.sort_by_key(|&person| self.people[person].born);
        let Some(&head) = living.first().filter(|_| !has_head) else {
            return Ok(());
        };
        let chosen: Vec<Member> = living
            .iter()
            .map(|&person| Member {
                person,
                relation: match person == head {
                    true => v1::Relation::Head,
                    false => self.relation(head, person),
                },
                gone: false,
                from_form: false,
            })
            .collect();
        let changed = Kind::RegisterHousehold(Box::new(v1::RegisterHousehold {
            pin: self.pin(head),
            members: self.named(&chosen),
            date: Some(date_to_wire(self.day)),
            ..v1::RegisterHousehold::default()
        }));
        let by = self.office_of(head);
        if self.write(offices, by, RESIDENCE, changed).await?.is_some() {
            self.people[head].facts.version += 1;
            self.head_changed(home, &[Some(head)]);
            for member in &mut self.homes[home] {
                let same = chosen.iter().find(|one| one.person == member.person);
                if let Some(same) = same {
                    member.relation = same.relation;
                }
            }
        }
        Ok(())
    }

    /// All but the head, as a command names them.
    fn named(&self, members: &[Member]) -> Vec<v1::NamedMember> {
        let others = members
            .iter()
            .filter(|member| member.relation != v1::Relation::Head);
        others
            .map(|member| v1::NamedMember {
                pin: self.pin(member.person),
                relation: member.relation.into(),
                relation_text: words_for(member.relation),
            })
            .collect()
    }

    /// What somebody is to a head.
    pub(super) fn relation(&self, head: usize, person: usize) -> v1::Relation {
        let record = self.people[person].record;
        let ties = &self.people[head].facts.ties;
        let bond = ties
            .iter()
            .find(|bond| bond.record == record && bond.holds());
        match bond.map(|bond| bond.tie) {
            Some(v1::Tie::Spouse) => v1::Relation::Spouse,
            Some(v1::Tie::Child | v1::Tie::AdoptedChild) => v1::Relation::Child,
            Some(v1::Tie::Parent | v1::Tie::AdoptiveParent) => v1::Relation::Parent,
            _ => v1::Relation::Other,
        }
    }
}

fn words_for(relation: v1::Relation) -> String {
    match relation {
        v1::Relation::Other => KIN.to_owned(),
        _ => String::new(),
    }
}
