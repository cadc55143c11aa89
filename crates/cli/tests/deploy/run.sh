#!/usr/bin/env bash
# Packages this tree and the previous release, and runs scenarios.py in a lab of its own.
# With LAB_COMMAND, runs that in the lab instead, for example `bash`.
set -euo pipefail
: "${2:?usage: run.sh TARGET TOOLS [SCENARIO...]}"
here=$(dirname "$(realpath "$0")") target=$(realpath "$1") tools=$(realpath -m "$2")
cd "$here/../../../.."
source crates/xtask/scripts/apt.sh
export PATH=$target/debug:$here:$tools/seaweedfs/bin:$PATH:/usr/sbin:/sbin
[ "$(id -u)" = 0 ] || { echo "test-deploy: booting hosts needs root." >&2; exit 1; }

missing=()
for pair in debootstrap:debootstrap ip:iproute2 ssh:openssh-client buildah:buildah haproxy:haproxy \
  openssl:openssl dpkg-gencontrol:dpkg-dev; do
  command -v "${pair%:*}" >/dev/null || missing+=("${pair#*:}")
done
RUNLEVEL=1 apt_install "${missing[@]}"
crates/objects/tests/tools.sh "$tools"

export LAB_BASE=$tools/debian LAB_PACKAGES=$target/deploy-packages
if [ ! -d "$LAB_BASE" ]; then
  rm -rf "$LAB_BASE.new"
  debootstrap --variant=minbase \
    --include=systemd,systemd-sysv,systemd-container,dbus,openssh-server,sudo,procps,ca-certificates,libstdc++6 \
    bookworm "$LAB_BASE.new" >/dev/null
  mv "$LAB_BASE.new" "$LAB_BASE"
fi
package() { # PROGRAMS NAME
  if [ ! "$LAB_PACKAGES/$2/done" -nt "$1/banyand" ] || [ "$LAB_PACKAGES/$2/done" -ot "$1/banyan" ]; then
    rm -rf "${LAB_PACKAGES:?}/$2"
    cluster/package/build.sh "$1" "$LAB_PACKAGES/$2" >/dev/null
    touch "$LAB_PACKAGES/$2/done"
  fi
}
OLD_BIN=$(crates/xtask/scripts/release.sh "$target")
package "$OLD_BIN" old
package "$target/debug" new

LAB=$(mktemp -d "$target/lab.XXXXXX")
export LAB OLD_BIN
trap 'lab clean' EXIT
# Every process, mount and address of the lab ends with this namespace.
unshare --mount --net --pid --fork --kill-child --mount-proc \
  lab enter bash -c "${LAB_COMMAND:-python3 -B -u $(printf %q "$here/scenarios.py") ${*:3}}; exit \$?"
