//! The findings that the sender of a command is told, also in the answer to a retry.

use crate::{CommandName, Finding, FindingCode, PersonVersion};

/// The finding that marks a record as void.
pub(crate) fn voided() -> Finding {
    Finding::new(FindingCode::RecordVoided, "life_status")
}

/// What the sender is told of a version, if the command neither links nor voids records.
pub(crate) fn told_by_name(command: CommandName, version: &PersonVersion) -> Vec<Finding> {
    match command {
        CommandName::RecordDeath | CommandName::AnnulDeath => {
            let mut findings = version.findings.clone();
            findings.retain(|finding| finding.field.starts_with("death"));
            findings
        }
        CommandName::RevertEvent
        | CommandName::RequestRevert
        | CommandName::WithdrawRevert
        | CommandName::CorrectDocument => {
            let mut findings = version.findings.clone();
            findings.retain(|finding| finding.code == FindingCode::ReversalToCheck);
            findings
        }
        _ if command.is_of_residence() => {
            let about = |finding: &&Finding| {
                let item = finding.field.split('.').next().unwrap_or_default();
                item.ends_with("residence") || item.ends_with("absence")
            };
            version.findings.iter().filter(about).cloned().collect()
        }
        _ => version.findings.clone(),
    }
}
