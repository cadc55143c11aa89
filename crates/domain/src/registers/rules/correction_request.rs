//! Citizens' correction requests, queued at the office of their domicile.

mod register;

pub(crate) use register::Corrections;

use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::law::policy::Resource;
use crate::sharing::directory::{
    Correction, CorrectionCommand, CorrectionStep, DirectoryKey, DirectoryValue,
    DirectoryView as _, Resolution,
};
use crate::sharing::rules::directory::enabled;
use crate::{Accepted, Domicile, Mutation, PersonId, PersonVersion, Rejection};

pub(crate) fn decide(work: &Work<'_>, command: &CorrectionCommand) -> Decided {
    let Some(person) = work.person(&command.pin)? else {
        return Ok(Err(Rejection::PersonNotFound));
    };
    let resource = Resource::record(&work.envelope.actor, &person, work.today());
    if let Err(rejection) = enabled(work).and_then(|()| work.allowed(&resource)) {
        return Ok(Err(rejection));
    }
    // A merge can bring several open requests together. They are listed and resolved one by one.
    let mut open = Vec::new();
    for record in person.all_records() {
        let latest = work.view.correction(record, None)?;
        open.extend(
            latest
                .filter(|it| it.resolution.is_none())
                .map(|it| (record, it)),
        );
    }
    let (text, time) = (command.text.clone(), work.time);
    let (number, mutations) = match command.step {
        CorrectionStep::Request if open.is_empty() => {
            let last = work.view.correction(person.person, None)?;
            let number = last.as_ref().map_or(1, |it| it.number.saturating_add(1));
            let request = Correction {
                number,
                text,
                requested: time,
                resolution: None,
            };
            let mut mutations = vec![
                put(person.person, None, request),
                queue(person.person, &person),
            ];
            mutations.extend(last.map(|last| put(person.person, Some(last.number), last)));
            (number, mutations)
        }
        CorrectionStep::Request => return Ok(Err(Rejection::CorrectionPending)),
        CorrectionStep::Resolve { number, upheld } => {
            let Some((record, mut request)) =
                open.into_iter().next().filter(|it| it.1.number == number)
            else {
                return Ok(Err(Rejection::CorrectionNotOpen));
            };
            request.resolution = Some(Resolution {
                upheld,
                reply: text,
                time,
            });
            let dequeue = Mutation::SetDirectory(DirectoryKey::OpenCorrection(record), None);
            (number, vec![put(record, None, request), dequeue])
        }
    };
    let accepted = Accepted::Recorded(Some(person.person), number);
    Ok(Ok(Change::without_version(accepted, mutations)))
}

fn put(record: PersonId, number: Option<u32>, request: Correction) -> Mutation {
    let value = DirectoryValue::Correction(Box::new(request));
    Mutation::SetDirectory(DirectoryKey::Correction(record, number), Some(value))
}

fn queue(record: PersonId, person: &PersonVersion) -> Mutation {
    let value = DirectoryValue::Locality(Domicile::of(&person.data).locality);
    Mutation::SetDirectory(DirectoryKey::OpenCorrection(record), Some(value))
}
