//! The laws that compare the registry with what officers have entered.

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::RelationshipRole::{self, AdoptiveParent, Parent, Spouse};
use banyan_domain::cards::{CardId, CardState, CardStep};
use banyan_domain::mistakes::Standing;
use banyan_domain::{
    CalendarDate, Command, CommandName, CorrectPerson, DuplicateStep, FindingCode, LinkEnding,
    MemoryView, PersonId, PersonName, PersonVersion, RelatedPerson, Relation, TaskKind,
};

use super::Verdict;
use super::town::{Town, is_dead, links};
use crate::story::standing;
use crate::told::told_place;

type Pair = (PersonId, RelationshipRole, PersonId);

/// The officers' own notes of the commands that were accepted.
#[derive(Default)]
pub(super) struct Entries {
    registered: Vec<Pair>,
    ended: Vec<Pair>,
    /// Members whose form gives only their relation to the head, and the head's name.
    listed: Vec<(PersonId, RelationshipRole, PersonName)>,
    /// The date of each person's latest change of name.
    renamed: BTreeMap<PersonId, CalendarDate>,
    /// The date of the change that was entered last, which level 3 shows.
    renamed_last: BTreeMap<PersonId, CalendarDate>,
    lost: BTreeSet<CardId>,
    held: BTreeSet<CardId>,
}

impl Entries {
    /// Notes an accepted command, and checks its immediate effects.
    pub(super) fn note(
        &mut self,
        command: &Command,
        before: &Town,
        town: &Town,
        verdict: &mut Verdict,
    ) {
        if let Some(data) = command.registration().map(|it| &it.data)
            && data.spouse.is_none()
            && data.father.is_none()
            && let Some(stated) = &data.household
            && let Some(head) = stated.head()
        {
            let tie = if stated.relation() == Relation::Spouse {
                Spouse
            } else {
                Parent
            };
            self.listed
                .push((PersonId(town.records.len() as u64), tie, head.name.clone()));
        }
        let Some(old) = command.subject().and_then(|it| before.holder(*it.pin()?)) else {
            return;
        };
        let (id, new) = (old.person, town.record(old.person));
        let other = command.others().next().and_then(|pin| before.holder(*pin));
        verdict.about(id);
        match (command, other) {
            (Command::LinkPersons(link), Some(other)) => {
                let tie = link.bond.tie();
                self.registered.push((id, tie, other.person));

                verdict.law(
                    "nobody adopts a sibling",
                    tie != AdoptiveParent || !town.are_siblings(old, other),
                );
            }
            (Command::EndLink(link), Some(other)) => {
                let is_party = |it| [id, other.person].contains(&town.kept(it).person);
                self.registered
                    .retain(|it| !(it.1 == link.bond.tie() && is_party(it.0) && is_party(it.2)));
                self.ended.push((id, link.bond.tie(), other.person));
            }
            (Command::CorrectPerson(correction), _) => {
                self.note_correction(correction, old, new, verdict);
                check_shared_address(old, before, town, verdict);
            }
            (Command::Duplicate(two), Some(other)) if two.step == DuplicateStep::Merge => {
                let has_card =
                    |town: &Town, person| town.cards_of(person).any(|it| it.state.is_current());
                let cards = before.cards_of(id).chain(before.cards_of(other.person));
                if cards.filter(|it| it.state.was_delivered()).count() == 1 {
                    verdict.law(
                        "a merge keeps the only card",
                        has_card(town, id)
                            == (has_card(before, id) || has_card(before, other.person)),
                    );
                }
                let is_told = town.is_queried(id)
                    || new
                        .findings
                        .iter()
                        .any(|it| it.code == FindingCode::MergeConflict);
                let had_home = before.household(old).or(before.household(other)).is_some();
                verdict.law(
                    "a merge keeps a residence, or reports a conflict",
                    !had_home || new.residence.is_some() || is_dead(new) || is_told,
                );
            }
            (Command::Duplicate(two), _) if two.step == DuplicateStep::Part => {
                // An entry made while the records were merged may belong to either person.
                for pairs in [&mut self.registered, &mut self.ended] {
                    pairs.retain(|it| {
                        before.kept(it.0).person != id && before.kept(it.2).person != id
                    });
                }
            }
            (Command::RegisterHousehold(_), _) => {
                // The office has stated every relation again.
                let household = new.residence.and_then(|it| it.household());
                self.listed.retain(|it| {
                    town.record(it.0).residence.and_then(|it| it.household()) != household
                });
            }
            (Command::NameForeigner(it), _) if it.parent.is_some() => {
                self.listed.retain(|it| it.0 != id)
            }
            (Command::Card(card), _) => {
                let files = |state| {
                    town.cards_of(id)
                        .filter(move |it| it.state == state)
                        .map(|it| it.id)
                };
                match card.step {
                    CardStep::ReportLost => self.lost.extend(files(CardState::Lost)),
                    CardStep::Hold => self.held.extend(files(CardState::Held)),
                    CardStep::Release => self
                        .held
                        .retain(|held| town.cards_of(id).all(|it| it.id != *held)),
                    _ => {}
                }
            }
            _ => {}
        }
    }

    /// Strikes out the notes about events that have just been amended.
    pub(super) fn follow_amendments(&mut self, view: &MemoryView, before: &Town, town: &Town) {
        for (old, new) in before
            .records
            .iter()
            .zip(&town.records)
            .filter(|it| it.0.version != it.1.version)
        {
            let (id, all) = (new.person, Vec::from_iter(view.history(new.person)));
            for amends in all[old.version.0 as usize..]
                .iter()
                .filter_map(|it| it.revision.amends)
            {
                let is_amended = |it: &&banyan_domain::Link| {
                    amends.date.is_none()
                        && (it.recorded == amends.event && !it.from_forms
                            || it.ended.iter().any(|end| end.recorded == amends.event))
                };
                for link in old.links.iter().filter(is_amended).filter(|_| {
                    all[amends.event.0 as usize - 1]
                        .provenance
                        .command
                        .is_of_links()
                }) {
                    let pairs = if link.recorded == amends.event {
                        &mut self.registered
                    } else {
                        &mut self.ended
                    };
                    pairs.retain(|it| {
                        (before.kept(it.0).person, it.1, before.kept(it.2).person)
                            != (id, link.tie, link.person)
                    });
                }
                let changes = standing(view, id)
                    .into_iter()
                    .filter(|it| it.provenance.command == CommandName::ChangePerson);
                if all[amends.event.0 as usize - 1].provenance.command == CommandName::ChangePerson
                {
                    self.renamed.remove(&id);
                    self.renamed.extend(
                        changes
                            .filter_map(|it| Standing::of(it, all.iter().copied()).date())
                            .max()
                            .map(|day| (id, day)),
                    );
                }
            }
        }
    }

    fn note_correction(
        &mut self,
        correction: &CorrectPerson,
        old: &PersonVersion,
        new: &PersonVersion,
        verdict: &mut Verdict,
    ) {
        if correction.data.father != old.data.father {
            self.listed.retain(|it| it.0 != old.person);
        }
        let mut expected = &correction.data.name;
        if let Some(since) = correction.since {
            let latest = self.renamed.entry(old.person).or_insert(since);
            if since < *latest {
                expected = &old.data.name;
            }
            *latest = since.max(*latest);
            self.renamed_last.insert(old.person, since);
        } else if !verdict.applies && *expected != old.data.name {
            // The officer has stated today's name, as a correction of the change that was shown.
            self.renamed
                .extend(self.renamed_last.get_key_value(&old.person));
        }
        verdict.law(
            "a person has the name with the latest date",
            new.data.name == *expected,
        );
    }

    pub(super) fn check(&self, town: &Town, verdict: &mut Verdict) {
        let between = |(one, tie, other): Pair| {
            links(town.kept(one), tie).filter(move |it| it.person == town.kept(other).person)
        };
        for &pair in &self.ended {
            verdict.about(pair.0);
            verdict.law(
                "a form never brings back a link that a court ended",
                !between(pair).any(|it| it.holds() && it.from_forms),
            );
        }
        for &pair in &self.registered {
            verdict.about(pair.0);
            let parties = [pair.0, pair.2].map(|it| town.kept(it).person);
            let is_void = parties.iter().any(|it| town.record(*it).is_voided());
            let is_ruled_on = self.ended.iter().any(|it| {
                [it.0, it.2]
                    .iter()
                    .all(|it| parties.contains(&town.kept(*it).person))
            });
            verdict.law(
                "a registered link counts until it is annulled",
                is_void || is_ruled_on || between(pair).any(|it| !it.is_void()),
            );
        }
        for (member, tie, name) in &self.listed {
            let person = town.record(*member);
            let household = town
                .household(person)
                .filter(|it| it.living().all(|it| it.from_form));
            if let Some(head) = household.and_then(|it| it.head()).map(|it| town.record(it))
                && head.data.name == *name
                && !person.is_gone()
            {
                verdict.about(*member);
                let is_linked = links(person, *tie)
                    .chain(links(person, AdoptiveParent))
                    .count()
                    > 0;
                // The ruling may be about a record that was merged into this one.
                let is_ruled = person
                    .all_records()
                    .flat_map(|it| links(town.record(it), *tie))
                    .any(|it| {
                        town.kept(it.person).person == head.person
                            && it.ended.iter().any(|end| end.how == LinkEnding::Annulment)
                    });
                verdict.law(
                    "a listed spouse or child is linked, or has a task",
                    is_linked || is_ruled || town.is_queried(*member),
                );
            }
        }
        for card in town.cards.iter().filter(|it| it.state.is_current()) {
            let holder = town.kept(card.person);
            verdict.about(holder.person);
            verdict.law("the dead and the voided have no card", !holder.is_gone());
            verdict.law(
                "nobody has two cards",
                town.cards_of(holder.person)
                    .filter(|it| it.state.is_current())
                    .count()
                    == 1,
            );
            verdict.law("a lost card stays invalid", !self.lost.contains(&card.id));
            verdict.law(
                "a held card is invalid until its release",
                card.state == CardState::Held || !self.held.contains(&card.id),
            );
        }
    }
}

/// After a correction of the head, those who shared the head's address still do.
fn check_shared_address(old: &PersonVersion, before: &Town, town: &Town, verdict: &mut Verdict) {
    let new = town.record(old.person);
    let household = town
        .household(new)
        .filter(|it| it.head() == Some(new.person));
    for member in household
        .iter()
        .flat_map(|it| it.living())
        .map(|it| it.person)
    {
        let shares = |town: &Town, head: &PersonVersion| {
            town.record(member).data.permanent_residence == head.data.permanent_residence
        };
        verdict.law(
            "correcting the head's address corrects the household's",
            !shares(before, old) || shares(town, new) || town.is_queried(member),
        );
    }
}

/// What the registry says of each person, without record numbers, versions and annulled entries.
pub(super) fn facts(town: &Town) -> BTreeSet<String> {
    let label = |person| {
        town.record(person)
            .pin
            .map_or_else(|| format!("R{person}"), |it| it.as_str().to_owned())
    };
    let related = |it: &RelatedPerson| it.name.full();
    let mut facts = BTreeSet::new();
    for person in town.open() {
        let (data, whose) = (&person.data, label(person.person));
        let mut add = |fact: String| facts.insert(format!("{whose} {fact}"));
        add(format!(
            "is {}, {}",
            data.name.full(),
            person.life_status().label()
        ));
        add(format!("has status {:?}", data.marital_status));
        add(format!(
            "lives at {}",
            told_place(&data.permanent_residence)
        ));
        let relatives = [
            &data.father,
            &data.mother,
            &data.spouse,
            &data.legal_representative,
        ];
        add(format!(
            "names {:?}",
            relatives.map(|it| it.as_ref().map(related))
        ));
        for link in person
            .links
            .iter()
            .filter(|it| !it.is_void() && !it.tie.is_of_records())
        {
            let end = link.ended.as_ref().map(|it| (it.how, it.date.to_string()));
            add(format!(
                "has {:?} {}, ended: {end:?}",
                link.tie,
                label(link.person)
            ));
        }
        for member in town.household(person).iter().flat_map(|it| it.living()) {
            add(format!(
                "lives with {} {:?}",
                label(member.person),
                member.to_head
            ));
        }
        // Annulling a death leaves the card revoked, and parting settles a suspected duplicate.
        // A missing head shows in the members above. Entries of one day have one time here, so a
        // parting cannot tell that a card came before the merge.
        let excepted = [
            TaskKind::CardStaysRevoked,
            TaskKind::MayBeDuplicate,
            TaskKind::HeadMissing,
            TaskKind::EventsToAssign,
        ];
        for (task, _) in town
            .tasks
            .iter()
            .filter(|it| it.1 == person.person && !excepted.contains(&it.0.kind))
        {
            add(format!("has {task:?}"));
        }
    }
    facts
}
