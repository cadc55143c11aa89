#!/usr/bin/env bash
# Lints shell, Python and JavaScript files, and type-checks Python that is not a test.
# The files in exempt.txt are older than these checks. Never add to that list.
set -euo pipefail
home=$(realpath -m "${1:?usage: run.sh TOOLS_DIR}")/lint
here=$(dirname "$(realpath "$0")")
cd "$here/../../.."
source crates/xtask/scripts/apt.sh
export PATH="$home/venv/bin:$home/node_modules/.bin:$home/../oidc/node/bin:$PATH"

command -v shellcheck >/dev/null || apt_install shellcheck
versions=$(cat "$here"/{requirements.txt,package-lock.json} | cksum)
if [ "$versions" != "$(cat "$home/installed" 2>/dev/null)" ]; then
  if [ "${INSTALL:-}" = 0 ]; then
    echo "Linting needs Ruff, mypy and ESLint, but INSTALL=0 forbids installing." >&2
    exit 1
  fi
  echo "Installing Ruff, mypy and ESLint into $home (INSTALL=0 forbids this)."
  python3 -c 'import ensurepip' 2>/dev/null || apt_install python3-venv
  python3 -m venv "$home/venv"
  "$home/venv/bin/pip" install --quiet --disable-pip-version-check -r "$here/requirements.txt"
  # This provides Node.js if the system's is missing or too old.
  crates/oidc/tests/tools.sh "$home/.."
  cp "$here"/package{,-lock}.json "$home"
  (cd "$home" && npm ci --ignore-scripts --no-audit --no-fund --loglevel error)
  echo "$versions" >"$home/installed"
fi
# Node.js looks for packages next to the configuration.
cp "$here/eslint.config.mjs" "$home"

shell=() python=() typed=() javascript=()
files=$(git -c core.quotePath=false ls-files --cached --others --exclude-standard)
while read -r file; do
  [ -f "$file" ] || continue
  # A script without an extension is known by its first line.
  kind=${file##*/}
  [[ $kind == *.* ]] || read -r kind <"$file" || true
  case $kind in
    *.sh | '#!'*sh | '#!'*'sh '*) shell+=("$file") ;;
    *.js | *.mjs | *.cjs | '#!'*node*) javascript+=("$file") ;;
    *.py | '#!'*python*)
      python+=("$file")
      [[ $file == */tests/* ]] || typed+=("$file")
      ;;
  esac
done < <(grep -vxFf "$here/exempt.txt" <<<"$files")

status=0
((${#shell[@]} == 0)) || shellcheck --external-sources -P SCRIPTDIR "${shell[@]}" || status=1
((${#python[@]} == 0)) || ruff check --quiet --no-cache "${python[@]}" || status=1
((${#typed[@]} == 0)) || mypy --strict --cache-dir "$home/mypy" "${typed[@]}" || status=1
((${#javascript[@]} == 0)) || eslint -c "$home/eslint.config.mjs" "${javascript[@]}" || status=1
echo "lint: checked ${#shell[@]} shell, ${#python[@]} Python and ${#javascript[@]} JavaScript files"
exit "$status"
