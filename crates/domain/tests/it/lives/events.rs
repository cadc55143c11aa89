//! Draws the events of a history, in the words of [`crate::story`].

use banyan_domain::CommandName::{self, *};
use banyan_domain::RelationshipRole::{self, Child, ClosedRecord, MayBeSame, Parent, Spouse};
use banyan_domain::cards::CardState;
use banyan_domain::residence::moves::{MoveState, MoveView as _};
use banyan_domain::{CalendarDate, FeatureLevel, MemoryView, PersonVersion, Pin, Sex};

use super::town::{BIRTHPLACE, Town, WARDS, kin, links};
use crate::told::told_place;
use crate::words::{Given, bond};

/// How often each command is drawn. Some also occur as part of another's step.
const WEIGHTS: &[(usize, &[CommandName])] = &[
    (
        14,
        &[
            RegisterPerson,
            RegisterMarriage,
            RecordDeath,
            CorrectPerson,
            MergeRecords,
        ],
    ),
    (
        8,
        &[
            RegisterBirth,
            AnnulDeath,
            EndMarriage,
            ChangePerson,
            RegisterHousehold,
            ChangeHead,
            JoinHousehold,
        ],
    ),
    (
        5,
        &[
            RecogniseParent,
            EndParentage,
            RegisterAdoption,
            AppointGuardian,
            PartRecords,
            EndResidence,
            ImportCard,
            ApplyForCard,
            RequestMove,
            ConfirmMove,
        ],
    ),
    (
        3,
        &[
            EndAdoption,
            EndGuardianship,
            ReestablishPin,
            AllotPin,
            ReformUnits,
            VoidRecord,
            HoldCard,
        ],
    ),
    (
        1,
        &[
            RegisterStay,
            DeclareAbsence,
            EndStay,
            EndAbsence,
            NotifyStay,
            AmendStay,
            WithdrawStay,
            ReportDuplicate,
            DismissDuplicate,
            NameOfficer,
            RequestVoid,
            RecordUnidentifiedDeath,
            RefuseMove,
            WithdrawMove,
            ReportCardLost,
            ReleaseCard,
            RevokeCard,
        ],
    ),
];

const REVIEWER: &str = "as: centre named reviewer@central";
const FAMILY_NAMES: [&str; 8] = ["Tạ", "Lê", "Lý", "Hồ", "Vũ", "Cao", "Mai", "Phan"];
const MIDDLE_NAMES: [&str; 5] = ["Minh", "Ngọc", "Thanh", "Xuân", "Hoài"];
const GIVEN_NAMES: [&str; 9] = [
    "An", "Bình", "Châu", "Giang", "Hà", "Khánh", "Lâm", "Quý", "Tú",
];

/// Blocks that belong together. A block is one line, with `; ` between its fields.
#[derive(Clone)]
pub(crate) struct Step {
    pub(crate) blocks: Vec<String>,
    /// The blocks were mistakes, and are taken back at once in the order of entry.
    pub(crate) mistaken: bool,
}

impl From<String> for Step {
    fn from(block: String) -> Self {
        Self {
            blocks: vec![block],
            mistaken: false,
        }
    }
}

pub(crate) fn fields(block: &str) -> Vec<(&str, &str)> {
    block
        .split("; ")
        .filter_map(|it| it.split_once(": "))
        .collect()
}

fn pin(person: &PersonVersion) -> &str {
    person.pin.as_ref().map_or("040175999999", Pin::as_str)
}

fn named(person: &PersonVersion) -> String {
    format!("{} {}", person.data.name.full(), pin(person))
}

fn born(person: &PersonVersion) -> u16 {
    person.data.birth_date.year()
}

fn relation(member: &PersonVersion, head: &PersonVersion) -> &'static str {
    let is = |tie: &RelationshipRole| kin(head, *tie).any(|it| it == member.person);
    [Spouse, Child, Parent]
        .into_iter()
        .find(is)
        .map_or("CO_TENANT", RelationshipRole::label)
}

/// The block that takes back an accepted one, if the registry has a way to.
pub(crate) fn reversal(before: &Town, block: &str) -> Option<String> {
    let fields = fields(block);
    let given = Given(&fields);
    let holder = |word| before.holder(Pin::parse(given.get(word)?).ok()?);
    let person = holder("pin")?;
    // Annulling a link that the record already stated is a ruling, and does more than reverse.
    let annul = |command: &str, tie| {
        let other = holder("with")?;
        // A PIN that no record has may be mistyped, so a form then states its spouse by name.
        let is_stated = [(person, other), (other, person)]
            .iter()
            .any(|(one, other)| {
                one.data.spouse.iter().any(|it| {
                    it.pin.is_some_and(|pin| before.holder(pin).is_none())
                        && before.names.contains(&(other.person, it.name.full()))
                })
            });
        let is_new =
            links(person, tie).all(|it| it.person != other.person) && !(tie == Spouse && is_stated);
        let is_plain = !before.is_queried(person.person) && !before.is_queried(other.person);
        (is_new && is_plain).then(|| format!("{command}; with: {}; how: ANNULMENT", pin(other)))
    };
    let words = match given.get("command")? {
        "RecordDeath" => "AnnulDeath; basis: COURT_DECISION; document: COURT_DECISION 1".into(),
        "RegisterMarriage" => annul("EndMarriage", Spouse)?,
        "RecogniseParent" => annul("EndParentage", Parent)?,
        "RegisterAdoption" => annul("EndAdoption", RelationshipRole::AdoptiveParent)?,
        "CorrectPerson" if given.get("name").is_some() => {
            format!("CorrectPerson; name: {}", person.data.name.full())
        }
        "CorrectPerson" if given.get("lives-at").is_some() => {
            format!(
                "CorrectPerson; lives-at: {}",
                told_place(&person.data.permanent_residence)
            )
        }
        "MergeRecords" => format!("PartRecords; with: {}", given.get("with")?),
        "RequestVoid" => "WithdrawVoid".into(),
        "ImportCard" => format!("RemoveImportedCard; on: {}", given.get("on")?),
        "HoldCard" => "ReleaseCard".into(),
        _ => return None,
    };
    Some(format!(
        "command: {words}; pin: {}; today: {}",
        pin(person),
        given.get("today")?
    ))
}

/// A request, and another officer's decision.
pub(crate) fn by_two(words: &str) -> [String; 2] {
    [
        format!("RequestRevert; {words}"),
        format!("RevertEvent; {words}; as: centre named third@central"),
    ]
}

/// A collected form, without its PIN.
#[derive(Clone)]
struct Form {
    sex: Sex,
    year: usize,
    words: String,
}

pub(crate) struct Events {
    random: u64,
    /// Numbers names and PINs, so that none is drawn twice.
    serial: usize,
    /// Days since the start of 2026.
    days: usize,
    forms: Vec<Form>,
    /// The registrations that have yet to arrive.
    late: Vec<String>,
    /// Also draws later stays, renewals and families' stays. Off, each seed keeps its events.
    pub(super) has_tenants: bool,
}

impl Events {
    /// Starts a history of three families.
    pub(crate) fn new(seed: u64) -> Self {
        let mut events = Self {
            random: seed,
            serial: 0,
            days: 60,
            forms: Vec::new(),
            late: Vec::new(),
            has_tenants: false,
        };
        for number in 1001..=1003 {
            events.family(number);
        }
        events
    }

    /// SplitMix64, so that a seed means the same whatever the versions of our dependencies.
    pub(crate) fn below(&mut self, bound: usize) -> usize {
        self.random = self.random.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let bits = (self.random ^ self.random >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let bits = (bits ^ bits >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        ((bits ^ bits >> 31) % bound as u64) as usize
    }

    fn one_in(&mut self, times: usize) -> bool {
        self.below(times) == 0
    }

    fn pick<T>(&mut self, from: impl IntoIterator<Item = T>) -> Option<T> {
        let mut all = Vec::from_iter(from);
        (!all.is_empty()).then(|| all.swap_remove(self.below(all.len())))
    }

    fn living<'a>(
        &mut self,
        town: &'a Town,
        fits: impl Fn(&PersonVersion) -> bool,
    ) -> Option<&'a PersonVersion> {
        self.pick(
            town.open()
                .filter(|it| it.pin.is_some() && it.death.is_none() && fits(it)),
        )
    }

    /// The PINs of two records between which a link holds.
    fn linked(&mut self, town: &Town, tie: RelationshipRole) -> Option<String> {
        let pairs = town
            .open()
            .flat_map(|one| kin(one, tie).map(move |other| (one, other)));
        let (one, other) = self.pick(pairs)?;
        Some(format!(
            "pin: {}; with: {}",
            pin(one),
            pin(town.record(other))
        ))
    }

    fn days_ago(&self, days: usize) -> CalendarDate {
        CalendarDate::new(2026, 1, 1)
            .unwrap()
            .days_later((self.days - days) as u16)
    }

    /// The day of an event. A third are entered up to two months late.
    fn date(&mut self) -> CalendarDate {
        let late = if self.one_in(3) { self.below(60) } else { 0 };
        self.days_ago(late)
    }

    fn name(&mut self) -> String {
        self.serial += 1;
        let lists: [&[&str]; 3] = [&FAMILY_NAMES, &MIDDLE_NAMES, &GIVEN_NAMES];
        lists.map(|it| it[self.serial % it.len()]).join(" ")
    }

    fn new_pin(&mut self, sex: Sex, year: usize) -> String {
        self.serial += 1;
        let century = 2 * (year / 100 - 19) + usize::from(sex == Sex::Female);
        format!("040{century}{:02}7{:05}", year % 100, self.serial)
    }

    fn address(&mut self, wards_merged: bool) -> String {
        let ward = match self.below(WARDS.len()) {
            1 if wards_merged => 0,
            ward => ward,
        };
        format!("{}/Số {}", WARDS[ward], 1 + self.below(99))
    }

    /// A couple and their children: on forms that name relatives by PIN, or in an ordinary list
    /// that gives only the relation to the head.
    fn family(&mut self, number: usize) {
        use Sex::{Female, Male};
        let (is_list, home, head) = (
            self.one_in(2),
            self.address(false),
            usize::from(self.one_in(4)),
        );
        let people = [
            (Male, 1962),
            (Female, 1968),
            (Male, 1992),
            (Female, 2002),
            (Female, 2013),
        ];
        let people = people.map(|(sex, year)| {
            let year = year + self.below(5);
            (self.name(), self.new_pin(sex, year), sex, year)
        });
        let named = |at: usize| format!("{} {}", people[at].0, people[at].1);
        let lacks_parents = number == 1003 && self.one_in(2);
        for (at, (name, pin, sex, year)) in people.iter().enumerate() {
            let is_uncollected = if lacks_parents {
                at < 2
            } else {
                at > 1 && self.one_in(3)
            };
            if is_uncollected {
                continue;
            }
            let home = if self.one_in(15) {
                self.address(false)
            } else {
                home.clone()
            };
            let head_words = if is_list && self.one_in(2) {
                people[head].0.clone()
            } else {
                named(head)
            };
            let seat = match at {
                _ if at == head => "HEAD".into(),
                0 | 1 => format!("SPOUSE; head: {head_words}"),
                _ => format!("CHILD; head: {head_words}"),
            };
            let relatives = match (at, is_list) {
                (0 | 1, true) if self.one_in(2) => "; status: MARRIED".into(),
                (_, true) => String::new(),
                (0 | 1, false) => format!("; married: {}", named(1 - at)),
                (_, false) => format!(
                    "; status: NEVER_MARRIED; father: {}; mother: {}",
                    named(0),
                    named(1)
                ),
            };
            let words = format!(
                "name: {name}; born: {year}-03-1{at}; sex: {}; registered-at: {BIRTHPLACE}; \
                 issued: 2021-06-01; import: 7; lives-at: {home}; household: HK{number} {seat}{relatives}",
                sex.label()
            );
            let place = self.below(self.late.len() + 1);
            self.late
                .insert(place, format!("RegisterPerson; pin: {pin}; {words}"));
            self.forms.push(Form {
                sex: *sex,
                year: *year,
                words,
            });
        }
    }

    fn block(&self, words: &str) -> String {
        format!("command: {words}; today: {}", self.days_ago(0))
    }

    /// The first import. It leaves out up to three forms, which arrive later.
    pub(crate) fn import(&mut self) -> Vec<Step> {
        let left_out = self.below(4);
        let forms = self.late.split_off(left_out);
        forms.iter().map(|it| self.block(it).into()).collect()
    }

    pub(crate) fn step(&mut self, town: &Town, view: &MemoryView) -> Step {
        self.days += self.below(4);
        loop {
            let groups = WEIGHTS
                .iter()
                .flat_map(|(weight, names)| names.repeat(*weight));
            let name = match self.has_tenants && self.one_in(4) {
                true => self.pick([RegisterStay, RegisterStay, RequestMove, EndStay]),
                false => self.pick(groups),
            };
            let name = name.unwrap();
            if let Some(lines) = self.command(name, town, view) {
                return Step {
                    blocks: lines.lines().map(|it| self.block(it)).collect(),
                    mistaken: self.one_in(3),
                };
            }
        }
    }

    /// Sometimes amends any earlier event, or parts two records after events under the closed PIN.
    pub(crate) fn amendment(&mut self, town: &Town, view: &MemoryView) -> Option<Step> {
        let lines = match self.below(40) {
            0 => format!(
                "ReformUnits; since: 2027-01-15; units: 00004 Phường Mới in 001 <- 00004\nWithdrawReform; number: {}",
                view.reforms().len() + 1
            ),
            1..=4 => {
                let closed =
                    self.pick(town.records.iter().filter(|it| it.merged_into().is_some()))?;
                let (kept, closed) = (pin(town.kept(closed.person)), pin(closed));
                let names = [
                    RecordDeath,
                    RegisterMarriage,
                    EndMarriage,
                    CorrectPerson,
                    RegisterHousehold,
                    JoinHousehold,
                    EndResidence,
                    ChangeHead,
                ];
                let drawn = Vec::from_iter(
                    names
                        .repeat(3)
                        .into_iter()
                        .filter_map(|it| self.command(it, town, view)),
                );
                let events = drawn
                    .iter()
                    .filter(|it| it.contains(kept))
                    .map(|it| it.replace(kept, closed) + "\n");
                format!(
                    "{}PartRecords; pin: {kept}; with: {closed}",
                    String::from_iter(events)
                )
            }
            5..=16 => {
                let event = self.pick(
                    town.records
                        .iter()
                        .flat_map(|it| crate::story::standing(view, it.person)),
                )?;
                let (whose, name) = (pin(town.record(event.person)), event.provenance.command);
                let mut words = format!(
                    "pin: {whose}; event: {name} {}",
                    usize::from(self.one_in(5))
                );
                if self.one_in(3) {
                    let days = self.below(self.days);
                    words += &format!("; on: {}", self.days_ago(days));
                }
                by_two(&words).join("\n")
            }
            17 => {
                let words = format!("pin: {}", pin(self.living(town, |_| true)?));
                format!(
                    "RequestRevert; {words}; event: CorrectPerson\nWithdrawRevert; {words}; event: CorrectPerson\nEndResidence; {words}; how: ANNULLED"
                )
            }
            _ => return None,
        };
        Some(Step {
            blocks: lines.lines().map(|it| self.block(it)).collect(),
            mistaken: false,
        })
    }

    /// One block per line, or `None` if the command fits nobody.
    fn command(&mut self, name: CommandName, town: &Town, view: &MemoryView) -> Option<String> {
        let words = match name {
            RegisterPerson => return self.form(),
            RegisterBirth => self.birth(town)?,
            RecordDeath => self.death(town)?,
            AnnulDeath => {
                let dead = self.pick(town.open().filter(|it| it.death.is_some()))?;
                format!(
                    "pin: {}; basis: COURT_DECISION; document: COURT_DECISION 1",
                    pin(dead)
                )
            }
            RecordUnidentifiedDeath => {
                format!("born: 1970; died: DECEASED {} at {}", self.date(), WARDS[0])
            }
            RegisterMarriage | RecogniseParent | RegisterAdoption | AppointGuardian => {
                self.link(name, town)?
            }
            EndMarriage | EndParentage | EndAdoption | EndGuardianship => {
                self.unlink(name, town)?
            }
            ReportDuplicate | MergeRecords => return self.duplicate(name, town),
            DismissDuplicate => format!("{}; {REVIEWER}", self.linked(town, MayBeSame)?),
            PartRecords => self.linked(town, ClosedRecord)?,
            AllotPin => {
                let waiting = self.pick(town.open().filter(|it| it.awaits_number()))?;
                format!(
                    "pin: record {}; salt: {}",
                    waiting.person,
                    self.below(1 << 30)
                )
            }
            ReformUnits => {
                let units = self.pick([
                    "16663 Phường Thành Vinh in 412 <- 16663 16666",
                    "16700 Phường Vinh Tân in 412 <- + 16669",
                    "16672 Phường Hưng Lộc in 412 <- 16672",
                ])?;
                format!("since: {}; units: {units}", self.days_ago(0))
            }
            ConfirmMove | RefuseMove | WithdrawMove => {
                let requests = (1..).map_while(|number| view.move_request(number).unwrap());
                let open = self.pick(requests.filter(|it| it.state == MoveState::Open))?;
                format!(
                    "number: {}; pin: {}",
                    open.number,
                    open.request.members[0].pin.as_str()
                )
            }
            AmendStay | WithdrawStay => {
                let stay = self.pick(view.short_stays())?;
                format!(
                    "pin: {}; stay: {}; until: {}",
                    pin(town.record(stay.person)),
                    stay.stay,
                    stay.until.next()
                )
            }
            HoldCard | ReleaseCard | ReportCardLost | RevokeCard => {
                let card = self.pick(town.cards.iter().filter(|it| it.state.is_current()))?;
                format!("pin: {}", card.pin.as_str())
            }
            ApplyForCard => return self.application(town),
            _ if name.is_of_residence() => self.residence(name, town)?,
            _ => return self.record(name, town),
        };
        Some(format!("{name}; {words}"))
    }

    /// A late form, or a second one of the same person.
    fn form(&mut self) -> Option<String> {
        if self.one_in(2) {
            return self.late.pop();
        }
        let at = self.below(self.forms.len());
        let Form { sex, year, words } = self.forms[at].clone();
        let number = if self.one_in(6) {
            "number: later".into()
        } else {
            format!("pin: {}", self.new_pin(sex, year))
        };
        let identity = words.split("; lives-at").next()?;
        let words = match self.below(5) {
            0 => identity.to_owned(),
            1 => format!("{identity}; lives-at: {}", self.address(false)),
            _ => words,
        };
        Some(format!("RegisterPerson; {number}; {words}"))
    }

    fn birth(&mut self, town: &Town) -> Option<String> {
        let mother = self.living(town, |it| it.data.sex == Sex::Female && born(it) < 2008)?;
        let father = kin(mother, Spouse)
            .next()
            .map(|it| format!("; father: {}", named(town.record(it))));
        Some(format!(
            "name: {}; born: {}; sex: {}; registered-at: {BIRTHPLACE}; salt: {}; mother: {}{}",
            self.name(),
            self.date(),
            self.pick(["MALE", "FEMALE"])?,
            self.below(1 << 30),
            named(mother),
            father.unwrap_or_default()
        ))
    }

    /// A death or disappearance. Sometimes the survivor remarries at once.
    fn death(&mut self, town: &Town) -> Option<String> {
        let (person, date) = (self.living(town, |_| true)?, self.date());
        let whose = pin(person);
        if self.one_in(6) {
            return Some(format!(
                "pin: {whose}; died: MISSING {date}; basis: COURT_DECISION; document: COURT_DECISION 2"
            ));
        }
        let mut words = format!("pin: {whose}; died: DECEASED {date}");
        let is_free = |it: &PersonVersion| {
            it.data.sex == person.data.sex && born(it) < 2006 && kin(it, Spouse).count() == 0
        };
        if let Some(survivor) = kin(person, Spouse).next()
            && self.one_in(2)
            && let Some(next) = self.living(town, is_free)
        {
            words += &format!(
                "\nRegisterMarriage; pin: {}; with: {}",
                pin(town.record(survivor)),
                pin(next)
            );
        }
        Some(words)
    }

    fn link(&mut self, name: CommandName, town: &Town) -> Option<String> {
        let (date, is_careless) = (self.date(), self.one_in(4));
        if name != AppointGuardian && self.one_in(5) {
            let known = self.linked(
                town,
                if name == RegisterMarriage {
                    Spouse
                } else {
                    Parent
                },
            )?;
            return Some(format!("{known}; on: {date}"));
        }
        let is_free =
            |it: &PersonVersion| born(it) < 2007 && (is_careless || kin(it, Spouse).count() == 0);
        let one = self.living(town, |it| match name {
            RegisterMarriage => is_free(it),
            RecogniseParent => born(it) > 1990 && (is_careless || kin(it, Parent).count() < 2),
            _ => born(it) > 2010,
        })?;
        if matches!(name, RegisterMarriage | RecogniseParent) && self.one_in(10) {
            return Some(format!(
                "pin: {}; foreigner: Kim Min Su; on: {date}",
                pin(one)
            ));
        }
        let other = self.living(town, |it| match name {
            RegisterMarriage => is_free(it) && it.data.sex != one.data.sex,
            RegisterAdoption if is_careless => born(it) < born(one) && town.are_siblings(one, it),
            _ => born(it) + 18 < born(one),
        })?;
        Some(format!(
            "pin: {}; with: {}; on: {date}",
            pin(one),
            pin(other)
        ))
    }

    fn unlink(&mut self, name: CommandName, town: &Town) -> Option<String> {
        let how = if name != EndGuardianship && self.one_in(4) {
            "; how: ANNULMENT"
        } else {
            ""
        };
        let couple = if name == EndMarriage && self.one_in(5) {
            let one = self.living(town, |it| {
                it.data.spouse.is_some() && kin(it, Spouse).count() == 0
            })?;
            format!(
                "pin: {}; foreigner: {}",
                pin(one),
                one.data.spouse.as_ref()?.name.full()
            )
        } else {
            self.linked(town, bond(name).tie())?
        };
        Some(format!("{couple}; on: {}{how}", self.date()))
    }

    fn duplicate(&mut self, name: CommandName, town: &Town) -> Option<String> {
        let numbered = || town.open().filter(|it| it.pin.is_some());
        let pairs = numbered().flat_map(|one| numbered().map(move |other| (one, other)));
        let (one, other) = self.pick(pairs.filter(|(one, other)| {
            one.person != other.person && one.data.name == other.data.name
        }))?;
        let pair = format!("pin: {}; with: {}", pin(one), pin(other));
        Some(match name {
            MergeRecords => format!("ReportDuplicate; {pair}\n{name}; {pair}; {REVIEWER}"),
            _ => format!("{name}; {pair}"),
        })
    }

    /// The commands that concern one record.
    fn record(&mut self, name: CommandName, town: &Town) -> Option<String> {
        let person = self.living(town, |_| true)?;
        let whose = format!("pin: {}", pin(person));
        let words = match name {
            CorrectPerson => match self.below(7) {
                0..=2 => format!("name: {}", self.name()),
                3 => format!("lives-at: {}", self.address(town.wards_merged)),
                4 => {
                    let home = told_place(&person.data.permanent_residence);
                    format!(
                        "lives-at: {}/Số {}",
                        home.rsplit_once('/')?.0,
                        100 + self.below(99)
                    )
                }
                5 => format!(
                    "father: {}",
                    named(self.living(town, |it| it.data.sex == Sex::Male && born(it) < 1990)?)
                ),
                _ => format!("religion: 0{}", self.below(3)),
            },
            ChangePerson => format!("name: {}; on: {}", self.name(), self.date()),
            ReestablishPin => {
                let (year, salt) = (born(person) - 1, self.below(1 << 30));
                return Some(format!(
                    "CorrectPerson; {whose}; born: {year}-03-20\n{name}; {whose}; salt: {salt}"
                ));
            }
            VoidRecord => {
                let undo = if self.one_in(3) { "; import: 7" } else { "" };
                return Some(format!("RequestVoid; {whose}{undo}\n{name}; {whose}{undo}"));
            }
            RequestVoid => "reason: entered in error".into(),
            NameOfficer => format!("acts-as: officer{}@central", person.person),
            ImportCard => format!("on: 2025-0{}-15", 1 + self.below(9)),
            _ => panic!("{name} has no generator"),
        };
        Some(format!("{name}; {whose}; {words}"))
    }

    fn residence(&mut self, name: CommandName, town: &Town) -> Option<String> {
        let person = self.living(town, |it| match name {
            RegisterHousehold | RequestMove | ChangeHead => born(it) < 2008,
            EndStay => it.data.temporary_residence.is_some(),
            EndAbsence => it.data.temporary_absence.is_some(),
            _ => true,
        })?;
        let (whose, date, place) = (pin(person), self.date(), self.address(town.wards_merged));
        let others = town
            .household(person)
            .into_iter()
            .flat_map(|it| it.living());
        let members = others
            .filter(|it| it.person != person.person && (name == ChangeHead || !self.one_in(3)))
            .map(|it| town.record(it.person))
            .map(|it| format!("{} {}", pin(it), relation(it, person)));
        let members = Vec::from_iter(members).join(", ");
        let listed = if members.is_empty() {
            String::new()
        } else {
            format!("; members: {members}")
        };
        // This draws nothing, so that each seed keeps its events.
        let number = if town.level == FeatureLevel::LATEST && self.days.is_multiple_of(3) {
            format!("; number: H{}/{}", person.person, self.days)
        } else {
            String::new()
        };
        let words = match name {
            RegisterHousehold => format!("on: {date}; place: {place}{listed}{number}"),
            ChangeHead => format!("on: {date}{listed}{number}"),
            RegisterStay if self.has_tenants => self.stay(person, &place, date)?,
            RequestMove if self.has_tenants && self.one_in(2) => {
                let stay = self.stay(person, &place, date)?.replace("from:", "on:");
                let all = format!("{whose} HEAD, {members}");
                format!("{stay}; members: {}", all.trim_end_matches(", "))
            }
            EndStay if self.has_tenants => self.end_of_stay(person, town)?,
            RequestMove => {
                let (ward, all) = (place.split('/').nth(2)?, format!("{whose} HEAD, {members}"));
                format!(
                    "on: {date}; place: {place}; members: {}{number}; as: registrar {ward}",
                    all.trim_end_matches(", ")
                )
            }
            JoinHousehold => {
                let head =
                    town.record(self.pick(town.households.values().filter_map(|it| it.head()))?);
                format!(
                    "on: {date}; with: {}; relation: {}",
                    pin(head),
                    relation(person, head)
                )
            }
            EndResidence => format!(
                "on: {date}; how: {}",
                self.pick(["SETTLED_ABROAD", "LEASE_OVER"])?
            ),
            RegisterStay | DeclareAbsence => format!(
                "place: {place}; from: {date}; until: {}",
                date.months_later(20)
            ),
            NotifyStay => format!("place: {place}; arrived: {date}; until: {}", date.next()),
            _ => return Some(format!("pin: {whose}")),
        };
        Some(format!("pin: {whose}; {words}"))
    }

    /// A stay from `date`, one that begins later, or a renewal.
    fn stay(&mut self, person: &PersonVersion, place: &str, date: CalendarDate) -> Option<String> {
        let known = self.pick(person.data.stay_terms());
        let (place, from) = match (self.below(3), known) {
            (0, Some(term)) => (told_place(term.place()), term.until()?.next()),
            (1, _) => (
                place.to_owned(),
                date.days_later(61 + self.below(200) as u16),
            ),
            _ => (place.to_owned(), date),
        };
        let until = from.months_later(2 + self.below(18) as u16);
        let host = if self.one_in(2) {
            "; called: Bà Sen"
        } else {
            ""
        };
        Some(format!(
            "place: {place}; from: {from}; until: {until}{host}"
        ))
    }

    /// Ends one of a person's terms, also for some who share it, today or on an earlier day.
    fn end_of_stay(&mut self, person: &PersonVersion, town: &Town) -> Option<String> {
        let term = self.pick(person.data.stay_terms())?;
        let home = |of: &PersonVersion| of.residence.and_then(|it| it.household());
        let shares = |other: &&PersonVersion| {
            other.person != person.person
                && other.pin.is_some()
                && home(other).is_some()
                && home(other) == home(person)
                && other.data.stay_terms().any(|it| it.place() == term.place())
        };
        let others = town.open().filter(shares);
        let others = Vec::from_iter(others.map(|it| format!("{} HEAD", pin(it))));
        let mut words = format!("from: {}", term.from()?);
        if !others.is_empty() && !self.one_in(4) {
            words += &format!("; members: {}", others.join(", "));
        }
        if self.one_in(2) {
            words += &format!("; until: {}", self.date().previous());
        }
        Some(words)
    }

    /// A card application, carried to its delivery or to an earlier end.
    fn application(&mut self, town: &Town) -> Option<String> {
        let person = self.living(town, |_| true)?;
        let states = town.cards_of(person.person).map(|it| it.state);
        let ground = match states.filter(|it| it.was_delivered()).last() {
            None => "FIRST_ISSUE",
            Some(CardState::Lost) => "LOST",
            Some(CardState::Revoked) => "AFTER_REVOCATION",
            Some(_) => "REQUEST",
        };
        let end: &[_] = match self.below(8) {
            0 => &[ReturnCard, WithdrawCard],
            1 => &[RejectCard],
            2 => &[ApproveCard, LeaseCard, SpoilCard],
            _ => &[ApproveCard, LeaseCard, ProduceCard, DeliverCard],
        };
        let whose = format!("pin: {}", pin(person));
        let mut lines = format!(
            "ApplyForCard; {whose}; case: {ground}\nCaptureCard; {whose}\nCheckCard; {whose}"
        );
        lines.extend(
            end.iter()
                .map(|name| format!("\n{name}; {whose}; {REVIEWER}")),
        );
        Some(lines)
    }
}
