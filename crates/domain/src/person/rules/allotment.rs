//! Allotment of a number, and the counts that keep it short (ADR 0006,
//! `docs/internals/storage.md#pin-page-counts`).

use std::ops::Range;

use banyan_seeded_bugs::{SeededBug, planted};

use crate::engine::command::rejection::{PlaceProblem, Rejection};
use crate::engine::event::EventKind;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::engine::state::transition::Mutation;
use crate::engine::state::view::{View, ViewFault};
use crate::person::pin::{Pin, PinBucket};
use crate::person::pin_page::PinPage;
use crate::person::record::PersonData;
use crate::person::version::PersonVersion;
use crate::units::UnitsOn;
use crate::values::codes::Sex;
use crate::values::date::BirthDate;
use crate::values::ids::PersonId;
use crate::values::limits::{BUCKET_PAGES, PIN_TRIES_MAX};
use crate::values::places::{CountryCode, Place, ProvinceCode};

/// A new number: the first free one of the salted sequence of the bucket, and where that runs long, the next free one of
/// the bucket. `root` is what stands before the fields of the record in the command, for instance `data.`. `may_be_test`: whoever was born where test
/// persons are is one.
///
/// Reads at most [`PIN_TRIES_MAX`] numbers, then a count for each page and the numbers of two pages; a full bucket takes
/// one read.
pub(crate) fn allot(
    work: &Work<'_>,
    data: &PersonData,
    may_be_test: bool,
    root: &str,
) -> Result<Result<Pin, Rejection>, ViewFault> {
    let place = &data.birth_registration_place;
    let bucket = bucket_of(work.units, place, data.birth_date, data.sex, may_be_test);
    allot_in(work, bucket, root)
}

/// [`allot`] for the result of [`bucket_of`].
pub(crate) fn allot_in(
    work: &Work<'_>,
    bucket: Result<PinBucket, PlaceProblem>,
    root: &str,
) -> Result<Result<Pin, Rejection>, ViewFault> {
    let view = work.view;
    let bucket = match bucket {
        Ok(bucket) => bucket,
        Err(reason) => {
            let field = format!("{root}{}", reason.field());
            return Ok(Err(Rejection::BirthPlaceUnknown { reason, field }));
        }
    };
    if view.full_pages(&bucket)? >= BUCKET_PAGES {
        return Ok(Err(Rejection::BucketExhausted));
    }
    let mut last = 0;
    for serial in bucket.serials(work.envelope.salt).take(PIN_TRIES_MAX) {
        let pin = Pin::in_bucket(bucket, serial);
        if planted(SeededBug::NumberNotLookedUp)
            || (view.person_by_pin(&pin)?.is_none() && !view.is_reserved(&pin)?)
        {
            return Ok(Ok(pin));
        }
        last = serial;
    }
    Ok(next_free(view, bucket, last)?
        .map(|serial| Pin::in_bucket(bucket, serial))
        .ok_or(Rejection::BucketExhausted))
}

/// The person gets a new number, be it the first one or one in place of another.
pub(crate) fn give(work: &Work<'_>, current: &PersonVersion, event: EventKind) -> Decided {
    let pin = match allot(work, &current.data, current.is_test(), "")? {
        Ok(pin) => pin,
        Err(rejection) => return Ok(Err(rejection)),
    };
    let mut version = work.successor(current);
    version.pin = Some(pin);
    let mut mutations = Vec::with_capacity(6);
    bind(work.view, pin, current.person, &mut mutations)?;
    Ok(Ok(Change::new(mutations, Some(current), version, event)))
}

/// Where the number of somebody stands whose birth was registered at `place`: that of a newborn opens with the province to which the place belongs on the day of the
/// decision, whatever it was called on the paper (Decree 137/2015/ND-CP Art. 13).
pub(crate) fn bucket_of(
    units: UnitsOn<'_>,
    place: &Place,
    birth_date: BirthDate,
    sex: Sex,
    may_be_test: bool,
) -> Result<PinBucket, PlaceProblem> {
    if let Some(country) = place.country.filter(|country| *country != CountryCode::VN) {
        let number = units.number_of(country).ok_or(PlaceProblem::Abroad)?;
        return PinBucket::for_person_from(number, birth_date, sex);
    }
    let province = if may_be_test && place.is_of_tests() {
        ProvinceCode::TEST
    } else {
        let known = units.province_of(place);
        known.ok_or(PlaceProblem::ProvinceUnknown)?
    };
    PinBucket::for_person(province, birth_date, sex)
}

/// The first free serial from `from` upwards and then from 0, as a walk through the whole bucket would find it. Full pages
/// are passed by their counts.
fn next_free(view: &dyn View, bucket: PinBucket, from: u32) -> Result<Option<u32>, ViewFault> {
    let first = PinPage::holding(bucket, from);
    let room = |page: &PinPage| -> Result<bool, ViewFault> {
        Ok(view.used_in_page(page)? < page.capacity())
    };
    let serials = first.serials();
    let room_at_first = room(&first)?;
    if room_at_first && let Some(serial) = first_unreserved(view, bucket, from..serials.end)? {
        return Ok(Some(serial));
    }
    for page in first.others() {
        if room(&page)?
            && let Some(serial) = first_unreserved(view, bucket, page.serials())?
        {
            return Ok(Some(serial));
        }
    }
    if room_at_first {
        return first_unreserved(view, bucket, serials.start..from);
    }
    Ok(None)
}

fn first_unreserved(
    view: &dyn View,
    bucket: PinBucket,
    mut serials: Range<u32>,
) -> Result<Option<u32>, ViewFault> {
    while let Some(serial) = view.first_free_serial(&bucket, serials.clone())? {
        if !view.is_reserved(&Pin::in_bucket(bucket, serial))? {
            return Ok(Some(serial));
        }
        serials.start = serial + 1;
    }
    Ok(None)
}

/// Adds a number to those given out: the index, and the counts. A page that becomes full is counted in its bucket.
pub(crate) fn bind(
    view: &dyn View,
    pin: Pin,
    person: PersonId,
    mutations: &mut Vec<Mutation>,
) -> Result<(), ViewFault> {
    let page = PinPage::of(&pin);
    let used = view.used_in_page(&page)?.saturating_add(1);
    mutations.push(Mutation::BindPin { pin, person });
    mutations.push(Mutation::CountPage { page, used });
    if used == page.capacity() {
        let bucket = page.bucket();
        let pages = view.full_pages(&bucket)?.saturating_add(1);
        mutations.push(Mutation::CountFullPages { bucket, pages });
    }
    Ok(())
}
