//! Members, membership changes and cluster status.

pub(crate) mod disk_space;
pub(crate) mod facts;
pub(crate) mod log_check;
pub(crate) mod log_hashes;
pub(crate) mod member;
pub(crate) mod membership;
pub(crate) mod peers;
pub(crate) mod pings;
pub(crate) mod replicas;
pub(crate) mod rollback;
pub(crate) mod status;
pub(crate) mod time;
