//! Leadership: bootstrap, transfers, election priority and clock checks.

pub(crate) mod auto_transfer;
pub(crate) mod bootstrap;
pub(crate) mod election_priority;
mod grace;
pub(crate) mod tenure;
pub(crate) mod transfer;
pub(crate) mod vacancies;
pub(crate) mod voter_clocks;
