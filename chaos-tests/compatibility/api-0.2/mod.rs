//! A caller of the Rust API of release 0.2.0. Frozen: if it stops compiling, fix the API and leave
//! this directory unchanged. `docs/rust-api.md` says what may grow.
//!
//! `caller` is a small program that runs. The other modules list the released items, and the macros
//! below turn each entry into code that is type-checked and never run.
#![allow(
    unused_imports,
    unused_qualifications,
    reason = "importing a released path is the check"
)]
#![allow(
    clippy::cognitive_complexity,
    clippy::init_numbered_fields,
    clippy::needless_update,
    clippy::type_complexity,
    reason = "the macros spell out released types, and treat all shapes alike"
)]

use std::convert::identity;
use std::error::Error;
use std::fmt::{Debug, Display};
use std::hash::Hash as Hashable;
use std::str::FromStr;

use banyan_wire::{internal_v1, v1};
use serde::{Serialize, de::DeserializeOwned};

/// Stands for any value of a type.
fn value<T>() -> T {
    unreachable!("the lists of released items are only type-checked")
}

fn require_send(_: impl Send) {}

/// Has the compiler check statements without generating code for them.
macro_rules! checked {
    ($($statements:tt)*) => {
        const _: fn() = || { $($statements)* };
    };
}

/// Structs that a caller builds with a literal.
macro_rules! closed_structs {
    ($($name:ty { $($field:tt: $type:ty),* })*) => {$(checked! {
        type Released = $name;
        let _ = Released { $($field: value::<$type>()),* };
    })*};
}

/// Structs that may gain fields, and that a caller only reads.
macro_rules! open_structs {
    ($($name:ty { $($field:tt: $type:ty),* })*) => {$(checked! {
        $(let _: $type = value::<$name>().$field;)*
    })*};
}

/// Structs that may gain public fields, and that a caller builds from their default.
macro_rules! open_default_structs {
    ($($name:ty { $($field:tt: $type:ty),* })*) => {$(checked! {
        type Released = $name;
        let _ = Released { $($field: value::<$type>(),)* ..Default::default() };
    })*};
}

/// Enums that may gain variants. Their released variants keep their fields.
macro_rules! open_enums {
    ($($name:ty { $($variant:ident $({ $($field:tt: $type:ty),* })?),* })*) => {$(checked! {
        type Released = $name;
        $(let _ = Released::$variant { $($($field: value::<$type>()),*)? };)*
    })*};
}

/// Enums that a caller matches without a wildcard.
macro_rules! closed_enums {
    ($($name:ty { $($variant:ident $({ $($fields:tt)* })?),* })*) => {$(
        open_enums! { $name { $($variant $({ $($fields)* })?),* } }
        checked! {
            type Released = $name;
            match value::<Released>() { $(Released::$variant { .. } => {})* }
        }
    )*};
}

/// Traits that types implement.
macro_rules! implements {
    ($([$($bounds:tt)*] $($name:ty),*;)*) => {$(checked! {
        fn require<T: $($bounds)*>() {}
        $(require::<$name>();)*
    })*};
}

/// Arrays that may gain elements, with the type of an element.
macro_rules! tables {
    ($($table:path: $element:ty;)*) => {
        checked! { $(let _: &[$element] = &$table;)* }
    };
}

/// Functions and constants with their types. Generic ones appear with one choice of parameters,
/// and `identity` shows that two names mean the same type.
macro_rules! items {
    ($($item:path: $type:ty;)*) => {$(checked! { let _: $type = $item; })*};
}

/// Functions that return an iterator, with the type of its items.
macro_rules! iterators {
    ($($($function:ident)::+($($argument:ty),*) -> $item:ty;)*) => {$(checked! {
        let _: Option<$item> = $($function)::+($(value::<$argument>()),*).next();
    })*};
}

/// Functions that return a future which a caller can spawn, with the type of its output.
macro_rules! futures {
    ($($($function:ident)::+($($argument:ty),*) -> $output:ty;)*) => {$(checked! {
        require_send(async {
            let _: $output = $($function)::+($(value::<$argument>()),*).await;
        });
    })*};
}

mod caller;
mod card;
mod client;
mod domain;
mod domain_modules;
mod drill;
mod import;
mod protobuf;
mod topology;
mod wire;
mod wire_json;
