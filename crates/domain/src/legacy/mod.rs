//! Rules that only replay old feature levels, by the level that brought them, and the migrations.
//!
//! What they compute must never change. Skip this folder to learn today's rules.

pub(crate) mod level_1;
pub(crate) mod level_2;
pub(crate) mod level_3;
pub(crate) mod level_4;
pub(crate) mod migration;

pub use crate::engine::features::UPGRADE_PRINCIPAL;
pub use migration::{Repair, has_drifted, migrate, migrate_to, step_records};
