//! What a review page says that a command will do, and the check that this still holds on saving.

mod describe;
mod family;
mod shared;
mod siblings;
pub(crate) mod units;

use std::time::Duration;

use banyan_domain::FindingCode;
use banyan_wire::command::fingerprint;
use banyan_wire::v1::{self, ErrorDetail, command::Kind};
use maud::{Html, html};

use crate::applications::approval::registration;
use crate::page::Sent;
use crate::{Group, Input, Page, outbox, person, ui};
use describe::Description;
use family::Family;
use siblings::Siblings;

pub(crate) const GROUP: Group = Group {
    messages: include_str!("effects/messages.txt"),
    style: include_str!("effects/style.css"),
    ..Group::EMPTY
};

const LEADER_WAIT: Duration = Duration::from_secs(2);

/// The result of a dry run, ready to be shown.
pub(crate) struct Review {
    pub(crate) irreversible: bool,
    family: Option<Family>,
    description: Description,
    units: Html,
    findings: Vec<v1::Finding>,
    candidates: Vec<v1::PersonVersion>,
    siblings: Siblings,
    late: bool,
    certificate_used: bool,
    /// The command opens a move request that another ward must confirm.
    asks_old_ward: bool,
    entry_repeated: bool,
    waiting: Vec<v1::WaitingGrant>,
    digest: String,
}

impl Review {
    pub(crate) async fn of(page: &Page, sent: &v1::Command, accepted: &v1::Accepted) -> Self {
        let command = &*registration(sent);
        // If the search fails, `submit` repeats it and shows what it finds.
        let siblings = Box::pin(Siblings::of(page, command))
            .await
            .unwrap_or_default();
        let candidates = candidates(page, command, accepted, &siblings).await;
        let candidates = candidates.unwrap_or_else(|_| accepted.candidates.clone());
        let newcomer = ui::name(newcomer(command).and_then(|it| it.0).as_ref());
        let effects = accepted.effects.as_ref();
        // If this read fails, the review still identifies these persons by number.
        let others = effects.map(describe::unnamed).unwrap_or_default();
        let others = Box::pin(person::read_all(page, others))
            .await
            .unwrap_or_default();
        let family = match effects {
            Some(effects) => Box::pin(Family::of(page, command, effects)).await,
            None => None,
        };
        let tabled = family.as_ref().map(Family::persons).unwrap_or_default();
        let description = effects
            .map(|it| Description::of(page, it, &others, &newcomer, &tabled))
            .unwrap_or_default();
        Self {
            irreversible: !description.irreversible.is_empty(),
            family,
            description,
            units: effects
                .map(|it| units::render(page, it))
                .unwrap_or_default(),
            findings: other_findings(accepted),
            late: accepted.late,
            certificate_used: effects.is_some_and(|it| it.certificate_used),
            asks_old_ward: matches!(command.kind, Some(Kind::RequestMove(_)))
                && effects.is_some_and(|it| it.move_waits),
            entry_repeated: effects.is_some_and(|it| it.entry_repeated),
            waiting: accepted.waiting.clone(),
            digest: digest(sent, accepted, &candidates),
            candidates,
            siblings,
        }
    }

    /// Whether the review lists the form's persons in a table.
    pub(crate) fn has_table(&self) -> bool {
        self.family.is_some()
    }

    /// Goes inside the form that confirms the command.
    pub(crate) fn render(&self, page: &Page, input: &Input) -> Html {
        let is_same = input.get("reviewed") == self.digest;
        let acknowledged = is_same && input.checked("acknowledged");
        let is_missing = is_same && !acknowledged;
        html! {
            .effects {
                (ui::hidden("reviewed", &self.digest))
                @if input.checked("reviewed") && !is_same {
                    p.notice.bad role="alert" tabindex="-1" autofocus { (page.t("effects.changed")) }
                }
                @if self.asks_old_ward { p.notice.warn { (page.t("moves.request_note")) } }
                (person::findings(page, &self.findings))
                @if self.late { p.notice.warn { (page.t("job.late")) } }
                @if self.certificate_used { p.notice.warn { (page.t("effects.certificate_used")) } }
                @if self.entry_repeated { p.notice.warn { (page.t("effects.entry_repeated")) } }
                (crate::admin::waiting::notice(page, &self.waiting))
                @if let Some(family) = &self.family { (family.render(page)) }
                (self.description.render(page))
                (self.units)
                (self.siblings.render(page))
                @if !self.candidates.is_empty() {
                    .notice.warn.candidates {
                        (candidate_list(page, &self.candidates))
                        p { (page.t("effects.duplicate_advice")) }
                        @if is_missing { p.error role="alert" { (page.t("effects.unacknowledged")) } }
                        label {
                            input type="checkbox" name="acknowledged" value="on" checked[acknowledged] autofocus[is_missing];
                            span { (page.t("effects.acknowledge")) }
                        }
                    }
                }
            }
        }
    }
}

/// Submits a command if it would still do what the user reviewed. `None`: nothing was sent, because
/// the effects have changed or the duplicate warning was not acknowledged.
pub(crate) async fn submit(
    page: &Page,
    input: &Input,
    key: &str,
    command: v1::Command,
) -> Result<Option<Sent>, ErrorDetail> {
    let in_doubt = input.get("unconfirmed") == "unknown";
    // A form that is sent again must not overtake its own item, or revive a withdrawn one.
    if outbox::has_key(page, key)? {
        return page.submit_or_queue(key, command, in_doubt).await.map(Some);
    }
    let may_queue = input.get("step") == "queue";
    // A dry run reads this node's copy, which must first hold every acknowledged write.
    if may_queue {
        // Without a leader, the command is queued on the strength of this node's copy.
        try_to_catch_up(page).await;
    } else if !page.service().is_relaying() {
        page.call(latest()).await?;
    }
    let now = page.dry_run(key, command.clone()).await?;
    // The retry of a saved command has no effects, and gets its first outcome.
    if now.effects.is_some() {
        let plain = registration(&command);
        let siblings = Box::pin(Siblings::of(page, &plain)).await?;
        let candidates = candidates(page, &plain, &now, &siblings).await?;
        let is_acknowledged = candidates.is_empty() || input.checked("acknowledged");
        if !is_acknowledged || input.get("reviewed") != digest(&command, &now, &candidates) {
            return Ok(None);
        }
    }
    if may_queue {
        return page.submit_or_queue(key, command, in_doubt).await.map(Some);
    }
    Ok(Some(Sent::Accepted(
        page.submit(key, command).await?.into(),
    )))
}

/// A read that waits for every acknowledged write. A relaying node's copy is not being updated, so
/// it skips this, and the leader makes its dry runs.
fn latest() -> v1::GetUnitsRequest {
    let level = Some(v1::consistency::Level::Linearizable(v1::Linearizable {}));
    let consistency = Some(v1::Consistency {
        level,
        forward: false,
    });
    v1::GetUnitsRequest {
        consistency,
        ..Default::default()
    }
}

/// Waits briefly for this node to apply every acknowledged write.
pub(crate) async fn try_to_catch_up(page: &Page) {
    if !page.service().is_relaying() && !page.service().is_cut_off() {
        let _ = page.call_within(LEADER_WAIT, latest()).await;
    }
}

/// The findings of a saved command, with the records that it may duplicate.
pub(crate) fn warnings(page: &Page, accepted: &v1::Accepted) -> Html {
    html! {
        (person::findings(page, &other_findings(accepted)))
        @if !accepted.candidates.is_empty() {
            .notice.warn.candidates { (candidate_list(page, &accepted.candidates)) }
        }
    }
}

/// The findings that the list of candidates does not replace.
fn other_findings(accepted: &v1::Accepted) -> Vec<v1::Finding> {
    let mut findings = accepted.findings.clone();
    findings.retain(|it| {
        accepted.candidates.is_empty() || it.code != FindingCode::PossibleDuplicate.label()
    });
    findings
}

/// The name, birth date and sex of the person whom a command registers.
fn newcomer(command: &v1::Command) -> Option<(Option<v1::PersonName>, Option<v1::Date>, i32)> {
    match command.kind.as_ref()? {
        Kind::RegisterBirth(it) => Some((it.name.clone(), it.birth_date, it.sex)),
        Kind::RegisterPerson(it) => it
            .data
            .as_ref()
            .map(|it| (it.name.clone(), it.birth_date, it.sex)),
        _ => None,
    }
}

/// A dry run hides duplicates in other areas, because a match would confirm their parents. So this
/// adds the namesakes there, as the registrar's own search would show and log them.
async fn candidates(
    page: &Page,
    command: &v1::Command,
    accepted: &v1::Accepted,
    siblings: &Siblings,
) -> Result<Vec<v1::PersonVersion>, ErrorDetail> {
    let mut all = accepted.candidates.clone();
    let is_new = |it: &&v1::PersonVersion| {
        accepted
            .candidates
            .iter()
            .all(|old| old.person_id != it.person_id)
    };
    all.extend(siblings.namesakes.iter().filter(is_new).cloned());
    if page.actor().role.area().is_some()
        && accepted.effects.is_some()
        && let Some((name, birth_date, sex)) = newcomer(command)
    {
        let request = v1::FindPersonsRequest {
            name,
            birth_date,
            purpose: page.purpose(),
            ..Default::default()
        };
        for found in page.call(request).await?.persons {
            if !found.withheld.is_empty()
                && !person::is_closed(&found)
                && found.data.as_ref().is_some_and(|it| it.sex == sex)
                && all.iter().all(|it| it.person_id != found.person_id)
            {
                all.push(found);
            }
        }
    }
    Ok(all)
}

pub(crate) fn candidate_list(page: &Page, candidates: &[v1::PersonVersion]) -> Html {
    let shown = [
        "field.father",
        "field.mother",
        "field.birth_registration_place",
        "field.permanent_residence",
    ]
    .map(|key| page.t(key));
    html! {
        h2 { (page.t("effects.duplicate")) }
        @for candidate in candidates {
            h3 { (person::link(candidate)) " · " (person::birth_date(candidate)) " · " (person::number(candidate)) }
            @if candidate.withheld.is_empty() {
                (person::recorded(person::rows(page, candidate).into_iter().filter(|row| shown.contains(&row.0)).collect()))
            } @else {
                p { (page.t("effects.namesake")) }
            }
        }
    }
}

/// Identifies what a review shows, in any language and on any node. It leaves out times and new
/// identifiers, which differ from one dry run to the next.
fn digest(
    command: &v1::Command,
    accepted: &v1::Accepted,
    candidates: &[v1::PersonVersion],
) -> String {
    let mut hasher = blake3::Hasher::new();
    let mut add = |part: serde_json::Value| {
        hasher.update(part.to_string().as_bytes());
    };
    add(serde_json::json!([
        fingerprint(command).as_bytes(),
        accepted.pending,
        accepted.late
    ]));
    for it in &accepted.findings {
        add(serde_json::json!([it.code, it.field]));
    }
    add(candidates.iter().map(|it| it.person_id).collect());
    if let Some(effects) = &accepted.effects {
        let records = effects.records.iter().chain(&effects.outside);
        for it in records.filter_map(|it| it.after.as_ref()) {
            let links = it
                .links
                .iter()
                .map(|it| (it.tie, it.person_id, it.ended.is_some()));
            add(serde_json::json!([
                it.person_id,
                it.version,
                it.life_status,
                Vec::from_iter(links)
            ]));
        }
        add(effects.records.iter().map(|it| it.move_lapses).collect());
        add(effects.certificate_used.into());
        add(effects.move_waits.into());
        add(effects.entry_repeated.into());
        // The counts of residents change all day.
        for it in &effects.units {
            add(serde_json::json!([it.before, it.after, it.namesakes]));
        }
        for it in &effects.households {
            add(serde_json::json!([
                it.household_id,
                it.members_after,
                it.head_changes,
                it.head_missing,
                it.overruled.len(),
                it.number
            ]));
            for member in &it.members {
                add(serde_json::json!([
                    member.person_id,
                    member.relation,
                    member.relation_text
                ]));
            }
        }
        for it in &effects.cards {
            add(serde_json::json!([
                it.card,
                it.before,
                it.after,
                it.outdated,
                it.passes,
                it.passes_back
            ]));
        }
    }
    hasher.finalize().to_string()
}
