//! XML and SOAP messages modelled on QCVN 109:2017/BTTTT. See `docs/integrate/qcvn.md`.

mod citizen;
pub mod soap;
pub mod xml;

pub use citizen::Layout;

/// The namespace of citizen data.
pub const NAMESPACE: &str = "http://www.mic.gov.vn/dancu/1.0";
