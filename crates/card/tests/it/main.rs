//! Card production. The `interop_` tests check it with the tools that `tests/tools.sh` installs.
#![cfg(test)]

mod chains;
mod chips;
mod confirmations;
mod fixture;
mod images;
mod layouts;
mod packages;
mod papers;
mod portraits;
mod pymrtd;
mod scans;
mod signers;
mod sizes;
