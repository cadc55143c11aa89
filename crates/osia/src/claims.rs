//! Turns expressions into claims for the service's comparer, and its outcomes into responses.

use axum::http::HeaderValue;
use banyan_domain::Pin;
use banyan_domain::sharing::{Claim, NamePart};
use banyan_domain::values::Agreement;
use banyan_wire::person::claim_from_wire;
use banyan_wire::v1;

use crate::attributes::{self, Attributes, LIFE_STATUSES};
use crate::error::{Error, Result};
use crate::expression::{Expression, Operator};
use crate::reply::Reply;

/// The outcomes of an attribute by itself, and with the other claimed parts of its field.
#[derive(Clone, Copy)]
struct Compared {
    alone: Agreement,
    together: Agreement,
}

/// Two claims for each `=` and `!=` about a field, as in [`Compared`].
pub(crate) fn claims(expressions: &[Expression]) -> Vec<Claim> {
    let pairs = expressions
        .iter()
        .flat_map(|it| [claim(it, &[]), claim(it, expressions)]);
    pairs.flatten().collect()
}

/// Refuses `=` or `!=` with a value that the attribute cannot have. It would differ from every
/// record, so a misspelled `lifeStatus` would hide a death.
pub(crate) fn require_possible(expression: &Expression) -> Result<()> {
    let (name, value) = (expression.attribute_name.as_str(), &expression.value);
    let text = value.as_str().unwrap_or_default();
    let is_exact = matches!(expression.operator, Operator::Equal | Operator::NotEqual);
    match claim(expression, &[]) {
        Some(Claim::LifeStatus(_)) => {
            attributes::number(text, LIFE_STATUSES).map_err(|rule| Error::invalid(name, rule))?;
        }
        Some(Claim::Impossible(_)) => {
            // This names the notation where it can.
            let given = Attributes::from_iter([(name.to_owned(), value.clone())]);
            attributes::apply(v1::PersonData::default(), &given)?;
            return Err(Error::invalid(name, "is not a valid value"));
        }
        None if name == "uin" && is_exact => {
            Pin::parse(text).map_err(|rule| Error::invalid(name, rule))?;
        }
        _ => {}
    }
    Ok(())
}

/// The outcome of each expression, given a person's attributes and the outcomes of [`claims`].
pub(crate) fn judge(
    expressions: &[Expression],
    known: &Attributes,
    outcomes: &[Agreement],
) -> Vec<Agreement> {
    let mut outcomes = outcomes.iter().copied();
    let mut next = || outcomes.next().unwrap_or(Agreement::Undecided);
    let compared = Vec::from_iter(expressions.iter().map(|it| {
        claim(it, &[]).map(|_| Compared {
            alone: next(),
            together: next(),
        })
    }));
    let all = || expressions.iter().zip(compared.iter().copied());
    // If one part accounts for the outcome of its field, the other parts keep their own.
    let has_cause = |it: &Expression, outcome: Agreement| {
        all().any(|(other, compared)| {
            is_beside(it, other) && compared.is_some_and(|other| other.alone == outcome)
        })
    };
    let outcomes = all().map(|(it, compared)| match compared {
        // A range, or the UIN.
        None => it.test(known).map_or(Agreement::Undecided, Agreement::from),
        Some(own) if it.operator == Operator::NotEqual => own.alone.negated(),
        Some(own) if has_cause(it, own.together) => own.alone.max(own.together),
        Some(own) => own.together,
    });
    outcomes.collect()
}

/// Whether `other` claims a part of the same place or relative.
fn is_beside(one: &Expression, other: &Expression) -> bool {
    let fields = (one.attribute_name.split_once('.')).zip(other.attribute_name.split_once('.'));
    other.operator == Operator::Equal
        && fields.is_some_and(|((one, _), (other, _))| one == other)
        && attributes::is_known(&other.attribute_name)
}

/// The claim that an attribute has its value, with the parts of its field that are in `others`.
fn claim(expression: &Expression, others: &[Expression]) -> Option<Claim> {
    if !matches!(expression.operator, Operator::Equal | Operator::NotEqual) {
        return None;
    }
    let text = expression.value.as_str()?;
    let name_part = |part| Claim::NamePart(part, attributes::spelling(text));
    Some(match expression.attribute_name.as_str() {
        "firstName" => name_part(NamePart::Given),
        "middleName" => name_part(NamePart::Middle),
        "lastName" => name_part(NamePart::Family),
        "lifeStatus" => Claim::LifeStatus(attributes::number(text, LIFE_STATUSES).unwrap_or(0)),
        name => {
            let field = attributes::person_field(name)?;
            let parts = others.iter().filter(|it| is_beside(expression, it));
            let parts = parts.chain([expression]);
            let parts = parts.map(|it| (it.attribute_name.clone(), it.value.clone()));
            let data = attributes::apply(v1::PersonData::default(), &parts.collect()).ok();
            data.and_then(|mut it| claim_from_wire(&mut it, field, "").ok()?)
                .unwrap_or(Claim::Impossible(field))
        }
    })
}

/// Answers a verification. OSIA has only yes and no, so a header marks a no that is undecided.
pub(crate) fn verdict(outcomes: &[Agreement], reply: impl FnOnce(Agreement) -> Reply) -> Reply {
    let worst = outcomes.iter().copied().min();
    let worst = worst.unwrap_or(Agreement::Undecided);
    let mut response = reply(worst)?;
    if worst == Agreement::Undecided {
        let headers = response.headers_mut();
        headers.insert("banyan-undecided", HeaderValue::from_static("true"));
    }
    Ok(response)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_in_another_notation_is_refused() {
        for (name, right, wrong) in [
            ("lifeStatus", "DEAD", "deceased"),
            ("gender", "M", "m"),
            ("nationality", "VN,FR", "VNM"),
            ("ethnicity", "01", "1"),
            ("permanentResidence.province", "40", "040"),
            ("permanentResidence.country", "VN", "VNM"),
            ("mother.nationality", "VN", "VNM"),
            ("uin", "001090000001", "1090000001"),
        ] {
            for operator in [Operator::Equal, Operator::NotEqual] {
                let statuses = [right, wrong].map(|value| {
                    let expression = Expression {
                        attribute_name: name.into(),
                        operator,
                        value: value.into(),
                    };
                    require_possible(&expression).err().map(|it| it.status)
                });
                assert_eq!(statuses, [None, Some(400)], "{name}");
            }
        }
    }
}
