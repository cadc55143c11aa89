#!/usr/bin/env bash
# Compiles the RocksDB that librocksdb-sys brings into <folder>/librocksdb.a, for ROCKSDB_LIB_DIR: crates/storage/rocksdb.sh <folder>
#
# Left to itself, librocksdb-sys compiles 342 files one by one, and each reads the same headers once more: that was most of the first
# build. Here seven files include them all. RocksDB's Makefile has the same as `unity.a`, and its makers test it.
set -euo pipefail
folder=${1:?usage: rocksdb.sh <folder>}

# Where cargo keeps the sources of a package; `cargo metadata` fetches what is missing.
metadata=$(cargo metadata --locked --format-version 1 --filter-platform "$(rustc -vV | sed -n "s/^host: //p")")
sources_of() { grep -o "\"manifest_path\":\"[^\"]*/$1-[0-9][^\"]*/Cargo.toml\"" <<<"$metadata" | head -1 | cut -d'"' -f4 | xargs dirname; }
rocksdb=$(sources_of librocksdb-sys)
includes=(-I"$rocksdb/rocksdb/include" -I"$rocksdb/rocksdb" -I"$rocksdb" -I"$(sources_of lz4-sys)/liblz4/lib" -I"$(sources_of zstd-sys)/zstd/lib")

# What its build script defines for Linux, with the features that this workspace asks for.
compared=0.19.0+11.8.1
if [[ $rocksdb != *"/librocksdb-sys-$compared" ]]; then
  echo "rocksdb.sh: these defines are those of librocksdb-sys $compared. Compare them with $rocksdb/build.rs, and name its version here." >&2
  exit 1
fi
defines=(-DLZ4=1 -DZSTD=1 -DNDEBUG=1 -DHAVE_ALIGNED_NEW -DHAVE_UINT128_EXTENSION -DOS_LINUX -DROCKSDB_PLATFORM_POSIX
  -DROCKSDB_LIB_IO_POSIX -DROCKSDB_SCHED_GETCPU_PRESENT -DROCKSDB_AUXV_GETAUXVAL_PRESENT -DROCKSDB_FALLOCATE_PRESENT
  -DROCKSDB_RANGESYNC_PRESENT)

# Nothing half done is ever found under the last name.
work="$folder.part"
rm -rf "$work"
mkdir -p "$work"
cp "$rocksdb/build_version.cc" "$work/version.cc"
# Features that Banyan does not call. The linker discards the C API functions that refer to them;
# calling one of those gives an undefined symbol.
unused='^test_util/transaction|^utilities/(backup|blob_db|fault_injection|persistent_cache|simulator_cache|transactions/(lock|opt|pess|trans|write))'
# Neighbours in the list share most headers. A part of 1.2 MB needs up to 2 GiB to compile.
grep -vE "build_version.cc|$unused" "$rocksdb/rocksdb_lib_sources.txt" | (cd "$rocksdb/rocksdb" && xargs wc -c) | awk -v work="$work" '
  $2 != "total" { if (bytes > 1220000) { part++; bytes = 0 }; bytes += $1; printf "#include \"%s\"\n", $2 > sprintf("%s/part-%02d.cc", work, part) }'
cp "$(dirname "$0")/crc32c.cc" "$work/crc32c.inc"
sed -i 's|"util/crc32c.cc"|"crc32c.inc"|' "$work"/part-*.cc

cores=$(nproc)
by_memory=$(awk '/^MemAvailable:/ { print int($2 / 2097152) }' /proc/meminfo)
jobs=$((by_memory < 1 ? 1 : by_memory < cores ? by_memory : cores))
# With -fPIC, GCC inlines no function that another library could replace. Only programs link this.
compile() {
  # shellcheck disable=SC2086 # CXX may be a compiler with its wrapper.
  ${CXX:-c++} -std=c++20 -O2 -fPIE -ffunction-sections -fdata-sections -w -include cstdint "${@:2}" -c "$1" -o "${1%.cc}.o"
  echo "    RocksDB: $(find "$(dirname "$1")" -name '*.o' | wc -l) of $(find "$(dirname "$1")" -name '*.cc' | wc -l) parts compiled"
}
export -f compile
find "$work" -name '*.cc' | sort | xargs -P "$jobs" -I{} bash -euo pipefail -c 'compile "$@"' compile {} "${defines[@]}" "${includes[@]}"

ar crs "$work/librocksdb.a" "$work"/*.o
rm "$work"/*.o
rm -rf "$folder"
mv "$work" "$folder"
