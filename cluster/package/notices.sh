#!/usr/bin/env bash
# Prints the licence notices of the third-party work in the shipped programs, from the sources that
# cargo and rustup installed. Fails if a linked crate has no licence text.
set -euo pipefail
export LC_ALL=C
cd "$(dirname "$0")/../.."
rust=$(rustc --print sysroot)/share/doc/rust
compiler=$(rustc -V)
host=$(rustc -vV | sed -n 's/^host: //p')
manifests=$(cargo metadata --locked --format-version 1 --filter-platform "$host" |
  grep -o '"manifest_path":"[^"]*"' | cut -d'"' -f4)

# Prints "name version|licence|repository" for each third-party crate that the programs link. The
# tree is that of the whole workspace, because the build unifies features across it.
linked_crates() {
  cargo tree --locked --workspace --edges normal,no-proc-macro --prefix depth --format ' {p}|{l}|{r}' |
    awk '
      function visit(crate,    count, children, i) {
        if (seen[crate]++) return
        if (crate !~ /^banyan-/) print crate
        count = split(edges[crate], children, "\n")
        for (i = 2; i <= count; i++) visit(children[i])
      }
      NF {
        depth = $1
        sub(/^[0-9]+ /, ""); sub(/ \(\*\)$/, "")
        path[depth] = $0
        if (depth > 0) edges[path[depth - 1]] = edges[path[depth - 1]] "\n" $0
        else if ($1 ~ /^banyan-(cli|node|abis)$/) programs[$0]
      }
      END { for (program in programs) visit(program) }' | sort
}

# Lists the licence files of the crate in the current directory. It skips those of code that is not
# compiled, and the GPL, which RocksDB, zstd and others offer as an alternative.
licence_files() {
  find . -type f | cut -c3- |
    grep -iE '(^|/)((un)?licen[cs]e|copying|copyright|notice)[^/]*$|^LICENSES/' |
    grep -vE '\.rs$|(^|/)(tests|examples|contrib|programs|snappy|range_tree)/|GPL|^(rocksdb|zstd)/COPYING' |
    sort || true
}

heading() { printf '\n%s\n%s\n' "$(printf '=%.0s' {1..79})" "$1"; }

# Prints a text under a title, or refers to the first place where the same text appeared.
declare -A printed
quote() {
  local title=$1 text=$2
  test -n "$text" || { echo "notices.sh: $title is empty" >&2; exit 1; }
  printf '\n--- %s ---\n' "$title"
  if [[ -v printed[$text] ]]; then
    echo "Same text as ${printed[$text]}."
  else
    printed[$text]=$title
    printf '\n%s\n' "$text"
  fi
}
standard() { quote "$1" "$(cat "$rust/licenses/$1.txt")"; }

# Quotes the notice that a source file carries in a block comment.
comment() {
  quote "$name/$1" "$(awk '
    /\/\*/ { block = "" }
    { block = block $0 "\n" }
    /\*\// && block ~ /Copyright/ { printf "%s", block; exit }' "$1")"
}

# Quotes the distinct copyright lines of the sources in the given directories.
holders() {
  quote "$name: copyright lines in the sources" "$(
    grep -rhIoE --include='*.'{c,cc,h,S,rs} --exclude-dir=range_tree 'Copyright (\([cC]\)|[0-9]).*' "$@" |
      sed -E 's|[[:space:]]*(\*/)?[[:space:]]*$||' | sort -u
  )"
}

# Prints the notices of the crate in the current directory.
crate_notices() {
  local file files
  mapfile -t files < <(licence_files)
  for file in "${files[@]}"; do
    # Some crates were published with the target of a symbolic link in place of the file.
    if [[ $(<"$file") != ../* ]]; then quote "$name/$file" "$(<"$file")"; fi
  done
  case $name in
    librocksdb-sys)
      holders rocksdb/{cache,db,env,file,include,logging,memory,memtable,monitoring,options,port,table,util,utilities}
      for file in xxhash.h xxph3.h crc32c.cc; do comment "rocksdb/util/$file"; done
      ;;
    zstd-sys) holders zstd/lib; comment zstd/lib/dictBuilder/divsufsort.c ;;
    fprint-*) quote "$name: copyright" "$(sed -n 's|^// SPDX-FileCopyrightText:|Copyright|p' src/lib.rs)" ;;
    lz4-sys) holders liblz4/lib ;;
    ring) holders crypto include src third_party ;;
    jpeg-encoder) echo $'\nThis software is based in part on the work of the Independent JPEG Group.' ;;
  esac
  local grant='permission is hereby granted|permission to use|redistribution and use|apache license|provided .as.is'
  if ((${#files[@]})) && grep -qiE "$grant" "${files[@]}"; then return; fi

  # These crates are published without a licence text. Each gets the text that it declares.
  case "$name: $licence" in
    'qrcodegen: MIT') comment src/lib.rs ;;
    maud:*' OR Apache-2.0' | openraft*' OR Apache-2.0' | rten*' OR Apache-2.0') standard Apache-2.0 ;;
    plotters*': MIT' | 'tonic-prost: MIT')
      quote "$name: MIT" "$(sed "s/<year> <copyright holders>/the authors of $name/" "$rust/licenses/MIT.txt")"
      ;;
    *)
      echo "notices.sh: $name $version ($licence) has no licence text; add a case for it" >&2
      exit 1
      ;;
  esac
}

echo "Banyan's programs include the third-party work below, each part under its own terms."
crates=$(linked_crates)
while IFS='|' read -r package licence repository; do
  read -r name version _ <<<"$package"
  manifest=$(grep -F "/$name-${version#v}/Cargo.toml" <<<"$manifests") ||
    { echo "notices.sh: the sources of $package were not found" >&2; exit 1; }
  cd "${manifest%/*}"
  heading "Crate: $name $version"
  echo "Licence: $licence"
  if [[ $repository ]]; then echo "Source: $repository"; fi
  awk -F'"' '/^authors = /, /]$/ { for (i = 2; i < NF; i += 2) print "Author: " $i }' Cargo.toml
  crate_notices
done <<<"$crates"

heading "The Rust standard library, $compiler"
quote COPYRIGHT-library "$(sed -E 's/<[^>]*>//g; s/^[[:space:]]+//; s/&(lt|#60);/</g; s/&(gt|#62);/>/g
  s/&(quot|#34);/"/g; s/&#(39|x27);/'\''/g; s/&#x2f;/\//g; s/&(amp|#38);/\&/g' "$rust/COPYRIGHT-library.html" | cat -s)"
for licence in Apache-2.0 MIT BSD-2-Clause LLVM-exception Unicode-3.0; do standard $licence; done

heading "Data and specifications"
cat <<'END'

The table of letters is derived from the Unicode Character Database, under the Unicode-3.0 licence
above.

The province boundaries are derived from Natural Earth, which is in the public domain.

Banyan implements OSIA (https://github.com/SecureIdentityAlliance/osia), which is
Copyright © Secure Identity Alliance (2022), under the licence at
https://github.com/SecureIdentityAlliance/osia/blob/master/LICENSE.
END
