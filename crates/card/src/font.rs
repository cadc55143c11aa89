//! Text measurement, line breaking and font embedding. Lengths are in ems.

use std::collections::BTreeMap;

use pdf_writer::types::{CidFontType, FontFlags, SystemInfo, UnicodeCmap};
use pdf_writer::{Content, Finish, Name, Pdf, Rect, Ref, Str};
use read_fonts::tables::glyf::{Anchor, Glyf, Glyph as Outline};
use read_fonts::tables::{cmap::CmapSubtable, head::Head, hhea::Hhea, hmtx::Hmtx, loca::Loca};
use read_fonts::{FontRef, TableProvider};
use subsetter::GlyphRemapper;
use unicode_normalization::char::canonical_combining_class;

use crate::{ProduceError, pdf::write_stream};

const IDENTITY: SystemInfo<'static> = SystemInfo {
    registry: Str(b"Adobe"),
    ordering: Str(b"Identity"),
    supplement: 0,
};
/// The Unicode combining class of marks above a letter.
const ABOVE: u8 = 230;

pub(crate) struct Glyph {
    character: char,
    id: u16,
    pub(crate) advance: f32,
}

/// The tables of a TrueType file that layout needs.
struct Face {
    file: &'static [u8],
    head: Head<'static>,
    hhea: Hhea<'static>,
    hmtx: Hmtx<'static>,
    cmap: CmapSubtable<'static>,
    loca: Loca<'static>,
    glyf: Glyf<'static>,
}

impl Face {
    fn parse(file: &'static [u8]) -> Option<Self> {
        let font = FontRef::new(file).ok()?;
        Some(Self {
            file,
            head: font.head().ok()?,
            hhea: font.hhea().ok()?,
            hmtx: font.hmtx().ok()?,
            // A search of every subtable would read control characters as Mac Roman letters.
            cmap: font.cmap().ok()?.best_subtable()?.2,
            loca: font.loca(None).ok()?,
            glyf: font.glyf().ok()?,
        })
    }

    fn glyph(&self, character: char) -> Option<u16> {
        let id = self.cmap.map_codepoint(character)?.to_u32();
        u16::try_from(id).ok().filter(|id| *id != 0)
    }

    /// The lowest and the highest point of a glyph in font units, or `None` if it is blank. The
    /// points are measured because the box stored with a glyph is inexact, as for the bold Ơ.
    fn extent(&self, id: u16) -> Option<(i16, i16)> {
        let span = |a: (i16, i16), b: (i16, i16)| (a.0.min(b.0), a.1.max(b.1));
        match self.loca.get_glyf(id.into(), &self.glyf).ok()?? {
            Outline::Simple(outline) => outline.points().map(|at| (at.y, at.y)).reduce(span),
            // The built-in fonts only shift components. They neither scale nor anchor them.
            Outline::Composite(outline) => outline
                .components()
                .filter_map(|part| {
                    let (low, high) = self.extent(part.glyph.to_u32().try_into().ok()?)?;
                    match part.anchor {
                        Anchor::Offset { y, .. } => Some((low + y, high + y)),
                        Anchor::Point { .. } => None,
                    }
                })
                .reduce(span),
        }
    }
}

/// The first character of a text that cards and documents cannot print.
#[must_use]
pub fn unprintable_character(text: &str) -> Option<char> {
    use dejavu::sans_condensed::{bold, regular};
    let faces = [regular(), bold()].map(Face::parse);
    text.chars().find(|character| {
        faces
            .iter()
            .flatten()
            .any(|face| face.glyph(*character).is_none())
    })
}

/// A font and the glyphs that one document uses.
pub(crate) struct Font {
    pub(crate) name: Name<'static>,
    pub(crate) is_used: bool,
    face: Face,
    subset: GlyphRemapper,
    characters: BTreeMap<u16, char>,
}

impl Font {
    pub(crate) fn new(name: &'static str, file: &'static [u8]) -> Self {
        Self {
            name: Name(name.as_bytes()),
            is_used: false,
            face: Face::parse(file).expect("the built-in fonts are valid"),
            subset: GlyphRemapper::new(),
            characters: BTreeMap::new(),
        }
    }

    pub(crate) fn glyphs(
        &self,
        field: &'static str,
        text: &str,
    ) -> Result<Vec<Glyph>, ProduceError> {
        let glyph = |(character, position)| {
            let id = self.face.glyph(character);
            let id = id.ok_or(ProduceError::MissingGlyph { field, position })?;
            Ok(Glyph {
                character,
                id,
                advance: self.advance(id),
            })
        };
        text.chars().zip(1..).map(glyph).collect()
    }

    /// Draws one line. Accents with no precomposed form, as in Ê Đê names, are raised clear of
    /// the glyph below them.
    pub(crate) fn show(&mut self, page: &mut Content, line: &[Glyph]) {
        let is_accent = |glyph: &Glyph| canonical_combining_class(glyph.character) == ABOVE;
        let (has_accent, mut top) = (line.iter().any(is_accent), 0.0_f32);
        for run in line.chunk_by(|left, right| !is_accent(left) && !is_accent(right)) {
            let last = &run[run.len() - 1];
            let extent = has_accent.then(|| self.face.extent(last.id)).flatten();
            let (low, high) = extent.unwrap_or_default();
            let (low, high) = (self.ems(low), self.ems(high));
            let rise = if is_accent(last) {
                (top + 0.04 - low).max(0.0)
            } else {
                0.0
            };
            top = high + rise;
            let mut codes = Vec::new();
            for glyph in run {
                let code = self.subset.remap(glyph.id);
                self.characters.insert(code, glyph.character);
                codes.extend(code.to_be_bytes());
            }
            page.set_rise(rise).show(Str(&codes));
        }
    }

    /// Embeds the used glyphs and returns the font object.
    pub(crate) fn embed(&self, pdf: &mut Pdf, next: &mut Ref) -> Result<Ref, ProduceError> {
        let file = subsetter::subset(self.face.file, 0, &self.subset)
            .map_err(|_| ProduceError::Encode("card.pdf"))?;
        // Each subset needs its own tag, or a printer that batches cards may reuse the wrong one.
        let tag = crate::sod::sha256(&file).map(|byte| b'A' + byte % 26);
        let name = [&tag[..6], b"+", self.name.0].concat();
        let name = Name(&name);
        let [font, descendant, descriptor, program, unicode] = [(); 5].map(|()| next.bump());
        pdf.type0_font(font)
            .base_font(name)
            .encoding_predefined(Name(b"Identity-H"))
            .descendant_font(descendant)
            .to_unicode(unicode);
        let mut cid = pdf.cid_font(descendant);
        cid.subtype(CidFontType::Type2)
            .base_font(name)
            .system_info(IDENTITY)
            .font_descriptor(descriptor)
            .cid_to_gid_map_predefined(Name(b"Identity"));
        cid.widths().consecutive(
            0,
            self.subset
                .remapped_gids()
                .map(|id| 1000.0 * self.advance(id)),
        );
        cid.finish();
        let scaled = |units: i16| 1000.0 * self.ems(units);
        let bounds = &self.face.head;
        pdf.font_descriptor(descriptor)
            .name(name)
            .flags(FontFlags::SYMBOLIC)
            .bbox(Rect::new(
                scaled(bounds.x_min()),
                scaled(bounds.y_min()),
                scaled(bounds.x_max()),
                scaled(bounds.y_max()),
            ))
            .italic_angle(0.0)
            .ascent(scaled(self.face.hhea.ascender().to_i16()))
            .descent(scaled(self.face.hhea.descender().to_i16()))
            .cap_height(730.0)
            .stem_v(90.0)
            .font_file2(program);
        write_stream(pdf, program, &file)?;
        let mut map = UnicodeCmap::new(Name(b"Card"), IDENTITY);
        for (code, character) in &self.characters {
            map.pair(*code, *character);
        }
        write_stream(pdf, unicode, &map.finish())?;
        Ok(font)
    }

    fn advance(&self, id: u16) -> f32 {
        self.ems(self.face.hmtx.advance(id.into()).unwrap_or(0))
    }

    fn ems(&self, units: impl Into<f32>) -> f32 {
        units.into() / f32::from(self.face.head.units_per_em())
    }
}

/// Breaks lines at spaces, or inside a word that is wider than a line.
pub(crate) fn wrap(mut rest: &[Glyph], width: f32, keeps_names: bool) -> Vec<&[Glyph]> {
    let mut lines = Vec::new();
    while !rest.is_empty() {
        let mut used = 0.0;
        let overflow = rest.iter().position(|glyph| {
            used += glyph.advance;
            used > width
        });
        let end = overflow.map_or(rest.len(), |at| {
            let space = rest[..=at].iter().rposition(|glyph| glyph.character == ' ');
            let better = keeps_names.then(|| outside_names(&rest[..=at])).flatten();
            better.or(space).map_or(at.max(1), |space| space + 1)
        });
        lines.push(&rest[..end]);
        rest = &rest[end..];
    }
    lines
}

/// The last space in the second half of a line that follows a comma, or else that is not between
/// two capitalised words, as in "Nghệ An".
fn outside_names(line: &[Glyph]) -> Option<usize> {
    let is_capital = |word: Option<&[Glyph]>| {
        word.and_then(<[_]>::first)
            .is_none_or(|it| it.character.is_uppercase())
    };
    let spaces = || {
        let late = (line.len() / 2).max(1)..line.len();
        late.rev().filter(|at| line[*at].character == ' ')
    };
    let after_comma = spaces().find(|at| line[at - 1].character == ',');
    after_comma.or_else(|| {
        spaces().find(|at| {
            let before = line[..*at].rsplit(|it| it.character == ' ').next();
            !is_capital(before) || !is_capital(line.get(at + 1..))
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_character_without_a_glyph_is_unprintable() {
        assert_eq!(unprintable_character("Nguyễn Thị Hường"), None);
        assert_eq!(unprintable_character("Chu 明 An"), Some('明'));
    }
}
