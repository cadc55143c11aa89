//! Household lists in cases that the random histories do not reach.

use banyan_domain::civil::{as_entered, entered_by, household_number};
use banyan_domain::legacy::has_drifted;
use banyan_domain::person::Past;
use banyan_domain::*;

use crate::story::Registry;

const HOME: &str = "lives-at: 40/412/16663/Số 5; issued: 2020-06-01";
const HEAD: &str = "RegisterPerson; name: Tạ Văn Giáp; born: 1960; sex: MALE; household: HK1 HEAD";
const COURT: &str = "basis: COURT_DECISION; document: COURT_DECISION 1";

struct List(Registry);

impl List {
    /// A head and his wife, whose form gives the street number `at`.
    fn couple(at: u8) -> Self {
        let mut list = Self(Registry::default());
        list.enter(&format!("{HEAD}; {HOME}"));
        let home = HOME.replace("Số 5", &format!("Số {at}"));
        list.enter(&format!(
            "RegisterPerson; name: Lê Thị Ất; born: 1962; sex: FEMALE; household: HK1 SPOUSE; \
             head: Tạ Văn Giáp; {home}"
        ));
        list
    }

    fn member(&mut self, year: u16, sex: &str, relation: &str) {
        self.enter(&format!(
            "RegisterPerson; name: Tạ Minh An; born: {year}-01-02; sex: {sex}; \
             household: HK1 {relation}; head: Tạ Văn Giáp; {HOME}"
        ));
    }

    fn enter(&mut self, words: &str) {
        self.0.send_line(words).outcome.result.expect(words);
    }

    fn record(&self, id: u64) -> PersonVersion {
        let record = self.0.record(id);
        assert_eq!(has_drifted(&self.0.view, &record), Ok(false));
        record
    }

    fn has(&self, id: u64, code: FindingCode) -> bool {
        self.record(id).findings.iter().any(|it| it.code == code)
    }

    /// The wife's relation and head on a day.
    fn on(&self, day: &str) -> (Relation, String) {
        let (day, known_at) = (CalendarDate::parse(day).unwrap(), Timestamp(i64::MAX));
        let past = Past {
            view: &self.0.view,
            day,
            known_at,
        };
        let data = past.person(PersonId(2)).unwrap().unwrap().data;
        let household = data.household.as_ref().unwrap();
        (
            household.relation(),
            household.head().map_or(&data.name, |it| &it.name).full(),
        )
    }
}

#[test]
fn forms_beyond_a_full_household_name_no_head_and_cost_nothing_later() {
    let mut list = List::couple(5);
    for _ in 0..200 {
        list.member(1990, "MALE", "CO_TENANT");
    }
    list.enter("RecordDeath; pin: of person 1; died: DECEASED 2026-05-01");
    list.enter(&format!("AnnulDeath; pin: of person 1; {COURT}"));
    list.member(1995, "MALE", "CHILD");
    assert_eq!(list.record(203).links[0].person, PersonId(1));
    for id in [51, 202] {
        let record = list.record(id);
        assert!(list.has(id, FindingCode::HouseholdFull) && record.data.household.is_none());
        assert_eq!(
            (record.version.get(), household_number(&record)),
            (1, Some("HK1"))
        );
    }
}

#[test]
fn no_record_names_a_voided_head() {
    let mut list = List::couple(5);
    list.enter("RequestVoid; pin: of person 1");
    list.enter("VoidRecord; pin: of person 1");
    assert!(
        list.has(2, FindingCode::RelativeContradicted) && list.record(2).data.household.is_none()
    );
}

#[test]
fn a_queried_wife_is_a_second_spouse_until_the_list_is_corrected() {
    let mut list = List::couple(40);
    list.enter("RegisterPerson; name: Vũ Thị Hai; born: 1970; sex: FEMALE");
    list.enter("RegisterMarriage; pin: of person 1; with: of person 3");
    assert!(
        [1, 3]
            .iter()
            .all(|it| list.has(*it, FindingCode::SecondSpouse))
    );
    assert_eq!(
        as_entered(&list.record(2))
            .household
            .as_ref()
            .unwrap()
            .relation(),
        Relation::Spouse
    );
    list.enter("CorrectPerson; pin: of person 2; household: HK1 CO_TENANT; head: Tạ Văn Giáp");
    assert!(
        ![1, 3]
            .iter()
            .any(|it| list.has(*it, FindingCode::SecondSpouse))
    );
}

#[test]
fn heads_follow_each_other_by_date() {
    let mut list = List::couple(5);
    list.enter("RecordDeath; pin: of person 1; died: DECEASED 2026-02-01");
    list.enter("ChangeHead; pin: of person 2; on: 2026-06-01");
    list.enter(&format!("AnnulDeath; pin: of person 1; {COURT}"));
    assert_eq!(
        list.on("2026-03-01"),
        (Relation::Spouse, "Tạ Văn Giáp".into())
    );
    assert_eq!(list.on("2026-06-01"), (Relation::Head, "Lê Thị Ất".into()));
    let late = list
        .0
        .send_line("ChangeHead; pin: of person 1; on: 2026-05-01; members: of person 2 SPOUSE");
    let rules = vec![law::Rule::EndsAfterBeginning];
    assert_eq!(
        late.outcome.result,
        Err(Rejection::ResidenceRefused { rules })
    );
}

#[test]
fn late_entries_reach_a_members_past_the_history_and_the_search() {
    let mut list = List::couple(5);
    list.enter("ChangePerson; pin: of person 1; name: Tạ Văn Sau; on: 2026-06-01");
    list.enter("EndMarriage; pin: of person 1; with: of person 2; on: 2026-02-01");
    let late = list
        .0
        .send_line("ChangePerson; pin: of person 1; name: Tạ Văn Giữa; on: 2026-04-01");
    assert!(
        late.mutations
            .iter()
            .any(|it| matches!(it, Mutation::SetSearchEntry(_, Some(_))))
    );
    assert_eq!(entered_by(&list.record(1)).name.full(), "Tạ Văn Giữa");
    for (day, relation, head) in [
        ("2026-01-01", Relation::Spouse, "Tạ Văn Giáp"),
        ("2026-03-01", Relation::Other, "Tạ Văn Giáp"),
        ("2026-05-01", Relation::Other, "Tạ Văn Giữa"),
        ("2026-07-01", Relation::Other, "Tạ Văn Sau"),
    ] {
        assert_eq!(list.on(day), (relation, head.into()), "{day}");
    }
}

#[test]
fn a_remarried_widow_is_no_longer_the_heads_spouse() {
    let mut list = List::couple(5);
    list.enter("RecordDeath; pin: of person 1; died: DECEASED 2026-02-01");
    list.enter("RegisterPerson; name: Vũ Văn Hai; born: 1960; sex: MALE");
    list.enter("RegisterMarriage; pin: of person 2; with: of person 3");
    let household = list.0.view.household(HouseholdId(1)).unwrap().unwrap();
    assert_eq!(household.members[1].to_head.relation(), Relation::Other);
}

#[test]
fn a_successor_of_a_split_ward_settles_only_the_same_house() {
    let mut list = List::couple(5);
    list.enter("ReformUnits; since: 2026-01-01; units: 16700 Phường Mới in 412 <- + 16663");
    for (house, is_accepted) in [(99, false), (5, true)] {
        let sent = list.0.send_line(&format!("RegisterHousehold; pin: of person 2; place: 40/412/16700/Số {house}; as: registrar 16700"));
        assert_eq!(sent.outcome.result.is_ok(), is_accepted, "{house}");
    }
}

#[test]
fn listed_relatives_are_kin_even_after_they_move() {
    for (relation, born, command) in [
        ("SIBLING", 1965, "RegisterMarriage"),
        ("PARENT", 1940, "RegisterMarriage"),
        ("GRANDCHILD", 2002, "RegisterMarriage"),
        ("SIBLING", 2020, "RegisterAdoption"),
        ("GRANDCHILD", 2020, "RegisterAdoption"),
        ("CO_TENANT", 1965, "RegisterMarriage"),
    ] {
        for moves in [false, true] {
            let mut list = List::couple(5);
            list.enter("RecordDeath; pin: of person 2; died: DECEASED 2026-02-01");
            list.member(born, "FEMALE", relation);
            if moves {
                list.enter("RegisterHousehold; pin: of person 3; place: 40/412/16666/Số 1");
            }
            let sent = list
                .0
                .send_line(&format!("{command}; pin: of person 3; with: of person 1"));
            let is_refused = matches!(sent.outcome.result, Err(Rejection::LinkRefused { .. }));
            assert_eq!(
                is_refused,
                relation != "CO_TENANT",
                "{relation} {command} {moves}"
            );
        }
    }
    let mut list = List::couple(5);
    list.member(1938, "MALE", "PARENT");
    list.member(1940, "FEMALE", "PARENT");
    list.enter("RegisterMarriage; pin: of person 3; with: of person 4");
}

#[test]
fn the_heads_wife_may_not_decide_about_a_listed_child() {
    let mut list = List::couple(5);
    list.member(1990, "MALE", "CHILD");
    list.enter("NameOfficer; pin: of person 2; acts-as: at@central");
    let sent = list.0.send_line(
        "RecordDeath; pin: of person 3; died: DECEASED 2026-02-01; as: centre named at@central",
    );
    let denial = law::policy::Denial::OwnAffair;
    assert_eq!(sent.outcome.result, Err(Rejection::NotAllowed { denial }));
}

#[test]
fn adopting_a_listed_child_keeps_the_father() {
    let mut list = List::couple(5);
    list.member(2020, "MALE", "CHILD");
    list.enter("RegisterAdoption; pin: of person 3; with: of person 1");
    assert_eq!(
        list.record(3).data.father.as_ref().unwrap().pin,
        list.record(1).pin
    );
}

#[test]
fn a_death_before_a_divorce_is_queried() {
    let mut list = List::couple(5);
    list.enter("EndMarriage; pin: of person 1; with: of person 2; on: 2026-03-01");
    list.enter("RecordDeath; pin: of person 1; died: DECEASED 2026-02-01");
    assert!(list.has(1, FindingCode::LinkedAfterDeath));
}

#[test]
fn the_upgrade_spoils_no_card_by_linking_a_list() {
    let mut list = List(Registry::default());
    list.0.tell(&[("given", "feature level 3")]);
    list.enter(&format!("{HEAD}; {HOME}"));
    list.member(1990, "MALE", "CHILD");
    list.enter("ApplyForCard; pin: of person 2; case: FIRST_ISSUE");
    list.enter("CaptureCard; pin: of person 2");
    let step = |name| format!("{name}Card; pin: of person 2; as: centre named reviewer@central");
    for name in ["Check", "Approve", "Lease", "Produce"] {
        list.enter(&step(name));
    }
    list.0.tell(&[("given", "an upgrade")]);
    assert!(list.record(2).data.father.is_some());
    list.enter(&step("Deliver"));
}
