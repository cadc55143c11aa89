//! An invented person, a temporary CSCA and access to the external tools.

use std::{fs, path::PathBuf, process::Command};

use banyan_card::{image::synthetic, *};
use time::macros::date;

pub(crate) fn person() -> CardData {
    CardData {
        serial: 4_217,
        pin: "001190123456".into(),
        old_number: Some("012345678".into()),
        surname: "Nguyễn".into(),
        given_names: "Thị Đỗ Quyên".into(),
        birth: date!(1990 - 03 - 08).into(),
        sex: Sex::Female,
        nationality: "Việt Nam".into(),
        ethnicity: "Kinh".into(),
        religion: String::new(),
        native_place: "Xã Ví Dụ, Huyện Thử Nghiệm, Tỉnh Mẫu".into(),
        residence: "Số 12, Ngõ Cây Đa, Phường Ví Dụ, Quận Thử Nghiệm, Thành phố Mẫu".into(),
        features: "Nốt ruồi cách 1 cm dưới đuôi mắt phải".into(),
        father: "Nguyễn Văn Mẫu".into(),
        mother: "Lê Thị Mẫu".into(),
        spouse: String::new(),
        issued: date!(2024 - 02 - 29),
        expires: Some(date!(2030 - 03 - 08)),
    }
}

pub(crate) struct Fixture {
    dir: tempfile::TempDir,
    pub(crate) signer: Signer,
    pub(crate) images: Images,
}

impl Fixture {
    pub(crate) fn new() -> Self {
        let dir = tempfile::tempdir().unwrap();
        authority::init(&dir).unwrap();
        authority::issue_signer(&dir, "one", None).unwrap();
        let signer =
            Signer::from_key_file(dir.path().join("one.pem"), dir.path().join("one.key")).unwrap();
        let fingers = vec![
            (2, synthetic::fingerprint(1, 2, 1)),
            (7, synthetic::fingerprint(1, 7, 1)),
        ];
        Self {
            dir,
            signer,
            images: Images {
                portrait: synthetic::portrait(1),
                fingers,
            },
        }
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    pub(crate) fn read(&self, name: &str) -> Vec<u8> {
        fs::read(self.path(name)).unwrap()
    }

    pub(crate) fn write(&self, name: &str, bytes: impl AsRef<[u8]>) {
        fs::write(self.path(name), bytes).unwrap();
    }

    pub(crate) fn produce(&self, data: &CardData) -> Result<Package, ProduceError> {
        self.produce_with(data, &ProduceOptions::default())
    }

    pub(crate) fn produce_with(
        &self,
        data: &CardData,
        options: &ProduceOptions,
    ) -> Result<Package, ProduceError> {
        produce(data, &self.images, &self.signer, options).unwrap()
    }

    pub(crate) fn issue(&self, name: &str, data: &CardData) -> Package {
        let package = self.produce(data).unwrap();
        package.write(self.path(name)).unwrap();
        package
    }

    pub(crate) fn verify(&self, name: &str) -> Result<Verified, VerifyError> {
        verify(self.path(name), &Trust::new(&self.read("csca.pem"), &[])?)
    }

    /// Runs a shell command in the fixture's directory and returns its output.
    pub(crate) fn run(&self, script: &str) -> Result<String, String> {
        let tools = variable("BANYAN_TOOLS").expect("run this test with make test-interop");
        let output = Command::new(std::path::absolute("tests/tools.sh").unwrap())
            .args([&tools, "sh", "-ec", script])
            .current_dir(&self.dir)
            .output()
            .unwrap();
        let [out, err] = [output.stdout, output.stderr]
            .map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
        assert_ne!(output.status.code(), Some(127), "a tool is missing: {err}");
        if output.status.success() {
            Ok(out)
        } else {
            Err(out + &err)
        }
    }
}

pub(crate) fn text<'a>(package: &'a Package, name: &str) -> &'a str {
    str::from_utf8(package.file(name).unwrap()).unwrap()
}

#[expect(
    clippy::disallowed_methods,
    reason = "the environment locates the test tools"
)]
pub(crate) fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok()
}
