//! A record's versions, each with its differences from the one before.

use axum::extract::Path;
use banyan_domain::legacy::Repair;
use banyan_wire::v1::{self, ErrorDetail, LifeStatus, Tie};
use maud::{Html, html};

use super::jobs::Offers;
use super::source_document::{self, Correctable};
use super::{OFFICES, family, record, reversal};
use crate::person::{self, ByNumber, Row, word};
use crate::places::Naming;
use crate::{Input, Page, Reply, ui};

/// Few enough that the largest records fit into one response.
pub(super) const VERSIONS_PER_PAGE: u32 = 20;

pub(super) async fn show(page: Page, Path(id): Path<u64>, input: Input) -> Reply {
    page.require(OFFICES)?;
    let (subject, offers) = Offers::by_key(&page, id).await?;
    let newest = input
        .get("version")
        .parse()
        .unwrap_or(u32::MAX)
        .clamp(1, subject.version.max(1));
    // The version below the page is read too, as the base of the last difference.
    let base = newest.saturating_sub(VERSIONS_PER_PAGE);
    let after = base.saturating_sub(1);
    let v1::GetHistoryResponse {
        versions,
        reversible,
        relations,
        ..
    } = read_page(&page, &person::number(&subject), after, newest - after).await?;
    let linked = versions
        .windows(2)
        .flat_map(|it| person::changed_links(&it[0], &it[1]))
        .map(family::number)
        .collect();
    // If this read fails, the history still identifies these persons by number.
    let linked = person::read_all(&page, linked).await.unwrap_or_default();
    let scans = crate::attachments::of(&page, &subject).await;
    let documents = Correctable::of(&page, &subject);
    let body = html! {
        (record::header(&page, &subject, "/history"))
        .card {
            ol.timeline {
                @for (at, version) in versions.iter().enumerate().rev().filter(|(_, it)| it.version > base) {
                    li {
                        (provenance(&page, versions[..at].last(), version))
                        (reversal::marks(&page, version))
                        (source_document::mark(&page, version.version, &versions))
                        @if let Some(before) = versions[..at].last() {
                            (named_differences(&page, before, version, &linked))
                        } @else {
                            details { summary { (page.t("counter.first_version")) } (person::details(&page, version)) }
                        }
                        @for it in relations.iter().filter(|it| it.version == version.version) { (corrected_relation(&page, it)) }
                        (scans.of_version(&page, version))
                        (reversal::links(&page, &subject, version, &reversible, &documents, &offers))
                    }
                }
            }
        }
        @if base > 0 { a.button.secondary href={ "?version=" (base) } { (page.t("counter.older")) } }
        (scans.of_merged(&page))
    };
    Ok(page.render_bare(page.t("counter.history"), body))
}

pub(super) fn corrected_relation(page: &Page, corrected: &v1::CorrectedRelation) -> Html {
    let [old, new] = [&corrected.before, &corrected.after].map(|member| {
        let member = member.clone().unwrap_or_default();
        let sex = v1::Sex::Unspecified;
        crate::relation::label(page, member.relation(), &member.relation_text, sex)
    });
    html! { p { (page.t("field.relation")) ": " del { (old) } " → " ins { (new) } } }
}

pub(super) async fn read(
    page: &Page,
    number: &str,
    after_version: u32,
    limit: u32,
) -> Result<Vec<v1::PersonVersion>, ErrorDetail> {
    Ok(read_page(page, number, after_version, limit)
        .await?
        .versions)
}

pub(super) async fn read_page(
    page: &Page,
    number: &str,
    after_version: u32,
    limit: u32,
) -> Result<v1::GetHistoryResponse, ErrorDetail> {
    let request = v1::GetHistoryRequest {
        pin: number.to_owned(),
        purpose: page.purpose(),
        limit,
        after_version,
        consistency: None,
    };
    let response = page.call(request).await?;
    page.saw(response.as_of.as_ref());
    Ok(response)
}

/// The message that describes a version made by an upgrade, whose stored texts are English.
fn upgrade_step(source: &v1::Provenance) -> Option<&'static str> {
    let document = &source.document.as_ref()?.number;
    match Repair::decode(&source.principal, document, &source.reason)? {
        Repair::WardQualified => Some("counter.upgrade_places"),
        Repair::MergeCompleted => Some("counter.upgrade_merge"),
        Repair::FamilyLinked
        | Repair::FamilyDerived
        | Repair::RelativeRelinked
        | Repair::LimitLifted
        | Repair::WaitingMemberSettled
        | Repair::FamilyRechecked => Some("counter.upgrade_family"),
        Repair::ChangeRestored => Some("counter.upgrade_change"),
        Repair::RelativeRestored => Some("counter.upgrade_relative"),
        Repair::HouseholdNumberRestored | Repair::HouseholdNumberKept => {
            Some("counter.upgrade_household_number")
        }
        // It is shown as the officer's own request.
        Repair::VoidRequested => None,
    }
}

/// Whether a command was about somebody else, and changed this record only as a consequence.
fn is_about_another(command: &str, before: &v1::PersonVersion, after: &v1::PersonVersion) -> bool {
    match command {
        "RegisterBirth" => true,
        "VoidRecord" => after.life_status() != LifeStatus::Voided,
        "RecordDeath" | "AnnulDeath" => before.death == after.death,
        "AllotPin" | "ReestablishPin" => before.pin == after.pin,
        "MergeRecords" | "PartRecords" => !person::changed_links(before, after)
            .any(|it| matches!(it.tie(), Tie::KeptRecord | Tie::ClosedRecord)),
        _ => false,
    }
}

pub(super) fn provenance(
    page: &Page,
    before: Option<&v1::PersonVersion>,
    version: &v1::PersonVersion,
) -> Html {
    let source = version.provenance.clone().unwrap_or_default();
    let (upgrade, label) = (
        upgrade_step(&source),
        page.label("command", &source.command),
    );
    let title = match (upgrade, before) {
        (Some(step), _) => page.t(step).to_owned(),
        (_, Some(_)) if source.command == "RegisterPerson" => {
            page.t("counter.linked_by_form").to_owned()
        }
        (_, Some(before)) if is_about_another(&source.command, before, version) => {
            page.tf("counter.about_another", &[&label])
        }
        _ => label.to_owned(),
    };
    html! {
        h2 { (title) " " span.tag { (page.tf("counter.version", &[&version.version])) } }
        p.muted { (source_line(page, version)) }
        @if source.intake_ms != 0 { p { (page.t("counter.intake")) ": " (ui::time(source.intake_ms)) } }
        @if version.since.is_some() { p { (page.t("counter.effective")) ": " (ui::date(version.since.as_ref())) } }
        @if let Some(id) = source.reason.strip_prefix("import ").filter(|_| source.command == "RegisterPerson") {
            p { a href={ "/console/import/" (id) } { (page.t("import.source")) } }
        } @else if upgrade.is_none() && !source.reason.is_empty() { p { (page.t("field.reason")) ": " (source.reason) } }
        @if let Some(revision) = version.revision.as_ref().filter(|it| !it.update_id.is_empty()) {
            p { a href={ "/console/import/" (revision.update_id) } { (page.t("import.one_update")) } }
        }
    }
}

/// When and by whom a version was entered, and from which document.
pub(super) fn source_line(page: &Page, version: &v1::PersonVersion) -> String {
    let Some(source) = &version.provenance else {
        return String::new();
    };
    if upgrade_step(source).is_some() {
        return page.tf("counter.by_upgrade", &[&ui::time(source.time_ms)]);
    }
    let document = source.document.clone().unwrap_or_default();
    let kind = word(page, document.kind().as_str_name());
    // An API caller chooses its office code, but not its area.
    let mut office = page.office_name_in(&source.office, &source.office);
    if !source.area.is_empty() && source.area != source.office {
        office = format!("{}, {office}", page.unit_name(&source.area));
    }
    format!(
        "{} · {} ({office}) · {kind} {}",
        ui::time(source.time_ms),
        source.principal,
        document.number
    )
}

/// A table of the items that differ, or nothing.
pub(super) fn differences(
    page: &Page,
    before: &v1::PersonVersion,
    after: &v1::PersonVersion,
) -> Html {
    named_differences(page, before, after, &ByNumber::new())
}

fn named_differences(
    page: &Page,
    before: &v1::PersonVersion,
    after: &v1::PersonVersion,
    linked: &ByNumber,
) -> Html {
    let changed: Vec<_> = rows(page, &person::comparable(before, after), linked)
        .into_iter()
        .zip(rows(page, after, linked))
        .filter(|(old, new)| old != new)
        .collect();
    // Of a list, only the entries that differ are shown.
    let only_in = |one: &str, other: &str| {
        ui::join(
            "\n",
            one.lines()
                .filter(|line| other.lines().all(|it| it != *line)),
        )
    };
    let rows = html! {
        @for ((label, old), (_, new)) in &changed {
            @let (old, new) = (only_in(old, new), only_in(new, old));
            tr {
                th scope="row" { (label) }
                td { @if old.is_empty() { "—" } @else { del { (old) } } }
                td { @if new.is_empty() { "—" } @else { ins { (new) } } }
            }
        }
    };
    let heads = ["counter.item", "counter.before", "counter.after"].map(|key| page.t(key));
    html! { @if !changed.is_empty() { .comparison { (ui::table(page.t("counter.changes"), &heads, rows)) } } }
}

fn rows(page: &Page, version: &v1::PersonVersion, linked: &ByNumber) -> Vec<Row> {
    let links = version.links.iter().map(|link| {
        ui::join(
            " · ",
            [
                word(page, link.tie().as_str_name()),
                linked
                    .get(&family::number(link))
                    .map(person::name)
                    .unwrap_or_default(),
                person::pin_or_record(page, &link.pin, link.person_id),
                family::period(page, link),
            ],
        )
    });
    let findings = version
        .findings
        .iter()
        .map(|finding| person::finding_text(page, finding));
    let mut rows = person::rows_as(Naming::Both, page, version);
    rows.extend([
        (page.t("field.links"), ui::join("\n", links)),
        (page.t("field.findings"), ui::join("\n", findings)),
        (page.t("field.officer"), version.officer.clone()),
    ]);
    rows
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_versions_from_an_upgrade_are_described_as_such() {
        for (principal, level, reason, expected) in [
            (
                "upgrade",
                2,
                "added the parent unit of a ward whose code was reused",
                Some("counter.upgrade_places"),
            ),
            (
                "upgrade",
                3,
                "filled from R2",
                Some("counter.upgrade_merge"),
            ),
            ("upgrade", 3, "linked", Some("counter.upgrade_family")),
            ("lan", 3, "linked", None),
        ] {
            let mut source = v1::Provenance {
                principal: principal.into(),
                reason: reason.into(),
                ..Default::default()
            };
            source.document.get_or_insert_default().number = format!("feature level {level}");
            assert_eq!(upgrade_step(&source), expected);
        }
    }
}
