//! Attaches scans to events, and withdraws them.

mod register;

pub(crate) use register::Scans;

use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::law::policy::Resource;
use crate::person::state::history;
use crate::registers::attachments::{
    Attachment, AttachmentCommand, AttachmentId, AttachmentRule, AttachmentStep,
    AttachmentView as _, Upload, obstacle, resource,
};
use crate::sharing::directory::{DirectoryKey, DirectoryValue};
use crate::sharing::rules::directory::enabled;
use crate::{
    Accepted, CalendarDate, CommandName, Mutation, PersonId, PersonVersion, Rejection,
    VersionNumber, ViewFault,
};

pub(crate) fn decide(work: &Work<'_>, command: &AttachmentCommand) -> Decided {
    if let Err(rejection) = enabled(work).and_then(|()| work.allowed(&Resource::UnreadRecord)) {
        return Ok(Err(rejection));
    }
    let Some(person) = work.named(&command.whose)? else {
        return Ok(Err(Rejection::PersonNotFound));
    };
    if let Err(rejection) = authorise(work, command, &person, work.today())? {
        return Ok(Err(rejection));
    }
    match command.step {
        AttachmentStep::Attach(upload) => attach(work, person.person, upload),
        AttachmentStep::Withdraw(id) => withdraw(work, &person, id),
    }
}

pub(crate) fn authorise(
    work: &Work<'_>,
    command: &AttachmentCommand,
    person: &PersonVersion,
    day: CalendarDate,
) -> Result<Result<(), Rejection>, ViewFault> {
    Ok(match command.step {
        AttachmentStep::Attach(Upload { version, .. }) => {
            if version.0 == 0 || version > person.version {
                return Ok(Err(AttachmentRule::NoEvent.into()));
            }
            let event = work.version_at(person.person, version)?;
            work.allowed(&resource(person, &event.provenance, day))
        }
        AttachmentStep::Withdraw(id) => {
            let scan = work
                .view
                .attachment(id)?
                .filter(|it| it.event_of(person).is_some());
            match scan.map(|it| work.allowed(&it.owner())) {
                Some(Err(_)) => Err(AttachmentRule::OtherOffice.into()),
                _ => work.allowed(&Resource::UnreadRecord),
            }
        }
    })
}

fn attach(work: &Work<'_>, person: PersonId, upload: Upload) -> Decided {
    let (events, hour) = (parties(work, person, upload.version)?, upload.id.hour());
    let mut mutations = Vec::new();
    for &event in &events {
        let scans = work.view.attachments(event.0)?;
        let is_stale = hour.has_expired(work.time)
            || event.0 == person && upload != Upload::new(hour, event, upload.file, &scans);
        let stale = is_stale.then_some(AttachmentRule::StaleUpload);
        if let Some(rule) = obstacle(&scans, event, &upload.file).or(stale) {
            return Ok(Err(rule.into()));
        }
        let ids = scans.iter().map(|it| it.upload.id).chain([upload.id]);
        let ids = Some(DirectoryValue::Attachments(ids.collect()));
        mutations.push(Mutation::SetDirectory(
            DirectoryKey::Attachments(event.0),
            ids,
        ));
    }
    mutations.push(put(Attachment {
        upload,
        events,
        attached: work.provenance(),
        withdrawn: None,
    }));
    let accepted = Accepted::Recorded(Some(person), upload.version.0);
    Ok(Ok(Change::without_version(accepted, mutations)))
}

/// The event in this record and, if it began or ended a relationship, in the other party's.
fn parties(
    work: &Work<'_>,
    person: PersonId,
    version: VersionNumber,
) -> Result<Vec<(PersonId, VersionNumber)>, ViewFault> {
    let (event, mut all) = (work.version_at(person, version)?, vec![(person, version)]);
    let command = event.provenance.command;
    if command.is_of_links() && command != CommandName::ReportDuplicate && version.0 > 1 {
        let before = work.version_at(person, VersionNumber(version.0 - 1))?;
        for link in event.links.iter().filter(|it| !before.links.contains(it)) {
            let mut theirs = history(work.view, link.person)?.into_iter();
            let same = theirs.find(|it| it.key == event.key && it.provenance == event.provenance);
            if all.iter().all(|it| it.0 != link.person) {
                all.extend(same.map(|it| (it.person, it.version)));
            }
        }
    }
    Ok(all)
}

fn withdraw(work: &Work<'_>, person: &PersonVersion, id: AttachmentId) -> Decided {
    let scan = work.view.attachment(id)?;
    let Some(((_, version), mut scan)) = scan.and_then(|it| Some((it.event_of(person)?, it)))
    else {
        return Ok(Err(AttachmentRule::Unknown.into()));
    };
    if scan.withdrawn.replace(work.provenance()).is_some() {
        return Ok(Err(AttachmentRule::Withdrawn.into()));
    }
    let accepted = Accepted::Recorded(Some(person.person), version.0);
    Ok(Ok(Change::without_version(accepted, vec![put(scan)])))
}

fn put(scan: Attachment) -> Mutation {
    let key = DirectoryKey::Attachment(scan.upload.id);
    Mutation::SetDirectory(key, Some(DirectoryValue::Attachment(Box::new(scan))))
}
