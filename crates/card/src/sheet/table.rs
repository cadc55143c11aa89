//! A ruled table that continues over pages, each of which repeats its title and heads.

use super::{GREY, HEADING, LABEL, LEFT, WIDTH};
use crate::ProduceError;
use crate::layout::{INK, PAPER};
use crate::pdf::Typeface::Regular;
use crate::pdf::{Canvas, Style};

const TEXT: Style = Style(Regular, 3.2, INK);
/// The widths of the columns, which add up to [`WIDTH`].
const COLUMNS: [f32; 5] = [11.0, 57.0, 24.0, 29.0, 53.0];
const TITLE_HEIGHT: f32 = 8.0;
const PADDING: f32 = 1.2;
const STROKE: f32 = 0.15;

/// The columns fit a number, a name, a date, a PIN and a few words.
#[derive(Clone, Default)]
pub struct Table {
    pub title: String,
    pub heads: [String; 5],
    pub rows: Vec<[String; 5]>,
}

#[derive(Clone, Copy)]
struct Line<'a> {
    texts: &'a [String; 5],
    style: Style,
    height: f32,
}

/// What one page shows of a table. The first line has the heads.
pub(super) struct Part<'a> {
    title: &'a str,
    lines: Vec<Line<'a>>,
}

impl Table {
    /// Divides the rows between a page with the room `first` and further ones with `later`. A page
    /// without room for a row gets `None`.
    pub(super) fn split(
        &self,
        canvas: &Canvas,
        first: f32,
        later: f32,
    ) -> Result<Vec<Option<Part<'_>>>, ProduceError> {
        let heads = Line::measure(canvas, &self.heads, LABEL)?;
        let empty = || Part {
            title: &self.title,
            lines: vec![heads],
        };
        let (mut parts, mut part, mut room) = (Vec::new(), empty(), first);
        for row in &self.rows {
            let line = Line::measure(canvas, row, TEXT)?;
            if part.height() + line.height > room {
                parts.push(std::mem::replace(&mut part, empty()));
                room = later;
            }
            part.lines.push(line);
        }
        parts.push(part);
        let parts = parts.into_iter();
        Ok(parts.map(|it| (it.lines.len() > 1).then_some(it)).collect())
    }
}

impl<'a> Line<'a> {
    fn measure(
        canvas: &Canvas,
        texts: &'a [String; 5],
        style: Style,
    ) -> Result<Self, ProduceError> {
        let mut height = 0.0_f32;
        for (text, width) in texts.iter().zip(COLUMNS) {
            height = height.max(canvas.height(text, width - 2.0 * PADDING, style)?);
        }
        Ok(Self {
            texts,
            style,
            height: height + 2.0 * PADDING,
        })
    }
}

impl Part<'_> {
    pub(super) fn height(&self) -> f32 {
        TITLE_HEIGHT + self.lines.iter().map(|it| it.height).sum::<f32>()
    }

    pub(super) fn draw(&self, canvas: &mut Canvas, top: f32) -> Result<(), ProduceError> {
        canvas.text("label", self.title, [LEFT, top + 2.5, WIDTH, 5.0], HEADING)?;
        let mut top = top + TITLE_HEIGHT;
        for (at, line) in self.lines.iter().enumerate() {
            if at == 0 {
                canvas.fill([LEFT, top, WIDTH, line.height], PAPER);
            }
            canvas.fill([LEFT, top, WIDTH, STROKE], GREY);
            let mut left = LEFT;
            for (text, width) in line.texts.iter().zip(COLUMNS) {
                canvas.fill([left, top, STROKE, line.height], GREY);
                let (inner, height) = (width - 2.0 * PADDING, line.height - PADDING);
                let area = [left + PADDING, top + PADDING, inner, height];
                canvas.text("value", text, area, line.style)?;
                left += width;
            }
            canvas.fill([left - STROKE, top, STROKE, line.height], GREY);
            top += line.height;
        }
        canvas.fill([LEFT, top, WIDTH, STROKE], GREY);
        Ok(())
    }
}
