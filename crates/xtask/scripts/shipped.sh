#!/usr/bin/env bash
# Builds the programs that are packaged and measured, in <target>/shipped: shipped.sh <target>
#
# banyand is compiled twice: first to count its branches under the benchmarks' loads, then with
# those counts (profile-guided optimisation). The others are release builds, so the load generator
# is tuned to none of the systems that it compares.
set -euo pipefail
target=$(realpath -m "${1:?usage: shipped.sh <target>}")
work=$target/pgo shipped=$target/shipped
host=$(rustc --print host-tuple)
profdata=$(rustc --print sysroot)/lib/rustlib/$host/bin/llvm-profdata
[ -x "$profdata" ] || [ "${INSTALL:-}" = 0 ] || rustup component add llvm-tools
if [ ! -x "$profdata" ]; then
  echo "shipped.sh: llvm-profdata is missing. To install it: rustup component add llvm-tools" >&2
  exit 1
fi

# With --target, the flags do not apply to build scripts and macros.
build_server() {
  local folder=$work/$1 flags=("${@:2}")
  local IFS=$'\x1f'
  CARGO_ENCODED_RUSTFLAGS="${flags[*]}" cargo build --locked --workspace --profile shipped \
    --bin banyand --target "$host" --target-dir "$folder"
}

cargo build --locked --workspace --release --bin banyan --bin banyan-abis --bin banyan-bench
mkdir -p "$shipped"
cp -pf "$target"/release/{banyan,banyan-abis,banyan-bench} "$shipped"

# The benchmarks kill their nodes, so the counters are kept in mapped files (%c below).
# With counters rustc does not discard unused sections, but our RocksDB links only that way.
build_server counting -Cprofile-generate -Cllvm-args=-runtime-counter-relocation -Cllvm-args=-disable-vp \
  -Clink-arg=-Wl,--gc-sections
counting=$work/counting/$host/shipped/banyand
[ "$counting" -nt "$shipped/banyand" ] || exit 0

rm -rf "$work"/{training,optimised}
mkdir -p "$work/training"
ln "$counting" "$shipped"/{banyan,banyan-abis,banyan-bench} "$work/training"
train() {
  LLVM_PROFILE_FILE=$work/training/%4m%c.profraw "$work/training/banyan-bench" "$@" --out "$work/training"
}
train peers --systems banyan --alternations 1 --seconds 3 --persons 2000 \
  --only registry_writes_256,registry_stream_writes,registry_write_1,local_read_64,local_stream_read
train day --persons 50000 --only rate,look-ups --rate 300 --window 10
train ward --persons 1000 --rounds 1 --seed 99
"$profdata" merge -o "$work/training/counts.profdata" "$work"/training/*.profraw

# What the training did not reach, such as a restore, must not be optimised for size.
build_server optimised "-Cprofile-use=$work/training/counts.profdata" -Cllvm-args=-disable-vp -Cllvm-args=-pgso=false
optimised=$work/optimised/$host/shipped/banyand
BANYAND_BIN=$optimised "$shipped/banyan" demo --citizens 5000 --births 200 --dir "$work/training/demo"
cp -f "$optimised" "$shipped"
rm -rf "$work"/{training,optimised}
