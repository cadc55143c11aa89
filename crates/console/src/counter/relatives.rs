//! Fills in a relative from the record under the number that the officer entered.
//!
//! What was found travels in the form under `holder`, so a retry submits the same command.

use banyan_domain::{FIELDS, FieldInfo, FieldKind, PersonField, fold};
use banyan_wire::person::{Slot, slot};
use banyan_wire::v1::{self, ErrorDetail};

use crate::failure::is_temporary;
use crate::form::Field;
use crate::{Input, Page, person, ui};

/// The hidden field that a form with relatives needs.
pub(super) const FOUND: &str = "holder";
const PROBLEMS: [&str; 3] = ["civil.no_holder", "civil.other_sex", "civil.other_name"];

fn relatives() -> impl Iterator<Item = &'static FieldInfo> {
    FIELDS.iter().filter(|it| it.kind == FieldKind::Relative)
}

fn path(info: &FieldInfo, part: &str) -> String {
    format!("{FOUND}.{}.{part}", info.name)
}

/// Reads the relatives who have a number but no name. At a birth, it also checks typed names and
/// replaces them with the record's spelling, so that a missing mark cannot leave a parent unlinked.
pub(super) async fn look_up(
    page: &Page,
    input: &mut Input,
    is_birth: bool,
) -> Result<(), ErrorDetail> {
    if !matches!(input.get("step"), "check" | "review") {
        return Ok(());
    }
    for info in relatives() {
        for part in ["name", "pin", "nationality", "problem"] {
            input.set(&path(info, part), "");
        }
        let [name, pin, nationality] =
            ["name", "pin", "nationality"].map(|it| format!("{}.{it}", info.name));
        let (typed, number) = (ui::name(input.name(&name).as_ref()), input.digits(&pin));
        if number.is_empty() || !is_birth && !typed.is_empty() {
            continue;
        }
        let holder = match page.relative(&number).await {
            Err(detail) if is_temporary(&detail) => return Err(detail),
            found => found.ok().flatten().filter(|it| !person::is_closed(it)),
        };
        if let Some(problem) = problem(info.field, &typed, holder.as_ref()) {
            input.set(&path(info, "problem"), problem);
        } else if let Some(holder) = holder {
            let data = holder.data.unwrap_or_default();
            let v1::PersonName {
                family,
                middle,
                given,
            } = data.name.unwrap_or_default();
            let country = data.nationalities.into_iter().min_by_key(|it| it != "VN");
            input.set(&path(info, "name"), format!("{family}|{middle}|{given}"));
            input.set(&path(info, "pin"), holder.pin);
            input.set(&path(info, "nationality"), country.unwrap_or_default());
            input.set(&name, "");
            input.set(&nationality, "");
        }
    }
    Ok(())
}

fn problem(
    field: PersonField,
    typed: &str,
    holder: Option<&v1::PersonVersion>,
) -> Option<&'static str> {
    let [no_holder, other_sex, other_name] = PROBLEMS;
    let Some(data) = holder.and_then(|it| it.data.as_ref()) else {
        return typed.is_empty().then_some(no_holder);
    };
    match (field, data.sex()) {
        (PersonField::Father, v1::Sex::Female) | (PersonField::Mother, v1::Sex::Male) => {
            Some(other_sex)
        }
        _ if typed.is_empty() => None,
        _ => (fold(typed) != fold(&ui::name(data.name.as_ref()))).then_some(other_name),
    }
}

/// The control for a relative's number.
pub(super) fn number_field(input: &Input, info: &FieldInfo) -> Field {
    let name = format!("{}.pin", info.name);
    let problem = input.get(&path(info, "problem"));
    Field::person(&name, &format!("field.{name}")).refuse_if(PROBLEMS.contains(&problem), problem)
}

/// Copies what [`look_up`] found into a record.
pub(super) fn fill_in(data: &mut v1::PersonData, input: &Input) {
    for info in relatives() {
        let Slot::Relative(relative) = slot(data, info.field) else {
            continue;
        };
        // The form is refused anyway. This keeps the service from also asking for the name.
        if PROBLEMS.contains(&input.get(&path(info, "problem"))) {
            *relative = None;
        } else if let (Some(relative), Some(name)) = (relative, input.name(&path(info, "name"))) {
            relative.name = Some(name);
            relative.pin = input.get(&path(info, "pin")).to_owned();
            relative.nationality = input.get(&path(info, "nationality")).to_owned();
        }
    }
}
