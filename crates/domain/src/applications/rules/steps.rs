//! The steps between filing and approval.

use super::filing::head_of;
use super::{Stop, of_office, require, set, store};
use crate::applications::{
    Agreement, Application, ApplicationAction as Action, ApplicationCommand,
    ApplicationRule as Rule, ApplicationState as State, ApplicationView as _, Party, PartyRole,
    SCANS_MAX, UPLOAD_MARK, speaks_for,
};
use crate::engine::rules::work::Work;
use crate::registers::attachments::{Attachment, AttachmentView as _, Upload};
use crate::registers::rules::Read;
use crate::sharing::directory::{DirectoryKey, DirectoryValue};
use crate::{Mutation, PersonVersion};

pub(super) fn by_office(
    work: &Work<'_>,
    command: &ApplicationCommand,
) -> Result<Vec<Mutation>, Stop> {
    let (before, action) = (of_office(work, command.id)?, command.action);
    require(before.version() == command.expected_version, Rule::Changed)?;
    let is_due = before
        .timer()
        .is_some_and(|(due, last)| due == action && last < work.today());
    require(
        is_due || before.office_actions().contains(&action),
        Rule::NotNow,
    )?;
    let (mut after, mut mutations, mut party) = (before.clone(), Vec::new(), None);
    match action {
        Action::Ask => after.enter(work, State::MoreAsked)?,
        Action::Refuse => after.enter(work, State::Refused)?,
        Action::Invite => after.enter(work, State::Invited)?,
        Action::Lapse => after.enter(work, State::Lapsed)?,
        Action::ExpireScans => {
            let delete =
                |scan: Upload| Mutation::SetDirectory(DirectoryKey::Attachment(scan.id), None);
            mutations.extend(after.scans.drain(..).map(delete));
        }
        Action::PaperConsent => {
            let signer = after.parties.get_mut(command.party as usize);
            let signer = signer.filter(|signer| signer.agreement != Agreement::OnPaper);
            let signer = signer.ok_or(Rule::NotNow)?;
            signer.agreement = Agreement::OnPaper;
            // The paper is not that of a former head, who therefore has no further part.
            if signer.role == PartyRole::Head {
                let head = work
                    .person(&signer.pin)?
                    .map_or(Ok(None), |member| head_of(work, &member))?;
                signer.person = signer.person.filter(|asked| Some(*asked) == head);
            }
            party = Some(command.party);
            follow_agreements(work, &mut after)?;
        }
        _ => return Err(Rule::NotNow.into()),
    }
    after.record(work, action, command.note.clone(), party);
    mutations.extend(store(Some(&before), after));
    Ok(mutations)
}

pub(super) fn by_citizen(
    work: &Work<'_>,
    command: &ApplicationCommand,
    citizen: &PersonVersion,
) -> Result<Vec<Mutation>, Stop> {
    let before = work.view.application(command.id)?.ok_or(Rule::Unknown)?;
    let (mut after, action) = (before.clone(), command.action);
    let mut mutations = Vec::new();
    if citizen
        .all_records()
        .any(|record| record == before.applicant)
    {
        require(before.applicant_actions().contains(&action), Rule::NotNow)?;
        if action == Action::Supply {
            mutations = add_scans(work, &mut after, citizen, &command.scans)?;
            after.enter(work, State::Submitted)?;
        } else {
            after.enter(work, State::Withdrawn)?;
        }
        after.record(work, action, command.note.clone(), None);
    } else {
        mutations = answer(work, action, citizen, &mut after)?;
    }
    mutations.extend(store(Some(&before), after));
    Ok(mutations)
}

/// Gives one answer for every party for whom the citizen speaks.
fn answer(
    work: &Work<'_>,
    action: Action,
    citizen: &PersonVersion,
    application: &mut Application,
) -> Result<Vec<Mutation>, Stop> {
    let (mut mutations, mut refusal) = (Vec::new(), Some(Rule::Unknown));
    for (at, party) in application.parties.clone().iter().enumerate() {
        let Some(person) = party.person else {
            continue;
        };
        if !speaks_for(work.view, citizen, person, work.today())? {
            continue;
        }
        if !application.party_actions(party).contains(&action) {
            refusal = refusal.and(Some(Rule::NotNow));
            continue;
        }
        refusal = None;
        application.record(work, action, None, u32::try_from(at).ok());
        application.parties[at].agreement = if action == Action::Agree {
            Agreement::Agreed
        } else {
            let time = DirectoryValue::Number(work.time.get().cast_unsigned());
            mutations.push(set(
                DirectoryKey::Declined(person, application.applicant),
                time,
            ));
            Agreement::Declined
        };
    }
    refusal.map_or(Ok(()), Err)?;
    follow_agreements(work, application)?;
    Ok(mutations)
}

fn follow_agreements(work: &Work<'_>, application: &mut Application) -> Read<()> {
    if !application.parties.iter().all(Party::has_agreed) {
        application.enter(work, State::AwaitingAgreement)
    } else if application.state == State::AwaitingAgreement {
        application.enter(work, State::Submitted)
    } else {
        Ok(())
    }
}

/// Stores each upload as a scan of no event, so that backups and sweeps treat it like any other.
pub(super) fn add_scans(
    work: &Work<'_>,
    application: &mut Application,
    citizen: &PersonVersion,
    uploads: &[Upload],
) -> Result<Vec<Mutation>, Stop> {
    require(
        application.scans.len() + uploads.len() <= SCANS_MAX,
        Rule::TooManyScans,
    )?;
    let mut mutations = Vec::new();
    for &upload in uploads {
        let hour = upload.id.hour();
        let is_usable = upload.version.0 & UPLOAD_MARK != 0
            && upload == Upload::new(hour, (citizen.person, upload.version), upload.file, &[])
            && !hour.has_expired(work.time)
            && !application.scans.contains(&upload)
            && work.view.attachment(upload.id)?.is_none();
        require(is_usable, Rule::StaleUpload)?;
        application.scans.push(upload);
        let scan = Attachment {
            upload,
            events: Vec::new(),
            attached: work.provenance(),
            withdrawn: None,
        };
        mutations.push(set(
            DirectoryKey::Attachment(upload.id),
            DirectoryValue::Attachment(Box::new(scan)),
        ));
    }
    Ok(mutations)
}
