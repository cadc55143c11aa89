#!/usr/bin/env bash
# Checks disk space, memory and build tools, and installs missing packages.
# FORCE=1 ignores a lack of disk space or memory. A non-empty MOUNTS also checks for FUSE.
set -euo pipefail
source "$(dirname "$0")/apt.sh"
: "${3:?usage: deps.sh TARGET_DIR DISK_GIB MEMORY_GIB}"
target=$1 need_disk=$2 need_memory=$3

fail() {
  printf '%s\n' "make: $1" "${@:2}" >&2
  exit 1
}

has_libclang() {
  local dir
  for dir in ${LIBCLANG_PATH:+"$LIBCLANG_PATH"} \
    '/usr/lib/llvm-*/lib' '/usr/lib/*' '/usr/lib*' /usr/local/lib; do
    if compgen -G "$dir/libclang.so*" || compgen -G "$dir/libclang-[0-9]*.so*"; then return 0; fi
  done >/dev/null
  return 1
}

# Whether the given capability set includes CAP_SYS_ADMIN (bit 21).
may_mount() { (( 0x$(awk -v set="$1:" '$1 == set { print $2 }' /proc/self/status) >> 21 & 1 )); }

mkdir -p "$target"
disk=$(( $(df -Pk "$target" | awk 'NR == 2 { print $4 }') / 1048576 ))
memory=$(awk '/^MemAvailable:/ { print int($2 / 1048576) }' /proc/meminfo)
short=""
if [ "$disk" -lt "$need_disk" ]; then
  short="disk: $disk GiB free in $target, $need_disk GiB needed"
fi
if [ "$memory" -lt "$need_memory" ]; then
  short="${short:+$short; }memory: $memory GiB available, $need_memory GiB needed"
fi
if [ -n "$short" ] && [ "${FORCE:-}" != 1 ]; then
  fail "$short. Set FORCE=1 to continue anyway."
fi
command -v cargo >/dev/null || fail "cargo is not on the path. Install Rust from https://rustup.rs."

# RocksDB is C++, and bindgen reads its headers through libclang.
missing=()
command -v cc >/dev/null && command -v c++ >/dev/null || missing+=(g++)
command -v clang >/dev/null || missing+=(clang)
has_libclang || missing+=(libclang-dev)
if [ -n "${MOUNTS:-}" ]; then
  if ! [ -w /dev/fuse ] || ! may_mount CapBnd; then
    fail "test-full needs FUSE: /dev/fuse must exist and be writable (sudo modprobe fuse)." \
      "A container also needs permission to mount:" \
      "    docker run --device /dev/fuse --cap-add SYS_ADMIN --security-opt apparmor=unconfined"
  fi
  # A process without the capability mounts through fusermount3, which is setuid.
  may_mount CapEff || command -v fusermount3 >/dev/null || missing+=(fuse3)
fi
apt_install "${missing[@]}"
