#!/usr/bin/env bash
# Packs built programs into a tarball and a Debian package. Needs binutils, dpkg-dev and the Rust
# toolchain that built the programs, not root.
set -euo pipefail
: "${2:?usage: build.sh BINARY_DIR OUTPUT_DIR}"
umask 022
mkdir -p "$2"
binaries=$(realpath "$1") output=$(realpath "$2")
cd "$(dirname "$0")/../.."
package=$PWD/cluster/package
version=$("$binaries/banyand" -V | cut -d' ' -f2)
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/debian/tmp
usr=$root/usr
share=$usr/share
mkdir -p "$usr/bin" "$share"/{man/man1,doc/banyan} \
  "$share"/{bash-completion/completions,zsh/site-functions,fish/vendor_completions.d}

{ cat LICENSE; echo; "$package/notices.sh"; } >"$share/doc/banyan/copyright"

for name in banyan banyand banyan-abis; do
  # Symbols stay, for backtraces.
  strip --strip-debug -o "$usr/bin/$name" "$binaries/$name"
  "$binaries/$name" manual "$share/man/man1"
  "$binaries/$name" completions bash >"$share/bash-completion/completions/$name"
  "$binaries/$name" completions zsh >"$share/zsh/site-functions/_$name"
  "$binaries/$name" completions fish >"$share/fish/vendor_completions.d/$name.fish"
done
gzip -9n "$share"/man/man1/*
install -Dm644 -t "$usr/lib/systemd/system" "$package"/*.service
install -Dm644 "$package/sysusers.conf" "$usr/lib/sysusers.d/banyan.conf"
install -Dm644 "$package/tmpfiles.conf" "$usr/lib/tmpfiles.d/banyan.conf"
cp -r --parents README.md docs proto cluster/{README.md,*.toml,haproxy.cfg,control,monitoring,reforms,package/node.toml} "$share/doc/banyan"
cp crates/biometrics/face-manifest.toml "$share/doc/banyan"
chmod -R u=rwX,go=rX "$root"

tarball=$output/banyan-$version-linux-$(uname -m).tar.gz
tar -czf "$tarball" -C "$root" --sort=name --owner=0 --group=0 --mtime="@$SOURCE_DATE_EPOCH" \
  --transform "s/^usr/banyan-$version/" usr
echo "$tarball"

if ! command -v dpkg-gencontrol >/dev/null; then
  echo "build.sh: the Debian package needs dpkg-dev" >&2
  exit 1
fi
cd "$work"
mv "$share"/zsh/{site-functions,vendor-completions}
cp "$package/debian/control" debian
install -Dm755 -t "$root/DEBIAN" "$package"/debian/{postinst,prerm,postrm}
cat >debian/changelog <<END
banyan ($version) stable; urgency=medium

  * Release $version.

 -- $(sed -n 's/^Maintainer: //p' debian/control)  $(date -uRd "@$SOURCE_DATE_EPOCH")
END
gzip -9nc debian/changelog >"$share/doc/banyan/changelog.gz"
dpkg-shlibdeps "$usr"/bin/*
dpkg-gencontrol
deb=$output/banyan_${version}_$(dpkg --print-architecture).deb
dpkg-deb --root-owner-group -Zgzip -z6 --build "$root" "$deb" >/dev/null
echo "$deb"
