//! The life cycle of a person's scans.

use crate::engine::rules::work::Work;
use crate::engine::state::tables::Tables;
use crate::registers::attachments::{
    AttachmentCommand, AttachmentId, AttachmentStep, AttachmentView as _,
};
use crate::registers::rules::open_work::WorkEntry;
use crate::registers::rules::{Changed, Effects, Expect, Read, Register, Restriction, by_restore};
use crate::sharing::directory::{DirectoryKey, DirectoryValue};
use crate::{Command, Mutation, PersonId, PersonVersion, Reason, Timestamp, View, VoidRule};

const SCANS: DirectoryKey = DirectoryKey::Attachment(AttachmentId([0; 16]));

pub(crate) struct Scans;

impl Register for Scans {
    fn name(&self) -> &'static str {
        "scans"
    }

    /// The scans of a void record count as withdrawn.
    fn void_obstacle(&self, _: &dyn View, _: &PersonVersion) -> Read<Option<VoidRule>> {
        Ok(None)
    }

    fn is_in_use(&self, work: &Work<'_>, person: &PersonVersion) -> Read<bool> {
        let scans = work.view.attachments(person.person)?;
        Ok(scans.iter().any(|it| it.withdrawn.is_none()))
    }

    fn used_since(&self, view: &dyn View, kept: &PersonVersion, since: Timestamp) -> Read<bool> {
        let scans = view.attachments(kept.person)?;
        Ok(scans
            .iter()
            .any(|it| it.withdrawn.is_none() && it.attached.time >= since))
    }

    fn follow(&self, _: &Work<'_>, _: &Changed<'_>, _: &mut Effects) -> Read<()> {
        Ok(())
    }

    fn open_work(&self, _: &dyn View, _: &PersonVersion) -> Read<Vec<WorkEntry>> {
        Ok(Vec::new())
    }

    fn affected(&self, _: &Mutation) -> Vec<PersonId> {
        Vec::new()
    }

    /// Withdraws again the scans that were withdrawn after the restore point.
    fn carry(
        &self,
        own: &dyn Tables,
        later: &dyn Tables,
        _: Timestamp,
    ) -> Read<Option<Restriction>> {
        let mut found = Vec::new();
        later.visit_table(&SCANS, &mut |value| {
            if let DirectoryValue::Attachment(scan) = value
                && let Some(withdrawal) = scan.withdrawn
                && own
                    .attachment(scan.upload.id)?
                    .is_some_and(|it| it.withdrawn.is_none())
            {
                found.push((scan.upload.id, withdrawal.reason));
            }
            Ok(true)
        })?;
        if found.is_empty() {
            return Ok(None);
        }
        Ok(Some(by_restore(|view| commands(view, found))))
    }

    fn tables(&self) -> Vec<DirectoryKey> {
        vec![SCANS, DirectoryKey::Attachments(PersonId(0))]
    }

    /// Each record lists exactly the scans that name it.
    fn verify(&self, view: &dyn Tables, expect: &mut Expect<'_>) -> Read<bool> {
        let (mut named, mut listed, mut are_listed) = (0, 0, true);
        view.visit_table(&SCANS, &mut |value| {
            let DirectoryValue::Attachment(scan) = value else {
                return Ok(true);
            };
            for (record, _) in scan.events {
                let key = DirectoryKey::Attachments(record);
                let ids = match view.directory_value(&key)? {
                    Some(DirectoryValue::Attachments(ids)) => ids,
                    _ => Vec::new(),
                };
                named += 1;
                are_listed &= ids.contains(&scan.upload.id);
                if ids.first() == Some(&scan.upload.id) {
                    listed += ids.len();
                    expect(key, None)?;
                }
            }
            expect(DirectoryKey::Attachment(scan.upload.id), None)
        })?;
        Ok(are_listed && named == listed)
    }
}

/// The commands that withdraw scans for the officers' reasons, each with its line of the report.
fn commands(
    view: &dyn Tables,
    withdrawals: Vec<(AttachmentId, Option<Reason>)>,
) -> Read<Vec<(String, Command)>> {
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
