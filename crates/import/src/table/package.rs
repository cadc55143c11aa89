//! Streams the XML parts of a ZIP archive, as `.xlsx` and `.ods` store them.

use std::io::{BufReader, Cursor};

use quick_xml::escape::unescape;
use quick_xml::events::{BytesStart, Event};

use super::workbook::ReadError;

pub(super) type Archive<'a> = zip::ZipArchive<Cursor<&'a [u8]>>;

pub(super) fn open(file: &[u8]) -> Result<Archive<'_>, ReadError> {
    Archive::new(Cursor::new(file)).or(Err(ReadError::Damaged))
}

/// The index of a part.
pub(super) fn find(archive: &mut Archive<'_>, part: &str) -> Option<usize> {
    // Writers differ in the case of names and in the separator.
    let count = archive.len();
    let is_part = |index: &usize| {
        let entry = archive.by_index(*index);
        entry.is_ok_and(|it| {
            String::from_utf8_lossy(it.name_raw())
                .replace('\\', "/")
                .eq_ignore_ascii_case(part)
        })
    };
    (0..count).find(is_part)
}

/// Calls `visit` for each event of a part. An empty element gives a start and an end.
pub(super) fn walk(
    archive: &mut Archive<'_>,
    part: &str,
    mut visit: impl FnMut(Event<'_>) -> Result<(), ReadError>,
) -> Result<(), ReadError> {
    let index = find(archive, part).ok_or(ReadError::Damaged)?;
    let entry = archive.by_index(index).or(Err(ReadError::Damaged))?;
    let (mut xml, mut buffer) = (
        quick_xml::Reader::from_reader(BufReader::new(entry)),
        Vec::new(),
    );
    xml.config_mut().expand_empty_elements = true;
    loop {
        buffer.clear();
        match xml
            .read_event_into(&mut buffer)
            .or(Err(ReadError::Damaged))?
        {
            Event::Eof => return Ok(()),
            event => visit(event)?,
        }
    }
}

/// Calls `visit` for each element of a part with this local name.
pub(super) fn elements(
    archive: &mut Archive<'_>,
    part: &str,
    name: &str,
    mut visit: impl FnMut(&BytesStart<'_>),
) -> Result<(), ReadError> {
    walk(archive, part, |event| {
        match event {
            Event::Start(tag) if tag.local_name().into_inner() == name => visit(&tag),
            _ => {}
        }
        Ok(())
    })
}

/// The value of the first attribute with this local name; empty if there is none.
pub(super) fn attribute(tag: &BytesStart<'_>, name: &str) -> String {
    let mut attributes = tag.attributes().map_while(Result::ok);
    let found = attributes.find(|it| it.key.local_name().into_inner() == name);
    found
        .and_then(|it| Some(unescape(&it.value).ok()?.into_owned()))
        .unwrap_or_default()
}
