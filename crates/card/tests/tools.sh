#!/usr/bin/env bash
# Provides the independent tools that the card tests run. Missing Debian packages are unpacked
# under DIR/card rather than installed, so root is not needed.
#
#   tools.sh DIR              fetch what is missing; with INSTALL=0, name it and fail
#   tools.sh DIR COMMAND...   run a command with the tools on its paths
set -euo pipefail
shopt -s nullglob

home=$(realpath -m "${1:?usage: tools.sh DIR [COMMAND...]}")/card
root=$home/root
# wsq uses Pillow's internals, and fails with Pillow 13.1.
pypi=(mrz==0.6.2 asn1crypto==1.5.1 ecdsa==0.19.2 six==1.17.0 wsq==0.9 pillow==12.3.0)
# What pymrtd needs besides asn1crypto.
[ -z "${PYMRTD_DIR:-}" ] || pypi+=(cryptography==42.0.4 cffi pycparser)
python=$home/python-$(cksum <<<"${pypi[*]}" | cut -d' ' -f1)
shift

set_paths() {
  export PATH="$PATH:$root/usr/bin" PYTHONPATH="$python:$root/usr/lib/python3/dist-packages"
  for path in "$root"{,/usr}/lib/*-linux-gnu; do
    export LD_LIBRARY_PATH="$path${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}"
  done
  # zbarimg reads images through ImageMagick's loadable modules.
  for path in "$root"/usr/lib/*/ImageMagick-*/modules-*/coders; do
    export MAGICK_CODER_MODULE_PATH="$path"
  done
  export BANYAN_SOFTHSM=
  for path in {,"$root"}/usr/lib/*/softhsm/libsofthsm2.so; do BANYAN_SOFTHSM=$path; done
}

set_paths
if (($#)); then exec "$@"; fi

packages=()
for pair in openssl:openssl zbarimg:zbar-tools pdftoppm:poppler-utils python3:python3 \
  softhsm2-util:softhsm2; do
  command -v "${pair%:*}" >/dev/null || packages+=("${pair#*:}")
done
[ -n "$BANYAN_SOFTHSM" ] || packages+=(libsofthsm2)
[ -d "$python" ] || python3 -m pip --version &>/dev/null || packages+=(python3-pip)
missing=("${packages[@]}")
[ -d "$python" ] || missing+=("${pypi[*]} (PyPI)")
((${#missing[@]})) || exit 0

fail() {
  echo "The card tests need ${missing[*]}, but $1." >&2
  exit 1
}
[ "${INSTALL:-1}" != 0 ] || fail "INSTALL=0 forbids installing"
echo "Fetching ${missing[*]} into $home (INSTALL=0 forbids this)."
mkdir -p "$root"
work=$(mktemp -d "$home/partial.XXXXXX")
trap 'rm -rf "$work"' EXIT

if ((${#packages[@]})); then
  # Private package lists, because the system's may be absent and only root can update them.
  mkdir -p "$work"/{lists,archives}/partial
  apt=(apt-get -qq -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work"
    -o Debug::NoLocking=1 -o "APT::Sandbox::User=$(id -un)")
  "${apt[@]}" update || fail "apt-get update failed"
  "${apt[@]}" install --download-only --reinstall --no-install-recommends "${packages[@]}" ||
    fail "the download failed"
  # Unpack into a copy, so that an interruption cannot leave a tool without its libraries.
  cp -a "$root" "$work/root"
  for package in "$work"/archives/*.deb; do dpkg-deb --extract "$package" "$work/root"; done
  mv "$root" "$work/old"
  mv -T "$work/root" "$root"
  set_paths
fi

if [ ! -d "$python" ]; then
  PIP_ROOT_USER_ACTION=ignore python3 -m pip install --quiet --disable-pip-version-check \
    --no-deps --target "$work/python" "${pypi[@]}" || fail "pip failed"
  mv -T "$work/python" "$python"
fi
