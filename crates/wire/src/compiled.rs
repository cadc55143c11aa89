//! Encoders and decoders that are compiled once, in this crate.
//!
//! prost's are generic over the buffer. A crate that calls them compiles the message and all
//! messages inside it again, for each type of buffer. Other crates therefore use [`Compiled`] for
//! messages that hold many others.

use bytes::{Buf, Bytes};
use prost::{DecodeError, Name};

use crate::v1::call::Method;
use crate::v1::call_answer::Answer;

/// Implemented for the requests and responses of all services, and for some other large messages.
pub trait Compiled: Name + Default + 'static {
    /// Decodes fields into this message.
    ///
    /// # Errors
    /// The bytes are no message of this type.
    fn merge_from(&mut self, reader: Reader<'_>) -> Result<(), DecodeError>;

    /// Appends the encoded fields.
    fn append_to(&self, buffer: &mut Vec<u8>);

    /// The length of the encoded fields.
    fn encoded_size(&self) -> usize;

    /// Decodes a message.
    ///
    /// # Errors
    /// The bytes are no message of this type.
    fn decoded(reader: Reader<'_>) -> Result<Self, DecodeError> {
        let mut message = Self::default();
        message.merge_from(reader)?;
        Ok(message)
    }

    /// Encodes the message.
    fn encoded(&self) -> Vec<u8> {
        let mut buffer = Vec::with_capacity(self.encoded_size());
        self.append_to(&mut buffer);
        buffer
    }
}

/// The one type of buffer that compiled messages are decoded from.
pub struct Reader<'a> {
    rest: &'a [u8],
    shared: Option<&'a Bytes>,
}

impl<'a> Reader<'a> {
    /// The message's `bytes` fields will be copies.
    #[must_use]
    pub fn copying(rest: &'a [u8]) -> Self {
        Self { rest, shared: None }
    }

    /// The message's `bytes` fields will point into `bytes`, and keep all of it in memory.
    #[must_use]
    pub fn sharing(bytes: &'a Bytes) -> Self {
        Self {
            rest: bytes,
            shared: Some(bytes),
        }
    }
}

impl Buf for Reader<'_> {
    #[inline]
    fn remaining(&self) -> usize {
        self.rest.len()
    }

    #[inline]
    fn chunk(&self) -> &[u8] {
        self.rest
    }

    #[inline]
    fn advance(&mut self, count: usize) {
        self.rest = &self.rest[count..];
    }

    fn copy_to_bytes(&mut self, length: usize) -> Bytes {
        let (field, rest) = self.rest.split_at(length);
        self.rest = rest;
        match self.shared {
            Some(bytes) => bytes.slice_ref(field),
            None => Bytes::copy_from_slice(field),
        }
    }
}

impl Method {
    /// The length of this field in an encoded `Call`.
    #[inline(never)]
    #[must_use]
    pub fn encoded_size(&self) -> usize {
        self.encoded_len()
    }
}

impl Answer {
    /// The length of this field in an encoded `CallAnswer`.
    #[inline(never)]
    #[must_use]
    pub fn encoded_size(&self) -> usize {
        self.encoded_len()
    }

    /// Encodes this field of a `CallAnswer`, and leaves room for `spare` more bytes.
    #[inline(never)]
    #[must_use]
    pub fn encoded(&self, spare: usize) -> Vec<u8> {
        let mut buffer = Vec::with_capacity(self.encoded_len() + spare);
        self.encode(&mut buffer);
        buffer
    }
}

#[cfg(test)]
mod tests {
    use prost::Message as _;

    use super::*;
    use crate::v1::SubmitRequest;

    #[test]
    fn only_a_sharing_reader_points_into_the_buffer() {
        let request = SubmitRequest {
            idempotency_key: Bytes::from_static(b"key"),
            dry_run: true,
            ..Default::default()
        };
        let bytes = Bytes::from(request.encoded());
        assert_eq!(bytes, request.encode_to_vec());
        for (reader, is_shared) in [
            (Reader::sharing(&bytes), true),
            (Reader::copying(&bytes), false),
        ] {
            let decoded = SubmitRequest::decoded(reader).unwrap();
            assert_eq!(decoded, request);
            let key = decoded.idempotency_key.as_ptr();
            assert_eq!(bytes.as_ptr_range().contains(&key), is_shared);
        }
        assert!(SubmitRequest::decoded(Reader::copying(&bytes[..bytes.len() - 1])).is_err());
    }
}
