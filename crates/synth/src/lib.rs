//! A deterministic synthetic population and its collected forms.
//!
//! For demonstrations, tests, drills and benchmarks. Nobody here is a real person: names are put together from lists,
//! numbers from counters. [`Population`] writes forms, and [`births`] makes births.

pub mod births;
mod defects;
pub mod duplicates;
mod fill;
mod household;
mod names;
mod numbers;
mod places;
mod population;
mod random;
mod seats;
mod typos;

pub use defects::RowDefect;
pub use population::{Population, PopulationSpec, Summary};
