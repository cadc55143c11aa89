//! What operator commands do, without their arguments and output. None of this runs in a node.
//!
//! [`cluster`] manages the processes and files of a local cluster. [`backup`], [`digest`] and
//! [`jobs`] work on any cluster. [`evidence`] signs the records of drills and recoveries.

pub mod backup;
pub mod cluster;
pub mod digest;
pub mod evidence;
pub mod jobs;
