//! Card production. The `interop_` tests check it with the tools that `tests/tools.sh` installs.
#![cfg(test)]

mod confirmations;
mod fixture;
mod images;
mod packages;
mod scans;
mod signers;
