//! A PDF canvas with pages of one size. Coordinates are millimetres from the top left corner.

use pdf_writer::types::{ActionType, AnnotationType};
use pdf_writer::{Content, Filter, Name, Pdf, Rect, Ref, Str, TextStr};
use qrcodegen::QrCode;
use zlib_rs::{DeflateConfig, ReturnCode, compress_bound, compress_slice};

use crate::font::{Font, Glyph, wrap};
use crate::{ProduceError, image::Portrait, qr::QUIET_ZONE};

const POINTS_PER_MM: f32 = 72.0 / 25.4;
/// About 2.3 points. Text that does not fit at this size is an error.
const TEXT_SIZE_MIN: f32 = 0.8;
/// Leaves room for stacked diacritics.
const LINE_HEIGHT: f32 = 1.25;
const PORTRAIT: Name<'static> = Name(b"Portrait");
/// The document property that repeats the QR code.
pub(crate) const CODE_KEY: &str = "BanyanCode";

/// Left, top, width and height.
pub(crate) type Area = [f32; 4];
pub(crate) type Colour = [f32; 3];

#[derive(Clone, Copy)]
pub(crate) enum Typeface {
    Regular,
    Bold,
    Mono,
}

/// Typeface, preferred size and colour.
#[derive(Clone, Copy)]
pub(crate) struct Style(pub(crate) Typeface, pub(crate) f32, pub(crate) Colour);

pub(crate) struct Canvas {
    fonts: [Font; 3],
    finished: Vec<Content>,
    size: (f32, f32),
    /// The title, and the text and place of the QR code.
    description: Option<(String, String, Area)>,
    pub(crate) page: Content,
    /// Lines break outside place names where they can. Cards keep their released layout.
    pub(crate) keeps_names: bool,
}

impl Canvas {
    pub(crate) fn new(width: f32, height: f32) -> Self {
        let fonts = [
            Font::new("DejaVuSansCondensed", dejavu::sans_condensed::regular()),
            Font::new("DejaVuSansCondensed-Bold", dejavu::sans_condensed::bold()),
            Font::new("DejaVuSansMono", dejavu::sans_mono::regular()),
        ];
        Self {
            fonts,
            finished: Vec::new(),
            size: (width, height),
            description: None,
            keeps_names: false,
            page: blank_page(height),
        }
    }

    /// Sets the file's properties. A code that is a URL also becomes a link on every page.
    pub(crate) fn describe(&mut self, title: &str, code: &str, area: Area) {
        self.description = Some((title.into(), code.into(), area));
    }

    /// The height of a text at its preferred size.
    pub(crate) fn height(&self, text: &str, width: f32, style: Style) -> Result<f32, ProduceError> {
        let (glyphs, size) = self.fit("text", text, [0.0, 0.0, width, f32::MAX], style)?;
        Ok(wrap(&glyphs, width / size, self.keeps_names).len() as f32 * size * LINE_HEIGHT)
    }

    pub(crate) fn end_page(&mut self) {
        self.finished
            .push(std::mem::replace(&mut self.page, blank_page(self.size.1)));
    }

    pub(crate) fn fill(&mut self, [x, y, width, height]: Area, [r, g, b]: Colour) {
        self.page
            .set_fill_rgb(r, g, b)
            .rect(x, y, width, height)
            .fill_nonzero();
    }

    /// Returns the glyphs of a text, and the largest size at which they fit the area.
    pub(crate) fn fit(
        &self,
        field: &'static str,
        text: &str,
        [_, _, width, height]: Area,
        Style(typeface, mut size, _): Style,
    ) -> Result<(Vec<Glyph>, f32), ProduceError> {
        let glyphs = self.fonts[typeface as usize].glyphs(field, text)?;
        while wrap(&glyphs, width / size, self.keeps_names).len() as f32 * size * LINE_HEIGHT
            > height
        {
            size -= 0.05;
            if size < TEXT_SIZE_MIN {
                return Err(ProduceError::TooLong { field });
            }
        }
        Ok((glyphs, size))
    }

    /// Wraps the text, and shrinks it until it fits the area. `field` names it in errors.
    pub(crate) fn text(
        &mut self,
        field: &'static str,
        text: &str,
        area: Area,
        style: Style,
    ) -> Result<(), ProduceError> {
        self.aligned(field, text, area, style, 0.0).map(drop)
    }

    /// As [`Self::text`], with each line centred. Returns where the last line ends.
    pub(crate) fn centred(
        &mut self,
        text: &str,
        area: Area,
        style: Style,
    ) -> Result<f32, ProduceError> {
        self.aligned("heading", text, area, style, 0.5)
    }

    /// `indent` is the share of a line's free space that goes to its left.
    fn aligned(
        &mut self,
        field: &'static str,
        text: &str,
        area: Area,
        style: Style,
        indent: f32,
    ) -> Result<f32, ProduceError> {
        let ([x, mut y, width, _], Style(typeface, _, [r, g, b])) = (area, style);
        let (glyphs, size) = self.fit(field, text, area, style)?;
        let font = &mut self.fonts[typeface as usize];
        font.is_used = true;
        self.page
            .set_fill_rgb(r, g, b)
            .begin_text()
            .set_font(font.name, 1.0);
        for line in wrap(&glyphs, width / size, self.keeps_names) {
            let x = x + indent * (width - size * line.iter().map(|it| it.advance).sum::<f32>());
            self.page
                .set_text_matrix([size, 0.0, 0.0, -size, x, y + size]);
            font.show(&mut self.page, line);
            y += size * LINE_HEIGHT;
        }
        self.page.end_text();
        Ok(y)
    }

    pub(crate) fn portrait(&mut self, [x, y, width, height]: Area) {
        self.page
            .save_state()
            .transform([width, 0.0, 0.0, -height, x, y + height])
            .x_object(PORTRAIT)
            .restore_state();
    }

    pub(crate) fn qr(&mut self, area: Area, code: &QrCode) {
        self.fill(area, [1.0; 3]);
        let [left, top, side, _] = area;
        let module = side / (code.size() + 2 * QUIET_ZONE) as f32;
        self.page
            .save_state()
            .transform([module, 0.0, 0.0, module, left, top])
            .set_fill_gray(0.0);
        self.page.op(qr_path(code).trim_end());
        self.page.fill_nonzero().restore_state();
    }

    pub(crate) fn finish(self, portrait: Option<&Portrait>) -> Result<Vec<u8>, ProduceError> {
        let (mut pdf, mut next) = (Pdf::new(), Ref::new(1));
        let [catalog, tree, image] = [(); 3].map(|()| next.bump());
        pdf.catalog(catalog).pages(tree);
        if let Some(portrait) = portrait {
            pdf.image_xobject(image, &portrait.jpeg)
                .width(portrait.image.width as i32)
                .height(portrait.image.height as i32)
                .color_space_name(Name(b"DeviceRGB"))
                .bits_per_component(8)
                .filter(Filter::DctDecode);
        }
        let mut fonts = Vec::new();
        for font in self.fonts.iter().filter(|it| it.is_used) {
            fonts.push((font.name, font.embed(&mut pdf, &mut next)?));
        }
        let (width, height) = self.size;
        let bounds = Rect::new(0.0, 0.0, width * POINTS_PER_MM, height * POINTS_PER_MM);
        if let Some((title, code, _)) = &self.description {
            pdf.document_info(next.bump())
                .title(TextStr(title))
                .pair(Name(CODE_KEY.as_bytes()), Str(code.as_bytes()));
        }
        let link = self.description.filter(|it| it.1.starts_with("https://"));
        let mut pages = Vec::new();
        for content in self.finished {
            let (id, stream) = (next.bump(), next.bump());
            write_stream(&mut pdf, stream, &content.finish())?;
            let link = link.as_ref().map(|(_, url, [x, y, side, _])| {
                let [x, y, side] = [*x, height - y, *side].map(|it| it * POINTS_PER_MM);
                let link = next.bump();
                pdf.annotation(link)
                    .subtype(AnnotationType::Link)
                    .rect(Rect::new(x, y - side, x + side, y))
                    .border(0.0, 0.0, 0.0, None)
                    .action()
                    .action_type(ActionType::Uri)
                    .uri(Str(url.as_bytes()));
                link
            });
            let mut page = pdf.page(id);
            if link.is_some() {
                page.annotations(link);
            }
            let mut resources = page
                .parent(tree)
                .media_box(bounds)
                .contents(stream)
                .resources();
            resources.fonts().pairs(fonts.iter().copied());
            if portrait.is_some() {
                resources.x_objects().pair(PORTRAIT, image);
            }
            pages.push(id);
        }
        pdf.pages(tree).count(pages.len() as i32).kids(pages);
        Ok(pdf.finish())
    }
}

/// Writes a compressed stream. Font programs require `Length1`; other streams ignore it.
pub(crate) fn write_stream(pdf: &mut Pdf, id: Ref, bytes: &[u8]) -> Result<(), ProduceError> {
    // Level 1 uses fixed codes, and makes a document about a third larger.
    const LEVEL: i32 = 2;
    // Not zeros: jemalloc clears a large block by unmapping its pages, which then fault again.
    let mut buffer = vec![u8::MAX; compress_bound(bytes.len())];
    let (compressed, status) = compress_slice(&mut buffer, bytes, DeflateConfig::new(LEVEL));
    if status != ReturnCode::Ok {
        return Err(ProduceError::Encode("card.pdf"));
    }
    pdf.stream(id, compressed)
        .filter(Filter::FlateDecode)
        .pair(Name(b"Length1"), bytes.len() as i32);
    Ok(())
}

/// A rectangle for each run of dark modules. There are thousands, so each number is formatted once.
fn qr_path(code: &QrCode) -> String {
    let size = code.size();
    let numbers = Vec::from_iter((0..=size + QUIET_ZONE).map(|it| format!("{it} ")));
    let mut path = String::with_capacity(4 * (size * size) as usize);
    for y in 0..size {
        let mut start = 0;
        // A module outside the code is light, which ends the last run.
        for x in (0..=size).filter(|x| !code.get_module(*x, y)) {
            if x > start {
                for number in [start + QUIET_ZONE, y + QUIET_ZONE, x - start] {
                    path.push_str(&numbers[number as usize]);
                }
                path.push_str("1 re\n");
            }
            start = x + 1;
        }
    }
    path
}

fn blank_page(height: f32) -> Content {
    let mut page = Content::new();
    page.transform([
        POINTS_PER_MM,
        0.0,
        0.0,
        -POINTS_PER_MM,
        0.0,
        height * POINTS_PER_MM,
    ]);
    page
}

#[cfg(test)]
mod tests {
    use qrcodegen::QrCodeEcc;

    use super::*;

    #[test]
    fn the_path_of_a_code_covers_exactly_its_dark_modules() {
        let code = QrCode::encode_text(&"banyan".repeat(20), QrCodeEcc::Medium).unwrap();
        let mut drawn = Vec::new();
        for line in qr_path(&code).lines() {
            let words = line.strip_suffix(" 1 re").unwrap().split(' ');
            let numbers = Vec::from_iter(words.map(|it| it.parse::<i32>().unwrap()));
            let [left, top, width] = <[i32; 3]>::try_from(numbers).unwrap();
            drawn.extend((left..left + width).map(|x| (x - QUIET_ZONE, top - QUIET_ZONE)));
        }
        let modules = (0..code.size()).flat_map(|y| (0..code.size()).map(move |x| (x, y)));
        let dark = modules.filter(|(x, y)| code.get_module(*x, *y));
        assert_eq!(drawn, Vec::from_iter(dark));
    }
}
