//! A crafted workbook ends only the child process that reads it, in `banyan` and in `banyand`.

use std::fs;
use std::path::Path;
use std::process::Command;

use banyan_drill::cluster::wait_for;
use nix::unistd::Pid;
use zip::write::{SimpleFileOptions, ZipWriter};

use crate::children::{WITHIN, assert_ends_after, children_of};
use crate::desk::{Desk, Nodes};
use crate::http::{client, send};

const HEADER: &str =
    "form_number,office,family_name,given_name,birth_date,sex,birth_registration_province,Bỏ qua";
const PERSON: &str = "P-1,C06,Lê,An,1987-04-05,female,40";

/// Writes a workbook in which all `sheets` have the same `rows`. Shared string 0 is a long note.
fn write(path: &Path, styles: &str, sheets: usize, rows: &str) {
    let relation = |kind: &str, target: &str| {
        let types = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
        let relation = format!(r#"<Relationship Id="r" Type="{types}/{kind}" Target="{target}"/>"#);
        format!("<Relationships>{relation}</Relationships>")
    };
    let sheets = r#"<sheet name="s" r:id="r"/>"#.repeat(sheets);
    let note = "x".repeat(30_000);
    let mut archive = ZipWriter::new(fs::File::create(path).unwrap());
    for (name, xml) in [
        ("_rels/.rels", relation("officeDocument", "xl/workbook.xml")),
        (
            "xl/_rels/workbook.xml.rels",
            relation("worksheet", "worksheets/s.xml"),
        ),
        (
            "xl/workbook.xml",
            format!("<workbook><sheets>{sheets}</sheets></workbook>"),
        ),
        (
            "xl/styles.xml",
            format!("<styleSheet>{styles}</styleSheet>"),
        ),
        (
            "xl/sharedStrings.xml",
            format!("<sst><si><t>{note}</t></si></sst>"),
        ),
        (
            "xl/worksheets/s.xml",
            format!("<worksheet><sheetData>{rows}</sheetData></worksheet>"),
        ),
    ] {
        archive
            .start_file(name, SimpleFileOptions::default())
            .unwrap();
        std::io::copy(&mut xml.as_bytes(), &mut archive).unwrap();
    }
    archive.finish().unwrap();
}

/// A header and `count` valid forms, each with the long note.
fn forms(count: usize) -> String {
    let cells = |line: &str| {
        let cell = |text| format!(r#"<c t="inlineStr"><is><t>{text}</t></is></c>"#);
        line.split(',').map(cell).collect::<Vec<_>>().concat()
    };
    let rows = (0..count).map(|at| {
        let cells = cells(&format!("{at}{PERSON}"));
        format!(r#"<row>{cells}<c t="s"><v>0</v></c></row>"#)
    });
    format!("<row>{}</row>{}", cells(HEADER), String::from_iter(rows))
}

fn write_samples(folder: &Path) {
    let styles = |format: String, count| {
        let format = format!(r#"<numFmt numFmtId="164" formatCode="{format}"/>"#);
        let styles = r#"<xf numFmtId="164"/>"#.repeat(count);
        format!("<numFmts>{format}</numFmts><cellXfs>{styles}</cellXfs>")
    };
    for (name, styles) in [
        ("valid.xlsx", styles("0".to_owned(), 1)),
        // The parser counts brackets in a byte, and copies the format into every style.
        ("brackets.xlsx", styles("[".repeat(256), 1)),
        (
            "styles.xlsx",
            styles(format!("0;{}", "0".repeat(100_000)), 4_000),
        ),
    ] {
        write(&folder.join(name), &styles, 1, &forms(1));
    }
    write(
        &folder.join("slow.xlsx"),
        "",
        5_000,
        &"<row/>".repeat(40_000),
    );
}

fn desk_with_samples(folder: &Path) -> Desk {
    write_samples(folder);
    Desk {
        folder: folder.to_owned(),
        contexts: folder.join("contexts.toml"),
    }
}

/// Waits until a child of `parent` has set its limits.
async fn reader_of(parent: i32) -> Pid {
    let is_reader = |pid: &Pid| {
        let has_limit = |line: &str| line.starts_with("Max cpu") && line.contains(char::is_numeric);
        fs::read_to_string(format!("/proc/{pid}/limits"))
            .is_ok_and(|limits| limits.lines().any(has_limit))
    };
    let found = wait_for::condition("the reader", WITHIN, async || {
        let mut pids = children_of(parent).into_iter();
        pids.find(is_reader).ok_or_else(|| "no child".to_owned())
    });
    found.await.unwrap()
}

#[test]
fn every_command_refuses_crafted_workbooks_with_the_cause() {
    let folder = tempfile::tempdir().unwrap();
    let desk = desk_with_samples(folder.path());
    let assert_refused = |arguments: &str, cause: &str| {
        let line = format!("ulimit -c $(ulimit -Hc); banyan {arguments} --dry-run 2>&1");
        let said = desk.types(&line).ends_with(2).out;
        assert!(
            said.contains(cause) && said.contains("save it as CSV"),
            "{said}"
        );
        assert_eq!(said.lines().count(), 1, "{said}");
    };
    for command in [
        "import",
        "import --office C06 --document 1",
        "unit reform --since 2025-07-01 --office C06 --document 1",
    ] {
        assert_refused(&format!("{command} brackets.xlsx"), "has a cell format");
        assert_refused(&format!("{command} styles.xlsx"), "too much memory");
    }
    assert_refused("import - < styles.xlsx", "too much memory");
    assert_refused("import slow.xlsx", "takes too long");
    assert_eq!(
        fs::read_dir(folder.path()).unwrap().count(),
        4,
        "a core file was written"
    );
}

#[test]
fn a_small_workbook_may_expand_to_the_limit_of_a_sheet() {
    let folder = tempfile::tempdir().unwrap();
    let desk = desk_with_samples(folder.path());
    let import = |rows, flags: &str| {
        write(&folder.path().join("large.xlsx"), "", 1, &forms(rows));
        desk.types(&format!(
            "banyan import large.xlsx --dry-run --json {flags}"
        ))
    };
    assert_eq!(
        import(4_400, "--sheet s").ends_with(0).answer("import")["rows"],
        4_400
    );
    for (rows, flags, cause) in [(4_500, "", "128 MiB"), (1, "--sheet t", "matches no sheet")] {
        let failure = import(rows, flags).ends_with(2).failure().to_string();
        assert!(failure.contains(cause), "{failure}");
    }
}

#[tokio::test]
async fn the_workbook_reader_ends_with_its_parent() {
    let folder = tempfile::tempdir().unwrap();
    let mut command = desk_with_samples(folder.path()).at(Command::new("banyan"));
    let command = command.args(["import", "slow.xlsx", "--dry-run"]);
    let mut parent = command.spawn().unwrap();
    let reader = reader_of(parent.id().cast_signed()).await;
    assert_ends_after(reader, || parent.kill().unwrap()).await;
    parent.wait().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_survives_crafted_workbooks_and_drops_abandoned_ones() {
    let (mut cluster, desk) = Nodes::VoterAndProvince.start().await;
    let pids = cluster.process_ids();
    write_samples(&desk.folder);
    let node = cluster.topology().first_voter().unwrap();
    let origin = format!("https://{}:{}", node.host(), node.ports().http);
    let upload = |file: &str, language: &str| {
        let head = b"--part\r\nContent-Disposition: form-data; name=file; filename=f.xlsx\r\n\r\n";
        let file = fs::read(desk.folder.join(file)).unwrap();
        client(&desk, "centre@central")
            .post(format!("{origin}/console/import?lang={language}"))
            .header("Origin", &origin)
            .header("Content-Type", "multipart/form-data; boundary=part")
            .body([&head[..], &file, b"\r\n--part--\r\n"].concat())
    };
    let mut request = Box::pin(upload("slow.xlsx", "en").send());
    let reader = tokio::select! {
        reader = reader_of(pids[node.name()]) => reader,
        response = &mut request => panic!("{response:?}"),
    };
    assert_ends_after(reader, || drop(request)).await;

    for (file, language, expected) in [
        ("brackets.xlsx", "en", "has a cell format"),
        (
            "brackets.xlsx",
            "vi",
            "Không đọc được tệp. Bảng tính có định dạng ô",
        ),
        ("styles.xlsx", "en", "too much memory"),
        (
            "styles.xlsx",
            "vi",
            "Không đọc được tệp. Bảng tính cần quá nhiều bộ nhớ",
        ),
        ("valid.xlsx", "en", "First 1 of 1 rows"),
    ] {
        let (_, _, page) = send(upload(file, language));
        assert!(page.contains(expected), "{page}");
    }
    drop(cluster);
    fs::remove_dir_all(&desk.folder).unwrap();
}
