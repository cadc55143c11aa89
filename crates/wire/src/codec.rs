//! The codec of all gRPC clients and servers.

use std::marker::PhantomData;

use bytes::{Buf as _, BufMut as _, Bytes};
use prost::DecodeError;
use tonic::Status;
use tonic::codec::{BufferSettings, Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};

use crate::bounded;
use crate::compiled::{Compiled, Reader};

/// A request or a response, or the bytes of one that is already encoded.
pub trait Outgoing: Send + 'static {
    /// Appends the encoded message.
    fn put_into(&self, buffer: &mut EncodeBuf<'_>);
}

impl Outgoing for Bytes {
    fn put_into(&self, buffer: &mut EncodeBuf<'_>) {
        buffer.put_slice(self);
    }
}

impl Outgoing for Vec<u8> {
    fn put_into(&self, buffer: &mut EncodeBuf<'_>) {
        buffer.put_slice(self);
    }
}

/// Sends `T` and receives `U`. tonic is compiled again for each pair, so operations that differ
/// only in their decoding function share one instance.
pub struct MessageCodec<T, U> {
    decode: fn(Bytes) -> Result<U, Status>,
    buffers: BufferSettings,
    outgoing: PhantomData<T>,
}

impl<T, U> MessageCodec<T, U> {
    /// Passes the bytes of each incoming message to `decode`, uncopied.
    #[must_use]
    pub fn new(decode: fn(Bytes) -> Result<U, Status>, buffers: BufferSettings) -> Self {
        Self {
            decode,
            buffers,
            outgoing: PhantomData,
        }
    }
}

/// For the generated clients and servers.
impl<T, U: Compiled> Default for MessageCodec<T, U> {
    fn default() -> Self {
        Self::new(
            |bytes| bounded::decode(Reader::sharing(&bytes)),
            BufferSettings::default(),
        )
    }
}

impl<T: Outgoing, U: Send + 'static> Codec for MessageCodec<T, U> {
    type Encode = T;
    type Decode = U;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        Self::new(self.decode, self.buffers)
    }

    fn decoder(&mut self) -> Self {
        Self::new(self.decode, self.buffers)
    }
}

impl<T: Outgoing, U> Encoder for MessageCodec<T, U> {
    type Item = T;
    type Error = Status;

    fn encode(&mut self, message: T, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        message.put_into(buffer);
        Ok(())
    }

    fn buffer_settings(&self) -> BufferSettings {
        self.buffers
    }
}

impl<T, U> Decoder for MessageCodec<T, U> {
    type Item = U;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<U>, Status> {
        (self.decode)(buffer.copy_to_bytes(buffer.remaining())).map(Some)
    }

    fn buffer_settings(&self) -> BufferSettings {
        self.buffers
    }
}

/// The status for bytes that are no message of the expected type.
#[must_use]
pub fn undecodable(error: DecodeError) -> Status {
    Status::internal(error.to_string())
}
