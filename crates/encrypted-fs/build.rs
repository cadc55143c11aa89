//! Compiles the shim against the headers of the RocksDB that is linked.

#[expect(clippy::disallowed_methods, reason = "Cargo passes the path this way")]
fn main() -> Result<(), std::env::VarError> {
    let sources = std::env::var("DEP_ROCKSDB_CARGO_MANIFEST_DIR")?;
    println!("cargo::rerun-if-changed=src/shim.cc");
    println!("cargo::rerun-if-changed=src/tables.cc");
    println!("cargo::rerun-if-changed=src/ingest.cc");
    cc::Build::new()
        .cpp(true)
        .std("c++20")
        .define("NDEBUG", "1")
        .flag(format!("-isystem{sources}/rocksdb/include"))
        .files(["src/shim.cc", "src/tables.cc", "src/ingest.cc"])
        .compile("banyan_shim");
    Ok(())
}
