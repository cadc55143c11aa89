//! The code that the build script makes from the proto files, and traits of its messages.
#![allow(
    missing_docs,
    unreachable_pub,
    unused_qualifications,
    clippy::all,
    clippy::pedantic
)]

use std::fmt;

use bytes::BufMut as _;
use prost::{DecodeError, Message};
use tonic::codec::EncodeBuf;

use crate::codec::Outgoing;
use crate::compiled::{Compiled, Reader};

/// The packages as the generated code expects them to be nested.
pub mod banyan {
    /// Package `banyan.v1`: what every program outside the registry sees.
    pub mod v1 {
        include!(concat!(env!("OUT_DIR"), "/banyan.v1.rs"));
    }
    /// Package `banyan.internal`.
    pub mod internal {
        /// Package `banyan.internal.v1`: the log, the store and the peers.
        pub mod v1 {
            include!(concat!(env!("OUT_DIR"), "/banyan.internal.v1.rs"));
        }
    }
}

/// All proto files with their imports and comments, as an encoded `FileDescriptorSet`, for the reflection service.
pub const FILE_DESCRIPTOR_SET: &[u8] =
    include_bytes!(concat!(env!("OUT_DIR"), "/banyan.descriptors.bin"));

/// Writes a `Debug` that names the message and shows none of its fields.
macro_rules! redacted {
    ($($message:path),+ $(,)?) => {$(
        impl fmt::Debug for $message {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(concat!(stringify!($message), "(redacted)"))
            }
        }
    )+};
}

macro_rules! compiled {
    ($($message:path),+ $(,)?) => {$(
        impl Compiled for $message {
            #[inline(never)]
            fn merge_from(&mut self, reader: Reader<'_>) -> Result<(), DecodeError> {
                Message::merge(self, reader)
            }

            #[inline(never)]
            fn append_to(&self, buffer: &mut Vec<u8>) {
                Message::encode_raw(self, buffer);
            }

            #[inline(never)]
            fn encoded_size(&self) -> usize {
                Message::encoded_len(self)
            }
        }
    )+};
}

/// Sends a copy of what [`Compiled`] encodes.
macro_rules! outgoing {
    ($message:path) => {
        impl Outgoing for $message {
            #[inline(never)]
            fn put_into(&self, buffer: &mut EncodeBuf<'_>) {
                buffer.put_slice(&Compiled::encoded(self));
            }
        }
    };
}

/// Saves that copy, at the cost of compiling the encoder for a second type of buffer.
macro_rules! outgoing_in_place {
    ($message:path) => {
        impl Outgoing for $message {
            #[inline(never)]
            fn put_into(&self, buffer: &mut EncodeBuf<'_>) {
                buffer.reserve(Compiled::encoded_size(self));
                Message::encode_raw(self, buffer);
            }
        }
    };
}

use banyan::{internal::v1 as internal_v1, v1};

include!(concat!(env!("OUT_DIR"), "/redacted.rs"));
include!(concat!(env!("OUT_DIR"), "/compiled.rs"));

// The build script lists the requests and responses. These are parts of them, or are stored.
compiled!(
    v1::JoinHousehold,
    v1::PersonData,
    v1::PersonVersion,
    internal_v1::CommandEnvelope,
    internal_v1::LogPayload,
    internal_v1::StoredOutboxItem,
    u64,
);
