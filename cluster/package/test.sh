#!/usr/bin/env bash
# Builds both packages, unpacks them in a temporary directory and checks what a user would get.
set -euo pipefail
: "${1:?usage: test.sh BINARY_DIR}"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'echo "test.sh: failed: $BASH_COMMAND" >&2' ERR
"$(dirname "$0")/build.sh" "$1" "$work" >/dev/null
cd "$work"
dpkg-deb --extract banyan_*.deb deb
tar -xf banyan-*.tar.gz --one-top-level=tar --strip-components=1
dpkg-deb --field banyan_*.deb Depends | grep -q libstdc++

for prefix in deb/usr tar; do
  test -z "$(find $prefix/* ! -perm -o=r -o -perm -o=w)"
  $prefix/bin/banyand config check $prefix/share/doc/banyan/cluster/*.toml >/dev/null
  zgrep -q superseded $prefix/share/man/man1/banyan-pki-revoke.1.gz
  test -s $prefix/share/doc/banyan/face-manifest.toml
  for name in banyan banyand banyan-abis; do
    $prefix/bin/$name --version >/dev/null
    zgrep -q 'Exit codes' $prefix/share/man/man1/$name.1.gz
    bash -c "source $prefix/share/bash-completion/completions/$name && complete -p $name" >/dev/null
  done
done

if ! command -v systemd-analyze >/dev/null; then
  echo "test.sh: the systemd units were not checked: systemd-analyze is missing"
  exit 0
fi
for unit in banyand@ banyan-abis; do
  sed "s|^ExecStart=|&$work/deb/usr/bin/|" deb/usr/lib/systemd/system/$unit.service >$unit.service
  systemd-analyze verify --man=no --recursive-errors=no "$work/${unit/@/@n1}.service"
  systemd-analyze security --offline=yes --threshold=20 "$work/${unit/@/@n1}.service" | tail -1
done
