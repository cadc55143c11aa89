//! A few citizens who apply. Each step is retried, and the registers are verified after it.

use banyan_domain::applications::{
    Application, ApplicationRule, ApplicationState, ApplicationView as _, Figures, Month, Procedure,
};
use banyan_domain::engine::Tables as _;
use banyan_domain::registers::verify_registers;
use banyan_domain::sharing::directory::{DirectoryKey, DirectoryValue};
use banyan_domain::{
    Accepted, ApplyContext, CalendarDate, Locality, PersonVersion, Rejection, Timestamp, View as _,
};

use crate::fixtures::{application_id, commit_and_retry, context, today};
use crate::story::Registry;
use crate::words::{Given, fields};

pub(super) const HOME: &str = "40/412/16663";
pub(super) const CITY: &str = "01/001/00004";

pub(super) const ABSENCE: &str =
    "DeclareAbsence; pin: #1; place: 01/001/00004; from: 2026-11-22; until: 2028-01-01";
pub(super) const STAY: &str = "RequestMove; members: #1 HEAD, #2 HEAD, #4 HEAD; \
    place: 01/001/00004; until: 2027-06-01; called: Lê Văn Cường; host: #5";
pub(super) const MOVE: &str =
    "RequestMove; members: #1 HEAD, #2 SPOUSE, #4 CHILD; place: 01/001/00004";
pub(super) const JOIN: &str =
    "JoinHousehold; pin: #7; with: #1; relation: CO_TENANT; ward: 40/412/16663";
pub(super) const SPLIT: &str =
    "RegisterHousehold; pin: #1; members: #2 SPOUSE, #4 CHILD; place: 40/412/16663/Số 2";
pub(super) const BIRTH: &str = "RegisterBirth; name: Cao Thị An; born: 2026-11-20; \
    registered-at: 40/412/16663; father: Cao Văn Bình #1; mother: Mai Thị Dung #2; \
    joins: #2 CO_TENANT";
pub(super) const MARRIAGE: &str = "RegisterMarriage; pin: #7; with: #6; at: 40/412/16663";

/// 1 and 2 are married, and live with their child 4 in the household of 3. 5 is a head in the city.
/// 6, who stays in the city, and 7 are single and in no household.
const PEOPLE: &str = "\
RegisterPerson; name: Cao Văn Bình; sex: MALE; born: 1985-03-01; lives-at: 40/412/16663
RegisterPerson; name: Mai Thị Dung; born: 1987-04-02; lives-at: 40/412/16663
RegisterPerson; name: Cao Văn Ất; sex: MALE; born: 1955-01-02; lives-at: 40/412/16663
RegisterMarriage; pin: #1; with: #2; on: 2012-01-01
RegisterBirth; name: Cao Thị Em; born: 2015-06-01; father: Cao Văn Bình #1; mother: Mai Thị Dung #2
RegisterHousehold; pin: #3; members: #1 CHILD, #2 CO_TENANT, #4 CO_TENANT; \
    place: 40/412/16663/Số 1; on: 2020-01-01
RegisterPerson; name: Lê Văn Cường; sex: MALE; born: 1970-05-06; lives-at: 01/001/00004
RegisterHousehold; pin: #5; place: 01/001/00004; on: 2020-01-01
RegisterPerson; name: Vũ Thị Hoa; born: 1995-07-08; lives-at: 40/412/16666
RegisterStay; pin: #6; place: 01/001/00004; from: 2026-01-01; until: 2026-12-01
RegisterPerson; name: Hồ Văn Khoa; sex: MALE; born: 1993-09-10; lives-at: 40/412/16663";

#[derive(Clone)]
pub(super) struct Town {
    pub(super) registry: Registry,
    pub(super) today: CalendarDate,
    /// Minutes after noon.
    pub(super) minutes: i64,
}

impl Town {
    pub(super) fn new() -> Self {
        let mut town = Self {
            registry: Registry::default(),
            today: today(),
            minutes: 0,
        };
        town.run(PEOPLE);
        town
    }

    /// Applies a line in which `#1` means `of person 1`.
    pub(super) fn send(&mut self, line: &str) -> Result<Accepted, Rejection> {
        let line = format!("{}; today: {}", line.replace('#', "of person "), self.today);
        let (noon, envelope) = self.registry.next(&Given(&fields(&line)));
        let context = ApplyContext {
            time: Timestamp(noon.get() + self.minutes * 60_000),
            ..context(self.registry.index(), 0)
        };
        let result = commit_and_retry(&mut self.registry.view, &context, &envelope).result;
        for (name, is_consistent) in verify_registers(&self.registry.view, || true).unwrap() {
            assert!(is_consistent, "{name} after {line}");
        }
        result
    }

    /// Applies lines that must be accepted.
    #[track_caller]
    pub(super) fn run(&mut self, lines: &str) {
        for line in lines.lines() {
            assert_eq!(self.send(line).err(), None, "{line}");
        }
    }

    #[track_caller]
    pub(super) fn refuses(&mut self, line: &str, rule: ApplicationRule) {
        assert_eq!(self.send(line), Err(rule.into()), "{line}");
    }

    #[track_caller]
    pub(super) fn file(&mut self, applicant: u64, command: &str) {
        self.run(&format!(
            "FileApplication; by: #{applicant}; for: {command}"
        ));
    }

    #[track_caller]
    pub(super) fn answer(&mut self, citizen: u64, step: &str) {
        self.run(&format!("AnswerApplication; by: #{citizen}; step: {step}"));
    }

    #[track_caller]
    pub(super) fn decide(&mut self, step: &str) {
        self.run(&format!("DecideApplication; step: {step}"));
    }

    pub(super) fn application(&self, number: u64) -> Application {
        let found = self.registry.view.application(application_id(number));
        found.unwrap().unwrap()
    }

    /// The state of application 1.
    pub(super) fn state(&self) -> ApplicationState {
        self.application(1).state
    }

    pub(super) fn records(&self) -> Vec<PersonVersion> {
        self.registry.view.versions().cloned().collect()
    }

    pub(super) fn household_of(&self, person: u64) -> Vec<u64> {
        let household = self
            .registry
            .record(person)
            .residence
            .unwrap()
            .household()
            .unwrap();
        let household = self.registry.view.household(household).unwrap().unwrap();
        household.living().map(|it| it.person.get()).collect()
    }

    /// The sum over all months, localities and procedures.
    pub(super) fn figures(&self) -> Figures {
        let (month, mut sum) = (Month::of(self.today), Figures::default());
        let table = DirectoryKey::ApplicationFigures(month, Locality::default(), Procedure::Birth);
        let visited = self.registry.view.visit_table(&table, &mut |value| {
            if let DirectoryValue::Figures(figures) = value {
                sum += *figures;
            }
            Ok(true)
        });
        visited.unwrap();
        sum
    }
}
