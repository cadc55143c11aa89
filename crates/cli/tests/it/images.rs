//! The real programs decode images in child processes. A file ends at most its child, and the loss
//! of a child is never blamed on a file.

use std::fs::{self, File, Permissions};
use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::process::{Child, Command, Stdio};

use banyan_card::image::synthetic;
use banyan_drill::cluster::LocalCluster;
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use jpeg_encoder::{ColorType, Encoder, SamplingFactor};
use nix::sys::signal::{Signal, kill};
use serde_json::{Value, json};

use crate::cards::{CENTRE, resident};
use crate::children::{assert_ends_after, children_of};
use crate::desk::{Desk, Nodes};
use crate::http::{client, send, with_json};

const TOO_COSTLY: &str = "within the memory and time limits";
const UNAVAILABLE: &str = "the image decoder is unavailable";

/// A cluster that runs a copy of `banyand`, with one open card file.
struct Office {
    cluster: LocalCluster,
    desk: Desk,
    pin: String,
    leader: i32,
    url: String,
}

impl Office {
    async fn open(nodes: Nodes) -> Self {
        let (_, mut options, desk) = nodes.prepare();
        desk.types(r#"cp "$(command -v banyand)" ."#).ends_with(0);
        options.banyand = Some(desk.folder.join("banyand"));
        let mut cluster = LocalCluster::start(options).await.unwrap();
        let pin = resident(&desk, 1);
        desk.types(&format!("{CENTRE} apply {pin} --document CC01-1"))
            .ends_with(0);
        let name = desk.leader();
        let leader = cluster.process_ids()[&name];
        let node = cluster.topology().first_voter().unwrap();
        let url = format!("https://{}:{}/api/v1", node.host(), node.ports().http);
        Self {
            cluster,
            desk,
            pin,
            leader,
            url,
        }
    }

    fn request(&self, position: &str, file: &[u8]) -> reqwest::RequestBuilder {
        let content = BASE64_URL_SAFE_NO_PAD.encode(file);
        let (path, body): (_, Value) = if position == "scan" {
            ("attachments", json!({"pin": self.pin, "content": content}))
        } else {
            let image = json!({"position": position, "content": content});
            (
                "cards/images",
                json!({"card": 1, "round": 1, "images": [image]}),
            )
        };
        let url = format!("{}/{path}/put", self.url);
        with_json(client(&self.desk, "centre@central").post(url), &body)
    }

    #[track_caller]
    fn put(&self, position: &str, file: &[u8], status: u16, text: &str) {
        let (got, _, body) = send(self.request(position, file));
        assert!(got == status && body.contains(text), "{got} {body}");
    }

    #[track_caller]
    fn put_good_files(&self, status: u16, text: &str) {
        let wsq = include_bytes!("../../../fingerprint/tests/synthetic.wsq");
        self.put("portrait", &synthetic::portrait(1), status, text);
        self.put("right_thumb", wsq, status, text);
        self.put("scan", &synthetic::portrait(1), status, text);
    }

    fn peak_mib(&self) -> u64 {
        let status = fs::read_to_string(format!("/proc/{}/status", self.leader)).unwrap();
        let mut words = status.split_whitespace().skip_while(|it| *it != "VmHWM:");
        words.nth(1).unwrap().parse::<u64>().unwrap() >> 10
    }

    /// Starts a card command and then forbids executing its program, so that no child can start.
    fn start_without_decoder(&self, line: &str) -> Child {
        self.desk
            .types(r#"rm -f banyan; cp "$(command -v banyan)" ."#)
            .ends_with(0);
        let program = self.desk.folder.join("banyan");
        let mut command = self.desk.at(Command::new(&program));
        command.args(format!("--json --as centre@central card {line} --office C06").split(' '));
        let running = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        fs::set_permissions(program, Permissions::from_mode(0o600)).unwrap();
        running.unwrap()
    }

    fn close(self) {
        drop(self.cluster);
        fs::remove_dir_all(self.desk.folder).unwrap();
    }
}

/// An empty, square JPEG 2000 codestream. The decoder lists every precinct once for each of the
/// progression `changes`.
fn jpeg_2000(side: u32, tile_side: u32, precincts: u8, changes: usize) -> Vec<u8> {
    let segment = |marker: u8, body: &[u8]| {
        [
            &[0xff, marker],
            &(body.len() as u16 + 2).to_be_bytes(),
            body,
        ]
        .concat()
    };
    let grid = [side, side, 0, 0, tile_side, tile_side, 0, 0].map(u32::to_be_bytes);
    [
        vec![0xff, 0x4f],
        segment(
            0x51,
            &[&[0, 0], grid.as_flattened(), &[0, 1, 7, 1, 1]].concat(),
        ),
        segment(0x52, &[1, 2, 0, 1, 0, 0, 4, 4, 0, 1, precincts]),
        segment(0x5c, &[0x40, 0x40]),
        segment(0x5f, &[0, 0, 0, 1, 1, 1, 2].repeat(changes)),
        segment(0x90, &[0, 0, 0, 0, 0, 15, 0, 1]),
        vec![0xff, 0x93, 0, 0xff, 0xd9],
    ]
    .concat()
}

/// The samples of a photo with broad vertical stripes.
fn stripes(width: usize, height: usize, channels: usize) -> Vec<u8> {
    let row = (0..width * channels).map(|at| [90, 250][at / channels * 9 / width % 2]);
    Vec::from_iter(row).repeat(height)
}

fn jpeg(width: u16, height: u16, is_progressive: bool) -> Vec<u8> {
    let mut file = Vec::new();
    let mut encoder = Encoder::new(&mut file, 80);
    encoder.set_progressive(is_progressive);
    encoder.set_sampling_factor(SamplingFactor::F_1_1);
    let samples = stripes(width.into(), height.into(), 3);
    encoder
        .encode(&samples, width, height, ColorType::Rgb)
        .unwrap();
    file
}

/// The bytes of `jpeg(12_000, 9_160, false)`, which is slow to encode. They repeat every 64 lines.
fn largest_jpeg() -> Vec<u8> {
    let [shorter, mut file] = [136, 200].map(|height| jpeg(12_000, height, false));
    let frame = file.windows(2).position(|marker| marker == [0xff, 0xc0]);
    file[frame.unwrap() + 5..][..2].copy_from_slice(&9_160_u16.to_be_bytes());
    let (start, end) = file.split_at(file.len() / 2);
    let lines = &end[..file.len() - shorter.len()];
    [start, &lines.repeat((9_160 - 200) / 64), end].concat()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn crafted_portraits_are_refused_and_the_largest_photos_pass_without_the_nodes_memory() {
    let office = Office::open(Nodes::TwoVoters).await;
    let before = office.peak_mib();
    let crafted = jpeg_2000(1_024, 1_024, 0x33, 2_000);
    office.put("portrait", &crafted, 400, TOO_COSTLY);
    for (tile_side, precincts) in [(2, 0xff), (3_600, 0x11)] {
        office.put(
            "portrait",
            &jpeg_2000(3_600, tile_side, precincts, 1),
            400,
            "portrait",
        );
    }
    office.put(
        "right_thumb",
        b"\xff\xa0\xff\xa1",
        400,
        "at byte 2: the frame header is missing",
    );

    office.put("portrait", &largest_jpeg(), 200, "");
    office.put("portrait", &jpeg(4_160, 3_120, true), 200, "");
    let mut file = Vec::new();
    let mut encoder = png::Encoder::new(&mut file, 4_160, 3_120);
    encoder.set_color(png::ColorType::Rgba);
    encoder.set_compression(png::Compression::Fastest);
    let mut writer = encoder.write_header().unwrap();
    writer.write_image_data(&stripes(4_160, 3_120, 4)).unwrap();
    writer.finish().unwrap();
    office.put("portrait", &file, 200, "");
    assert!(office.peak_mib() < before + 100);

    fs::write(office.desk.folder.join("portrait.jp2"), crafted).unwrap();
    let said = office
        .desk
        .types(&format!("{CENTRE} capture {} --images .", office.pin));
    assert!(said.ends_with(2).out.contains(TOO_COSTLY));
    office.close();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn decoders_are_kept_bounded_and_replaced_and_end_with_their_node() {
    let office = Office::open(Nodes::TwoVoters).await;
    let path = office.desk.folder.join("banyand");
    let program = File::open(&path).unwrap();
    // An upgrade replaces the file while the old program runs.
    fs::remove_file(&path).unwrap();
    fs::write(&path, "another version").unwrap();
    let set_mode = |mode| {
        program
            .set_permissions(Permissions::from_mode(mode))
            .unwrap()
    };
    set_mode(0o600);
    office.put_good_files(429, UNAVAILABLE);
    set_mode(0o700);
    office.put_good_files(200, "");

    let first = children_of(office.leader)[0];
    let score = fs::read_to_string(format!("/proc/{first}/oom_score_adj"));
    assert_eq!(score.unwrap(), "1000\n");
    office.put("portrait", b"\xff\xd8", 400, "corrupt");
    office.put_good_files(200, "");
    assert_eq!(children_of(office.leader), [first]);

    // One upload waits for the suspended child, and must survive its death.
    kill(first, Signal::SIGSTOP).unwrap();
    let upload = |seed| {
        office
            .request("portrait", &synthetic::portrait(seed))
            .send()
    };
    let mut uploads = tokio::task::JoinSet::from_iter((0..12).map(upload));
    while let Some(response) = uploads.join_next().await {
        assert_eq!(response.unwrap().unwrap().status(), 200);
        if uploads.len() == 1 {
            assert!(children_of(office.leader).len() <= 4);
            kill(first, Signal::SIGKILL).unwrap();
        }
    }
    let node = nix::unistd::Pid::from_raw(office.leader);
    let decoder = children_of(office.leader)[0];
    assert_ends_after(decoder, || kill(node, Signal::SIGKILL).unwrap()).await;
    office.close();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn commands_without_a_decoder_blame_no_image_and_spoil_no_serial() {
    let office = Office::open(Nodes::TwoVotersAndProvince).await;
    let pin = &office.pin;
    let card = |line: &str| office.desk.types(&format!("{CENTRE} {line}")).ends_with(0);
    card("sample-images scans");
    let mut capture = office.start_without_decoder("capture - --images scans");
    writeln!(capture.stdin.take().unwrap(), "{pin}").unwrap();
    let output = capture.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(5));
    assert!(crate::text(&output.stdout).contains(UNAVAILABLE));

    card("new-signer ds --dir keys");
    for step in ["capture --images scans", "check"] {
        let line = format!("banyan --as registrar@nghe-an card {step} {pin} --office CA.40");
        office.desk.types(&line).ends_with(0);
    }
    let produce = "produce --signer keys/ds.pem --out out";
    let mut worker = office.start_without_decoder(&format!("{produce} --watch"));
    let approved = office.desk.types(&format!("{CENTRE} approve {pin}"));
    let is_approved = !approved.out.contains("\"error\"");
    let mut lines = BufReader::new(worker.stdout.take().unwrap()).lines();
    let report = is_approved.then(|| lines.next());
    worker.kill().unwrap();
    worker.wait().unwrap();
    approved.ends_with(0);
    assert!(report.flatten().unwrap().unwrap().contains(UNAVAILABLE));
    card(produce);
    assert!(office.desk.folder.join("out/101").is_dir());
    office.close();
}
