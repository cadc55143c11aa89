//! Faults as a code with values, from which the English message and each translation are made.

use std::fmt::{self, Display};

/// A row of a table of reasons: its family, its name and its English template.
pub type ReasonRow = (&'static str, &'static str, &'static str);

/// Why a value is refused: a row of a [`reason_table!`](crate::reason_table) and its arguments.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FaultReason {
    row: Option<&'static ReasonRow>,
    arguments: Vec<Argument>,
}

/// What stands for one placeholder of a template.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Argument {
    /// A number or a text, which is the same in every language.
    Value(String),
    /// Other reasons, and the separator between their messages.
    Reasons(Vec<FaultReason>, &'static str),
}

impl FaultReason {
    /// The reason of a row, before any argument is added.
    #[must_use]
    pub const fn of(row: &'static ReasonRow) -> Self {
        Self {
            row: Some(row),
            arguments: Vec::new(),
        }
    }

    /// Adds values for the next placeholders.
    #[must_use]
    pub fn with(mut self, values: &[&dyn Display]) -> Self {
        let values = values.iter().map(|it| Argument::Value(it.to_string()));
        self.arguments.extend(values);
        self
    }

    /// Adds another reason for the next placeholder.
    #[must_use]
    pub fn with_reason(self, reason: Self) -> Self {
        self.with_reasons([reason], "")
    }

    /// Adds a list of reasons for the next placeholder.
    #[must_use]
    pub fn with_reasons(
        mut self,
        reasons: impl IntoIterator<Item = Self>,
        separator: &'static str,
    ) -> Self {
        let list = Argument::Reasons(Vec::from_iter(reasons), separator);
        self.arguments.push(list);
        self
    }

    /// The stable code, such as `fault.too_long`. A plain text has none.
    #[must_use]
    pub fn code(&self) -> Option<String> {
        let (family, name, _) = self.row?;
        Some(format!("{family}.{}", name.to_lowercase()))
    }

    /// Whether both have the same code, whatever their arguments.
    #[must_use]
    pub fn is(&self, other: &Self) -> bool {
        self.row.is_some() && self.row == other.row
    }

    /// The arguments, in the order of the placeholders.
    #[must_use]
    pub fn arguments(&self) -> &[Argument] {
        &self.arguments
    }

    /// The English message, with its placeholders unfilled.
    #[must_use]
    pub fn template(&self) -> &'static str {
        self.row.map_or("{*}", |row| row.2)
    }

    /// The fault of a named field.
    #[must_use]
    pub fn at(self, field: impl Into<String>) -> Fault {
        Fault::new(field, self)
    }
}

impl Display for FaultReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut rest = self.template();
        for argument in &self.arguments {
            let Some((head, tail)) = split_at_placeholder(rest) else {
                break;
            };
            write!(f, "{head}{argument}")?;
            rest = tail;
        }
        f.write_str(rest)
    }
}

fn split_at_placeholder(template: &str) -> Option<(&str, &str)> {
    let (head, rest) = template.split_once('{')?;
    Some((head, rest.split_once('}')?.1))
}

impl std::error::Error for FaultReason {}

impl Display for Argument {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Value(text) => f.write_str(text),
            Self::Reasons(reasons, separator) => {
                let texts = Vec::from_iter(reasons.iter().map(ToString::to_string));
                f.write_str(&texts.join(separator))
            }
        }
    }
}

/// A plain text, which has no code and no translation.
impl From<String> for FaultReason {
    fn from(text: String) -> Self {
        Self {
            row: None,
            arguments: vec![Argument::Value(text)],
        }
    }
}

impl From<&str> for FaultReason {
    fn from(text: &str) -> Self {
        text.to_owned().into()
    }
}

/// One fault of one field.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fault {
    /// Dotted path of the field, for instance `data.birth_date.month`.
    pub field: String,
    /// The rule and its bounds. It never holds the value of a personal field.
    pub reason: FaultReason,
}

impl Fault {
    /// A fault of a field.
    pub fn new(field: impl Into<String>, reason: impl Into<FaultReason>) -> Self {
        Self {
            field: field.into(),
            reason: reason.into(),
        }
    }

    /// The same fault with its path below `parent`.
    #[must_use]
    pub fn under(mut self, parent: &str) -> Self {
        if self.field.is_empty() {
            self.field.push_str(parent);
        } else if !parent.is_empty() {
            self.field = format!("{parent}.{}", self.field);
        }
        self
    }
}

impl Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.field, self.reason)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Text;
    use crate::values::reasons::{AT_MOST, EMPTY, ONE_OF, TOO_LONG, UNIT_MERGED};

    #[test]
    fn a_parser_gives_a_code_and_its_message() {
        let reason = Text::<3>::new("Vinh").unwrap_err();
        assert_eq!(reason, TOO_LONG.with(&[&4, &3]));
        assert_eq!(reason.code().unwrap(), "fault.too_long");
        assert_eq!(reason.to_string(), "has 4 characters, the maximum is 3");
    }

    #[test]
    fn the_code_does_not_depend_on_the_text() {
        assert_eq!(FaultReason::from(EMPTY.to_string()).code(), None);
        let negative = AT_MOST.with(&[&-1]);
        assert!(negative.is(&AT_MOST) && !negative.is(&EMPTY));
    }

    #[test]
    fn nested_reasons_are_rendered_in_place() {
        let list = ONE_OF.with_reasons([EMPTY, "{}".into()], "; ");
        assert_eq!(
            UNIT_MERGED.with(&[&7]).with_reason(list).to_string(),
            "7 is now part of must be one of must not be empty; {}"
        );
    }
}
