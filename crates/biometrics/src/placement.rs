//! Positions and directions in an image, in pixels from its bottom left corner.

/// The place of one print in another.
#[derive(Clone, Copy)]
pub(crate) struct Placement {
    pub(crate) centre: [f32; 2],
    /// The unit vector along the print's own x axis.
    pub(crate) right: [f32; 2],
}

impl Placement {
    /// Moves along the print's own axes.
    pub(crate) fn moved(self, [x, y]: [f32; 2]) -> Self {
        let ([u, v], [cos, sin]) = (self.centre, self.right);
        Self {
            centre: [u + x * cos - y * sin, v + x * sin + y * cos],
            ..self
        }
    }

    pub(crate) fn turned(self, radians: f32) -> Self {
        let ([x, y], (sin, cos)) = (self.right, radians.sin_cos());
        Self {
            right: [x * cos - y * sin, x * sin + y * cos],
            ..self
        }
    }

    /// Expresses a point in the print's own axes.
    pub(crate) fn offset_of(self, [x, y]: [f32; 2]) -> [f32; 2] {
        let ([x, y], [cos, sin]) = ([x - self.centre[0], y - self.centre[1]], self.right);
        [x * cos + y * sin, y * cos - x * sin]
    }
}

/// A point of one print, and its place in another.
#[derive(Clone, Copy)]
pub(crate) struct Anchor {
    pub(crate) origin: [f32; 2],
    pub(crate) place: Placement,
}

impl Anchor {
    /// The place of another point of the first print.
    pub(crate) fn locate(self, [x, y]: [f32; 2]) -> Placement {
        self.place.moved([x - self.origin[0], y - self.origin[1]])
    }
}
