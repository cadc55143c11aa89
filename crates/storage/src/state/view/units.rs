//! The administrative units of a state: the first list, and every reform since.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use banyan_domain::units::replay_reform;
use banyan_domain::{Provenance, ReformNumber, ReformRecord, Units, ViewFault};
use banyan_wire::record;

use super::{StateView, fault};
use crate::state::records::Records;
use crate::state::schema::{self, Family};

/// Lists that are kept once they were put together: those of the states that somebody reads at the moment.
const KEPT: usize = 8;

/// Newest first. Whoever has the digest of a list finds the same one here as in the state: it saves the work, and changes nothing.
static LISTS: Mutex<Vec<Arc<Units>>> = Mutex::new(Vec::new());

/// What a state says of its units: how many reforms there are, and the digest with the last one.
pub(in crate::state) fn encode_marker(units: &Units) -> [u8; 36] {
    let reforms = u32::try_from(units.reforms().len()).unwrap_or(u32::MAX);
    let mut bytes = [0; 36];
    bytes[..4].copy_from_slice(&reforms.to_be_bytes());
    bytes[4..].copy_from_slice(units.digest());
    bytes
}

fn decode_marker(plain: &[u8]) -> Result<(u32, [u8; 32]), ViewFault> {
    let wrong = || fault("the marker of the units has a wrong length");
    let (reforms, digest) = plain.split_first_chunk::<4>().ok_or_else(wrong)?;
    let digest = digest.try_into().map_err(|_| wrong())?;
    Ok((u32::from_be_bytes(*reforms), digest))
}

/// Keeps a list for whoever reads the state next.
pub(in crate::state) fn keep(units: Arc<Units>) {
    let mut lists = lists();
    lists.retain(|known| known.digest() != units.digest());
    lists.insert(0, units);
    lists.truncate(KEPT);
}

fn lists() -> MutexGuard<'static, Vec<Arc<Units>>> {
    LISTS.lock().unwrap_or_else(PoisonError::into_inner)
}

impl<S: Records> StateView<S> {
    /// The administrative units, to be kept.
    ///
    /// # Errors
    /// [`ViewFault`].
    pub fn shared_units(&self) -> Result<&Arc<Units>, ViewFault> {
        match self.units.get() {
            Some(units) => Ok(units),
            None => {
                let units = self.read_units()?;
                Ok(self.units.get_or_init(|| units))
            }
        }
    }

    fn read_units(&self) -> Result<Arc<Units>, ViewFault> {
        let Some(marker) = self.units_marker()? else {
            return Ok(Arc::clone(Units::first()));
        };
        let lists_digest = |known: &&Arc<Units>| *known.digest() == marker.1;
        let known = lists().iter().find(lists_digest).cloned();
        if let Some(known) = known {
            return Ok(known);
        }
        let units = self.units_of_reforms()?;
        if decode_marker(&encode_marker(&units))? != marker {
            return Err(fault(
                "the reforms do not lead to the units that were stored with them",
            ));
        }
        let units = Arc::new(units);
        keep(Arc::clone(&units));
        Ok(units)
    }

    fn units_marker(&self) -> Result<Option<(u32, [u8; 32])>, ViewFault> {
        let key = &schema::UNITS_KEY;
        self.records.get(Family::Markers, key, decode_marker)
    }

    /// Puts the units together from the reforms, whatever is known of them, and says what is wrong with that. From then on this view has these.
    pub(in crate::state) fn examine_units(&self) -> Result<Option<String>, ViewFault> {
        let (units, wrong) = match self.units_of_reforms() {
            Ok(units) => (units, None),
            Err(ViewFault::Unreadable(wrong)) => (Units::clone(Units::first()), Some(wrong)),
            Err(damaged) => return Err(damaged),
        };
        let marker = match units.reforms() {
            [] => None,
            _ => Some(decode_marker(&encode_marker(&units))?),
        };
        let stands = self.units_marker()? == marker;
        let differ =
            || String::from("the reforms do not lead to the units that were stored with them");
        let wrong = wrong.or_else(|| (!stands).then(differ));
        self.units.get_or_init(|| Arc::new(units));
        Ok(wrong)
    }

    /// The first list with every reform that is stored.
    fn units_of_reforms(&self) -> Result<Units, ViewFault> {
        let mut units = Units::clone(Units::first());
        self.visit_reforms(ReformNumber(1), |record| {
            let next = units.reforms().len() + 1;
            if record.number.0 as usize != next {
                return Err(fault(format!("reform {next} is missing")));
            }
            let is_withdrawn = self.withdrawal(record.number)?.is_some();
            units = replay_reform(&units, &record.reform, is_withdrawn)
                .map_err(|_| fault(format!("reform {next} does not fit the units before it")))?;
            Ok(true)
        })?;
        Ok(units)
    }

    /// Returns who withdrew a reform and why, if it is withdrawn. Not part of the stable API.
    ///
    /// # Errors
    /// [`ViewFault`].
    pub fn withdrawal(&self, reform: ReformNumber) -> Result<Option<Provenance>, ViewFault> {
        let decode = |plain: &[u8]| record::decode_withdrawal(plain).map_err(fault);
        self.records
            .get(Family::Markers, &schema::withdrawal_key(reform), decode)
    }

    /// Calls `visit` with the reforms from a number on, in their order, until it returns false.
    ///
    /// # Errors
    /// [`ViewFault`], also from `visit`.
    pub fn visit_reforms(
        &self,
        from: ReformNumber,
        mut visit: impl FnMut(ReformRecord) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        let (from, until) = (schema::reform_key(from), [schema::REFORM + 1]);
        self.records
            .scan(Family::Markers, &from, &until, |key, plain| {
                let number = schema::parse_reform_key(key)
                    .ok_or_else(|| fault("a REFORM key has a wrong length"))?;
                visit(record::decode_reform(number, plain).map_err(fault)?)
            })
    }
}
