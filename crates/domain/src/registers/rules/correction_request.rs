//! Citizens' correction requests, queued at the office of their domicile.

mod register;

pub(crate) use register::Corrections;

use crate::applications::OPEN_MAX;
use crate::engine::gates::Feature;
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
    // A merge can bring several open requests together. Below level 5 they are resolved in order.
    let mut open = Vec::new();
    for record in person.all_records() {
        let requests = work.view.open_corrections(record)?;
        open.extend(requests.into_iter().map(|request| (record, request)));
    }
    let most = if work.has(Feature::SeveralCorrections) {
        OPEN_MAX
    } else {
        1
    };
    let is_repeated = open.iter().any(|(_, request)| request.text == command.text);
    let (text, time) = (command.text.clone(), work.time);
    let (number, mutations) = match command.step {
        CorrectionStep::Request if open.len() < most && !is_repeated => {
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
            let mut reachable = open.iter().take(if most == 1 { 1 } else { open.len() });
            let Some((record, mut request)) = reachable
                .find(|(_, request)| request.number == number)
                .cloned()
            else {
                return Ok(Err(Rejection::CorrectionNotOpen));
            };
            request.resolution = Some(Resolution {
                upheld,
                reply: text,
                time,
            });
            let latest = work.view.correction(record, None)?;
            let earlier = latest
                .filter(|latest| latest.number != number)
                .map(|_| number);
            let mut mutations = vec![put(record, earlier, request)];
            if open.iter().filter(|(other, _)| *other == record).count() == 1 {
                mutations.push(Mutation::SetDirectory(
                    DirectoryKey::OpenCorrection(record),
                    None,
                ));
            }
            (number, mutations)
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
