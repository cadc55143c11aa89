//! Marriages, divorces and adoptions.

use banyan_wire::person::date_to_wire;
use banyan_wire::v1::{self, command::Kind};
use rand::RngExt as _;

use super::LiveError;
use super::events::{EXTRACT, JUDGMENT, MARRIAGE};
use super::offices::Offices;
use super::village::Village;

impl Village {
    pub(super) async fn marriage(&mut self, offices: &Offices) -> Result<(), LiveError> {
        let single = |sex: v1::Sex, age: u16| {
            move |village: &Self, person: usize| {
                let facts = &village.people[person].facts;
                facts.sex == i32::from(sex)
                    && village.age(person) >= age
                    && village.age(person) < 60
                    && village.spouse(person).is_none()
            }
        };
        let groom = self.somebody(single(v1::Sex::Male, 20));
        let bride = self.somebody(single(v1::Sex::Female, 18));
        let (Some(groom), Some(bride)) = (groom, bride) else {
            return Ok(());
        };
        if self.are_kin(groom, bride) {
            return Ok(());
        }
        let registered = self.marrying(groom, bride);
        let by = self.office_of(bride);
        if self
            .write(offices, by, MARRIAGE, registered)
            .await?
            .is_none()
        {
            return Ok(());
        }
        self.link(groom, bride, v1::Tie::Spouse, v1::Tie::Spouse);
        for person in [groom, bride] {
            self.people[person].facts.marital_status = v1::MaritalStatus::Married.into();
        }
        let mut family = vec![groom, bride];
        for parent in [groom, bride] {
            family.extend(self.children_with(parent));
        }
        let province = self.people[groom].province;
        self.settle(offices, &family, province).await
    }

    pub(super) fn marrying(&self, groom: usize, bride: usize) -> Kind {
        Kind::RegisterMarriage(Box::new(v1::LinkPersons {
            pin: self.pin(groom),
            other_pin: self.pin(bride),
            date: Some(date_to_wire(self.day)),
            ..v1::LinkPersons::default()
        }))
    }

    /// Children under age who live in the household of a parent.
    fn children_with(&self, parent: usize) -> Vec<usize> {
        let Some(home) = self.people[parent].home else {
            return Vec::new();
        };
        let mut children = self.household(home);
        children.retain(|&child| {
            let record = self.people[child].record;
            let ties = &self.people[parent].facts.ties;
            let is_child = |tie| matches!(tie, v1::Tie::Child | v1::Tie::AdoptedChild);
            self.age(child) < 18
                && ties
                    .iter()
                    .any(|bond| bond.record == record && is_child(bond.tie))
        });
        children
    }

    /// Whether two persons have a parent or grandparent in common, or one is that of the other, or a spouse of one is near kin of the other.
    fn are_kin(&self, one: usize, other: usize) -> bool {
        let (ours, theirs) = (self.above(one), self.above(other));
        let in_law = |person: usize, other: usize| {
            let near = |record| {
                let ties = &self.people[other].facts.ties;
                let mut near = ties.iter().filter(|bond| bond.tie != v1::Tie::Spouse);
                near.any(|bond| bond.record == record)
            };
            let ties = &self.people[person].facts.ties;
            let mut spouses = ties.iter().filter(|bond| bond.tie == v1::Tie::Spouse);
            spouses.any(|bond| near(bond.record))
        };
        let adopted =
            self.people[one].facts.ties.iter().any(|bond| {
                bond.record == self.people[other].record && bond.tie != v1::Tie::Spouse
            });
        adopted
            || ours.iter().any(|record| theirs.contains(record))
            || in_law(one, other)
            || in_law(other, one)
    }

    /// The records of a person, its parents and its grandparents.
    fn above(&self, person: usize) -> Vec<u64> {
        let mut all = vec![self.people[person].record];
        let mut newest = all.clone();
        for _ in 0..2 {
            let people = newest.iter().filter_map(|&record| self.known(record));
            let ties = people.flat_map(|person| &self.people[person].facts.ties);
            newest = ties
                .filter(|bond| bond.tie == v1::Tie::Parent)
                .map(|bond| bond.record)
                .collect();
            all.extend(&newest);
        }
        all
    }

    pub(super) async fn divorce(&mut self, offices: &Offices) -> Result<(), LiveError> {
        let Some((wife, husband)) = self.couple(u16::MAX) else {
            return Ok(());
        };
        let ended = Kind::EndMarriage(Box::new(v1::EndLink {
            pin: self.pin(wife),
            other_pin: self.pin(husband),
            how: v1::LinkEnding::Divorce.into(),
            date: Some(date_to_wire(self.day)),
        }));
        let by = self.office_of(husband);
        if self.write(offices, by, JUDGMENT, ended).await?.is_none() {
            return Ok(());
        }
        self.end_marriage(wife, husband, v1::LinkEnding::Divorce);
        for person in [wife, husband] {
            let facts = &mut self.people[person].facts;
            facts.version += 1;
            facts.marital_status = v1::MaritalStatus::DivorcedOrWidowed.into();
        }
        let province = self.rng.random_range(0..offices.provinces());
        self.settle(offices, &[husband], province).await
    }

    pub(super) async fn adoption(&mut self, offices: &Offices) -> Result<(), LiveError> {
        let child = self.somebody(|village, person| {
            let ties = &village.people[person].facts.ties;
            village.age(person) < 14 && ties.iter().all(|bond| bond.tie != v1::Tie::AdoptiveParent)
        });
        let (Some(child), Some((wife, husband))) = (child, self.couple(u16::MAX)) else {
            return Ok(());
        };
        let old = |parent: usize| self.age(parent) >= self.age(child) + 21;
        if !old(wife)
            || !old(husband)
            || [wife, husband].iter().any(|&one| self.are_kin(child, one))
        {
            return Ok(());
        }
        for parent in [wife, husband] {
            let adopted = Kind::RegisterAdoption(Box::new(v1::LinkPersons {
                pin: self.pin(child),
                other_pin: self.pin(parent),
                date: Some(date_to_wire(self.day)),
                parents_consent: true,
                child_consents: true,
                ..v1::LinkPersons::default()
            }));
            let by = self.office_of(parent);
            if self.write(offices, by, EXTRACT, adopted).await?.is_none() {
                return Ok(());
            }
            let ties = (v1::Tie::AdoptiveParent, v1::Tie::AdoptedChild);
            self.link(child, parent, ties.0, ties.1);
        }
        self.join(offices, (child, wife), false).await
    }
}
