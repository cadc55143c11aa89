//! The household section of the birth form.
//!
//! Joining a household is a second command, which needs the child's PIN. Its answers are those of
//! the ordinary form, under a key derived from the birth's, so a retry writes nothing twice. If it
//! cannot be saved at once, as when the birth is queued, the answers are kept as a draft.
//! The approval of an application has the household in the birth's own command instead.

use banyan_domain::{DocumentKind, LegalBasis};
use banyan_wire::v1::{self, ErrorDetail, OutboxState, Relation};
use maud::{Html, html};

use super::households;
use crate::applications::approval::is_approval;
use crate::failure::is_temporary;
use crate::form::{Field, is_confirmed};
use crate::page::accepted;
use crate::relation::{self, Entered};
use crate::{Failure, Input, Page, documents, drafts, effects, outbox, ui};

/// `mother`, `father` or nothing.
const WITH: &str = "joins.with";
/// What [`look_up`] found. It travels in the form, so that the review shows what is saved.
const FOUND: &str = "joined";
const PROBLEMS: [&str; 3] = [
    "newborn.no_parent",
    "newborn.no_home",
    "newborn.no_relation",
];
const FORM: &str = "/console/counter/join";
const TITLE: &str = "command.JoinHousehold";

/// A parent's household.
struct Home {
    parent: String,
    relation: Option<Relation>,
    head_is_parent: bool,
    /// The head and the address.
    description: String,
}

/// The child's relation to the head, given a parent's. The child of the head's spouse need not be
/// the head's.
pub(crate) fn relation_of_child(parent: Relation) -> Option<Relation> {
    match parent {
        Relation::Head => Some(Relation::Child),
        Relation::Child => Some(Relation::Grandchild),
        Relation::Sibling => Some(Relation::NephewOrNiece),
        Relation::Parent => Some(Relation::Sibling),
        _ => None,
    }
}

/// The household of the first parent, if this office can add a member to it.
async fn home(page: &Page, parents: [&str; 2]) -> Result<Option<Home>, ErrorDetail> {
    let parent = match page.relative(parents[0]).await {
        Err(detail) if is_temporary(&detail) => return Err(detail),
        found => found.ok().flatten(),
    };
    let is_here = |it: &v1::PersonVersion| {
        let place = it
            .data
            .iter()
            .find_map(|it| it.permanent_residence.as_ref());
        it.withheld.is_empty() && place.is_some_and(|it| households::is_in_area(page, it))
    };
    let Some(parent) = parent.filter(|it| is_here(it) && it.death.is_none() && !it.pin.is_empty())
    else {
        return Ok(None);
    };
    let members = households::read_members(page, &parent).await?;
    let of = |pin: &str| members.iter().find(|it| !pin.is_empty() && it.pin == pin);
    let relation = |pin: &str| relation_of_child(of(pin)?.relation());
    let head = members.iter().find(|it| it.relation() == Relation::Head);
    Ok(head.map(|head| Home {
        relation: relation(&parent.pin).or_else(|| relation(parents[1])),
        head_is_parent: !head.pin.is_empty() && parents.contains(&head.pin.as_str()),
        description: ui::join(" · ", [ui::name(head.name.as_ref()), page.home(&parent)]),
        parent: parent.pin.clone(),
    }))
}

/// Writes the chosen household, or the problem with it, under [`FOUND`].
async fn derive(page: &Page, input: &mut Input) -> Result<(), ErrorDetail> {
    input.clear(FOUND);
    let [mother, father] = ["mother.pin", "father.pin"].map(|it| input.digits(it));
    let parents = match input.get(WITH) {
        "" => return Ok(()),
        "father" => [father.as_str(), mother.as_str()],
        _ => [mother.as_str(), father.as_str()],
    };
    let [no_parent, no_home, no_relation] = PROBLEMS;
    if parents[0].is_empty() {
        input.set("joined.problem", no_parent);
    } else if let Some(home) = home(page, parents).await? {
        let entered = Entered::read(input, "joins.");
        let chosen = Some(entered.relation).filter(|it| *it != 0);
        input.set("joined.relation_text", entered.text);
        let is_possible = |it: &i32| {
            ![Relation::Spouse, Relation::Parent]
                .map(i32::from)
                .contains(it)
        };
        if chosen == Some(Relation::Child as i32) && !home.head_is_parent {
            input.set("joined.not_parent", "on");
        }
        match chosen.or(home.relation.map(i32::from)).filter(is_possible) {
            Some(relation) => input.set("joined.relation", relation.to_string()),
            None => input.set("joined.problem", no_relation),
        }
        input.set("joined.pin", home.parent);
        input.set("joined.description", home.description);
    } else {
        input.set("joined.problem", no_home);
    }
    Ok(())
}

/// Takes a confirmed form back to its review if the household is no longer the reviewed one.
fn review_if_changed(input: &mut Input, latest: Input) {
    let shown = ["joined.description", "joined.relation", "joined.problem"];
    if shown.iter().any(|name| input.get(name) != latest.get(name)) {
        *input = latest;
        input.set("step", "review");
    }
}

/// Checks the chosen household, and returns the note for the review.
pub(super) async fn look_up(page: &Page, input: &mut Input) -> Result<Html, ErrorDetail> {
    if matches!(input.get("step"), "check" | "review") {
        derive(page, input).await?;
    } else if is_confirmed(page, input) && input.checked(WITH) {
        Box::pin(effects::try_to_catch_up(page)).await;
        let mut latest = input.clone();
        // An outage must not keep the birth from being retried or queued.
        if Box::pin(derive(page, &mut latest)).await.is_ok() {
            review_if_changed(input, latest);
        }
    }
    let relation = Relation::try_from(input.number::<i32>("joined.relation")).unwrap_or_default();
    let relation = relation::label(
        page,
        relation,
        input.get("joined.relation_text"),
        v1::Sex::Unspecified,
    );
    Ok(html! {
        @if input.checked(WITH) {
            p.notice { (page.tf("newborn.review", &[&input.get("joined.description"), &relation])) }
            @if input.checked("joined.not_parent") { p.notice.warn { (page.t("newborn.not_parent")) } }
        }
    })
}

pub(super) fn fields(page: &Page, input: &Input) -> Vec<Field> {
    let choices = [
        ("mother", "newborn.with_mother"),
        ("father", "newborn.with_father"),
        ("", "newborn.not_now"),
    ];
    let choices = choices.map(|(value, key)| (value.to_owned(), page.t(key).to_owned()));
    let problem = input.get("joined.problem");
    let [relation, text] = relation::fields(page, "joins.");
    let needs_text = input.number::<i32>("joins.relation") == Relation::Other as i32;
    let is_used = input.under("joins").any(|(name, _)| name != WITH);
    let mut fields = vec![
        Field::heading("newborn.title"),
        Field::hidden(FOUND),
        Field::radios(WITH, "newborn.with", choices.into())
            .optional()
            .hint("newborn.consent")
            .refuse_if(PROBLEMS.contains(&problem), problem),
        Field::folded("newborn.details", is_used || problem == PROBLEMS[2]),
        relation
            .optional()
            .shortcuts(&[])
            .hint("newborn.relation_hint"),
        if needs_text { text.required() } else { text },
    ];
    if !is_approval(input) {
        let number = Field::text("joins.number", "newborn.declaration");
        fields.push(number.optional().hint("newborn.declaration_hint"));
    }
    fields
}

/// Chooses the household that an application names.
pub(crate) fn choose(input: &mut Input, household: &v1::NewbornHousehold) {
    let is_fathers = input.digits("father.pin") == household.other_pin;
    input.set(WITH, if is_fathers { "father" } else { "mother" });
    let [choice, text] = relation::answers(
        household.relation(),
        &household.relation_text,
        v1::Sex::Unspecified,
    );
    input.set("joins.relation", choice);
    input.set("joins.relation_text", text);
}

/// The household that [`look_up`] has found, for an approval.
pub(crate) fn household(input: &Input) -> Option<v1::NewbornHousehold> {
    let is_found = input.checked(WITH) && !input.checked("joined.problem");
    is_found.then(|| v1::NewbornHousehold {
        other_pin: input.get("joined.pin").to_owned(),
        relation: input.number("joined.relation"),
        relation_text: input.get("joined.relation_text").to_owned(),
    })
}

/// The answers of the form that adds the child to the household.
fn answers(page: &Page, birth: &Input) -> Input {
    let (kind, number) = match birth.get("joins.number") {
        "" => (DocumentKind::Other, birth.get("document.number")),
        number => (DocumentKind::ResidenceForm, number),
    };
    // The first 18 digits hold the time, the version and the variant of the key.
    let key = birth.get("key").get(..18).unwrap_or_default();
    let mut answers = Input::default();
    answers.set("key", format!("{key}{}", &hash(birth.get("key"))[..14]));
    answers.set("legal_basis", LegalBasis::Residence.code().to_string());
    answers.set("document.kind", kind.code().to_string());
    answers.set("document.number", number);
    answers.set("date", ui::date(Some(&page.today())));
    answers.set("consented", "on");
    for (name, source) in [
        ("other_pin", "joined.pin"),
        ("relation", "joined.relation"),
        ("relation_text", "joined.relation_text"),
        // The list of drafts shows it.
        ("name", "name"),
    ] {
        answers.set(name, birth.get(source));
    }
    answers
}

/// The id of a draft, from the key or the tracking number of its birth.
fn hash(text: &str) -> String {
    hex::encode(&blake3::hash(text.as_bytes()).as_bytes()[..16])
}

/// Saves the household after the birth, and says what became of it.
pub(super) async fn register(page: &Page, birth: &Input, child: &v1::Accepted) -> Html {
    let id = hash(birth.get("key"));
    let record = page.holder(&child.pin).await;
    let mut has_home = record.as_ref().is_some_and(|it| it.residence.is_some())
        || is_approval(birth) && birth.checked(WITH);
    let (mut answers, mut failure) = (answers(page, birth), None);
    if !has_home && birth.checked(WITH) {
        answers.set("pin", &child.pin);
        let (_, kind) = households::join(page, &mut answers);
        let (key, command) = (answers.get("key"), answers.command(kind));
        let saved = if is_confirmed(page, birth) {
            page.submit(key, command).await.map(|_| true)
        } else {
            let outcome = page.send(key, command, true).await;
            outcome.and_then(|it| Ok(it.replayed & accepted(it).map(|_| true)?))
        };
        (has_home, failure) = (saved == Ok(true), saved.err());
    }
    if has_home {
        drafts::withdraw(page, &id);
        return html! {
            .notice.good #household {
                p { (page.t("newborn.saved")) }
                (documents::button(page, "residence", child.person_id))
            }
        };
    }
    if !birth.checked(WITH) {
        return offer(page, None, record.as_ref());
    }
    match &failure {
        Some(detail) if !is_temporary(detail) => answers.set("key", page.new_key()),
        Some(detail) if detail.outcome_unknown => answers.set("unconfirmed", "unknown"),
        _ => answers.set("unconfirmed", "unavailable"),
    }
    let draft = drafts::prepare(page, &id, FORM, TITLE, &answers);
    html! {
        .notice.bad #household role="alert" {
            p { strong { (page.t("newborn.not_saved")) } }
            @if let Some(detail) = &failure { p { (page.error_text(detail)) } }
            (offer(page, draft, record.as_ref()))
        }
    }
}

/// A button for the kept answers, or else for a new form if the child has no residence.
fn offer(page: &Page, draft: Option<String>, child: Option<&v1::PersonVersion>) -> Html {
    let child = child.filter(|it| it.withheld.is_empty() && it.residence.is_none());
    let path = draft.or(child.map(|it| format!("{FORM}?person={}", it.person_id)));
    html! { @if let Some(path) = path { p.no-print { a.button.secondary href=(path) { (page.t("newborn.finish")) } } } }
}

/// Keeps the household of a birth that has gone into the outbox.
pub(super) fn keep_for_later(page: &Page, birth: &Input) {
    let Some(tracking) = outbox::tracking(page, birth.get("key")) else {
        return;
    };
    // This entry replaces a withdrawn one.
    drafts::withdraw(page, &hash(birth.get("queued")));
    if birth.checked(WITH) {
        let mut answers = answers(page, birth);
        for (name, value) in birth.under("joins") {
            answers.set(name, value);
        }
        let path = format!("{FORM}?birth={tracking}");
        drafts::prepare(page, &hash(&tracking.to_string()), &path, TITLE, &answers);
    }
}

/// Restores the household section of a withdrawn birth.
pub(super) fn restore(page: &Page, tracking: &str, input: &mut Input) {
    if let Some((_, kept)) = drafts::find(page, &hash(tracking)) {
        for (name, value) in kept.under("joins") {
            input.set(name, value);
        }
    }
}

/// What the page of a queued birth says about the household.
pub(crate) fn of_item(
    page: &Page,
    item: &v1::OutboxItem,
    child: Option<&v1::PersonVersion>,
) -> Html {
    let draft = drafts::find(page, &hash(&item.tracking)).map(|it| it.0);
    match item.state() {
        OutboxState::Accepted => offer(page, draft, child),
        OutboxState::Withdrawn => html! {},
        _ => html! { @if draft.is_some() { p.notice.no-print { (page.t("newborn.waits")) } } },
    }
}

/// Names the child in the draft of a queued birth. Until it has a PIN, shows the outbox item.
pub(super) async fn identify(page: &Page, input: &mut Input) -> Result<(), Failure> {
    let item = outbox::read(page, input.get("birth")).await?;
    let outcome = item.outcome.clone().and_then(|it| accepted(it).ok());
    match outcome.filter(|_| item.state() == OutboxState::Accepted) {
        Some(child) => input.set("pin", child.pin),
        None => return Err(ui::redirect(&outbox::path(&item.tracking)).into()),
    }
    Ok(())
}

/// Suggests a parent's household for a person who has no residence yet.
pub(super) async fn suggest_home(
    page: &Page,
    child: &v1::PersonVersion,
    input: &mut Input,
) -> Result<(), ErrorDetail> {
    let data = child.data.clone().unwrap_or_default();
    if data.permanent_residence.is_some() {
        return Ok(());
    }
    let [mother, father] = [data.mother, data.father].map(|it| it.unwrap_or_default().pin);
    for parents in [[&mother, &father], [&father, &mother]] {
        if !parents[0].is_empty()
            && let Some(home) = home(page, parents.map(String::as_str)).await?
        {
            input.suggest("other_pin", home.parent);
            if let Some(relation) = home.relation {
                input.suggest("relation", relation as i32);
            }
            break;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn confirmed(household: &str) -> Input {
        let mut input = Input::default();
        input.set("step", "confirm");
        input.set("joined.description", household);
        input
    }

    #[test]
    fn a_birth_is_reviewed_again_only_if_its_household_has_changed() {
        let mut input = confirmed("old");
        review_if_changed(&mut input, confirmed("old"));
        assert_eq!(input.get("step"), "confirm");
        review_if_changed(&mut input, confirmed("new"));
        assert_eq!(input.get("step"), "review");
        assert_eq!(input.get("joined.description"), "new");
    }
}
