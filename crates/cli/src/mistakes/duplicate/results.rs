//! The text and JSON output of a duplicate scan.

use banyan_reports::duplicates::{Duplicates, Histories, Identity, Level, Pair, Records, Status};
use banyan_wire::json::AsOf;
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::output::{table, text_of};

#[derive(Serialize, JsonSchema)]
pub(crate) struct Results<'a> {
    records: u32,
    compared: usize,
    pairs: Vec<ExplainedPair<'a>>,
    /// The number of dismissed pairs left out of `pairs`.
    dismissed: usize,
    skipped: Vec<SkippedBlocks<'a>>,
    /// Counts the records whose former names were wanted.
    pub(super) histories: Histories,
    pub(super) as_of: Option<AsOf>,
    /// Applies to the persons who await a PIN.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) due_as_of: Option<AsOf>,
}

#[derive(Serialize, JsonSchema)]
struct ExplainedPair<'a> {
    persons: [&'a Identity; 2],
    status: Status,
    probability: f64,
    weight: f64,
    prior_weight: f64,
    fields: Vec<FieldWeight<'a>>,
    alternative: &'static str,
    alternative_weight: f64,
}

#[derive(Serialize, JsonSchema)]
struct FieldWeight<'a> {
    field: &'static str,
    values: [&'a str; 2],
    /// Former and other names, or further links.
    other_values: [Vec<&'a str>; 2],
    agreement: &'static str,
    weight: f64,
}

#[derive(Serialize, JsonSchema)]
struct SkippedBlocks<'a> {
    key: &'a [&'static str],
    blocks: usize,
    records: usize,
}

impl<'a> Results<'a> {
    pub(super) fn new(
        records: &'a Records,
        found: &'a Duplicates,
        include_dismissed: bool,
    ) -> Self {
        let pairs: Vec<_> = found
            .pairs
            .iter()
            .map(|pair| ExplainedPair::new(records, pair))
            .filter(|pair| include_dismissed || pair.status != Status::Dismissed)
            .collect();
        let skipped = found.skipped.iter().map(|skipped| SkippedBlocks {
            key: &skipped.key,
            blocks: skipped.blocks,
            records: skipped.records,
        });
        Self {
            records: records.table().records(),
            compared: found.compared,
            dismissed: found.pairs.len() - pairs.len(),
            pairs,
            skipped: skipped.collect(),
            histories: Histories::default(),
            as_of: None,
            due_as_of: None,
        }
    }

    pub(super) fn text(&self) -> String {
        let mut lines: Vec<String> = self.pairs.iter().map(ExplainedPair::text).collect();
        lines.push(format!(
            "Records: {}. Pairs compared: {}. Probable duplicates: {}.",
            self.records,
            self.compared,
            self.pairs.len()
        ));
        if self.dismissed > 0 {
            lines.push(format!(
                "Dismissed pairs: {}. List them with --include-dismissed.",
                self.dismissed
            ));
        }
        if self.histories.unread > 0 {
            lines.push(format!(
                "Records whose former names were not compared: {}. They exceed --max-histories, \
                 or you may not read their histories.",
                self.histories.unread
            ));
        }
        for skipped in &self.skipped {
            lines.push(format!(
                "Incomplete: too many records share {}. Blocks skipped: {}, with {} records.",
                skipped.key.join(" + "),
                skipped.blocks,
                skipped.records
            ));
        }
        if self.pairs.iter().any(|pair| pair.status == Status::New) {
            lines.push("To request a review: banyan duplicate report PIN OTHER".to_owned());
        }
        lines.join("\n")
    }
}

impl<'a> ExplainedPair<'a> {
    fn new(records: &'a Records, pair: &Pair) -> Self {
        let score = &pair.score;
        let [left, right] = pair.records.map(|record| records.table().values(record));
        let fields = score
            .evidence
            .iter()
            .enumerate()
            .map(|(index, evidence)| FieldWeight {
                field: evidence.field,
                values: [left[index], right[index]],
                other_values: pair
                    .records
                    .map(|record| records.table().other_values(record, index)),
                agreement: evidence.level.map_or("missing", Level::as_str),
                weight: evidence.weight,
            });
        Self {
            persons: records.identities(pair.records),
            status: records.status(pair.records),
            probability: score.probability,
            weight: score.weight,
            prior_weight: score.prior_weight,
            fields: fields.collect(),
            alternative: score.alternative,
            alternative_weight: score.alternative_weight,
        }
    }

    fn text(&self) -> String {
        let [left, right] = self.persons.map(Identity::number);
        let mut table = table(["", &left, &right, "agreement", "weight"]);
        let mut row = |label: &str, [left, right]: [&str; 2], agreement: &str, weight: f64| {
            table.add_row([label, left, right, agreement, &format!("{weight:+6.1}")]);
        };
        for field in self.fields.iter().filter(|field| field.values != ["", ""]) {
            let cells = [0, 1].map(|side| {
                [&[field.values[side]], &*field.other_values[side]]
                    .concat()
                    .join("\n")
            });
            row(
                field.field,
                cells.each_ref().map(String::as_str),
                field.agreement,
                field.weight,
            );
        }
        row("prior", ["", ""], "", self.prior_weight);
        row(
            "alternative",
            ["", ""],
            self.alternative,
            self.alternative_weight,
        );
        row("total", ["", ""], "", self.weight);
        let status = match self.status {
            Status::New => "not reported",
            Status::Reported => "reported",
            Status::Dismissed => "dismissed",
        };
        format!(
            "Probability {:.3}, {status}\n{}\n",
            self.probability,
            text_of(&table)
        )
    }
}
