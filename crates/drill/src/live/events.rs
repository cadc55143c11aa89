//! What happens to the persons of a village in a year, and who is told of it.

use banyan_wire::person::date_to_wire;
use banyan_wire::v1::{self, command::Kind};
use rand::RngExt as _;

use super::LiveError;
use super::founding::FORM;
use super::offices::{By, Offices};
use super::village::{Paper, RESIDENCE, Village};

/// Events for each 1,000 residents and year. Births, deaths and marriages are about those of Viet Nam in 2021; what is rare is more frequent here, so that a small
/// country sees it, too.
const RATES: [(Event, u32); 13] = [
    (Event::Birth, 16),
    (Event::Death, 7),
    (Event::Marriage, 7),
    (Event::Divorce, 1),
    (Event::Adoption, 1),
    (Event::Move, 12),
    (Event::Stay, 12),
    (Event::Visit, 8),
    (Event::Absence, 6),
    (Event::Correction, 6),
    (Event::Emigration, 1),
    (Event::Mistake, 4),
    (Event::Duplicate, 3),
];
/// Share of births with the wrong sex on paper, and of deaths of somebody else.
const MISTAKEN: f64 = 0.06;
/// Age of the oldest mothers, in years.
const MOTHERS_MAX: u16 = 44;
/// Tries to find somebody to whom an event can happen.
const TRIES: usize = 30;

pub(super) const BIRTH: Paper = Paper(
    v1::LegalBasis::BirthRegistration,
    v1::DocumentKind::BirthCertificate,
    "KS",
);
pub(super) const MARRIAGE: Paper = civil(v1::DocumentKind::MarriageCertificate, "KH");
const DEATH: Paper = civil(v1::DocumentKind::DeathCertificate, "KT");
const DECISION: Paper = civil(v1::DocumentKind::AuthorityDecision, "QD");
pub(super) const JUDGMENT: Paper = civil(v1::DocumentKind::CourtDecision, "LH");
pub(super) const EXTRACT: Paper = civil(v1::DocumentKind::CivilStatusExtract, "TL");
const UPDATE: Paper = Paper(
    v1::LegalBasis::Correction,
    v1::DocumentKind::UpdateForm,
    "CN",
);

const fn civil(kind: v1::DocumentKind, series: &'static str) -> Paper {
    Paper(v1::LegalBasis::CivilStatus, kind, series)
}

#[derive(Debug, Clone, Copy)]
enum Event {
    Birth,
    Death,
    Marriage,
    Divorce,
    Adoption,
    Move,
    Stay,
    Visit,
    Absence,
    Correction,
    Emigration,
    Mistake,
    Duplicate,
}

impl Village {
    /// A year from a day on.
    pub(super) async fn live(
        &mut self,
        offices: &Offices,
        from: banyan_domain::CalendarDate,
    ) -> Result<(), LiveError> {
        let total: u32 = RATES.iter().map(|(_, rate)| rate).sum();
        let expected = self.residents().len() as f64 * f64::from(total) / 1_000.0;
        let events = expected as u16 + u16::from(self.rng.random_bool(expected.fract()));
        for number in 0..events {
            let day = u32::from(number) * 360 / u32::from(events);
            self.day = from.days_later(u16::try_from(day).unwrap_or_default());
            let mut drawn = self.rng.random_range(0..total);
            for (event, rate) in RATES {
                if drawn < rate {
                    Box::pin(self.happens(offices, event)).await?;
                    break;
                }
                drawn -= rate;
            }
        }
        Ok(())
    }

    async fn happens(&mut self, offices: &Offices, event: Event) -> Result<(), LiveError> {
        match event {
            Event::Birth => self.birth(offices).await,
            Event::Death => self.death(offices).await,
            Event::Marriage => self.marriage(offices).await,
            Event::Divorce => self.divorce(offices).await,
            Event::Adoption => self.adoption(offices).await,
            Event::Move => self.moves(offices).await,
            Event::Stay => self.stay(offices).await,
            Event::Visit => self.visit(offices).await,
            Event::Absence => self.absence(offices).await,
            Event::Correction => self.correction(offices).await,
            Event::Emigration => self.emigration(offices).await,
            Event::Mistake => self.mistake(offices).await,
            Event::Duplicate => self.duplicate(offices).await,
        }
    }

    /// Some resident for whom something holds, if there soon is one.
    pub(super) fn somebody(&mut self, fits: impl Fn(&Self, usize) -> bool) -> Option<usize> {
        let residents = self.residents();
        let drawn = (0..TRIES).map(|_| self.rng.random_range(0..residents.len().max(1)));
        let drawn: Vec<usize> = drawn.collect();
        let drawn = drawn.into_iter().filter_map(|at| residents.get(at));
        drawn.copied().find(|&person| fits(self, person))
    }

    /// A wife who is not older than that, and her husband; both live in the country.
    pub(super) fn couple(&mut self, age: u16) -> Option<(usize, usize)> {
        let wife = self.somebody(|village, person| {
            let spouse = village.spouse(person);
            village.people[person].facts.sex == i32::from(v1::Sex::Female)
                && village.age(person) <= age
                && spouse.is_some_and(|spouse| !village.people[spouse].emigrated)
        })?;
        Some((wife, self.spouse(wife)?))
    }

    async fn birth(&mut self, offices: &Offices) -> Result<(), LiveError> {
        let Some((mother, father)) = self.couple(MOTHERS_MAX) else {
            return Ok(());
        };
        let Some(child) = self.birth_to(offices, father, mother).await? else {
            return Ok(());
        };
        self.join(offices, (child, mother), true).await?;
        if self.rng.random_bool(MISTAKEN) {
            self.other_sex(offices, child).await?;
        }
        Ok(())
    }

    /// The certificate had the wrong sex, and so has the number: both are put right.
    async fn other_sex(&mut self, offices: &Offices, child: usize) -> Result<(), LiveError> {
        let other = match self.people[child].facts.sex {
            1 => v1::Sex::Female,
            _ => v1::Sex::Male,
        };
        let corrected = self
            .correct(offices, child, |data| data.sex = other.into())
            .await?;
        if !corrected {
            return Ok(());
        }
        self.people[child].facts.sex = other.into();
        let renumbered = Kind::ReestablishPin(Box::new(v1::ReestablishPin {
            pin: self.pin(child),
            expected_version: self.people[child].facts.version,
            reason: "the sex was wrongly entered".to_owned(),
        }));
        let accepted = self
            .write(offices, By::Centre, DECISION, renumbered)
            .await?;
        if let Some(accepted) = accepted {
            let child = &mut self.people[child];
            child.facts.version += 1;
            child.former = Some(std::mem::replace(&mut child.facts.pin, accepted.pin));
        }
        Ok(())
    }

    /// Changes a record after reading it.
    async fn correct(
        &mut self,
        offices: &Offices,
        person: usize,
        change: impl FnOnce(&mut v1::PersonData),
    ) -> Result<bool, LiveError> {
        let by = self.office_of(person);
        let mut data = offices.record(by, &self.pin(person)).await?;
        change(&mut data);
        let corrected = Kind::CorrectPerson(Box::new(v1::CorrectPerson {
            pin: self.pin(person),
            expected_version: self.people[person].facts.version,
            data: Some(data),
            reason: "a slip of the pen".to_owned(),
            since: None,
            confirm: Vec::new(),
            assumed: Vec::new(),
            relation: 0,
            relation_text: String::new(),
        }));
        let accepted = self.write(offices, by, UPDATE, corrected).await?.is_some();
        self.people[person].facts.version += u32::from(accepted);
        Ok(accepted)
    }

    async fn correction(&mut self, offices: &Offices) -> Result<(), LiveError> {
        let Some(person) = self.somebody(|_, _| true) else {
            return Ok(());
        };
        // The first one is wrong again.
        for _ in 0..2 {
            let mut group = self.rng.random_range(1..=4);
            if group == self.people[person].facts.blood_group {
                group = group % 4 + 1;
            }
            let entered = |data: &mut v1::PersonData| data.blood_group = group;
            if self.correct(offices, person, entered).await? {
                self.people[person].facts.blood_group = group;
            }
        }
        Ok(())
    }

    /// A second form of a resident is entered and merged. Its blood group fills the kept record.
    async fn duplicate(&mut self, offices: &Offices) -> Result<(), LiveError> {
        let Some(person) =
            self.somebody(|village, person| village.people[person].facts.blood_group == 0)
        else {
            return Ok(());
        };
        let (by, pin) = (self.office_of(person), self.pin(person));
        let known = offices.record(by, &pin).await?;
        let data = v1::PersonData {
            name: known.name,
            birth_date: known.birth_date,
            sex: known.sex,
            nationalities: known.nationalities,
            birth_registration_place: known.birth_registration_place,
            permanent_residence: known.permanent_residence,
            blood_group: v1::BloodGroup::O.into(),
            ..Default::default()
        };
        let form = v1::RegisterPerson {
            data: Some(data),
            pin_later: true,
            ..Default::default()
        };
        let Some(second) = self
            .write(offices, by, FORM, Kind::RegisterPerson(Box::new(form)))
            .await?
        else {
            return Ok(());
        };
        let other_pin = format!("R{}", second.person_id);
        let mut two = Box::new(v1::Duplicate {
            pin,
            other_pin,
            reason: "collected twice".to_owned(),
            ..Default::default()
        });
        self.write(offices, by, UPDATE, Kind::ReportDuplicate(two.clone()))
            .await?;
        (two.expected_version, two.other_version) = (self.people[person].facts.version + 1, 2);
        let decision = Paper(v1::LegalBasis::Correction, DECISION.1, DECISION.2);
        self.write(offices, By::Centre, decision, Kind::MergeRecords(two))
            .await?;
        let facts = &mut self.people[person].facts;
        (facts.version, facts.blood_group) = (facts.version + 2, v1::BloodGroup::O.into());
        Ok(())
    }

    async fn death(&mut self, offices: &Offices) -> Result<(), LiveError> {
        let two = [self.somebody(|_, _| true), self.somebody(|_, _| true)];
        let eldest = two.into_iter().flatten();
        let Some(dead) = eldest.min_by_key(|&person| self.people[person].born) else {
            return Ok(());
        };
        let place = offices.code(self.people[dead].province).to_owned();
        let recorded = Kind::RecordDeath(Box::new(v1::RecordDeath {
            pin: self.pin(dead),
            death: Some(v1::Death {
                kind: v1::DeathKind::Deceased.into(),
                date: Some(date_to_wire(self.day)),
                place: Some(v1::Place {
                    province: place,
                    ..v1::Place::default()
                }),
            }),
        }));
        let by = self.office_of(dead);
        if self.write(offices, by, DEATH, recorded).await?.is_none() {
            return Ok(());
        }
        let widowed = self.spouse(dead);
        self.people[dead].facts.life_status = v1::LifeStatus::Deceased.into();
        self.people[dead].facts.version += 1;
        if let Some(widowed) = widowed {
            self.end_marriage(dead, widowed, v1::LinkEnding::Death);
            let facts = &mut self.people[widowed].facts;
            facts.version += 1;
            facts.marital_status = v1::MaritalStatus::DivorcedOrWidowed.into();
        }
        self.gone(dead, true, widowed);
        let mistaken = self.rng.random_bool(MISTAKEN);
        let at_once = self.rng.random_bool(0.5);
        if mistaken && at_once {
            self.returns(offices, dead, widowed).await?;
        }
        if let Some(home) = self.people[dead].home {
            self.choose_head(offices, home).await?;
        }
        if mistaken && !at_once {
            self.returns(offices, dead, widowed).await?;
        }
        Ok(())
    }

    /// It was another person who died.
    async fn returns(
        &mut self,
        offices: &Offices,
        person: usize,
        widowed: Option<usize>,
    ) -> Result<(), LiveError> {
        let annulled = Kind::AnnulDeath(Box::new(v1::AnnulDeath {
            pin: self.pin(person),
            expected_version: self.people[person].facts.version,
            reason: "another person died".to_owned(),
        }));
        let accepted = self.write(offices, By::Centre, DECISION, annulled).await?;
        if accepted.is_none() {
            return Ok(());
        }
        self.people[person].facts.version += 1;
        self.people[person].facts.life_status = v1::LifeStatus::Alive.into();
        if let Some(widowed) = widowed {
            self.end_marriage(person, widowed, v1::LinkEnding::Unspecified);
            let facts = &mut self.people[widowed].facts;
            facts.version += 1;
            facts.marital_status = v1::MaritalStatus::Married.into();
        }
        self.gone(person, false, widowed);
        Ok(())
    }

    /// Marks a member of a household as dead, or as back: then somebody else may be the head.
    fn gone(&mut self, person: usize, gone: bool, spouse: Option<usize>) {
        let Some(home) = self.people[person].home else {
            return;
        };
        let head = self.head(home);
        let relation = head
            .filter(|_| !gone)
            .map(|head| self.relation(head, person));
        for member in self.homes[home].iter_mut().filter(|it| it.person == person) {
            member.gone = gone;
            if let Some(relation) = relation
                && member.relation == v1::Relation::Head
            {
                member.relation = relation;
            }
        }
        if self.head(home) != head {
            self.head_changed(home, &[Some(person), spouse]);
        }
    }

    /// Writes down in both records how the newest marriage of two persons has ended, or that it has not.
    pub(super) fn end_marriage(&mut self, one: usize, other: usize, how: v1::LinkEnding) {
        for (whose, to) in [(one, other), (other, one)] {
            let record = self.people[to].record;
            let mut ties = self.people[whose].facts.ties.iter_mut().rev();
            let marriage = ties.find(|bond| bond.tie == v1::Tie::Spouse && bond.record == record);
            if let Some(marriage) = marriage {
                marriage.ended = how;
            }
        }
    }

    /// An office sends what the law does not allow.
    async fn mistake(&mut self, offices: &Offices) -> Result<(), LiveError> {
        let Some(person) = self.somebody(|village, person| village.age(person) >= 20) else {
            return Ok(());
        };
        let by = self.office_of(person);
        let dead = self.people.iter().position(|one| !one.lives());
        let (request, reason) = match (self.rng.random_range(0..3), dead) {
            (0, Some(dead)) => ((MARRIAGE, self.marrying(person, dead)), "LINK_REFUSED"),
            (1, Some(dead)) => {
                let recorded = Kind::RecordDeath(Box::new(v1::RecordDeath {
                    pin: self.pin(dead),
                    death: Some(v1::Death {
                        kind: v1::DeathKind::Deceased.into(),
                        date: Some(date_to_wire(self.day)),
                        place: None,
                    }),
                }));
                let by = self.office_of(dead);
                let request = (DEATH, recorded);
                return self
                    .refused(offices, by, request, "PERSON_ALREADY_DECEASED")
                    .await;
            }
            _ => {
                // Whoever has not let anybody know stays where he is.
                let elsewhere = (self.people[person].province + 1) % offices.provinces();
                let drawn = Kind::RegisterHousehold(Box::new(v1::RegisterHousehold {
                    pin: self.pin(person),
                    place: Some(self.address(offices, elsewhere)),
                    date: Some(date_to_wire(self.day)),
                    consented: true,
                    ..v1::RegisterHousehold::default()
                }));
                let facts = &self.people[person].facts;
                let to = Some(offices.code(elsewhere));
                let declared = facts.away.as_ref().map(|(to, _)| to.as_str());
                let is_home = offices.acts_for(elsewhere, self.people[person].province);
                if is_home || declared == to || facts.stays.as_deref() == to {
                    return Ok(());
                }
                let by = By::Registrar(elsewhere);
                let request = (RESIDENCE, drawn);
                return self
                    .refused(offices, by, request, "NOT_ALLOWED_AT_DECISION")
                    .await;
            }
        };
        self.refused(offices, by, request, reason).await
    }
}
