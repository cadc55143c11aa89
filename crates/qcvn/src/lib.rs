//! XML and SOAP messages modelled on QCVN 109:2017/BTTTT. See `docs/integrate/qcvn.md`.

mod citizen;
pub mod soap;
pub mod xml;

pub use citizen::Layout;

/// The namespace of citizen data.
pub const NAMESPACE: &str = "http://www.mic.gov.vn/dancu/1.0";

/// The `GhiChu` of a collection that holds stored values, which an import must not reinterpret.
pub const EXPORT_MARK: &str = "banyan-export";

/// Starts the comment before an exported citizen that names the fields which no source has stated.
pub const INFERRED_MARK: &str = "inferred:";
