//! Living persons as a QCVN 109 `CongdanCollection`.

use std::io::{self, BufWriter, Seek as _, Write as _};
use std::time::{Duration, UNIX_EPOCH};

use banyan_qcvn::{EXPORT_MARK, INFERRED_MARK, Layout, NAMESPACE};
use banyan_wire::v1;

use crate::Target;

pub(crate) struct Xml<W: Target>(BufWriter<W>);

impl<W: Target> Xml<W> {
    pub(crate) fn new(file: W) -> io::Result<Self> {
        let mut out = BufWriter::new(file);
        out.write_all(header(0, 0).as_bytes())?;
        Ok(Self(out))
    }

    pub(crate) fn add(
        &mut self,
        person: &v1::PersonVersion,
        data: &v1::PersonData,
    ) -> io::Result<()> {
        // The regulation has no element for this, and other readers ignore a comment.
        if !person.inferred.is_empty() {
            write!(
                self.0,
                "<!--{INFERRED_MARK} {}-->",
                person.inferred.join(" ")
            )?;
        }
        writeln!(self.0, "{}", Layout::Annex.citizen(&person.pin, data))
    }

    pub(crate) fn finish(mut self, count: u64, time_ms: i64) -> io::Result<W> {
        writeln!(self.0, "</CongdanCollection>")?;
        self.0.rewind()?;
        self.0.write_all(header(count, time_ms).as_bytes())?;
        Ok(self.0.into_inner()?)
    }
}

/// Has a fixed length, so that it can be overwritten once the count is known.
fn header(count: u64, time_ms: i64) -> String {
    let local =
        UNIX_EPOCH + Duration::from_millis(time_ms.unsigned_abs()) + Duration::from_hours(7);
    let time = humantime::format_rfc3339_seconds(local)
        .to_string()
        .replace('Z', "+07:00");
    let end = format!("SoCongDan=\"{count}\">");
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n\
         <CongdanCollection xmlns=\"{NAMESPACE}\" GhiChu=\"{EXPORT_MARK}\" \
         ThoiDiemDuLieu=\"{time}\" {end:33}\n"
    )
}
