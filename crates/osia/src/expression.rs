//! Expressions, and how they filter enrollments and credentials. Of those about a person, only
//! ranges and the UIN are tested here; the others go through [`crate::claims`].

use std::cmp::Ordering;

use banyan_domain::fold;
use serde::Deserialize;
use serde_json::Value;

use crate::attributes::{Attributes, spelling};
use crate::error::{Error, Result};
use crate::request::Request;

const EXPRESSIONS_MAX: usize = 100;

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
pub(crate) enum Operator {
    #[serde(rename = "=")]
    Equal,
    #[serde(rename = "!=")]
    NotEqual,
    #[serde(rename = "<")]
    Less,
    #[serde(rename = "<=")]
    AtMost,
    #[serde(rename = ">")]
    Greater,
    #[serde(rename = ">=")]
    AtLeast,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Expression {
    pub(crate) attribute_name: String,
    pub(crate) operator: Operator,
    pub(crate) value: Value,
}

impl Expression {
    pub(crate) fn equalities(
        pairs: impl IntoIterator<Item = (String, Value)>,
    ) -> Result<Vec<Self>> {
        let equal = |(attribute_name, value)| Self {
            attribute_name,
            operator: Operator::Equal,
            value,
        };
        checked(pairs.into_iter().map(equal).collect())
    }

    /// False if the attribute is absent or cannot be compared with the value.
    pub(crate) fn holds(&self, attributes: &Attributes) -> bool {
        self.test(attributes) == Some(true)
    }

    /// `None` if the attribute is absent or cannot be compared with the value.
    pub(crate) fn test(&self, attributes: &Attributes) -> Option<bool> {
        let order = attributes
            .get(&self.attribute_name)
            .and_then(|it| self.compare(it));
        order.map(match self.operator {
            Operator::Equal => Ordering::is_eq,
            Operator::NotEqual => Ordering::is_ne,
            Operator::Less => Ordering::is_lt,
            Operator::AtMost => Ordering::is_le,
            Operator::Greater => Ordering::is_gt,
            Operator::AtLeast => Ordering::is_ge,
        })
    }

    fn compare(&self, stored: &Value) -> Option<Ordering> {
        let (stored, given) = match (stored, &self.value) {
            (Value::String(stored), Value::String(given)) => (stored, given),
            (Value::Bool(stored), Value::Bool(given)) => return Some(stored.cmp(given)),
            (stored, given) => return stored.as_f64()?.partial_cmp(&given.as_f64()?),
        };
        Some(match self.attribute_name.as_str() {
            // A year is neither before nor after one of its days.
            "dateOfBirth" if stored.len() != given.len() && stored.get(..4) == given.get(..4) => {
                return None;
            }
            "nationality"
                if given
                    .split(',')
                    .all(|one| stored.split(',').any(|it| it == one)) =>
            {
                Ordering::Equal
            }
            name if name.ends_with("Name") => spelling(stored).cmp(&spelling(given)),
            name if name.ends_with(".detail") => fold(stored).cmp(&fold(given)),
            _ => stored.cmp(given),
        })
    }
}

impl Request {
    /// The expressions in the body; none if it is empty.
    pub(crate) fn expressions(&self) -> Result<Vec<Expression>> {
        checked(if self.body.is_empty() {
            Vec::new()
        } else {
            self.json()?
        })
    }
}

fn checked(expressions: Vec<Expression>) -> Result<Vec<Expression>> {
    if expressions.len() > EXPRESSIONS_MAX {
        return Err(Error::invalid(
            "attributes",
            format!("at most {EXPRESSIONS_MAX} can be compared"),
        ));
    }
    if expressions
        .iter()
        .any(|it| matches!(it.value, Value::Null | Value::Array(_) | Value::Object(_)))
    {
        return Err(Error::invalid(
            "value",
            "must be a string, a number or a boolean",
        ));
    }
    Ok(expressions)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_what_the_record_proves_holds() {
        let person = json!({"dateOfBirth": "1950", "firstName": "Hoà", "nationality": "VN,FR"});
        for (name, operator, value, expected) in [
            ("dateOfBirth", "<", "1951-01-01", true),
            ("dateOfBirth", "<", "1950-06-01", false),
            ("dateOfBirth", ">=", "1950-06-01", false),
            ("dateOfBirth", "<=", "1950", true),
            ("firstName", "=", "HO\u{300}A", true),
            ("firstName", "=", "Hoa", false),
            ("nationality", "=", "FR", true),
            ("nationality", "!=", "FR", false),
            ("religion", "!=", "01", false),
        ] {
            let expression = Expression::deserialize(
                json!({"attributeName": name, "operator": operator, "value": value}),
            );
            assert_eq!(
                expression.unwrap().holds(person.as_object().unwrap()),
                expected,
                "{name} {operator} {value}"
            );
        }
    }
}
