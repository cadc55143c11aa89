//! The laws of families and households that hold at every moment.

use banyan_domain::RelationshipRole::{AdoptiveParent, Guardian, Parent, Spouse};
use banyan_domain::civil::as_entered;
use banyan_domain::{
    FindingCode, HouseholdVersion, Link, LinkEnding, MaritalStatus, Member, PersonVersion,
    RelatedPerson, Relation, Sex, TaskKind,
};

use super::Verdict;
use super::town::{Town, is_dead, kin, links};

pub(super) fn check(town: &Town, verdict: &mut Verdict) {
    for person in town.open() {
        verdict.about(person.person);
        check_links(town, person, verdict);
        check_dates(person, verdict);
        if !is_dead(person) {
            check_marriage(town, person, verdict);
            check_relatives(town, person, verdict);
        }
        if person.death.is_none() {
            check_seat(town, person, verdict);
        }
    }
    for household in town.households.values() {
        for member in household.living() {
            verdict.about(member.person);
            check_member(town, household, member, verdict);
        }
    }
}

fn ended_by(link: &Link, how: LinkEnding) -> bool {
    link.ended.iter().any(|end| end.how == how)
}

fn names(named: &RelatedPerson, person: &PersonVersion) -> bool {
    named.name == person.data.name && named.pin.is_none_or(|pin| Some(pin) == person.pin)
}

fn check_links(town: &Town, person: &PersonVersion, verdict: &mut Verdict) {
    verdict.law("nobody has three parents", kin(person, Parent).count() < 3);
    for link in person
        .links
        .iter()
        .filter(|it| !it.is_void() && !it.tie.is_of_records())
    {
        let other = town.record(link.person);
        let terms = |it: &Link| {
            (
                it.since,
                it.from_forms,
                it.ended.as_ref().map(|end| (end.how, end.date)),
            )
        };
        let mut halves = links(other, link.tie.reverse()).filter(|it| it.person == person.person);
        verdict.law(
            "links are mutual",
            other.is_closed() || halves.any(|it| terms(it) == terms(link)),
        );
        if link.holds() {
            verdict.law("nobody is linked to a closed record", !other.is_closed());
            verdict.law(
                "the dead have no spouse, guardian or ward",
                !link.tie.ends_with_life() || !is_dead(person),
            );
            verdict.law(
                "no link holds twice",
                kin(person, link.tie)
                    .filter(|it| *it == link.person)
                    .count()
                    == 1,
            );
        }
    }
}

fn check_dates(person: &PersonVersion, verdict: &mut Verdict) {
    for guardianship in links(person, Guardian).filter(|it| !it.is_void()) {
        let is_adopted = links(person, AdoptiveParent)
            .any(|adoption| !adoption.is_void() && adoption.since >= guardianship.since);
        verdict.law(
            "an adoption ends a guardianship",
            !is_adopted || !guardianship.holds(),
        );
        verdict.law(
            "only an adoption that counts ends a guardianship",
            is_adopted || !ended_by(guardianship, LinkEnding::Adoption),
        );
    }
    let mut of_birth = links(person, Parent).filter(|it| it.holds() && it.recorded.get() == 1);
    verdict.law(
        "a birth's links start on the date of birth",
        of_birth.all(|it| it.since == person.data.birth_date.latest()),
    );
}

fn check_marriage(town: &Town, person: &PersonVersion, verdict: &mut Verdict) {
    let (data, is_queried) = (&person.data, town.is_queried(person.person));
    let marriages = || links(person, Spouse).filter(|it| !it.is_void());
    let has = |code| marriages().any(|it| it.findings.contains(&code));
    let is_married = data.marital_status == Some(MaritalStatus::Married);
    let named = data.spouse.as_ref().and_then(|it| town.holder(it.pin?));
    verdict.law(
        "two spouses give a finding",
        kin(person, Spouse).count() < 2 || has(FindingCode::SecondSpouse) || is_queried,
    );
    for link in marriages() {
        let other = town.record(link.person);
        let is_told = is_queried || town.is_queried(other.person);
        if link.holds() {
            let are_kin = town.are_siblings(person, other)
                || kin(person, Parent).any(|it| it == other.person);
            verdict.law(
                "a marriage of close kin has a finding",
                !are_kin || has(FindingCode::MarriedCloseKin) || is_told,
            );
            verdict.law("a person with a spouse is married", is_married || is_told);
            let is_named = kin(person, Spouse).any(|it| {
                data.spouse
                    .iter()
                    .any(|named| names(named, town.record(it)))
            });
            verdict.law(
                "a record names the present spouse",
                is_named || is_told || has(FindingCode::SecondSpouse),
            );
            continue;
        }
        verdict.law(
            "nobody is widowed by a living person",
            !ended_by(link, LinkEnding::Death) || is_dead(other) || is_told,
        );
        if ended_by(link, LinkEnding::Remarriage) {
            let has_remarried = |it: &PersonVersion| {
                it.data.spouse.is_some()
                    || it
                        .all_records()
                        .any(|it| town.married_unlinked.contains(&it))
                    || links(it, Spouse).filter(|it| !it.is_void()).count() > 1
            };
            verdict.law(
                "an annulled remarriage ends no marriage",
                has_remarried(person) || has_remarried(other) || is_told,
            );
        }
        if kin(person, Spouse).count() == 0 {
            let has_another =
                data.spouse.is_some() && named.is_none_or(|it| it.person != other.person);
            let is_single = data.marital_status == Some(MaritalStatus::DivorcedOrWidowed);
            verdict.law(
                "a marriage that has ended leaves a person divorced or widowed",
                is_single || has_another || is_told,
            );
        }
    }
    if let Some(named) = named.filter(|_| is_married) {
        let is_linked = kin(person, Spouse).any(|it| it == named.person);
        verdict.law(
            "a named spouse is linked, or an officer is told",
            is_linked || is_queried,
        );
    }
}

fn check_relatives(town: &Town, person: &PersonVersion, verdict: &mut Verdict) {
    let (data, is_queried) = (&person.data, town.is_queried(person.person));
    let parents = || kin(person, Parent).chain(kin(person, AdoptiveParent));
    for parent in kin(person, Parent).map(|it| town.record(it)) {
        let named = if parent.data.sex == Sex::Male {
            &data.father
        } else {
            &data.mother
        };
        let is_named = parents().any(|it| named.iter().any(|named| names(named, town.record(it))));
        verdict.law(
            "a record names its linked parents as they are called now",
            is_named || is_queried,
        );
    }
    let mut guardians = kin(person, Guardian).map(|it| town.record(it)).peekable();
    verdict.law(
        "a record names its guardian",
        guardians.peek().is_none()
            || guardians.any(|it| {
                data.legal_representative
                    .iter()
                    .any(|named| names(named, it))
            }),
    );
    let relatives = [
        &data.father,
        &data.mother,
        &data.spouse,
        &data.legal_representative,
    ];
    let mut relatives = relatives
        .into_iter()
        .flatten()
        .filter_map(|it| town.holder(it.pin?));
    verdict.law(
        "naming a voided record gives a finding",
        !relatives.any(PersonVersion::is_voided) || !person.findings.is_empty(),
    );
}

fn check_seat(town: &Town, person: &PersonVersion, verdict: &mut Verdict) {
    let seats = town.households.values().flat_map(|household| {
        household
            .living()
            .filter(|it| it.person == person.person)
            .map(|_| household.household)
    });
    verdict.law(
        "a person is in the one household that the record names",
        seats.eq(town.household(person).map(|it| it.household)),
    );
    let head = person
        .data
        .household
        .as_ref()
        .and_then(|it| town.holder(it.head()?.pin?));
    verdict.law(
        "a person whose head is registered has a household or a task",
        head.is_none_or(|it| it.residence.is_none())
            || person.residence.is_some()
            || town.is_queried(person.person),
    );
    let stated = &as_entered(person).household;
    let waits = person.residence.is_none() && stated.iter().any(|it| it.head().is_some());
    let mut tasks = town
        .tasks
        .iter()
        .filter(|(_, whose)| *whose == person.person);
    let is_told = tasks.any(|(task, _)| task.kind == TaskKind::HeadNotFound);
    verdict.law(
        "a living member without a household has a task",
        !waits || is_told || town.is_queried(person.person),
    );
    verdict.law(
        "only a member who waits is told to find the head",
        waits || !is_told,
    );
}

fn check_member(town: &Town, household: &HouseholdVersion, member: &Member, verdict: &mut Verdict) {
    let (person, relation) = (town.record(member.person), member.to_head.relation());
    let head = household.head().map(|it| town.record(it));
    verdict.law("the members of a household are alive", !person.is_gone());
    verdict.law(
        "a household has one ward",
        town.ward(&person.data.permanent_residence) == town.ward(&household.place),
    );
    if let Some(stated) = &person.data.household {
        verdict.law(
            "a record has its household's relation to the head",
            stated.relation() == relation,
        );
        let is_present = stated
            .head()
            .is_none_or(|named| head.is_some_and(|it| names(named, it)));
        verdict.law("a record names the present head, or none", is_present);
    }
    let Some(head) = head else {
        let mut tasks = town
            .tasks
            .iter()
            .filter(|(task, _)| task.kind == TaskKind::HeadMissing);
        let has_task = tasks.any(|(_, whose)| household.living().any(|it| it.person == *whose));
        return verdict.law("a household has a head or a task", has_task);
    };
    verdict.law(
        "a household has one head",
        relation != Relation::Head || head.person == person.person,
    );
    if relation == Relation::Child && links(person, AdoptiveParent).count() == 0 {
        let parents = || kin(person, Parent).map(|it| town.record(it));
        verdict.law(
            "the head's child has no other parent in the head's place",
            parents().any(|it| it.person == head.person)
                || parents().all(|it| it.data.sex != head.data.sex),
        );
    }
    verdict.law(
        "a person who has never married is not the head's spouse",
        relation != Relation::Spouse
            || person.data.marital_status != Some(MaritalStatus::NeverMarried),
    );
    let marriages = || links(person, Spouse).filter(|it| it.person == head.person);
    if marriages().any(Link::holds) {
        verdict.law(
            "the head's spouse is listed as such",
            relation == Relation::Spouse,
        );
    } else if marriages().any(|it| !it.is_void() || ended_by(it, LinkEnding::Annulment)) {
        verdict.law(
            "a former spouse is not listed as the head's spouse",
            relation != Relation::Spouse,
        );
    }
}
