//! The printed form of an issued document: labelled values, a table and a QR code on A4 pages.

mod table;

use qrcodegen::{Mask, QrCode, QrCodeEcc, QrSegment, Version};

use crate::ProduceError;
use crate::layout::{INK, PAPER, TEAL};
use crate::pdf::Typeface::{Bold, Regular};
use crate::pdf::{Area, CODE_KEY, Canvas, Colour, Style};
pub use table::Table;

const GREY: Colour = [0.3, 0.35, 0.37];
const RULE: Colour = [0.8, 0.84, 0.84];
const RED: Colour = [0.72, 0.11, 0.11];
const BANNER: Style = Style(Bold, 3.4, [1.0; 3]);
const WATERMARK: Style = Style(Bold, 30.0, [0.98, 0.85, 0.85]);
const HEADING: Style = Style(Bold, 3.4, INK);
const TITLE: Style = Style(Bold, 6.2, TEAL);
const SUBTITLE: Style = Style(Regular, 4.0, GREY);
const LABEL: Style = Style(Regular, 2.7, GREY);
const NAME: Style = Style(Bold, 5.0, INK);
const VALUE: Style = Style(Regular, 3.7, INK);
const SIGNED: Style = Style(Bold, 3.7, INK);
const NOTE: Style = Style(Regular, 2.8, INK);
const ADDRESS: Style = Style(Bold, 3.2, TEAL);

const LEFT: f32 = 18.0;
const WIDTH: f32 = 174.0;
const HALF: f32 = 84.0;
/// The rows lie between these heights.
const TOP: f32 = 58.0;
const BOTTOM: f32 = 205.0;
/// The height of a row without its value.
const ROW: f32 = 6.2;
const CODE: Area = [15.5, 215.0, 68.0, 68.0];

#[derive(Clone, Default)]
pub struct Cell {
    pub label: String,
    pub value: String,
    /// The QR code carries the value.
    pub is_signed: bool,
}

/// The texts of a document. Pairs are Vietnamese, then English.
#[derive(Clone, Default)]
pub struct Sheet {
    pub title: [String; 2],
    pub office: String,
    pub number: String,
    /// The first is the holder's name, which every page repeats.
    pub cells: Vec<Cell>,
    /// It follows the cells.
    pub table: Option<Table>,
    pub note: [String; 2],
    /// Up to three cells beside the code.
    pub issue: Vec<Cell>,
    /// The caption of the space in which the officer signs, if anybody does.
    pub signature: Option<[String; 2]>,
    /// How to verify the document, and at which web address, if any.
    pub instructions: [String; 2],
    pub address: String,
    /// The content of the QR code, in ASCII.
    pub code: String,
}

/// One or two cells side by side.
#[derive(Clone, Copy)]
struct Row<'a> {
    cells: &'a [Cell],
    height: f32,
}

struct Page<'a> {
    rows: Vec<Row<'a>>,
    part: Option<table::Part<'a>>,
}

impl Cell {
    fn style(&self) -> Style {
        if self.is_signed { SIGNED } else { VALUE }
    }

    fn draw(&self, canvas: &mut Canvas, area: Area, style: Style) -> Result<(), ProduceError> {
        let [x, y, width, height] = area;
        let label = format!("{}{}", self.label, if self.is_signed { " ◆" } else { "" });
        canvas.text("label", &label, [x, y + 1.0, width, 3.5], LABEL)?;
        canvas.text(
            "value",
            &self.value,
            [x, y + 4.7, width, height - 5.0],
            style,
        )
    }
}

impl Sheet {
    /// Draws the PDF. Every page has the heading, the holder's name and the code.
    pub fn to_pdf(&self) -> Result<Vec<u8>, ProduceError> {
        self.draw(false)
    }

    /// As [`Self::to_pdf`], with every page marked as a specimen.
    pub fn to_specimen_pdf(&self) -> Result<Vec<u8>, ProduceError> {
        self.draw(true)
    }

    fn draw(&self, is_specimen: bool) -> Result<Vec<u8>, ProduceError> {
        // Without an ECI designator, which some hand scanners would type out.
        let segments = QrSegment::make_segments(&self.code);
        // Encoded and signed data looks random under every mask, and scoring all eight is slow.
        let (level, mask) = (QrCodeEcc::Medium, Some(Mask::new(2)));
        let code = QrCode::encode_segments_advanced(
            &segments,
            level,
            Version::MIN,
            Version::MAX,
            mask,
            true,
        )
        .map_err(|_| ProduceError::TooLong { field: "QR code" })?;
        let mut canvas = Canvas::new(210.0, 297.0);
        canvas.keeps_names = true;
        canvas.describe(&self.title.join(" / "), &self.code, CODE);
        let pages = self.paginate(&canvas)?;
        for (page, number) in pages.iter().zip(1..) {
            if is_specimen {
                mark_as_specimen(&mut canvas)?;
            }
            self.heading(&mut canvas)?;
            page.draw(&mut canvas)?;
            canvas.qr(CODE, &code);
            self.footer(&mut canvas)?;
            let number = format!("Trang / Page {number}/{}", pages.len());
            canvas.centred(&number, [LEFT, 284.5, WIDTH, 4.0], LABEL)?;
            canvas.end_page();
        }
        canvas.finish(None)
    }

    fn paginate(&self, canvas: &Canvas) -> Result<Vec<Page<'_>>, ProduceError> {
        let row = |cells, text: &str, style| {
            let height = ROW + canvas.height(text, WIDTH - 4.0, style)?;
            Ok::<_, ProduceError>(Row { cells, height })
        };
        let is_short = |it: &Cell| {
            canvas
                .height(&it.value, HALF - 2.0, it.style())
                .is_ok_and(|it| it < 2.0 * VALUE.1)
        };
        let (name, mut rest) = self.cells.split_at(self.cells.len().min(1));
        let name = row(name, name.first().map_or("", |it| &it.value), NAME)?;
        let (mut pages, mut page) = (Vec::new(), vec![name]);
        while let [first, ..] = rest {
            let is_pair = rest.get(..2).is_some_and(|it| it.iter().all(is_short));
            let next = row(
                &rest[..1 + usize::from(is_pair)],
                &first.value,
                first.style(),
            )?;
            rest = &rest[next.cells.len()..];
            if next.height > room(&page) {
                pages.push(std::mem::replace(&mut page, vec![name]));
            }
            page.push(next);
        }
        let (first, later) = (room(&page), room(&[name]));
        pages.push(page);
        let mut pages = Vec::from_iter(pages.into_iter().map(|rows| Page { rows, part: None }));
        if let Some(table) = &self.table {
            let mut parts = table.split(canvas, first, later)?.into_iter();
            if let Some(last) = pages.last_mut() {
                last.part = parts.next().flatten();
            }
            pages.extend(parts.map(|part| Page {
                rows: vec![name],
                part,
            }));
        }
        Ok(pages)
    }

    #[rustfmt::skip]
    fn heading(&self, canvas: &mut Canvas) -> Result<(), ProduceError> {
        canvas.centred("CƠ SỞ DỮ LIỆU QUỐC GIA VỀ DÂN CƯ", [LEFT, 14.5, 78.0, 4.0], NOTE)?;
        let below = canvas.centred(&self.office, [LEFT, 19.0, 78.0, 13.0], HEADING)?;
        if !self.number.is_empty() {
            canvas.centred(&format!("Số / No. {}", self.number), [LEFT, below + 1.0, 78.0, 4.0], NOTE)?;
        }
        canvas.centred("CỘNG HÒA XÃ HỘI CHỦ NGHĨA VIỆT NAM", [104.0, 14.0, 88.0, 5.0], HEADING)?;
        canvas.centred("Độc lập - Tự do - Hạnh phúc", [104.0, 19.0, 88.0, 5.0], HEADING)?;
        canvas.fill([124.0, 24.3, 48.0, 0.25], INK);
        canvas.centred("Socialist Republic of Viet Nam", [104.0, 25.5, 88.0, 4.0], LABEL)?;
        canvas.centred(&self.title[0].to_uppercase(), [LEFT, 40.0, WIDTH, 8.0], TITLE)?;
        canvas.centred(&self.title[1], [LEFT, 48.5, WIDTH, 6.0], SUBTITLE).map(drop)
    }

    #[rustfmt::skip]
    fn footer(&self, canvas: &mut Canvas) -> Result<(), ProduceError> {
        canvas.text("note", &self.note[0], [LEFT, 205.5, WIDTH, 3.6], NOTE)?;
        canvas.text("note", &self.note[1], [LEFT, 209.2, WIDTH, 3.6], LABEL)?;
        canvas.fill([LEFT, 214.0, WIDTH, 0.4], TEAL);
        let areas = [[88.0, 215.5, 54.0, 10.0], [88.0, 225.0, 54.0, 10.0], [88.0, 234.5, 54.0, 14.5]];
        for (cell, area) in self.issue.iter().zip(areas) {
            cell.draw(canvas, area, VALUE)?;
        }
        if let Some([vietnamese, english]) = &self.signature {
            canvas.centred(vietnamese, [144.0, 216.5, 48.0, 4.5], HEADING)?;
            canvas.centred(english, [144.0, 221.0, 48.0, 3.6], LABEL)?;
        }
        canvas.fill([88.0, 249.0, 104.0, 31.7], PAPER);
        canvas.text("note", &self.instructions[0], [91.0, 251.0, 98.0, 11.0], NOTE)?;
        canvas.text("note", &self.instructions[1], [91.0, 262.5, 98.0, 10.5], LABEL)?;
        canvas.text("address", &self.address, [91.0, 274.0, 98.0, 6.0], ADDRESS)
    }
}

/// A banner, and a slanted watermark that the rows are drawn over. Neither touches the QR code.
#[rustfmt::skip]
fn mark_as_specimen(canvas: &mut Canvas) -> Result<(), ProduceError> {
    const TEXT: &str = "BẢN MẪU - KHÔNG CÓ GIÁ TRỊ PHÁP LÝ / SPECIMEN - NO LEGAL EFFECT";
    canvas.fill([LEFT, 6.0, WIDTH, 6.0], RED);
    canvas.centred(TEXT, [LEFT, 6.8, WIDTH, 5.0], BANNER)?;
    canvas.page.save_state().transform([0.906, -0.423, 0.423, 0.906, 105.0, 140.0]);
    canvas.centred("BẢN MẪU", [-95.0, -40.0, 190.0, 40.0], WATERMARK)?;
    canvas.centred("SPECIMEN", [-95.0, -3.0, 190.0, 40.0], WATERMARK)?;
    canvas.page.restore_state();
    Ok(())
}

fn room(rows: &[Row<'_>]) -> f32 {
    BOTTOM - TOP - rows.iter().map(|row| row.height).sum::<f32>()
}

impl Page<'_> {
    fn draw(&self, canvas: &mut Canvas) -> Result<(), ProduceError> {
        let rows = &self.rows;
        let spare = room(rows) - self.part.as_ref().map_or(0.0, table::Part::height);
        let (mut top, padding) = (TOP, (spare / rows.len() as f32 / 2.2).min(1.8));
        for (at, row) in rows.iter().enumerate() {
            let height = row.height + 2.0 * padding;
            match at {
                0 => canvas.fill([LEFT, top, WIDTH, height], PAPER),
                _ => canvas.fill([LEFT, top + height, WIDTH, 0.15], RULE),
            }
            let width = if row.cells.len() == 2 {
                HALF
            } else {
                WIDTH - 4.0
            };
            for (cell, x) in row.cells.iter().zip([LEFT + 2.0, LEFT + WIDTH - HALF]) {
                let style = if at == 0 { NAME } else { cell.style() };
                cell.draw(canvas, [x, top + padding, width, row.height], style)?;
            }
            top += height;
        }
        self.part.iter().try_for_each(|it| it.draw(canvas, top))
    }
}

/// The code in the properties of an issued PDF. It says nothing about what the pages show.
pub fn embedded_code(pdf: &[u8]) -> Option<String> {
    let text = String::from_utf8_lossy(pdf);
    let (_, rest) = text.split_once(&format!("/{CODE_KEY}"))?;
    Some(
        rest.trim_start()
            .strip_prefix('(')?
            .split_once(')')?
            .0
            .to_owned(),
    )
}
