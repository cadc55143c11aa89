//! Validation of sites, keys and names, and stability of the stored format.

use std::fs;

use banyan_objects::{Error, Keys, Location, Objects};

use crate::fixture::Fixture;

#[track_caller]
fn assert_refused(fixture: &Fixture, cause: &str) {
    let error = Objects::open(&fixture.sites, fixture.keys("a")).unwrap_err();
    assert!(error.to_string().contains(cause), "{error}");
    assert!(!format!("{error:?}").contains("test-secret"));
}

#[test]
fn sites_and_locations_must_be_distinct() {
    let mut fixture = Fixture::directories();
    assert!(Objects::open(&fixture.sites[..1], fixture.keys("a")).is_err());
    fixture.sites[2].location = Location::Directory(fixture.path("south/../north/"));
    assert_refused(&fixture, "same location as site north");
    fixture.sites[1].site = "north".into();
    assert_refused(&fixture, "listed twice");
}

/// Opening sends no request and needs no runtime.
#[test]
fn s3_needs_a_secure_endpoint_and_credentials() {
    let mut fixture = Fixture::directories();
    fixture.use_s3(0, "http://objects.invalid");
    assert_refused(&fixture, "must use https");
    fixture.use_s3(0, "https://id:test-secret@objects.invalid");
    assert_refused(&fixture, "must not contain credentials");
    fixture.use_s3(0, "https://objects.invalid");
    assert!(!format!("{:?}", fixture.open("a")).contains("test-"));
    for end in ["\r", "\r\n"] {
        let text = format!("aws_access_key_id = id{end}aws_secret_access_key = secret{end}");
        fs::write(fixture.path("credentials"), text).unwrap();
        fixture.open("a");
    }
    fixture.set_secret("");
    assert_refused(&fixture, "aws_secret_access_key");
}

#[test]
fn keys_are_validated_and_never_printed() {
    let fixture = Fixture::directories();
    assert_eq!(format!("{:?}", fixture.keys("a")), "Keys { .. }");
    for text in [
        "# no key".into(),
        "a".repeat(63),
        "+a".repeat(32),
        "é".repeat(32),
    ] {
        fs::write(fixture.path("keys"), &text).unwrap();
        let error = Keys::load(fixture.path("keys")).unwrap_err();
        assert!(!format!("{error:?}").contains(&text));
    }
}

#[test]
fn a_key_file_saved_on_windows_holds_the_same_key() {
    let fixture = Fixture::directories();
    let id = |text: String| {
        fs::write(fixture.path("keys"), text).unwrap();
        Keys::load(fixture.path("keys")).unwrap().current_id()
    };
    let key = "a".repeat(64);
    assert_eq!(id(format!("\u{feff}{key}\r\n")), id(key));
}

#[tokio::test]
async fn invalid_names_are_refused() {
    let fixture = Fixture::directories();
    let objects = fixture.open("a");
    for name in ["", "a/", "a//b", "../a", "a#0", "a b", &"a".repeat(256)] {
        assert_eq!(objects.put(name, b"").await, Err(Error::InvalidName));
    }
}

#[tokio::test]
async fn format_version_1_stays_readable() {
    // Produced independently with Node's `crypto` module.
    let object = b"\
        \x42\x4e\x59\x4f\x01\xc6\xbb\x81\x2a\xb1\x98\x9c\xe8\x07\x07\x07\x07\x07\x07\x07\x07\x07\
        \x07\x07\x07\x07\x07\x07\x07\x07\x07\x07\x07\x07\x07\x07\x07\x07\x07\x07\x07\x07\x07\x07\
        \x07\x42\x4e\x3d\xc5\xfb\x66\xd1\x34\x02\xd5\x65\x1e\x50\x32\xa7\x65\x6c\x08\xec\x53";
    let fixture = Fixture::directories();
    fixture.write("north/x", object).await;
    assert_eq!(fixture.open("a").get("x").await.unwrap(), b"data");
}
