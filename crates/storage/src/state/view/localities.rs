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

impl<S: Records> StateView<S> {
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
        // No province is encoded as 0xff.
        let until = [prefix, &[u8::MAX]].concat();
        let key_of = |locality: Locality| [prefix, &locality_bytes(&locality)].concat();
        let (mut found, from) = (Vec::new(), key_of(Locality::default()));
        self.records
            .skip_scan(Family::Indexes, &from, &until, |key, plain| {
                let (locality, rest) = key[prefix.len()..]
                    .split_first_chunk()
                    .and_then(|(bytes, rest)| Some((parse_locality(*bytes)?, rest)))
                    .ok_or_else(|| fault("the locality in a key does not parse"))?;
                if wanted(locality) {
                    found.push((locality, decode(plain)?));
                    // With one key for each locality, a step is cheaper than a seek.
                    if rest.is_empty() {
                        return Ok(Step::Next);
                    }
                }
                let next = area.candidate_after(locality).map(key_of);
                Ok(next.map_or(Step::Stop, Step::Seek))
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
