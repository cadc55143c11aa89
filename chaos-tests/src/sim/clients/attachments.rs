//! Scans, racing the other clients' merges, partings and new PINs.

use banyan_domain::registers::attachments::{
    AttachmentCommand, AttachmentStep, AttachmentView, Hour, ScanFile, ScanFormat, Upload,
};
use banyan_domain::{Position, VersionNumber, ViewFault};
use banyan_wire::v1::{self, LegalBasis, command::Kind};
use rand::RngExt as _;

use super::Client;
use crate::sim::clock::true_time;
use crate::sim::runtime::now;

/// Whether the step took effect at that position, and each record lists the scan exactly once.
pub(super) fn is_kept(
    view: &impl AttachmentView,
    command: &AttachmentCommand,
    position: Position,
) -> Result<bool, ViewFault> {
    let (AttachmentStep::Attach(Upload { id, .. }) | AttachmentStep::Withdraw(id)) = command.step;
    let Some(scan) = view.attachment(id)? else {
        return Ok(false);
    };
    for (record, _) in &scan.events {
        if view
            .attachments(*record)?
            .iter()
            .filter(|it| **it == scan)
            .count()
            != 1
        {
            return Ok(false);
        }
    }
    Ok(match command.step {
        AttachmentStep::Attach(sent) => scan.upload == sent && scan.attached.position == position,
        AttachmentStep::Withdraw(_) => scan.withdrawn.is_some_and(|it| it.position == position),
    })
}

impl Client {
    pub(super) async fn attach_scan(&mut self) -> Option<u32> {
        let (known, pin, person) = self.draw()?;
        let version = VersionNumber(self.rng.random_range(1..=known.version.max(1)));
        // Few files, so that some are attached twice.
        let file = ScanFile::of(ScanFormat::Pdf, &[self.rng.random_range(0..3)]);
        let upload = Upload::new(Hour::of(true_time(now())), (person, version), file, &[]);
        let attach = v1::AttachScan {
            pin: pin.as_str().into(),
            upload: upload.to_string(),
            description: String::new(),
        };
        self.file(LegalBasis::Collection, Kind::AttachScan(Box::new(attach)))
            .await?;
        self.rng.random_bool(0.4).then_some(())?;
        let withdraw = v1::WithdrawScan {
            pin: pin.as_str().into(),
            id: upload.id.to_string(),
            reason: "Wrong person".into(),
        };
        self.file(
            LegalBasis::Correction,
            Kind::WithdrawScan(Box::new(withdraw)),
        )
        .await
    }
}
