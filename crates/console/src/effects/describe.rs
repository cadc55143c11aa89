//! Turns the before and after of a dry run into sentences. Nothing here depends on the command.

use std::collections::BTreeSet;

use banyan_wire::v1::{self, CardState, LifeStatus, LinkEnding, TaskKind, Tie};
use maud::{Html, html};

use super::shared;
use crate::counter::{family, reversal};
use crate::person::{self, ByNumber, word};
use crate::{Page, relation, ui};

#[derive(Default)]
pub(super) struct Description {
    pub(super) irreversible: Vec<String>,
    /// A person, household or card, and what happens to it.
    changes: Vec<(String, Vec<String>)>,
    notes: Vec<&'static str>,
    /// The entered relations to a head that will not be shown.
    overruled: Vec<String>,
}

struct Writer<'a> {
    page: &'a Page,
    effects: &'a v1::Effects,
    others: &'a ByNumber,
    newcomer: &'a str,
    tabled: &'a BTreeSet<u64>,
    /// The changes of the `tabled` persons.
    of_tabled: Vec<(String, Vec<String>)>,
    out: Description,
}

impl Description {
    /// `newcomer` is the name of the person whom the command registers. `tabled` are the persons
    /// whose household and relation the review shows in a table.
    pub(super) fn of(
        page: &Page,
        effects: &v1::Effects,
        others: &ByNumber,
        newcomer: &str,
        tabled: &BTreeSet<u64>,
    ) -> Self {
        let mut writer = Writer {
            page,
            effects,
            others,
            newcomer,
            tabled,
            of_tabled: Vec::new(),
            out: Self::default(),
        };
        for record in effects.records.iter().chain(&effects.outside) {
            writer.record(record);
        }
        writer.out.changes = shared::merge_equal(writer.out.changes);
        for household in &effects.households {
            writer.household(household);
        }
        for card in &effects.cards {
            writer.card(card);
        }
        let mut out = writer.out;
        let once = shared::group(&writer.of_tabled).into_iter().map(|group| {
            let who = match group.persons.len() {
                count if count > 1 && count == tabled.len() => {
                    page.t("effects.everyone").to_owned()
                }
                _ => group.persons.join(", "),
            };
            (
                who,
                Vec::from_iter(group.lines.into_iter().map(str::to_owned)),
            )
        });
        out.changes = once.chain(out.changes).collect();
        out.changes.retain(|(_, lines)| !lines.is_empty());
        let is_empty = out.changes.is_empty() && out.irreversible.is_empty() && tabled.is_empty();
        out.notes.extend(effects.more.then_some("effects.more"));
        out.notes
            .extend(match (page.actor().role.area(), is_empty) {
                (Some(_), true) => Some("effects.none_here"),
                (Some(_), false) => Some("effects.only_here"),
                (None, true) => Some("effects.none"),
                (None, false) => None,
            });
        out
    }

    pub(super) fn render(&self, page: &Page) -> Html {
        let list = |lines: &[String]| html! { ul { @for line in lines { li { (line) } } } };
        html! {
            @for line in &self.overruled { p.notice.warn { (line) } }
            @if !self.changes.is_empty() {
                h2 { (page.t("effects.title")) }
                @for (subject, lines) in &self.changes { h3 { (subject) } (list(lines)) }
            }
            @for note in &self.notes { p.muted { (page.t(note)) } }
            @if !self.irreversible.is_empty() {
                .notice.bad.irreversible { h2 { (page.t("effects.irreversible")) } (list(&self.irreversible)) }
            }
        }
    }
}

/// The PINs that the effects mention without including the record.
pub(super) fn unnamed(effects: &v1::Effects) -> BTreeSet<String> {
    let records = effects
        .records
        .iter()
        .filter_map(|it| it.before.as_ref().zip(it.after.as_ref()));
    let links = records
        .clone()
        .flat_map(|(before, after)| person::changed_links(before, after));
    let holders = effects.cards.iter().map(|it| &it.pin);
    let pins = links.map(|it| &it.pin).chain(holders);
    pins.filter(|pin| !pin.is_empty() && records.clone().all(|it| it.0.pin != **pin))
        .cloned()
        .collect()
}

fn named(page: &Page, person: &v1::PersonVersion) -> String {
    let number = person::pin_or_record(page, &person.pin, person.person_id);
    format!("{} ({number})", person::name(person))
}

impl Writer<'_> {
    /// Names a person whose record is not among the effects.
    fn other(&self, number: String) -> String {
        match self.others.get(&number) {
            Some(it) => format!("{} ({number})", person::name(it)),
            None => number,
        }
    }

    fn find(&self, is_it: impl Fn(&v1::PersonVersion) -> bool) -> Option<String> {
        let records = self.effects.records.iter().chain(&self.effects.outside);
        records
            .filter_map(|it| it.before.as_ref())
            .find(|it| is_it(it))
            .map(|it| named(self.page, it))
    }

    /// Whether a death or voiding already explains a lapse, so that other movers need no mention.
    fn lapses_by_status(&self) -> bool {
        let status = |it: &Option<v1::PersonVersion>| it.as_ref().map(|it| it.life_status);
        let mut records = self.effects.records.iter();
        records.any(|it| it.move_lapses && status(&it.before) != status(&it.after))
    }

    fn record(&mut self, effect: &v1::RecordEffect) {
        let (page, Some(before), Some(after)) = (self.page, &effect.before, &effect.after) else {
            return;
        };
        let (who, mut lines) = (named(page, before), Vec::new());
        let status = (after.life_status != before.life_status).then(|| after.life_status());
        let steps = [
            ("effects.dead", status == Some(LifeStatus::Deceased)),
            ("effects.missing", status == Some(LifeStatus::Missing)),
            (
                "effects.move_lapses",
                effect.move_lapses && (status.is_some() || !self.lapses_by_status()),
            ),
            ("effects.voided", status == Some(LifeStatus::Voided)),
            (
                "effects.elsewhere",
                !after.withheld.is_empty() && status != Some(LifeStatus::Alive),
            ),
            (
                "effects.pin_replaced",
                effect.new_pin && !before.pin.is_empty(),
            ),
        ];
        let steps = steps.iter().filter(|it| it.1);
        self.out
            .irreversible
            .extend(steps.map(|it| page.tf(it.0, &[&who])));
        for link in person::changed_links(before, after) {
            lines.extend(self.link(before, link));
        }
        if person::is_closed(after) {
            return;
        }
        let shown = |text: &str| match text {
            "" => page.t("effects.empty").to_owned(),
            _ => text.replace('\n', "; "),
        };
        let is_tabled = self.tabled.contains(&before.person_id);
        let mut compared = person::comparable(before, after);
        if is_tabled && let (Some(old), Some(new)) = (&mut compared.data, &after.data) {
            old.household.clone_from(&new.household);
        }
        for ((label, old), (_, new)) in person::rows(page, &compared)
            .into_iter()
            .zip(person::rows(page, after))
        {
            if old.is_empty() && !new.is_empty() {
                lines.push(format!("{label}: {}", shown(&new)));
            } else if old != new {
                lines.push(format!("{label}: {} → {}", shown(&old), shown(&new)));
            }
        }
        let revision = after.revision.clone().unwrap_or_default();
        let redates = revision.amends.filter(|it| it.date.is_some());
        lines.extend(redates.map(|it| reversal::describe(page, it)));
        let was_void = before.life_status() == LifeStatus::Voided;
        let facts = [
            (
                "effects.alive",
                status == Some(LifeStatus::Alive) && !was_void,
            ),
            ("effects.reopened", person::is_closed(before) && !was_void),
            ("effects.reinstated", was_void),
            ("effects.first_pin", effect.new_pin && before.pin.is_empty()),
            ("effects.pin_due", effect.pin_due),
            ("effects.officer", before.officer != after.officer),
        ];
        lines.extend(
            facts
                .iter()
                .filter(|it| it.1)
                .map(|it| page.t(it.0).to_owned()),
        );
        // The end of a term is a reminder for later, not work that this command makes.
        let is_work = |kind: &TaskKind| !matches!(kind, TaskKind::StayEnds | TaskKind::AbsenceEnds);
        lines.extend(
            effect
                .tasks()
                .filter(is_work)
                .map(|it| page.tf("effects.task", &[&word(page, it.as_str_name())])),
        );
        match is_tabled {
            true => self.of_tabled.push((who, lines)),
            false => self.out.changes.push((who, lines)),
        }
    }

    /// Describes a new or changed link, unless it goes among the irreversible steps.
    fn link(&mut self, owner: &v1::PersonVersion, link: &v1::Link) -> Option<String> {
        let page = self.page;
        let shown = self.find(|it| it.person_id == link.person_id);
        let is_told_twice = shown.is_some() && link.person_id < owner.person_id;
        let other = shown.unwrap_or_else(|| match link.person_id {
            0 => self.newcomer.to_owned(),
            id => self.other(person::pin_or_record(page, &link.pin, id)),
        });
        let tie = word(page, link.tie().as_str_name());
        let identity = |it: &v1::Link| {
            (
                it.person_id,
                it.tie,
                it.recorded,
                it.from_forms,
                it.ended.map(|end| end.how),
            )
        };
        if let Some(old) = owner.links.iter().find(|it| identity(it) == identity(link))
            && let [old, new] = [old, link].map(|it| family::period(page, it))
            && old != new
        {
            return Some(page.tf(
                "effects.link_dates",
                &[&tie.to_lowercase(), &other, &old, &new],
            ));
        }
        let step = match (link.tie(), link.ended.as_ref().map(v1::LinkEnd::how)) {
            (Tie::KeptRecord, None) => "effects.merged",
            (Tie::KeptRecord | Tie::ClosedRecord, _) | (_, Some(LinkEnding::Moved)) => return None,
            (Tie::MayBeSame, None) => return Some(page.tf("effects.reported", &[&other])),
            (Tie::MayBeSame, _) => return Some(page.tf("effects.report_closed", &[&other])),
            (Tie::Spouse, Some(how)) if how != LinkEnding::Corrected => {
                (!is_told_twice).then_some("effects.marriage_ends")?
            }
            (_, None) => return Some(page.tf("effects.linked", &[&tie.to_lowercase(), &other])),
            (_, Some(_)) => {
                return Some(page.tf("effects.unlinked", &[&tie.to_lowercase(), &other]));
            }
        };
        self.out
            .irreversible
            .push(page.tf(step, &[&named(page, owner), &other]));
        None
    }

    /// The registry records such a move as one emptied household and one new one.
    fn moves_whole_household(&self) -> bool {
        let [first, second] = self.effects.households.as_slice() else {
            return false;
        };
        [(first, second), (second, first)].iter().any(|(old, new)| {
            new.household_id == 0
                && old.members_after == 0
                && old.members_before == new.members_after
                && self.page.place(old.place.as_ref()) != self.page.place(new.place.as_ref())
        })
    }

    fn household(&mut self, effect: &v1::HouseholdEffect) {
        let page = self.page;
        let (before, after) = (effect.members_before, effect.members_after);
        let is_new = effect.household_id == 0;
        let moves = self.moves_whole_household();
        let facts = [
            ("effects.moved_in", is_new && moves),
            ("effects.founded", is_new && !moves),
            ("effects.emptied", !is_new && after == 0 && !moves),
            ("effects.members", !is_new && after > 0 && before != after),
            ("effects.no_head", effect.head_missing),
            (
                "effects.new_head",
                effect.head_changes && !effect.head_missing && after > 0,
            ),
        ];
        let corrected = effect.corrected.iter().map(|it| {
            let old = relation::label(page, it.before(), &it.before_text, it.sex());
            let new = relation::label(page, it.after(), &it.after_text, it.sex());
            page.tf(
                "effects.relation",
                &[&ui::name(it.name.as_ref()), &old, &new],
            )
        });
        let lines = facts
            .iter()
            .filter(|it| it.1)
            .map(|it| page.tf(it.0, &[&before, &after]))
            .chain(corrected);
        let subject = page.tf("effects.household", &[&page.place(effect.place.as_ref())]);
        self.out.changes.push((subject, lines.collect()));
        for member in &effect.overruled {
            let name = ui::name(member.name.as_ref());
            let relation = word(page, member.entered().as_str_name());
            let head = member.head.as_ref().map(|head| ui::name(Some(head)));
            let head = head.map(|head| page.tf("effects.head_is", &[&head]));
            let warning = page.tf("effects.overruled", &[&name, &relation]);
            let line = ui::join(" ", [warning, head.unwrap_or_default()]);
            self.out.overruled.push(line);
        }
    }

    fn card(&mut self, effect: &v1::CardEffect) {
        let page = self.page;
        let holder = self
            .find(|it| it.pin == effect.pin)
            .unwrap_or_else(|| self.other(effect.pin.clone()));
        let changes = effect.before != effect.after;
        let step = match effect.after() {
            CardState::Revoked => Some("effects.card_revoked"),
            CardState::Lost | CardState::Replaced => Some("effects.card_ends"),
            CardState::Cancelled | CardState::Rejected | CardState::Withdrawn => {
                Some("effects.application_ends")
            }
            _ => None,
        };
        if let Some(step) = step.filter(|_| changes) {
            self.out
                .irreversible
                .push(page.tf(step, &[&effect.card, &holder]));
            return;
        }
        let [before, after] =
            [effect.before(), effect.after()].map(|it| word(page, it.as_str_name()));
        let facts = [
            ("effects.card_state", changes),
            ("effects.card_passes", effect.passes),
            ("effects.card_passes_back", effect.passes_back),
            ("effects.card_outdated", effect.outdated),
        ];
        let lines = facts
            .iter()
            .filter(|it| it.1)
            .map(|it| page.tf(it.0, &[&before, &after]));
        self.out.changes.push((
            page.tf("effects.card", &[&effect.card, &holder]),
            lines.collect(),
        ));
    }
}
