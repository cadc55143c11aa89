//! Card production. The `interop_` tests check it with the tools that `tests/tools.sh` installs.
#![cfg(test)]

mod chains;
mod chips;
mod fixture;
mod images;
mod layouts;
mod packages;
mod papers;
mod portraits;
mod pymrtd;
mod scans;
mod sheets;
mod signers;
mod sizes;
