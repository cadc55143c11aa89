//! What every decision about one record is given: whose, as it was read, why, and on which paper.

use clap::Args;

use super::write::Filing;

#[derive(Debug, Args)]
pub(crate) struct Decision {
    /// Personal identification number; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pub(crate) pin: String,
    /// Record version you last read; the command is rejected if the record has changed since
    #[arg(long, value_name = "NUMBER")]
    pub(crate) expected_version: u32,
    /// Brief reason, stored in the record's history
    #[arg(long, value_name = "WORDS")]
    pub(crate) reason: String,
    #[command(flatten)]
    pub(crate) filing: Filing,
}
