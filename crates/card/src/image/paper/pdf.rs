//! A lexical check of a PDF: it is complete, and declares no encryption, script or embedded file.
//! This catches mistakes. It is not a malware scanner, so a PDF must never be served inline.

use miniz_oxide::inflate::decompress_to_vec_zlib_with_limit;

use super::{Refusal, damaged};

/// The limit of all object streams together, once inflated.
const OBJECT_BYTES_MAX: usize = 32 << 20;
/// The least that one object stream counts towards that limit.
const STREAM_BYTES_MIN: usize = 4 << 10;
const TRAILER_BYTES: usize = 1 << 10;

pub(super) fn check(bytes: &[u8]) -> Result<(), Refusal> {
    let start = bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(bytes);
    if !start.trim_ascii_start().starts_with(b"%PDF-") {
        return Err(Refusal::Format);
    }
    // Some scanners pad a file to a whole block.
    let end = bytes.iter().rposition(|it| *it > b' ').unwrap_or(0);
    let (_, trailer) = split(&bytes[end.saturating_sub(TRAILER_BYTES)..], b"startxref")?;
    split(trailer, b"%%EOF")?;

    let (mut has_page, mut room) = (false, OBJECT_BYTES_MAX);
    for (stream, is_deflated) in read_objects(bytes, &mut has_page)? {
        let objects = match is_deflated {
            true => decompress_to_vec_zlib_with_limit(stream.trim_ascii_start(), room)
                .map_err(damaged)?,
            false => stream.to_vec(),
        };
        room = room
            .checked_sub(objects.len().max(STREAM_BYTES_MIN))
            .ok_or(Refusal::Damaged)?;
        read_objects(&objects, &mut has_page)?;
    }
    has_page.then_some(()).ok_or(Refusal::Damaged)
}

/// Checks the names outside strings, comments and streams. Returns the object streams, each with
/// whether it is deflated.
fn read_objects<'a>(
    mut rest: &'a [u8],
    has_page: &mut bool,
) -> Result<Vec<(&'a [u8], bool)>, Refusal> {
    let (mut streams, mut holds_objects, mut is_deflated) = (Vec::new(), false, false);
    while let Some((&first, tail)) = rest.split_first() {
        let length = match first {
            b'%' => tail.iter().position(|it| b"\r\n".contains(it)),
            b'(' => Some(string_length(tail)?),
            _ if first != b'/' && is_delimiter(first) => Some(0),
            _ => tail.iter().position(|it| is_delimiter(*it)),
        };
        let token;
        (token, rest) = rest.split_at(1 + length.unwrap_or(tail.len()));
        match token {
            [b'/', name @ ..] => match unescape(name).as_slice() {
                b"Encrypt" => return Err(Refusal::Encrypted),
                b"JS" | b"Launch" | b"EmbeddedFile" | b"RichMedia" | b"XFA" => {
                    return Err(Refusal::Active);
                }
                b"Page" => *has_page = true,
                b"ObjStm" => holds_objects = true,
                b"FlateDecode" => is_deflated = true,
                _ => {}
            },
            b"stream" => {
                let data;
                (data, rest) = split(rest, b"endstream")?;
                streams.extend(holds_objects.then_some((data, is_deflated)));
                (holds_objects, is_deflated) = (false, false);
            }
            _ => {}
        }
    }
    Ok(streams)
}

fn is_delimiter(byte: u8) -> bool {
    byte <= b' ' || b"()<>[]{}/%".contains(&byte)
}

/// The length of a literal string after its opening parenthesis.
fn string_length(text: &[u8]) -> Result<usize, Refusal> {
    let (mut depth, mut at) = (1_usize, 0);
    while depth > 0 {
        match text.get(at).ok_or(Refusal::Damaged)? {
            b'\\' => at += 1,
            b'(' => depth += 1,
            b')' => depth -= 1,
            _ => {}
        }
        at += 1;
    }
    Ok(at)
}

/// Decodes the `#xx` escapes of a name.
fn unescape(name: &[u8]) -> Vec<u8> {
    let mut parts = name.split(|it| *it == b'#');
    let mut plain = parts.next().unwrap_or_default().to_vec();
    for part in parts {
        let (code, rest) = part.split_at(part.len().min(2));
        plain.push(u8::from_str_radix(&String::from_utf8_lossy(code), 16).unwrap_or(b'#'));
        plain.extend(rest);
    }
    plain
}

/// What precedes and follows a keyword that must be there.
fn split<'a>(bytes: &'a [u8], word: &[u8]) -> Result<(&'a [u8], &'a [u8]), Refusal> {
    let at = bytes
        .windows(word.len())
        .position(|it| it[0] == word[0] && it == word);
    at.map(|at| (&bytes[..at], &bytes[at + word.len()..]))
        .ok_or(Refusal::Damaged)
}
