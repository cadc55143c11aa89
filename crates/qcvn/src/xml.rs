//! A bounded XML reader, and the escaping of output.
//!
//! DTDs are refused, so there are no entities to expand or fetch. Errors never quote text.

use std::io::{self, BufRead, Read};

use banyan_io::expansion::Allowance;
use quick_xml::NsReader;
use quick_xml::escape::{escape, resolve_xml_entity, unescape};
use quick_xml::events::{BytesRef, BytesStart, Event};
use quick_xml::name::ResolveResult;

/// The size of one child of the root, including what precedes it.
pub const BYTES_MAX: usize = 64 << 10;
/// The memory for the structure of that child, or of a document that is read whole.
const PARSED_BYTES_MAX: usize = 3 << 20;
const DEPTH_MAX: usize = 16;
const ATTRIBUTES_MAX: usize = 32;
const NAME_BYTES_MAX: usize = 64;

/// An element. It has no `Debug`, because it holds personal data.
#[derive(Default)]
pub struct Element {
    /// The namespace URI, or empty.
    pub namespace: String,
    /// The name without its prefix.
    pub name: String,
    /// The line on which the start tag ends, from 1.
    pub line: u64,
    /// The child elements.
    pub children: Vec<Element>,
    attributes: Vec<(String, String)>,
    text: String,
}

impl Element {
    /// Whether the element has this namespace and name.
    #[must_use]
    pub fn is(&self, namespace: &str, name: &str) -> bool {
        self.namespace == namespace && self.name == name
    }

    /// The element's own text, trimmed.
    #[must_use]
    pub fn text(&self) -> &str {
        self.text.trim()
    }

    /// The trimmed value of the attribute with this local name.
    #[must_use]
    pub fn attribute(&self, name: &str) -> Option<&str> {
        let found = self.attributes.iter().find(|(key, _)| key == name);
        found.map(|(_, value)| value.trim())
    }

    /// Every text that is not empty, with its path below this element, such as `HoVaTen/Ho`.
    /// An element of another namespace is named `*:Name`.
    #[must_use]
    pub fn values(&self) -> Vec<(String, &str)> {
        let own = (!self.text().is_empty()).then(|| (String::new(), self.text()));
        let below = self.children.iter().flat_map(|child| {
            let prefix = if child.namespace == self.namespace {
                ""
            } else {
                "*:"
            };
            child.values().into_iter().map(move |(path, text)| {
                let slash = if path.is_empty() { "" } else { "/" };
                (format!("{prefix}{}{slash}{path}", child.name), text)
            })
        });
        own.into_iter().chain(below).collect()
    }
}

/// Counts lines, and ends the input early when the budget is spent.
struct Metered<R> {
    input: R,
    line: u64,
    budget: usize,
}

impl<R: BufRead> Read for Metered<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let count = self.fill_buf()?.read(out)?;
        self.consume(count);
        Ok(count)
    }
}

impl<R: BufRead> BufRead for Metered<R> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        let ahead = self.input.fill_buf()?;
        Ok(&ahead[..ahead.len().min(self.budget)])
    }

    fn consume(&mut self, count: usize) {
        let used = self.input.fill_buf().unwrap_or_default().iter().take(count);
        self.line += used.filter(|byte| **byte == b'\n').count() as u64;
        self.budget = self.budget.saturating_sub(count);
        self.input.consume(count);
    }
}

enum Tag {
    Start(Element),
    End,
    Eof,
}

/// Reads a UTF-8 document in constant memory, one child of the root at a time.
pub struct Reader<R> {
    inner: NsReader<Metered<R>>,
    allowance: Allowance,
    comment: String,
}

impl<R: BufRead> Reader<R> {
    /// Returns the reader and the root, without its children.
    ///
    /// # Errors
    /// `InvalidData` with the line and cause, or an error of the input.
    pub fn open(input: R) -> io::Result<(Self, Element)> {
        let mut inner = NsReader::from_reader(Metered {
            input,
            line: 1,
            budget: BYTES_MAX,
        });
        inner.config_mut().expand_empty_elements = true;
        let mut reader = Self {
            inner,
            allowance: Allowance::new(PARSED_BYTES_MAX),
            comment: String::new(),
        };
        match reader.tag_after_space()? {
            Tag::Start(root) => Ok((reader, root)),
            _ => Err(reader.invalid("there is no XML element")),
        }
    }

    /// The next child of the root, or `None` once, at the end of the document.
    ///
    /// # Errors
    /// As [`Self::open`].
    pub fn next_child(&mut self) -> io::Result<Option<Element>> {
        self.allowance = Allowance::new(PARSED_BYTES_MAX);
        self.comment.clear();
        self.child()
    }

    fn child(&mut self) -> io::Result<Option<Element>> {
        self.inner.get_mut().budget = BYTES_MAX;
        match self.tag_after_space()? {
            Tag::Start(child) => self.complete(child, 2).map(Some),
            Tag::Eof => Err(self.cut_off()),
            Tag::End => match self.tag_after_space()? {
                Tag::Eof => Ok(None),
                _ => Err(self.invalid("there is more than one root element")),
            },
        }
    }

    /// The last comment in or directly before the latest child.
    pub fn comment(&self) -> &str {
        self.comment.trim()
    }

    /// The underlying input.
    pub fn input(&self) -> &R {
        &self.inner.get_ref().input
    }

    /// An error at the current line.
    pub fn invalid(&self, cause: &str) -> io::Error {
        io::Error::new(
            io::ErrorKind::InvalidData,
            format!("line {}: {cause}", self.inner.get_ref().line),
        )
    }

    fn cut_off(&self) -> io::Error {
        self.invalid("the document ends inside an element: it may have been cut off")
    }

    fn complete(&mut self, mut element: Element, depth: usize) -> io::Result<Element> {
        if depth > DEPTH_MAX {
            return Err(self.invalid(&format!("elements are nested more than {DEPTH_MAX} deep")));
        }
        // Vectors have up to four slots per entry. Each element copies its namespace, and
        // `Element::values` the names of its ancestors.
        let bytes = 4 * size_of::<Element>()
            + element.attributes.capacity() * size_of::<(String, String)>()
            + element.namespace.len()
            + depth * NAME_BYTES_MAX;
        let charged = self.allowance.charge(bytes, self.inner.buffer_position());
        charged.map_err(|cause| self.invalid(&cause.to_string()))?;
        loop {
            match self.tag(&mut element.text)? {
                Tag::Start(child) => element.children.push(self.complete(child, depth + 1)?),
                Tag::End => return Ok(element),
                Tag::Eof => return Err(self.cut_off()),
            }
        }
    }

    fn tag_after_space(&mut self) -> io::Result<Tag> {
        let mut text = String::new();
        let tag = self.tag(&mut text)?;
        if text.trim().is_empty() {
            Ok(tag)
        } else {
            Err(self.invalid("found text where an XML element is expected"))
        }
    }

    /// Reads the next tag, and appends the text before it.
    fn tag(&mut self, text: &mut String) -> io::Result<Tag> {
        let mut buffer = Vec::new();
        loop {
            buffer.clear();
            let event = self.inner.read_event_into(&mut buffer);
            if self.inner.get_ref().budget == 0 {
                return Err(self.invalid(&format!("an element is larger than {BYTES_MAX} bytes")));
            }
            match event.map_err(|error| self.explain(error))? {
                Event::Start(start) | Event::Empty(start) => {
                    return self
                        .element(&start)
                        .map(Tag::Start)
                        .map_err(|cause| self.invalid(cause));
                }
                Event::End(_) => return Ok(Tag::End),
                Event::Eof => return Ok(Tag::Eof),
                Event::Text(part) => text.push_str(&part),
                Event::CData(part) => text.push_str(&part),
                Event::GeneralRef(name) => {
                    text.push(
                        character(&name)
                            .ok_or_else(|| self.invalid("unknown entity: write & as &amp;"))?,
                    );
                }
                Event::DocType(_) => return Err(self.invalid("a DTD is not allowed")),
                Event::Comment(part) => {
                    self.comment.clear();
                    self.comment.push_str(&part);
                }
                Event::Decl(_) | Event::PI(_) => {}
            }
        }
    }

    fn element(&self, start: &BytesStart<'_>) -> Result<Element, &'static str> {
        let (namespace, name) = self.inner.resolver().resolve_element(start.name());
        let namespace = match namespace {
            ResolveResult::Bound(uri) if uri.0.len() > 4 * NAME_BYTES_MAX => {
                return Err("a namespace is too long");
            }
            ResolveResult::Bound(uri) => uri.0.to_owned(),
            ResolveResult::Unbound => String::new(),
            ResolveResult::Unknown(_) => return Err("a namespace prefix is not declared"),
        };
        let name = name.into_inner().to_owned();
        if name.is_empty() || name.len() > NAME_BYTES_MAX {
            return Err("an element's name is empty or too long");
        }
        let mut attributes = Vec::new();
        for attribute in start.attributes() {
            if attributes.len() == ATTRIBUTES_MAX {
                return Err("an element has too many attributes");
            }
            let attribute = attribute.or(Err("an attribute is malformed or repeated"))?;
            let value = unescape(&attribute.value).or(Err("unknown entity in an attribute"))?;
            attributes.push((
                attribute.key.local_name().into_inner().to_owned(),
                value.into_owned(),
            ));
        }
        let line = self.inner.get_ref().line;
        Ok(Element {
            namespace,
            name,
            line,
            attributes,
            ..Element::default()
        })
    }

    /// The library's messages may quote the input.
    fn explain(&self, error: quick_xml::Error) -> io::Error {
        match error {
            quick_xml::Error::Io(error) => io::Error::new(error.kind(), error),
            quick_xml::Error::Encoding(_) => self.invalid("the text is not UTF-8"),
            quick_xml::Error::IllFormed(_) => {
                self.invalid("an end tag does not match, or & is not written as &amp;")
            }
            _ => self.invalid("a tag is malformed or cut off"),
        }
    }
}

fn character(reference: &BytesRef<'_>) -> Option<char> {
    reference
        .resolve_char_ref()
        .ok()?
        .or_else(|| resolve_xml_entity(reference)?.chars().next())
}

/// Reads a whole document.
///
/// # Errors
/// As [`Reader::open`].
pub fn parse(document: &[u8]) -> io::Result<Element> {
    let (mut reader, mut root) = Reader::open(document)?;
    while let Some(child) = reader.child()? {
        root.children.push(child);
    }
    Ok(root)
}

/// An element with text, or nothing if the text is empty.
#[must_use]
pub fn leaf(name: &str, text: &str) -> String {
    let is_illegal = |it| matches!(it, '\0'..='\u{1f}' | '\u{fffe}' | '\u{ffff}');
    group(name, &[escape(text).replace(is_illegal, "\u{fffd}")])
}

/// An element with the given markup, or nothing if there is none.
#[must_use]
pub fn group(name: &str, children: &[String]) -> String {
    match children.concat() {
        inner if inner.is_empty() => inner,
        inner => format!("<{name}>{inner}</{name}>"),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    const DOCUMENT: &str = "<a xmlns='u' xmlns:p='u'>\n<p:b k='Secret'><c>Secret &amp;&#x41;<!-- x --><![CDATA[<]]></c><d/></p:b></a>";

    #[test]
    fn prefixes_references_and_cdata_are_resolved() {
        assert_eq!(
            parse(DOCUMENT.as_bytes()).unwrap().values(),
            [("b/c".to_owned(), "Secret &A<")]
        );
    }

    #[test]
    fn a_small_document_cannot_become_a_large_tree() {
        let long_names = format!("<{}>", "n".repeat(64)).repeat(15);
        for (start, element, count) in [
            ("<a>".to_owned(), "<c/>", 16_000),
            (format!("<a xmlns='{}'><b>", "u".repeat(256)), "<c/>", 4_000),
            ("<a><b>".to_owned(), "<c d='' e=''/>", 4_000),
            (long_names, "<c>x</c>", 3_000),
        ] {
            let document = start + &element.repeat(count);
            let error = parse(document.as_bytes()).err().unwrap().to_string();
            assert!(error.contains("too many values"), "{error}");
        }
        // A file is read one child at a time, so it may have any number.
        let file = format!("<a>{}</a>", "<c/>".repeat(16_000));
        let mut reader = Reader::open(file.as_bytes()).unwrap().0;
        while reader.next_child().unwrap().is_some() {}
    }

    #[test]
    fn limits_are_reported_with_line_and_cause() {
        let attributes = Vec::from_iter((0..40).map(|it| format!("k{it}=''"))).join(" ");
        for (document, cause) in [
            (
                "\n<!DOCTYPE a [<!ENTITY e 'x'>]><a><b>&e;</b></a>".to_owned(),
                "line 2: a DTD",
            ),
            ("<a><b>&e;</b></a>".to_owned(), "unknown entity"),
            ("<a>".repeat(17), "more than 16 deep"),
            (format!("<a {attributes}/>"), "too many attributes"),
            ("<a/><a/>".to_owned(), "more than one root"),
            ("<p:a/>".to_owned(), "not declared"),
        ] {
            let error = parse(document.as_bytes()).err().unwrap().to_string();
            assert!(error.contains(cause), "{error}");
        }
        for start in ["<a><b>", "<a><!--", "<a><b k='"] {
            let endless = io::BufReader::new(start.as_bytes().chain(io::repeat(b'x')));
            let error = Reader::open(endless).unwrap().0.next_child().err().unwrap();
            assert!(error.to_string().contains("larger than 65536"), "{error}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..Default::default() })]
        #[test]
        fn text_stays_text(text in r#"x(\PC|[<>&'"]|\]\]>|</b>){0,20}x"#) {
            let root = parse(group("a", &[leaf("b", &text)]).as_bytes()).unwrap();
            prop_assert_eq!(root.values(), [("b".to_owned(), text.as_str())]);
        }

        #[test]
        fn damage_is_an_error_that_quotes_nothing(at in 0..DOCUMENT.len(), with in "(Secret|[<>&;/!?'=:#ệ]){0,4}") {
            let (before, after) = DOCUMENT.split_at(at);
            prop_assert!(parse(before.as_bytes()).is_err());
            if let Err(error) = parse([before, &with, after].concat().as_bytes()) {
                let error = error.to_string();
                prop_assert!(error.starts_with("line ") && !error.contains("Secret"), "{}", error);
            }
        }
    }
}
