//! Finds an area's localities in any index whose keys are a prefix, a locality and more.
//!
//! A ward costs one seek for each of its localities, and about one for each district of its
//! province: after a reform, an address under the wrong district can lie in the ward.

use banyan_domain::indexes::QualityCounts;
use banyan_domain::units::Area;
use banyan_domain::{Locality, ViewFault};

use super::{StateView, decode_residents, fault};
use crate::state::records::{Records, Step};
use crate::state::schema::{self, Family, locality_bytes, parse_locality};

/// Where the scan of an area continues.
pub(super) enum Next {
    Key,
    /// At this later suffix in the same locality, or the first key after it.
    Suffix(Vec<u8>),
    Locality,
    Stop,
}

impl<S: Records> StateView<S> {
    /// Visits the keys of an area from the locality `first` on, with one iterator. `visit` gets the
    /// locality, the suffix of the key after it, and the value.
    pub(super) fn scan_area(
        &self,
        prefix: &[u8],
        area: &Area<'_>,
        first: Locality,
        visit: impl FnMut(Locality, &[u8], &[u8]) -> Result<Next, ViewFault>,
    ) -> Result<(), ViewFault> {
        self.scan_candidates(prefix, area, first, |it| area.contains(it), visit)
    }

    fn scan_candidates(
        &self,
        prefix: &[u8],
        area: &Area<'_>,
        first: Locality,
        wanted: impl Fn(Locality) -> bool,
        mut visit: impl FnMut(Locality, &[u8], &[u8]) -> Result<Next, ViewFault>,
    ) -> Result<(), ViewFault> {
        // No province is encoded as 0xff.
        let until = [prefix, &[u8::MAX]].concat();
        let key_of = |locality: Locality| [prefix, &locality_bytes(&locality)].concat();
        let mut entered = None;
        self.records
            .skip_scan(Family::Indexes, &key_of(first), &until, |key, plain| {
                let (locality, suffix) = key[prefix.len()..]
                    .split_first_chunk()
                    .and_then(|(bytes, suffix)| Some((parse_locality(*bytes)?, suffix)))
                    .ok_or_else(|| fault("the locality in a key does not parse"))?;
                let mut next = Next::Locality;
                if entered == Some(locality) || wanted(locality) {
                    entered = Some(locality);
                    next = visit(locality, suffix, plain)?;
                }
                Ok(match next {
                    Next::Key => Step::Next,
                    Next::Suffix(suffix) => Step::Seek([key_of(locality), suffix].concat()),
                    Next::Locality => match area.candidate_after(locality) {
                        Some(candidate) => Step::Seek(key_of(candidate)),
                        None => Step::Stop,
                    },
                    Next::Stop => Step::Stop,
                })
            })
    }

    /// Returns the localities of an area that have a key under `prefix`, in ascending order.
    pub(in crate::state) fn localities(
        &self,
        prefix: &[u8],
        area: &Area<'_>,
    ) -> Result<Vec<Locality>, ViewFault> {
        let found = self.first_values(prefix, area, |it| area.contains(it), |_| Ok(()))?;
        Ok(found.into_iter().map(|it| it.0).collect())
    }

    /// Returns each `wanted` candidate of an area with its first value under `prefix`.
    fn first_values<T>(
        &self,
        prefix: &[u8],
        area: &Area<'_>,
        wanted: impl Fn(Locality) -> bool,
        decode: impl Fn(&[u8]) -> Result<T, ViewFault>,
    ) -> Result<Vec<(Locality, T)>, ViewFault> {
        let (mut found, first) = (Vec::new(), Locality::default());
        self.scan_candidates(prefix, area, first, wanted, |locality, suffix, plain| {
            found.push((locality, decode(plain)?));
            // With one key for each locality, a step is cheaper than a seek.
            Ok(match suffix {
                [] => Next::Key,
                _ => Next::Locality,
            })
        })?;
        Ok(found)
    }

    /// Returns the quality counts of an area's localities.
    ///
    /// # Errors
    /// A record cannot be read.
    pub fn quality_counts(
        &self,
        area: &Area<'_>,
    ) -> Result<Vec<(Locality, QualityCounts)>, ViewFault> {
        let decode = |plain: &[u8]| Ok(schema::search::parse_quality_value(plain));
        self.first_values(
            &[schema::search::QUALITY],
            area,
            |it| area.contains(it),
            decode,
        )
    }

    /// Returns the localities of an area that ever had residents, with their current counts.
    ///
    /// # Errors
    /// A record cannot be read.
    pub fn resident_counts(&self, area: &Area<'_>) -> Result<Vec<(Locality, u32)>, ViewFault> {
        self.first_values(
            &[schema::RESIDENTS],
            area,
            |it| area.contains(it),
            decode_residents,
        )
    }

    /// Like [`Self::resident_counts`], for the localities whose residents may have to settle in the
    /// area.
    ///
    /// # Errors
    /// A record cannot be read.
    pub fn unsettled_counts(&self, area: &Area<'_>) -> Result<Vec<(Locality, u32)>, ViewFault> {
        self.first_values(
            &[schema::RESIDENTS],
            area,
            |it| area.may_settle(it),
            decode_residents,
        )
    }
}
