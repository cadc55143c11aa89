//! The choices of the merge form. Each one is offered only if a dry run has accepted it.
//!
//! The values travel in hidden fields, so the dry runs happen once for a pair of records.

use banyan_domain::{FIELDS, FindingCode};
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, ErrorDetail, command::Kind};
use maud::{Html, html};

use super::records;
use crate::failure::is_temporary;
use crate::form::Field;
use crate::places::Naming;
use crate::{Input, Page, person, ui};

const KEEP: &str = "keep";
const TAKE: &str = "take";
const LATER: &str = "later";
/// The pair of records for which the form has its choices.
const ASKED: &str = "asked";

/// Puts the choices into the form. Returns a notice if the records cannot be merged at all.
pub(in crate::counter) async fn ask(page: &Page, input: &mut Input) -> Result<Html, ErrorDetail> {
    let pair = format!("{} {}", input.digits("pin"), input.digits("other_pin"));
    if input.get(ASKED) == pair || !input.checked("pin") || !input.checked("other_pin") {
        return Ok(html! {});
    }
    for part in [KEEP, TAKE, LATER, "data", ASKED] {
        input.clear(part);
    }
    let mut trial = Trial {
        page,
        records: records(input),
        held: Vec::new(),
    };
    let undecided = match trial.undecided().await? {
        Ok(accepted) => accepted,
        // A form that was sent shows the refusal itself.
        Err(_) if !input.is_new() => return Ok(html! {}),
        Err(refusal) => return Ok(html! { p.notice.bad { (page.error_text(&refusal)) } }),
    };
    for name in &trial.held {
        input.set(
            &format!("{KEEP}.{name}"),
            value(page, &undecided, &[name.as_str()]),
        );
    }
    let mut open = conflicts(&undecided);
    while let Some(&name) = open.first() {
        let kept = trial.run(Some((KEEP, name))).await?.ok();
        let taken = trial.run(Some((TAKE, name))).await?.ok();
        // One choice can settle several fields, such as the address and the household.
        let left = kept.as_ref().or(taken.as_ref()).map(conflicts);
        let (settled, rest): (Vec<&str>, Vec<&str>) = open.iter().copied().partition(|other| {
            *other == name || left.as_ref().is_some_and(|left| !left.contains(other))
        });
        for (side, accepted) in [(KEEP, kept), (TAKE, taken)] {
            if let Some(accepted) = accepted {
                input.set(&format!("{side}.{name}"), value(page, &accepted, &settled));
            }
        }
        input.set(&format!("{LATER}.{name}"), LATER);
        open = rest;
    }
    for info in FIELDS {
        let usual = [LATER, KEEP]
            .into_iter()
            .find(|side| offers(input, side, info.name));
        if let Some(side) = usual {
            input.set(&format!("data.{}", info.name), side);
        }
    }
    input.set(ASKED, pair);
    Ok(html! {})
}

/// Why the caller may not merge these records, although another officer could.
pub(super) async fn denial(page: &Page, records: v1::Duplicate) -> Option<ErrorDetail> {
    if !page.can_save() {
        return None;
    }
    let trial = Trial {
        page,
        records,
        held: Vec::new(),
    };
    let refusal = trial.run(None).await.ok()?.err()?;
    let is_denial = |cause: &v1::Cause| cause.reason.starts_with("denial.");
    refusal.causes.iter().any(is_denial).then_some(refusal)
}

/// Dry runs of one merge.
struct Trial<'a> {
    page: &'a Page,
    records: v1::Duplicate,
    /// The fields without whose kept value the merge is refused.
    held: Vec<String>,
}

/// The registry's decision. The outer error means that it gave none.
type Verdict = Result<Result<v1::Accepted, ErrorDetail>, ErrorDetail>;

impl Trial<'_> {
    /// Tries the merge with no choices but the necessary ones.
    async fn undecided(&mut self) -> Verdict {
        loop {
            let verdict = self.run(None).await?;
            let refusal = verdict.as_ref().err();
            let refusal = refusal.filter(|it| it.known_code() == Some(Code::HeldByLink));
            let field = refusal.and_then(|it| it.faults.first()?.field.strip_prefix("data."));
            match field.map(str::to_owned) {
                Some(name) if !self.held.contains(&name) => self.held.push(name),
                _ => return Ok(verdict),
            }
        }
    }

    async fn run(&self, choice: Option<(&str, &str)>) -> Verdict {
        let (mut keep, mut take) = (self.held.clone(), Vec::new());
        match choice {
            Some((KEEP, name)) => keep.push(name.to_owned()),
            Some((_, name)) => take.push(name.to_owned()),
            None => {}
        }
        // The officer has not yet entered the reason and the decision.
        let records = v1::Duplicate {
            reason: "dry run".to_owned(),
            ..self.records.clone()
        };
        let command = v1::Command {
            office: self.page.office(),
            legal_basis: v1::LegalBasis::Correction.into(),
            document: Some(v1::SourceDocument {
                kind: v1::DocumentKind::AuthorityDecision.into(),
                number: "0".to_owned(),
                issued: None,
            }),
            kind: Some(merge(records, keep, take)),
        };
        let key = self.page.new_key();
        match Box::pin(self.page.dry_run(&key, command)).await {
            Err(detail) if is_temporary(&detail) => Err(detail),
            verdict => Ok(verdict),
        }
    }
}

/// The fields that a merge leaves in conflict.
fn conflicts(accepted: &v1::Accepted) -> Vec<&'static str> {
    let is_open = |name: &&str| {
        let mut findings = accepted.findings.iter();
        findings.any(|it| it.code == FindingCode::MergeConflict.label() && it.field == *name)
    };
    FIELDS
        .iter()
        .map(|info| info.name)
        .filter(is_open)
        .collect()
}

/// The values that the kept record would have in some fields.
fn value(page: &Page, accepted: &v1::Accepted, fields: &[&str]) -> String {
    let effects = accepted.effects.iter().flat_map(|it| &it.records);
    let mut records = effects.filter_map(|it| it.after.as_ref());
    let kept = records.find(|it| it.person_id == accepted.person_id);
    let rows = kept.map(|it| person::rows_as(Naming::Both, page, it));
    let labels = fields.iter().flat_map(|name| match *name {
        "contact" => vec!["mobile", "email"],
        "household" => vec!["household_number", "head", "relation", "members"],
        name => vec![name],
    });
    let labels = Vec::from_iter(labels.map(|name| page.t(&format!("field.{name}"))));
    let rows = rows.into_iter().flatten();
    let values = rows.filter(|(label, _)| labels.contains(label));
    let text = ui::join(" · ", values.map(|(_, value)| value));
    if text.is_empty() {
        "—".to_owned()
    } else {
        text
    }
}

fn offers(input: &Input, side: &str, name: &str) -> bool {
    !input.part(side, name).is_empty()
}

/// The fields for the choices that [`ask`] found.
pub(super) fn fields(page: &Page, input: &Input) -> Vec<Field> {
    let mut fields = Vec::new();
    for name in FIELDS.iter().map(|info| info.name) {
        if !offers(input, KEEP, name) && !offers(input, TAKE, name) {
            continue;
        }
        let mut choices = Vec::new();
        for side in [KEEP, TAKE, LATER] {
            let label = match input.part(side, name) {
                "" => continue,
                _ if side == LATER => page.t("comparison.undecided"),
                value => value,
            };
            fields.push(Field::hidden(&format!("{side}.{name}")));
            choices.push((side.to_owned(), label.to_owned()));
        }
        let radios = Field::radios(&format!("data.{name}"), &format!("field.{name}"), choices);
        fields.push(if offers(input, TAKE, name) {
            radios
        } else {
            radios.hint("comparison.held")
        });
    }
    if !fields.is_empty() {
        fields.insert(0, Field::heading("comparison.choose"));
    }
    fields.push(Field::hidden(ASKED));
    fields
}

/// The merge with the officer's choices.
pub(super) fn chosen(input: &Input) -> Kind {
    let [keep, take] = [KEEP, TAKE].map(|side| {
        let names = FIELDS.iter().map(|info| info.name);
        let chosen = names.filter(|name| input.part("data", name) == side);
        Vec::from_iter(chosen.map(str::to_owned))
    });
    merge(records(input), keep, take)
}

fn merge(records: v1::Duplicate, keep: Vec<String>, take: Vec<String>) -> Kind {
    if keep.is_empty() && take.is_empty() {
        return Kind::MergeRecords(records.into());
    }
    let records = Some(records);
    Kind::MergeWithChoices(Box::new(v1::MergeWithChoices {
        records,
        take,
        keep,
    }))
}
