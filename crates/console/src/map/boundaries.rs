//! Province boundaries: read from GeoJSON, snapped to a grid, and merged into SVG paths.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Write as _};
use std::io::{self, Read as _};
use std::path::Path;
use std::sync::LazyLock;

use banyan_domain::ProvinceCode;
use serde::Deserialize;

const FILE_BYTES_MAX: u64 = 32 << 20;
/// Keeps the map's share of the page near 100 kB.
const EDGES_MAX: usize = 20_000;
/// The coarsest grid, in hundredths of a degree.
const GRID_MAX: i32 = 8;

/// Hundredths of a degree of latitude, east and south of 100° E, 25° N.
pub(super) type Point = [i32; 2];
/// Undirected edges, each with its smaller end first.
type Edges = BTreeSet<[Point; 2]>;

pub(super) static BUILT_IN: LazyLock<Boundaries> = LazyLock::new(|| {
    Boundaries::parse(include_bytes!("../../data/provinces.geojson")).expect("a test parses it")
});

/// The outlines of the provinces.
#[derive(Clone, PartialEq, Eq)]
pub struct Boundaries(BTreeMap<ProvinceCode, Edges>);

/// Why a boundary file cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum BoundariesError {
    /// The file cannot be read.
    #[error(transparent)]
    Read(#[from] io::Error),
    /// It is not a collection of polygons with codes.
    #[error(transparent)]
    Json(#[from] serde_json::Error),
    /// The feature at this index breaks a rule.
    #[error("features[{0}]: {1}")]
    Feature(usize, &'static str),
    /// It has nothing to draw.
    #[error("has no polygons")]
    Empty,
    /// It exceeds a limit.
    #[error("exceeds {FILE_BYTES_MAX} bytes, or {EDGES_MAX} edges after simplification")]
    TooLarge,
}

#[derive(Deserialize)]
struct Collection {
    features: Vec<Feature>,
}

#[derive(Deserialize)]
struct Feature {
    properties: Properties,
    geometry: Geometry,
}

#[derive(Deserialize)]
struct Properties {
    code: String,
}

type Ring = Vec<Vec<f64>>;

#[derive(Deserialize)]
#[serde(tag = "type", content = "coordinates")]
enum Geometry {
    Polygon(Vec<Ring>),
    MultiPolygon(Vec<Vec<Ring>>),
}

impl Boundaries {
    /// Reads a GeoJSON feature collection in which each feature has its province's `code`.
    ///
    /// # Errors
    /// The file is unreadable, malformed or too large.
    #[expect(
        clippy::disallowed_methods,
        reason = "runs at the start, or on a `Resource`"
    )]
    pub fn load(file: &Path) -> Result<Self, BoundariesError> {
        let mut json = Vec::new();
        std::fs::File::open(file)?
            .take(FILE_BYTES_MAX + 1)
            .read_to_end(&mut json)?;
        if json.len() as u64 > FILE_BYTES_MAX {
            return Err(BoundariesError::TooLarge);
        }
        Self::parse(&json)
    }

    fn parse(json: &[u8]) -> Result<Self, BoundariesError> {
        let json = json.strip_prefix("\u{feff}".as_bytes()).unwrap_or(json);
        let Collection { features } = serde_json::from_slice(json)?;
        let mut rings = Vec::new();
        for (
            at,
            Feature {
                properties,
                geometry,
            },
        ) in features.into_iter().enumerate()
        {
            let broken = |rule| BoundariesError::Feature(at, rule);
            let code =
                ProvinceCode::new(&properties.code).map_err(|_| broken("code must be 2 digits"))?;
            let polygons = match geometry {
                Geometry::Polygon(polygon) => vec![polygon],
                Geometry::MultiPolygon(polygons) => polygons,
            };
            for ring in polygons.iter().flatten() {
                let points = ring.iter().map(|position| match position[..] {
                    [east @ 100.0..=120.0, north @ 5.0..=25.0, ..] => Ok(project(east, north)),
                    _ => Err(broken(
                        "positions must be longitude 100 to 120, then latitude 5 to 25",
                    )),
                });
                rings.push((code, points.collect::<Result<Vec<_>, _>>()?));
            }
        }
        // Snapping moves a shared vertex the same way in both provinces, so it opens no gaps.
        for grid in 1..=GRID_MAX {
            let mut provinces = BTreeMap::<_, Edges>::new();
            for (code, ring) in &rings {
                let points = ring.iter().map(|point| point.map(|it| it - it % grid));
                for (from, to) in points.clone().zip(points.cycle().skip(1)) {
                    toggle(provinces.entry(*code).or_default(), [from, to]);
                }
            }
            match provinces.values().map(Edges::len).sum() {
                0 => return Err(BoundariesError::Empty),
                1..=EDGES_MAX => return Ok(Self(provinces)),
                _ => {}
            }
        }
        Err(BoundariesError::TooLarge)
    }

    pub(super) fn codes(&self) -> impl Iterator<Item = ProvinceCode> {
        self.0.keys().copied()
    }

    pub(super) fn points(&self) -> impl Iterator<Item = Point> {
        self.0.values().flatten().flatten().copied()
    }

    /// The outline of several provinces without the borders between them, for the even-odd rule.
    pub(super) fn path(&self, provinces: &[ProvinceCode]) -> String {
        let mut outline = Edges::new();
        for edge in provinces
            .iter()
            .filter_map(|code| self.0.get(code))
            .flatten()
        {
            toggle(&mut outline, *edge);
        }
        let mut unused = BTreeSet::from_iter(outline.iter().flat_map(|&[a, b]| [[a, b], [b, a]]));
        let mut path = String::new();
        // Every point has an even number of edges, so a walk can only end where it began.
        while let Some(&[mut at, _]) = unused.first() {
            let _ = write!(path, "M{} {}l", at[0], at[1]);
            while let Some(&[_, to]) = unused.range([at, [0; 2]]..[at, [i32::MAX; 2]]).next() {
                unused.remove(&[at, to]);
                unused.remove(&[to, at]);
                let _ = write!(path, "{:+}{:+}", to[0] - at[0], to[1] - at[1]);
                at = to;
            }
            path.push('z');
        }
        path
    }
}

impl fmt::Debug for Boundaries {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "<boundaries of {} provinces>", self.0.len())
    }
}

/// An equirectangular projection that is true at 16° N.
pub(super) fn project(east: f64, north: f64) -> Point {
    [(east - 100.0) * 96.0, (25.0 - north) * 100.0].map(|it| it.round() as i32)
}

/// Adds an edge, or removes it if it is there: an edge drawn twice separates nothing.
fn toggle(edges: &mut Edges, mut edge: [Point; 2]) {
    edge.sort_unstable();
    if edge[0] != edge[1] && !edges.remove(&edge) {
        edges.insert(edge);
    }
}

#[cfg(test)]
mod tests {
    use banyan_domain::Units;

    use super::*;

    const SQUARES: &str = r#"{"features": [
        {"properties": {"code": "01"}, "geometry": {"type": "Polygon",
            "coordinates": [[[100,24], [101,24], [101,25], [100,25], [100,24]]]}},
        {"properties": {"code": "02"}, "geometry": {"type": "MultiPolygon",
            "coordinates": [[[[101,24,0], [102,24,0], [102,25,0], [101,25,0]]]]}}]}"#;

    fn outline(boundaries: &Boundaries) -> String {
        boundaries.path(&Vec::from_iter(boundaries.codes()))
    }

    #[test]
    fn every_province_has_a_shape_and_towns_lie_in_theirs() {
        assert!(
            BUILT_IN
                .codes()
                .eq(Units::first_list().provinces().map(|(code, _)| code))
        );
        // Hà Nội, Buôn Ma Thuột, and towns in the three provinces that the source misnames.
        for (code, east, north) in [
            ("01", 105.78, 20.97),
            ("66", 108.04, 12.67),
            ("06", 105.83, 22.15),
            ("33", 106.06, 20.82),
            ("75", 107.24, 10.93),
        ] {
            let [x, y] = project(east, north);
            let edges = BUILT_IN.0[&ProvinceCode::new(code).unwrap()].iter();
            let crossed = edges.filter(|[[ax, ay], [bx, by]]| {
                (*ax..*bx).contains(&x) && (y - ay) * (bx - ax) > (by - ay) * (x - ax)
            });
            assert_eq!(crossed.count() % 2, 1, "{code}");
        }
    }

    #[test]
    fn merged_provinces_lose_their_common_border() {
        let squares = Boundaries::parse(SQUARES.as_bytes()).unwrap();
        assert_eq!(outline(&squares), "M0 0l+0+100+96+0+96+0+0-100-96+0-96+0z");
        let phu_tho = ["17", "25", "26"].map(|code| ProvinceCode::new(code).unwrap());
        assert_eq!(BUILT_IN.path(&phu_tho).matches('M').count(), 1);
    }

    #[test]
    fn a_detailed_file_is_simplified() {
        let zigzag = (0..30_000).map(|at| {
            let (row, column) = (at / 1_000, f64::from(at % 1_000) / 96.0);
            [100.0 + column, 10.0 + f64::from(row) / 10.0]
        });
        let json = SQUARES.replace(
            "[[[100,24]",
            &format!("[{:?},[[100,24]", Vec::from_iter(zigzag)),
        );
        let path = outline(&Boundaries::parse(json.as_bytes()).unwrap());
        assert!((40_000..100_000).contains(&path.len()), "{}", path.len());
    }

    #[test]
    fn a_bad_file_is_refused_with_the_place_and_cause() {
        for (from, to, expected) in [
            ("\"02\"", "\"2\"", "features[1]: code must be 2 digits"),
            ("[101,24]", "[24,101]", "features[0]: positions must be"),
            ("[101,24]", "[101]", "features[0]: positions must be"),
            ("code", "name", "missing field `code` at line 2"),
            ("MultiPolygon", "Point", "unknown variant `Point`"),
            (SQUARES, r#"{"features": []}"#, "has no polygons"),
        ] {
            let error = Boundaries::parse(SQUARES.replace(from, to).as_bytes()).unwrap_err();
            assert!(error.to_string().starts_with(expected), "{error}");
        }
    }

    #[test]
    fn any_changed_byte_gives_an_error_or_closed_outlines() {
        for (at, byte) in (0..SQUARES.len()).flat_map(|at| b"019-e.,[] ".map(|byte| (at, byte))) {
            let mut json = SQUARES.as_bytes().to_vec();
            json[at] = byte;
            if let Ok(parsed) = Boundaries::parse(&json) {
                let edges = |point| parsed.points().filter(|it| *it == point).count();
                assert!(parsed.points().all(|point| edges(point) % 2 == 0));
                assert!(outline(&parsed).ends_with('z'));
            }
        }
    }
}
