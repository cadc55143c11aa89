//! The gate repeats exactly the steps that have not passed on the current tree.
#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]

use std::fs;
use std::process::Command;

const MAKEFILE: &str = "lint chaos:\n\t@printf '$@ ' >&3; $$ALSO; test $@ != \"$$FAIL\"\n";

#[test]
fn a_gate_resumes_only_on_the_same_tree_with_the_same_settings() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("Makefile"), MAKEFILE).unwrap();
    let commit = "git init -q; git add .; git -c user.name=a -c user.email=a@example.org \
        -c commit.gpgsign=false commit -qm a;";
    for (before, ran, passes) in [
        (&*format!("{commit} FAIL=chaos"), "lint chaos ", false),
        ("", "chaos ", true),
        ("", "", true),
        ("MINUTES=0", "chaos ", true),
        ("echo 1 >new;", "lint chaos ", true),
        ("echo 2 >new;", "lint chaos ", true),
        (commit, "", true),
        ("RESUME=0 FAIL=lint", "lint ", false),
        ("ALSO='touch stray'", "lint ", false),
        ("rm stray;", "lint ", true),
    ] {
        let output = Command::new("bash")
            .arg("-c")
            .arg(format!(
                "{before} \"$0\" gate .git/passed lint chaos 3>&1 >&2"
            ))
            .arg(concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/verify.sh"))
            .current_dir(folder.path())
            .env("RESUME", "1")
            .env_remove("MAKEFLAGS")
            .output()
            .unwrap();
        assert_eq!(output.stdout, ran.as_bytes(), "{before}: {output:?}");
        assert_eq!(output.status.success(), passes, "{before}: {output:?}");
    }
}
