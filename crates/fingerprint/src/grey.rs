//! Greyscale images and their conversion to the standard resolution.

use std::fmt;

/// The resolution at which prints are checked and matched, in pixels per inch.
pub const PPI: u16 = 500;

/// An 8-bit image, stored row by row from the top. Black is 0.
#[derive(Clone, PartialEq, Eq)]
pub struct Grey {
    pub(crate) width: usize,
    pub(crate) height: usize,
    pub(crate) pixels: Vec<u8>,
}

impl Grey {
    /// Returns `None` if the image is empty or the pixels do not match the dimensions.
    pub fn new(width: usize, height: usize, pixels: Vec<u8>) -> Option<Self> {
        (!pixels.is_empty() && width.checked_mul(height) == Some(pixels.len())).then_some(Self {
            width,
            height,
            pixels,
        })
    }

    pub fn width(&self) -> usize {
        self.width
    }

    pub fn height(&self) -> usize {
        self.height
    }

    pub fn pixels(&self) -> &[u8] {
        &self.pixels
    }

    /// Scales an image scanned at `ppi` down to [`PPI`] by area averaging. It never enlarges.
    pub fn scaled_from(self, ppi: u16) -> Self {
        if ppi <= PPI {
            return self;
        }
        self.narrow_and_transpose(ppi).narrow_and_transpose(ppi)
    }

    fn narrow_and_transpose(&self, ppi: u16) -> Self {
        // In a common unit of length, a source pixel is `source` wide and a new one `target`.
        let source = usize::from(PPI);
        let target = usize::from(ppi).min(self.width * source);
        let columns = self.width * source / target;
        let mut pixels = vec![0; columns * self.height];
        for (y, row) in self.pixels.chunks_exact(self.width).enumerate() {
            for column in 0..columns {
                let (start, end) = (column * target, (column + 1) * target);
                let overlap = |x: usize| end.min((x + 1) * source) - start.max(x * source);
                let covered = start / source..end.div_ceil(source);
                let sum: usize = covered.map(|x| usize::from(row[x]) * overlap(x)).sum();
                pixels[column * self.height + y] = ((sum + target / 2) / target) as u8;
            }
        }
        Self {
            width: self.height,
            height: columns,
            pixels,
        }
    }
}

/// Omits the pixels, which are personal data.
impl fmt::Debug for Grey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Grey({} x {})", self.width, self.height)
    }
}
