//! The file of rejected rows: which line, which form, which field, why.

use std::fs::{File, OpenOptions};
use std::io::{self, Read as _, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use banyan_import::forms::{Column, column_of};
use banyan_import::pipeline::Reject;
use serde::{Deserialize, Serialize};

use crate::shell::new_file::{create_numbered, numbered};
use crate::shell::output::printable;

/// Columns of the file.
const HEADER: [&str; 5] = ["line", "form_number", "field", "reason", "code"];

/// Writes rejected rows. The file is created with the first of them, and replaces no other.
#[derive(Debug)]
pub(crate) struct RejectsFile {
    /// The name that was asked for, and once the file exists, the name that it has.
    path: PathBuf,
    number: u32,
    file: Option<File>,
    written: Box<blake3::Hasher>,
}

/// Lets a resumed import find its file, and see whether somebody has edited it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Mark {
    number: u32,
    hash: String,
}

impl RejectsFile {
    /// A file for a new import. If the name is taken, it gets a [`numbered`] one.
    pub(crate) fn fresh(path: &Path) -> io::Result<Self> {
        // Finds a folder that cannot be searched before any row is sent.
        path.try_exists()?;
        Ok(Self {
            path: path.to_owned(),
            number: 0,
            file: None,
            written: Box::default(),
        })
    }

    /// The file of a resumed import, without what follows `bytes`: those rows are sent again. If
    /// somebody has moved or edited it, a new one is begun.
    pub(crate) fn resumed(path: &Path, bytes: u64, mark: &Mark) -> io::Result<Self> {
        if bytes == 0 {
            return Self::fresh(path);
        }
        let own = numbered(path, mark.number);
        let mut file = match OpenOptions::new().read(true).write(true).open(&own) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Self::fresh(path),
            opened => opened?,
        };
        let mut written = Box::<blake3::Hasher>::default();
        written.update_reader((&file).take(bytes))?;
        if written.finalize().to_string() != mark.hash {
            return Self::fresh(path);
        }
        file.set_len(bytes)?;
        file.seek(SeekFrom::End(0))?;
        Ok(Self {
            path: own,
            number: mark.number,
            file: Some(file),
            written,
        })
    }

    /// Appends rejected rows. They are with the system when this returns, not yet on the disk.
    pub(crate) fn append(&mut self, rejects: &[Reject]) -> io::Result<()> {
        if rejects.is_empty() {
            return Ok(());
        }
        let mut text = csv::Writer::from_writer(Vec::new());
        if self.file.is_none() {
            text.write_record(HEADER)?;
        }
        for reject in rejects {
            let line = reject.line.to_string();
            let cells = [
                &line,
                &reject.form,
                &field_name(reject),
                &reject.reason,
                &reject.code,
            ];
            text.write_record(cells.map(|cell| inert(cell)))?;
        }
        let text = text.into_inner().map_err(|error| error.into_error())?;
        let file = match &mut self.file {
            Some(file) => file,
            None => {
                let (file, number) = create_numbered(&self.path)?;
                (self.path, self.number) = (numbered(&self.path, number), number);
                self.file.insert(file)
            }
        };
        file.write_all(&text)?;
        self.written.update(&text);
        Ok(())
    }

    /// Bytes written so far.
    pub(crate) fn bytes(&self) -> u64 {
        self.written.count()
    }

    /// What [`Self::resumed`] needs beside [`Self::bytes`].
    pub(crate) fn mark(&self) -> Mark {
        Mark {
            number: self.number,
            hash: self.written.finalize().to_string(),
        }
    }

    /// Where the file is, if anything was rejected.
    pub(crate) fn path(&self) -> Option<&Path> {
        self.file.as_ref().map(|_| self.path.as_path())
    }
}

/// Makes text safe to open in a spreadsheet, including one that splits cells at semicolons.
fn inert(text: &str) -> String {
    banyan_wire::csv::without_formulas(&printable(text).replace(['\n', '\t'], " "))
}

/// The column that is at fault; the registry names fields of its protocol, the file has columns.
pub(crate) fn field_name(reject: &Reject) -> String {
    if reject.field.is_empty() {
        return "row".to_owned();
    }
    column_of(&reject.field).map_or_else(
        || reject.field.clone(),
        |column| Column::name(column).to_owned(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reject(line: u64) -> Reject {
        Reject {
            line,
            form: "DC01-1".into(),
            field: "data.birth_date.month".into(),
            code: "BNY-0101".into(),
            reason: "month must be 1 to 12, not more".into(),
        }
    }

    #[test]
    fn no_cell_is_a_formula_or_holds_a_control_character() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("f.rejected.csv");
        for (form, written) in [
            ("=2*3", "'=2*3"),
            ("\t+2", "' +2"),
            ("-2;@A1", "'-2;'@A1"),
            ("\x1b[2J\r", r"\u001b[2J\u000d"),
        ] {
            let row = Reject {
                form: form.into(),
                ..reject(2)
            };
            let mut file = RejectsFile::fresh(&path).unwrap();
            file.append(&[row]).unwrap();
            let text = std::fs::read_to_string(file.path().unwrap()).unwrap();
            assert!(text.contains(&format!("\n2,{written},")), "{text}");
        }
    }

    #[test]
    fn a_resumed_file_forgets_what_came_after_the_checkpoint() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("f.rejected.csv");
        let mut file = RejectsFile::fresh(&path).unwrap();
        assert_eq!(file.path(), None);
        file.append(&[reject(2)]).unwrap();
        let (bytes, mark) = (file.bytes(), file.mark());
        file.append(&[reject(3)]).unwrap();
        drop(file);
        let mut file = RejectsFile::resumed(&path, bytes, &mark).unwrap();
        file.append(&[reject(4)]).unwrap();
        let text = std::fs::read_to_string(&path).unwrap();
        let expected = "line,form_number,field,reason,code\n\
                        2,DC01-1,birth_date,\"month must be 1 to 12, not more\",BNY-0101\n\
                        4,DC01-1,birth_date,\"month must be 1 to 12, not more\",BNY-0101\n";
        assert_eq!(text, expected);
    }

    #[test]
    fn a_file_that_was_moved_or_edited_is_left_alone() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("f.rejected.csv");
        let mut file = RejectsFile::resumed(&path, 500, &Mark::default()).unwrap();
        assert_eq!(file.bytes(), 0);
        file.append(&[reject(2)]).unwrap();
        let edited = std::fs::read_to_string(&path)
            .unwrap()
            .replace("DC01-1", "checked");
        std::fs::write(&path, &edited).unwrap();
        for line in [3, 4] {
            file = RejectsFile::resumed(&path, file.bytes(), &file.mark()).unwrap();
            file.append(&[reject(line)]).unwrap();
        }
        assert_eq!(std::fs::read_to_string(&path).unwrap(), edited);
        let second = std::fs::read_to_string(folder.path().join("f.rejected.2.csv")).unwrap();
        assert_eq!(second.lines().count(), 3, "{second}");
    }

    #[test]
    fn a_field_of_the_protocol_is_told_as_its_column() {
        let reject = |field: &str| Reject {
            line: 1,
            form: String::new(),
            field: field.to_owned(),
            code: String::new(),
            reason: String::new(),
        };
        assert_eq!(
            field_name(&reject("data.permanent_residence.ward")),
            "permanent_ward"
        );
        assert_eq!(field_name(&reject("pin")), "pin");
        assert_eq!(field_name(&reject("")), "row");
        assert_eq!(field_name(&reject("row")), "row");
    }
}
