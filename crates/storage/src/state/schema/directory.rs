//! Keys of the directory, in the `indexes` family.
//!
//! | tag | key after the tag | value |
//! |---|---|---|
//! | 0x60 | kind 1, id | the current `StoredDirectoryVersion` |
//! | 0x61 | kind 1, id, a zero byte, version 4 | a replaced one |
//! | 0x62 | token subject | the officer's principal |
//! | 0x63 | person 8, number 4 (0 for the latest) | `banyan.v1.Correction` |
//! | 0x64 | person 8, whose request is open | the domicile, as `banyan.v1.Place` |
//! | 0x66 | the child 8 | `StoredParentBars` |
//! | 0x80 | kind 1, id | the current `StoredDraft` |
//! | 0x81 | kind 1, id, a zero byte, version 4 | a replaced one |
//! | 0x82 | person 8 | `id` and `hidden` of the alias, as `banyan.v1.Draft` |
//! | 0x98 | principal | `StoredApprovals` |
//! | 0x9a | UUIDv4 16, principal | the time of its first use |
//! | 0x9b | a once-only key 16 | the record that it registered |
//! | 0x9c | day as `yyyy-mm-dd`, principal | the bytes of drafts saved |
//! | 0xb0 | number 4 | `StoredMove` |
//! | 0xb1 | | the number of the latest move request |
//! | 0xb2 | person 8 | the number of the open move request |
//! | 0xb3 | list 1, locality 6, time 8 (inverted once closed), number 4 | the locality, as for 0x64 |
//! | 0xc0 | scan id 16, which starts with the hour of its upload | `StoredAttachment` |
//! | 0xc1 | person 8 | the ids of its scans |
//! | 0xc2 | an import's first person 8, inverted; the importer's area | the import's id |
//! | 0xc3 | tracking number 10 | `StoredReceipt` |
//! | 0xc4 | tracking number 10 | the same, for a queueable command that was accepted directly |
//! | 0xc5 | person 8, day as `yyyy-mm-dd` | the latest short stay that began on that day |
//! | 0xc6 | an update's first event sequence 8, inverted; the officer's area | the update's id |
//! | 0xc7 | tracking number 10 | `StoredApplication` |
//! | 0xc8 | the applicant 8 | `StoredApplicationIds`, as for 0xc9 and 0xcb to 0xce |
//! | 0xc9 | a person who was asked to agree 8 | the applications |
//! | 0xca | a person who declined 8, the applicant 8 | the time |
//! | 0xcb | list 1, locality 6, day as `yyyy-mm-dd`, tracking number 10 | the application |
//! | 0xcc | last day as `yyyy-mm-dd`, tracking number 10 | the application |
//! | 0xcd | number of a move request 4 | the application that waits for it |
//! | 0xce | event sequence 8 | the application and its state |
//! | 0xcf | year 2, month 1, locality 6, procedure 1 | `banyan.v1.ApplicationFigures` |

use banyan_domain::applications::{ApplicationId, Month};
use banyan_domain::residence::moves::MoveList;
use banyan_domain::sharing::directory::DirectoryKey;
use banyan_domain::{AreaCode, CalendarDate, PersonId, Timestamp};

use super::tags::{
    self, APPROVALS, ARRIVAL, DRAFT_BYTES, FIRST_USE, LAST_MOVE, PARENT_BARS, REGISTERED,
};
pub(in crate::state) use super::tags::{
    ALIAS, ATTACHMENT, ATTACHMENTS, CORRECTION, CURRENT, DIRECT_OUTCOME, DRAFT, DRAFT_REPLACED,
    IMPORT, LISTED_MOVE, MOVE, OPEN, OPEN_MOVE, RECEIPT, REPLACED, SUBJECT, UPDATE,
};

/// The stored form of a key.
#[must_use]
pub fn key(key: &DirectoryKey) -> Vec<u8> {
    match key {
        DirectoryKey::Entry(kind, id, None) => {
            [&[CURRENT, *kind as u8], id.as_str().as_bytes()].concat()
        }
        DirectoryKey::Entry(kind, id, Some(version)) => {
            let (id, version) = (id.as_str().as_bytes(), version.0.to_be_bytes());
            [&[REPLACED, *kind as u8], id, &[0], &version].concat()
        }
        DirectoryKey::Draft(kind, id, None) => {
            [&[DRAFT, *kind as u8], id.as_str().as_bytes()].concat()
        }
        DirectoryKey::Draft(kind, id, Some(version)) => {
            let (id, version) = (id.as_str().as_bytes(), version.0.to_be_bytes());
            [&[DRAFT_REPLACED, *kind as u8], id, &[0], &version].concat()
        }
        DirectoryKey::Attachment(id) => [&[ATTACHMENT][..], &id.0].concat(),
        DirectoryKey::Attachments(person) => [&[ATTACHMENTS][..], &person.0.to_be_bytes()].concat(),
        DirectoryKey::Import(person, area) => {
            let area = area.as_ref().map_or("", |it| it.as_str());
            [&[IMPORT][..], &(!person.0).to_be_bytes(), area.as_bytes()].concat()
        }
        DirectoryKey::Update(sequence, area) => {
            let area = area.as_ref().map_or("", |it| it.as_str());
            [&[UPDATE][..], &(!*sequence).to_be_bytes(), area.as_bytes()].concat()
        }
        DirectoryKey::Receipt(it) => [&[RECEIPT][..], it.as_bytes()].concat(),
        DirectoryKey::DirectOutcome(it) => [&[DIRECT_OUTCOME][..], it.as_bytes()].concat(),
        DirectoryKey::Arrival(person, day) => [
            &[ARRIVAL][..],
            &person.0.to_be_bytes(),
            day.to_string().as_bytes(),
        ]
        .concat(),
        DirectoryKey::Alias(person) => [&[ALIAS][..], &person.0.to_be_bytes()].concat(),
        DirectoryKey::Reserved(pin) => crate::state::reservations::reserved(&super::pin_key(pin)),
        DirectoryKey::Approvals(id) => [&[APPROVALS], id.as_str().as_bytes()].concat(),
        DirectoryKey::FirstUse(id, key) => {
            [&[FIRST_USE][..], key.as_bytes(), id.as_str().as_bytes()].concat()
        }
        DirectoryKey::Registered(key) => [&[REGISTERED][..], key.as_bytes()].concat(),
        DirectoryKey::DraftBytes(id, day) => {
            [&[DRAFT_BYTES], format!("{day}{}", id.as_str()).as_bytes()].concat()
        }
        DirectoryKey::Move(number) => [&[MOVE][..], &number.to_be_bytes()].concat(),
        DirectoryKey::Application(id) => [&[tags::APPLICATION][..], id.as_bytes()].concat(),
        DirectoryKey::FiledBy(person) => [&[tags::FILED_BY][..], &person.0.to_be_bytes()].concat(),
        DirectoryKey::AskedOf(person) => [&[tags::ASKED_OF][..], &person.0.to_be_bytes()].concat(),
        DirectoryKey::Declined(person, applicant) => [
            &[tags::DECLINED][..],
            &person.0.to_be_bytes(),
            &applicant.0.to_be_bytes(),
        ]
        .concat(),
        DirectoryKey::ListedApplication(list, locality, day, id) => [
            &[tags::LISTED_APPLICATION, *list as u8][..],
            &super::locality_bytes(locality),
            &application_suffix(*day, *id),
        ]
        .concat(),
        DirectoryKey::ApplicationTimer(day, id) => [
            &[tags::APPLICATION_TIMER][..],
            &application_suffix(*day, *id),
        ]
        .concat(),
        DirectoryKey::ApplicationOfMove(number) => {
            [&[tags::APPLICATION_OF_MOVE][..], &number.to_be_bytes()].concat()
        }
        DirectoryKey::ApplicationEvent(sequence) => {
            [&[tags::APPLICATION_EVENT][..], &sequence.0.to_be_bytes()].concat()
        }
        DirectoryKey::ApplicationFigures(month, locality, procedure) => [
            &figures_prefix(*month)[..],
            &super::locality_bytes(locality),
            &[*procedure as u8],
        ]
        .concat(),
        DirectoryKey::LastMove => vec![LAST_MOVE],
        DirectoryKey::OpenMove(person) => [&[OPEN_MOVE][..], &person.0.to_be_bytes()].concat(),
        DirectoryKey::ListedMove(list, locality, time, number) => [
            &[LISTED_MOVE, *list as u8][..],
            &super::locality_bytes(locality),
            &listed_move_suffix(*list, *time, *number),
        ]
        .concat(),
        DirectoryKey::Subject(subject) => [&[SUBJECT], subject.as_str().as_bytes()].concat(),
        DirectoryKey::Correction(person, number) => {
            let number = number.unwrap_or(0).to_be_bytes();
            [&[CORRECTION][..], &person.0.to_be_bytes(), &number].concat()
        }
        DirectoryKey::ParentBars(child) => [&[PARENT_BARS][..], &child.0.to_be_bytes()].concat(),
        DirectoryKey::OpenCorrection(person) => [&[OPEN][..], &person.0.to_be_bytes()].concat(),
    }
}

/// The person in the key of a correction request.
pub(in crate::state) fn person(key: &[u8]) -> Option<PersonId> {
    Some(PersonId(u64::from_be_bytes(*key.get(1..)?.first_chunk()?)))
}

/// The first record and the importer's area in the key of an import.
pub(in crate::state) fn import(key: &[u8]) -> Option<(PersonId, Option<AreaCode>)> {
    number_and_area(key).map(|(person, area)| (PersonId(person), area))
}

/// Reads the key of an import or an update.
pub(in crate::state) fn number_and_area(key: &[u8]) -> Option<(u64, Option<AreaCode>)> {
    let (number, area) = key.get(1..)?.split_first_chunk()?;
    let area = AreaCode::parse(&String::from_utf8_lossy(area)).ok();
    Some((!u64::from_be_bytes(*number), area))
}

/// Sorts closed move requests latest first. It is its own inverse.
fn order(list: MoveList, time: i64) -> i64 {
    if list.is_of_closed() { !time } else { time }
}

/// What follows the locality in a key of this list.
pub(in crate::state) fn listed_move_suffix(
    list: MoveList,
    time: Timestamp,
    number: u32,
) -> Vec<u8> {
    [
        &order(list, time.0).to_be_bytes()[..],
        &number.to_be_bytes(),
    ]
    .concat()
}

/// The time and number in a [`listed_move_suffix`].
pub(in crate::state) fn listed_move(list: MoveList, suffix: &[u8]) -> Option<(Timestamp, u32)> {
    let (time, rest) = suffix.split_first_chunk()?;
    let time = Timestamp(order(list, i64::from_be_bytes(*time)));
    Some((time, u32::from_be_bytes(*rest.first_chunk()?)))
}

/// What orders the applications of a list.
pub(in crate::state) fn application_suffix(day: CalendarDate, id: ApplicationId) -> Vec<u8> {
    [day.to_string().as_bytes(), id.as_bytes()].concat()
}

/// The day and tracking number in an [`application_suffix`].
pub(in crate::state) fn listed_application(suffix: &[u8]) -> Option<(CalendarDate, ApplicationId)> {
    let (day, id) = suffix.split_last_chunk()?;
    let day = CalendarDate::parse(str::from_utf8(day).ok()?).ok()?;
    Some((day, ApplicationId::from_bytes(*id)))
}

/// What the keys of a month's figures begin with.
pub(in crate::state) const fn figures_prefix(month: Month) -> [u8; 4] {
    let [high, low] = month.year.to_be_bytes();
    [tags::APPLICATION_FIGURES, high, low, month.month]
}
