//! The framing of requests and replies: the number of parts, then each part's length and bytes.

use std::io::{self, BufWriter, Read, Write};

/// The parts of a request or a reply.
pub type Message = Vec<Vec<u8>>;

pub(crate) fn write(output: impl Write, parts: &[impl AsRef<[u8]>]) -> io::Result<()> {
    let mut output = BufWriter::new(output);
    output.write_all(&parts.len().to_ne_bytes())?;
    for part in parts {
        output.write_all(&part.as_ref().len().to_ne_bytes())?;
        output.write_all(part.as_ref())?;
    }
    output.flush()
}

/// Fails with `FileTooLarge` before it allocates more than `room` bytes.
pub(crate) fn read(mut input: impl Read, mut room: usize) -> io::Result<Message> {
    let mut parts = Vec::new();
    for _ in 0..read_number(&mut input)? {
        let length = read_number(&mut input)?;
        room = room
            .checked_sub(length.max(size_of::<Vec<u8>>()))
            .ok_or(io::ErrorKind::FileTooLarge)?;
        let mut part = vec![0; length];
        input.read_exact(&mut part)?;
        parts.push(part);
    }
    Ok(parts)
}

fn read_number(input: &mut impl Read) -> io::Result<usize> {
    let mut bytes = [0; size_of::<usize>()];
    input.read_exact(&mut bytes)?;
    Ok(usize::from_ne_bytes(bytes))
}
