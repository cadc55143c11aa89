//! Withdraws again the scans that were withdrawn after the restore point.

use banyan_domain::attachments::{
    AttachmentCommand, AttachmentId, AttachmentStep, AttachmentView as _, Hour,
};
use banyan_domain::{Command, Reason, View as _, ViewFault};
use banyan_storage::ReadView;

/// The scans to withdraw, each with the officer's reason.
pub(super) type Withdrawals = Vec<(AttachmentId, Option<Reason>)>;

pub(super) fn find(own: &ReadView, later: &ReadView) -> Result<Withdrawals, ViewFault> {
    let mut found = Vec::new();
    later.visit_attachments(Hour(0), |scan| {
        if let Some(withdrawal) = scan.withdrawn
            && own
                .attachment(scan.upload.id)?
                .is_some_and(|it| it.withdrawn.is_none())
        {
            found.push((scan.upload.id, withdrawal.reason));
        }
        Ok(true)
    })?;
    Ok(found)
}

/// The commands that withdraw them, each with its line of the report.
pub(super) fn commands(
    view: &ReadView,
    withdrawals: Withdrawals,
) -> Result<Vec<(String, Command)>, ViewFault> {
    let mut commands = Vec::new();
    for (id, note) in withdrawals {
        // An earlier history may have withdrawn it.
        let scan = view.attachment(id)?.filter(|it| it.withdrawn.is_none());
        let mut whose = None;
        for (record, _) in scan.into_iter().flat_map(|it| it.events) {
            let kept = view.version(record)?.and_then(|it| it.merged_into());
            let open = view
                .version(kept.unwrap_or(record))?
                .filter(|it| !it.is_closed());
            whose = whose.or(open.map(|it| it.whose()));
        }
        if let Some(whose) = whose {
            let step = AttachmentStep::Withdraw(id);
            let command = Command::Attachment(Box::new(AttachmentCommand { whose, step, note }));
            commands.push((format!("scan {id}: withdrawn"), command));
        }
    }
    Ok(commands)
}
