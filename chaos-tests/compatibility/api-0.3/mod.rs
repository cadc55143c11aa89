//! A caller of the Rust API of release 0.3.0. Frozen: if it stops compiling, fix the API.
//!
//! It uses the macros of `api-0.2`, and omits most of what that program already states.
#![allow(
    deprecated,
    let_underscore_lock,
    unused_imports,
    unused_qualifications,
    clippy::all,
    clippy::large_futures,
    reason = "the macros spell out every released item in the same way"
)]

use std::error::Error;
use std::fmt::{Debug, Display};
use std::str::FromStr;

use serde::Serialize;
use {
    banyan_abis as abis, banyan_abis_client as abis_client, banyan_backup as backup,
    banyan_biometrics as biometrics, banyan_card as card, banyan_client as client,
    banyan_consensus as consensus, banyan_console as console, banyan_document as document,
    banyan_domain as domain, banyan_drill as drill, banyan_encrypted_fs as encrypted_fs,
    banyan_fingerprint as fingerprint, banyan_http as http, banyan_import as import,
    banyan_io as io, banyan_issuance as issuance, banyan_matching as matching, banyan_node as node,
    banyan_objects as objects, banyan_oidc as oidc, banyan_operator as operator,
    banyan_osia as osia, banyan_outbox as outbox, banyan_pki as pki, banyan_qcvn as qcvn,
    banyan_reports as reports, banyan_seeded_bugs as seeded_bugs, banyan_service as service,
    banyan_storage as storage, banyan_synth as synth, banyan_topology as topology,
    banyan_wire as wire,
};

fn value<T>() -> T {
    unreachable!("the lists of released items are only type-checked")
}

/// The names in each public module.
macro_rules! paths {
    ($($($module:ident)::+ { $($name:ident),* })*) => {
        $(const _: () = { use super::$($module)::+::{$($name),*}; };)*
    };
}

/// Structs that may gain fields.
macro_rules! readable_structs {
    ($($name:ty { $($field:tt: $type:ty),* })*) => {$(checked! {
        $(let _: *const $type = &raw const value::<&$name>().$field;)*
    })*};
}

/// Functions with the types of their arguments and result.
macro_rules! calls {
    ($($($function:ident)::+($($argument:ty),*) -> $output:ty;)*) => {$(checked! {
        let _: $output = $($function)::+($(value::<$argument>()),*);
    })*};
}

/// The same for asynchronous functions.
macro_rules! async_calls {
    ($($($function:ident)::+($($argument:ty),*) -> $output:ty;)*) => {$(checked! {
        let _ = async {
            let _: $output = $($function)::+($(value::<$argument>()),*).await;
        };
    })*};
}

mod abis_client_crate;
mod abis_crate;
mod backup_crate;
mod biometrics_crate;
mod card_crate;
mod client_crate;
mod consensus_crate;
mod console_crate;
mod document_crate;
mod domain_crate;
mod drill_crate;
mod encrypted_fs_crate;
mod fingerprint_crate;
mod http_crate;
mod import_crate;
mod io_crate;
mod issuance_crate;
mod matching_crate;
mod node_crate;
mod objects_crate;
mod oidc_crate;
mod operator_crate;
mod osia_crate;
mod outbox_crate;
mod pki_crate;
mod qcvn_crate;
mod reports_crate;
mod seeded_bugs_crate;
mod service_crate;
mod storage_crate;
mod synth_crate;
mod topology_crate;
mod wire_crate;
