#!/usr/bin/env bash
# Prints the directory with the programs of the previous release, or of an older one. They are built
# from git once and kept in TARGET/releases, unless OLD_BIN or OLDER_BIN names a directory with them.
set -euo pipefail
usage="usage: release.sh TARGET [previous|older]"
target=${1:?$usage}

case ${2:-previous} in
  previous) commit=c180d97e60c6b1864e7b38bd8cc7713b1769f1f1 variable=OLD_BIN ;; # 0.4.0
  older) commit=187f93ab3cc5df138b253405b21e92990f08128e variable=OLDER_BIN ;;  # 0.3.0
  *) echo "$usage" >&2; exit 2 ;;
esac
given=${!variable:-}

fail() { echo "release.sh: $*" >&2; exit 1; }
rocksdb_version() { sed -n '/^name = "librocksdb-sys"/{n;p}' "$1/Cargo.lock"; }

# The release gets its own target directory, so that its programs never replace the current ones.
# That directory is kept after a failure, and the next run continues in it.
build() {
  local out=$1 source=$1.build
  git cat-file -e "$commit^{commit}" 2>/dev/null ||
    fail "commit $commit is not in this clone. Run git fetch --unshallow, or set $variable."
  echo "Building a release in $source"
  mkdir -p "$source"
  git archive "$commit" | tar -x -C "$source"
  local same_rocksdb=no
  if [ "$(rocksdb_version .)" = "$(rocksdb_version "$source")" ]; then same_rocksdb=yes; fi
  (
    cd "$source"
    # The release has its own Makefile and toolchain.
    unset MAKEFLAGS RUSTUP_TOOLCHAIN
    export CARGO_TARGET_DIR=$source/target CARGO_INCREMENTAL=0
    if [ $same_rocksdb = yes ] && [ -n "${ROCKSDB_LIB_DIR:-}" ]; then
      cargo build --locked --workspace --bin banyan --bin banyand --bin banyan-abis
    else
      make abis
    fi
  )
  mkdir -p "$source/bin"
  cp "$source"/target/debug/{banyan,banyand,banyan-abis} "$source/bin"
  rm -rf "$out"
  mv "$source/bin" "$out"
  rm -rf "$source"
}

old=$(realpath -m "${given:-$target/releases/$commit}")
if [ -z "$given" ] && [ ! -x "$old/banyan-abis" ]; then build "$old" >&2; fi
for program in banyan banyand; do
  [ -x "$old/$program" ] || fail "$old/$program is missing."
done
echo "$old"
