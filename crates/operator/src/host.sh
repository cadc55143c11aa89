# What `banyan deploy`, `banyan cluster report` and drills do on a host, as root. host.rs appends
# the call of one function. The first argument of most is the node's name.
# shellcheck shell=bash
set -euo pipefail
export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
umask 027
cd /
etc=/etc/banyan
# NODE.previous holds the files that an unconfirmed change replaced. NODE.restart marks a change
# that needs a restart, and NODE.restarted one that has had it. Each line of `rollouts` records one.
state=$etc/.deploy
# The package that an unconfirmed change replaced, unpacked.
kept=/var/cache/banyan-previous
overrides=/run/systemd/system

digest() { sha256sum | cut -c1-64; }
unit() { systemctl show --value --property="$2" "banyand@$1"; }
as_banyan() { runuser -u banyan -- "$@"; }
end_unit() { systemctl stop "$@" 2>/dev/null || true; }

# NODE DATA_DIR. Prints one fact per line, and of secrets only digests.
inspect() {
  local program pid file free keys ran_us dir=$2
  [ -d /run/systemd/system ] || { echo "this host does not run systemd" >&2; return 1; }
  unlisten "$1"
  echo "clock $(date +%s%3N)"
  dpkg-query -W -f '${db:Status-Status} ${Version}\n' banyan 2>/dev/null | sed -n 's/^installed/package/p' || true
  if program=$(command -v banyand); then echo "program $(digest <"$program") $program"; fi
  pid=$(unit "$1" MainPID)
  if [ "$pid" != 0 ]; then
    echo running
    if [[ $(readlink "/proc/$pid/exe") == *' (deleted)' ]]; then echo old_program; fi
  elif [ "$(unit "$1" ExecMainStatus)" = 10 ]; then
    echo fatal
    ran_us=$(($(unit "$1" ExecMainExitTimestampMonotonic) - $(unit "$1" ExecMainStartTimestampMonotonic)))
    if ((ran_us < 300000000)); then echo failed_start; fi
  fi
  if systemctl is-enabled --quiet "banyand@$1" 2>/dev/null; then echo enabled; fi
  if [ -e "$state/$1.restart" ]; then echo unconfirmed; fi
  if [ -e "$state/$1.restarted" ]; then echo restarted; fi
  if [ -d $kept ]; then sed -n 's/^Version:/kept_package/p' $kept/DEBIAN/control; fi
  echo "rollout $(last_rollout)"
  if [ -f "$dir/identity.json" ]; then echo "identity $(base64 -w0 "$dir/identity.json")"; fi
  until [ -d "$dir" ]; do dir=$(dirname -- "$dir"); done
  if [ "$(stat -Lc %d "$dir")" = "$(stat -c %d /etc)" ]; then echo one_disk; fi
  echo "free $(($(stat -f -c '%a * %S' "$dir")))"
  awk -v own="$(find "/proc/$pid/fd" -printf '%l ' 2>/dev/null)" \
    '$4 == "0A" { sub(/.*:/, "", $2); print index(own, "[" $10 "]") ? "serves" : "listens", $2 }' /proc/net/tcp*
  [ -d $etc ] || return 0
  cd $etc
  [ -w . ] || echo read_only
  # A file system without a limit on inodes reports none.
  free=$(($(stat -f -c '%f * %S * (%c == 0 || %d > 100)' .) - $(du -sB1 . | cut -f1)))
  echo "config_free $((free > 0 ? free : 0))"
  for file in "$1.toml" topology.toml "pki/nodes/$1/"{peer-ca.pem,crl.pem,document-keys.json}; do
    if [ -f "$file" ]; then echo "text $(base64 -w0 "$file") $file"; fi
  done
  find . -path ./.deploy -prune -o -xtype f ! -name $'*\n*' -printf '%P\n' | while IFS= read -r file; do
    keys=$(head -c 65536 "./$file" | { grep -aoE '[0-9a-fA-F]{64}' || true; } |
      while read -r key; do printf %s, "$(printf %s "${key,,}" | digest)"; done)
    echo "file $(digest <"./$file") $keys $file"
  done
}

last_rollout() { if [ -f $state/rollouts ]; then tail -n 1 $state/rollouts; fi; }

# EXPECTED NEW SOURCE. Appends the rollout NEW if the last one is EXPECTED, and prints the last one.
record() {
  mkdir -p $state
  exec 9<$state
  flock 9
  if [ "$(last_rollout)" = "$1" ]; then
    if [ -n "$3" ]; then
      printf %s "$3" >$state/source.json.new
      publish $state/source.json
    fi
    touch $state/rollouts
    awk 1 $state/rollouts - <<<"$2" >$state/rollouts.new
    publish $state/rollouts
  fi
  last_rollout
}
publish() { sync "$1.new" && mv -f "$1.new" "$1" && sync "${1%/*}"; }

# PATH... Prints these files, and those in these folders, for `banyan deploy recover`.
show_files() {
  local path file
  cd $etc
  for path; do
    if [ "$path" = .deploy/last ]; then echo "$(last_rollout | base64 -w0) $path"; fi
    for file in "$path" "$path"/*; do
      if [ -f "$file" ]; then echo "$(base64 -w0 "./$file") $file"; fi
    done
  done
}

# NODE HOST PORT... Answers on the ports of a node that does not run, so that links can be tried.
listen() {
  local port ports=()
  for port in "${@:3}"; do ports+=(--listen "$port"); done
  systemd-run --quiet --collect --unit "banyand-probe-$1" --property RuntimeMaxSec=300 \
    systemd-socket-activate --accept "${ports[@]}" true
  for _ in {1..50}; do
    if (: <"/dev/tcp/127.0.0.1/$3") 2>/dev/null; then break; fi
    sleep 0.1
  done
  getent ahosts -- "$2" | awk 'NR == 1 { print $1 }' || true
}
unlisten() { end_unit "banyand-probe-$1"; }

# NAME HOST PORT... Prints each name whose port does not accept a connection.
unreachable() {
  while (($#)); do
    # shellcheck disable=SC2016 # The inner shell expands these.
    { timeout 5 bash -c ': <"/dev/tcp/$0/$1"' "$2" "$3" 2>/dev/null || echo "$1"; } &
    shift 3
  done
  wait
}

# DIGEST. Installs the package on standard input, which restarts nothing.
install_package() {
  local file=/var/cache/banyan.deb
  cat >$file
  [ "$(digest <$file)" = "$1" ] || { echo "the package arrived damaged" >&2; return 1; }
  export DEBIAN_FRONTEND=noninteractive
  umask 022
  # dpkg replaces files before it checks dependencies. apt-get checks first, and fetches them.
  if ! { has_dependencies $file && dpkg --install $file >/dev/null 2>&1; }; then
    apt-get -qq -o DPkg::Lock::Timeout=120 install --reinstall --allow-downgrades --no-remove \
      --no-install-recommends $file >/dev/null
  fi
  rm $file
}
# Copies the installed package, since the file that it came from is gone.
keep_package() {
  local name
  umask 022
  rm -rf $kept $kept.new
  mkdir -p $kept.new/DEBIAN
  # Some hosts are set up to install no documentation.
  dpkg-query --listfiles banyan | grep '^/[^.]' |
    tar -c --no-recursion --ignore-failed-read -T - 2>/dev/null | tar -x -C $kept.new
  dpkg-query --status banyan | grep -v '^Status:\|^Config-Version:' >$kept.new/DEBIAN/control
  for name in $(dpkg-query --control-list banyan); do
    cp -p "$(dpkg-query --control-path banyan "$name")" "$kept.new/DEBIAN/$name"
  done
  sync -f $kept.new
  mv $kept.new $kept
}
restore_package() (
  umask 022
  dpkg-deb -Znone --build $kept /var/cache/banyan.deb >/dev/null
  dpkg --install /var/cache/banyan.deb >/dev/null
  rm /var/cache/banyan.deb
  sed -n 's/^Version: //p' $kept/DEBIAN/control
)
has_dependencies() {
  local needs need
  # shellcheck disable=SC2016 # dpkg-deb expands these.
  needs=$(dpkg-deb --show --showformat '${Pre-Depends},${Depends}' "$1") || return 1
  while read -r need; do
    [ -z "$need" ] || has_one_of "$need" || { echo "the package needs $need" >&2; return 1; }
  done <<<"${needs//,/$'\n'}"
}
# 'NAME (RELATION VERSION) | NAME...'
has_one_of() {
  local name relation version installed
  while IFS=' ()' read -r name relation version; do
    installed=$(dpkg --status "$name" 2>/dev/null | sed -n '/^Status: .* installed$/,$s/^Version: //p')
    [ -n "$installed" ] || continue
    if [ -z "$relation" ] || dpkg --compare-versions "$installed" "$relation" "$version"; then return 0; fi
  done <<<"${1//|/$'\n'}"
  return 1
}

# NODE 'NODES TO RESTART' then KIND PATH BASE64 for each file. Checks the result in a copy first.
# A file of the kind "new" never replaces one, and one of the kind "keep" is never rolled back.
# One of the kind "keys" is rolled back to its old lines, followed by the new ones.
configure() {
  local node=$1 restarts=$2 stage=$state/$1.stage kind path index other
  local files=("${@:3}")
  rm -rf "$stage"
  install -d -m 750 -g banyan $state "$stage"
  find $etc -mindepth 1 -maxdepth 1 ! -name .deploy -exec cp -aL -t "$stage" {} +
  for ((index = 0; index < ${#files[@]}; index += 3)); do
    kind=${files[index]} path=${files[index + 1]}
    if [ "$kind" = new ] && [ -e "$etc/$path" ]; then continue; fi
    mkdir -p "$(dirname "$stage/$path")"
    printf %s "${files[index + 2]}" | base64 -d >"$stage/$path"
  done
  chown -R root:banyan "$stage"
  chmod -R u=rwX,g=rX,o= "$stage"
  if ! as_banyan banyand config check "$stage/$node.toml" 2>/dev/null | sed "s|$stage/||g" >&2; then
    rm -rf "$stage"
    return 1
  fi
  # An interrupted change that needed no restart is in use, so a rollback must not go behind it.
  for other in $node $restarts; do
    [ -e "$state/$other.restart" ] || rm -rf "$state/$other.previous"
  done
  for other in $restarts; do touch "$state/$other.restart"; done
  sync -f "$stage"
  for ((index = 0; index < ${#files[@]}; index += 3)); do
    kind=${files[index]} path=${files[index + 1]}
    if [ "$kind" = new ] && [ -e "$etc/$path" ]; then continue; fi
    if [ "$kind" = replace ] || [ "$kind" = keys ]; then
      save "$node" "$path" "$kind" "$stage"
      # The other nodes of this host read the shared files when they restart.
      if [[ $path != "$node.toml" && $path != pki/* ]]; then
        for other in $restarts; do save "$other" "$path" "$kind" "$stage"; done
      fi
    fi
    (cd $etc && as_group mkdir -p "./$(dirname -- "$path")")
    mv -f "$stage/$path" "$etc/$path"
  done
  sync -f $etc
  rm -rf "$stage"
}
# NODE PATH KIND STAGE
save() {
  local copy=$state/$1.previous/$2
  if [ -e "$etc/$2" ] && [ ! -e "$copy" ]; then mkdir -p "${copy%/*}" && ln "$etc/$2" "$copy"; fi
  if [ "$3" = keys ] && [ -e "$copy" ]; then
    awk '!seen[tolower($0)]++' "$copy" "$4/$2" >"$copy.new"
    chgrp --reference "$4/$2" "$copy.new"
    mv -f "$copy.new" "$copy"
  fi
}
as_group() { setpriv --regid banyan --clear-groups "$@"; }

# NODE PATH... Ends a change, and deletes these files, which no node of the host needs.
confirm() {
  local path
  for path in "${@:2}"; do rm -f "$etc/$path"; done
  rm -rf "$state/$1.previous" "$state/$1.restart" "$state/$1.restarted" $kept
}

# NODE [restart] [package]. Puts back what the unconfirmed change replaced. Prints the version of
# the package, if that is back.
roll_back() {
  local path previous=$state/$1.previous
  if [ -d "$previous" ]; then
    find "$previous" ! -type d -printf '%P\n' | while IFS= read -r path; do
      [ "$previous/$path" -ef "$etc/$path" ] || mv -f "$previous/$path" "$etc/$path"
    done
    sync -f $etc
  fi
  if [ -n "$3" ] && [ -d $kept ]; then restore_package; fi
  if [ -n "$2" ]; then restart "$1"; fi
  confirm "$1"
}

# Starts the node once with --first-start, under the service's own settings such as a credential.
first_start() {
  local file=$overrides/banyand@$1.service.d/first-start.conf
  mkdir -p "${file%/*}"
  printf '[Service]\nExecStart=\nExecStart=banyand --config %s --first-start\n' "$etc/$1.toml" >"$file"
  systemctl daemon-reload
  systemctl restart "banyand@$1" || true
  drop_first_start "$1"
}
drop_first_start() {
  local file=$overrides/banyand@$1.service.d/first-start.conf
  if [ -e "$file" ]; then rm "$file" && systemctl daemon-reload; fi
}

restart() {
  drop_first_start "$1"
  if [ -e "$state/$1.restart" ]; then touch "$state/$1.restarted"; fi
  systemctl reset-failed "banyand@$1" 2>/dev/null || true
  systemctl restart "banyand@$1"
}
enable_unit() { systemctl enable --quiet "banyand@$1"; }
disable_unit() { systemctl disable --quiet "banyand@$1"; }
runs() { systemctl is-active --quiet "banyand@$1"; }
# NODE LINES
logs() { journalctl --quiet --no-pager --output cat --lines "$2" --unit "banyand@$1"; }

# NODE SECONDS. The host thaws or starts the node by itself then, should a drill not come back to it.
revive() {
  end_unit "banyand-revive-$1.timer"
  systemd-run --quiet --collect --unit "banyand-revive-$1" --on-active "$2" \
    --timer-property AccuracySec=1s \
    sh -c "systemctl kill --signal=CONT banyand@$1; systemctl start banyand@$1"
}
start_node() {
  systemctl kill --signal=CONT "banyand@$1" 2>/dev/null || true
  systemctl start "banyand@$1"
  end_unit "banyand-revive-$1.timer"
}
stop_node() { systemctl stop "banyand@$1"; }
freeze_node() { runs "$1" && systemctl kill --signal=STOP "banyand@$1"; }
# Without the stop, systemd would restart the node.
kill_node() {
  systemctl kill --signal=KILL "banyand@$1"
  stop_node "$1"
}

versions() {
  banyand --version
  uname -srm
  grep PRETTY_NAME /etc/os-release
  systemctl show --property=ActiveState,SubState,NRestarts,ExecMainStatus,MemoryCurrent "banyand@$1"
  df -h /var/lib/banyan
}
show_config() { as_banyan banyand config show --config "$etc/$1.toml"; }
