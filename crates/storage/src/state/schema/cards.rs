//! Keys of the card system. They share the `indexes` family, because a node of release 0.1 could
//! not open a database or snapshot with another family.
//!
//! | tag | key after the tag | value |
//! |---|---|---|
//! | 0x40 | file 8 | `StoredCard` |
//! | 0x41 | file 8, version 4 | `StoredCardEvent` |
//! | 0x42 | person 8 | the latest file |
//! | 0x43 | `P` and province 2, or `O`, office and a zero byte; state 1, day 4, file 8 | empty |
//! | 0x43 | `S` and signer 8; state 1, day 4, file 8 | empty |
//! | 0x44 | province 2, state 1 | count |
//! | 0x45 | | number of files |
//! | 0x46 | year 2 | `banyan.v1.HolidayYear` |
//! | 0x47 | province 2 | target |
//! | 0x48 | file 8 | serials reserved by a restore |
//! | 0x49 | person 8 | the card held under a merged record |
//! | 0x4a | year 2 | worked weekend days, as the `days` of a `HolidayYear` |
//! | 0x4b | | chip size |
//! | 0x90 | field 1 | a number in the state of matching |
//! | 0x91 | enrolment 8 | `StoredEnrolment` |
//! | 0x92 | subject id 16 | enrolment |
//! | 0x93 | backlog 1, file 8 | empty |
//! | 0x94 | backlog 1 | count |
//! | 0x97 | | `StoredSigners`: the revoked ones |
//! | 0xa0 | signer 8, province 2 | count of current cards |
//! | 0xa1 | file 8 | count of open reviews that need its images |
//! | 0xa2 | file 8 | the postponed start of its retention period |
//! | 0xa3 | | `StoredSignerKeys` |
//!
//! A province is two ASCII digits, or `--` for none. Numeric values are protobuf `UInt64Value`.

use banyan_domain::cards::{CardId, CardKey, CardState, Queue};
use banyan_domain::{CalendarDate, ProvinceCode};

pub(in crate::state) use super::tags::{
    CARD, CARD_COUNT, CARD_EVENT, MATCHER_SUBJECT, PENDING, QUEUED, RESERVED_PRINTS, REVIEW_COUNT,
    SIGNED_COUNT,
};
use super::tags::{
    CARD_TARGET, CARD_TOTAL, CHIP_BYTES, ENROLMENT, HOLIDAYS, IMAGE_RETENTION, IMAGES_EXPIRED,
    INHERITED_CARD, LATEST_CARD, MATCHING, PENDING_COUNT, RETAINED_FROM, REVOKED_SIGNERS,
    SIGNER_KEYS, WORKING_DAYS,
};

/// The stored key of a card entry.
#[must_use]
pub fn key(key: &CardKey) -> Vec<u8> {
    let tagged = |tag: u8, parts: &[&[u8]]| [&[tag], &parts.concat()[..]].concat();
    match key {
        CardKey::Card(id) => tagged(CARD, &[&id.0.to_be_bytes()]),
        CardKey::Event(id, version) => {
            tagged(CARD_EVENT, &[&id.0.to_be_bytes(), &version.0.to_be_bytes()])
        }
        CardKey::Latest(person) => tagged(LATEST_CARD, &[&person.0.to_be_bytes()]),
        CardKey::Queued(queue, state, day, id) => {
            let mut key = queue_prefix(queue, *state);
            key.extend(day.year().to_be_bytes());
            key.extend([day.month(), day.day()]);
            key.extend(id.0.to_be_bytes());
            key
        }
        CardKey::Count(code, state) => {
            tagged(CARD_COUNT, &[province(code.as_ref()), &[*state as u8]])
        }
        CardKey::Total => tagged(CARD_TOTAL, &[]),
        CardKey::Holidays(year) => tagged(HOLIDAYS, &[&year.to_be_bytes()]),
        CardKey::Target(code) => tagged(CARD_TARGET, &[province(Some(code))]),
        CardKey::ReservedPrints(id) => tagged(RESERVED_PRINTS, &[&id.0.to_be_bytes()]),
        CardKey::Inherited(person) => tagged(INHERITED_CARD, &[&person.0.to_be_bytes()]),
        CardKey::WorkingDays(year) => tagged(WORKING_DAYS, &[&year.to_be_bytes()]),
        CardKey::ChipBytes => tagged(CHIP_BYTES, &[]),
        CardKey::ImageRetention => tagged(IMAGE_RETENTION, &[]),
        CardKey::ImagesExpired => tagged(IMAGES_EXPIRED, &[]),
        CardKey::RevokedSigners => tagged(REVOKED_SIGNERS, &[]),
        CardKey::SignerKeys => tagged(SIGNER_KEYS, &[]),
        CardKey::Signed(id, code) => tagged(
            SIGNED_COUNT,
            &[&id.0.to_be_bytes(), province(code.as_ref())],
        ),
        CardKey::Reviews(id) => tagged(REVIEW_COUNT, &[&id.0.to_be_bytes()]),
        CardKey::RetainedFrom(id) => tagged(RETAINED_FROM, &[&id.0.to_be_bytes()]),
        CardKey::Matching(field) => vec![MATCHING, *field as u8],
        CardKey::Enrolment(number) => tagged(ENROLMENT, &[&number.to_be_bytes()]),
        CardKey::Subject(id) => tagged(MATCHER_SUBJECT, &[&id.0.to_be_bytes()]),
        CardKey::Pending(backlog, id) => tagged(PENDING, &[&[*backlog as u8], &id.0.to_be_bytes()]),
        CardKey::PendingCount(backlog) => vec![PENDING_COUNT, *backlog as u8],
    }
}

pub(in crate::state) fn queue_prefix(queue: &Queue, state: CardState) -> Vec<u8> {
    match queue {
        Queue::Signer(id) => [&[QUEUED, b'S'][..], &id.0.to_be_bytes(), &[state as u8]].concat(),
        Queue::Province(code) => {
            [&[QUEUED, b'P'], province(code.as_ref()), &[state as u8]].concat()
        }
        Queue::Office(office) => [
            &[QUEUED, b'O'],
            office.as_str().as_bytes(),
            &[0, state as u8],
        ]
        .concat(),
    }
}

pub(in crate::state) fn parse_queued(key: &[u8]) -> Option<(CalendarDate, CardId)> {
    let &[high, low, month, day, ref id @ ..] = key.last_chunk::<12>()?;
    let day = CalendarDate::new(u16::from_be_bytes([high, low]), month, day).ok()?;
    Some((day, CardId(u64::from_be_bytes(*id))))
}

pub(in crate::state) fn parse_count(key: &[u8]) -> Option<(Option<ProvinceCode>, CardState)> {
    let (state, code) = key.strip_prefix(&[CARD_COUNT])?.split_last()?;
    let code = ProvinceCode::new(std::str::from_utf8(code).ok()?).ok();
    Some((code, CardState::from_code((*state).into())?))
}

fn province(code: Option<&ProvinceCode>) -> &[u8] {
    code.map_or("--", ProvinceCode::as_str).as_bytes()
}
