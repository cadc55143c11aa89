//! Compiles the memtable against the headers of the RocksDB that is linked.

#[expect(clippy::disallowed_methods, reason = "Cargo passes the path this way")]
fn main() -> Result<(), std::env::VarError> {
    let sources = std::env::var("DEP_ROCKSDB_CARGO_MANIFEST_DIR")?;
    println!("cargo::rerun-if-changed=src/memtable.cc");
    cc::Build::new()
        .cpp(true)
        .std("c++20")
        .define("NDEBUG", "1")
        .flag(format!("-isystem{sources}/rocksdb/include"))
        .flag(format!("-isystem{sources}/rocksdb"))
        .file("src/memtable.cc")
        .compile("banyan_memtable");
    Ok(())
}
