#!/usr/bin/env bash
# Controls a packaged node over SSH, for clusters that `banyan deploy` does not manage. Needs
# passwordless sudo.
set -euo pipefail
usage='usage: control push|init|start|stop|kill|freeze|can-freeze|runs NODE ADDRESS'
: "${3:?$usage}"
node=$2 address=$3 unit=banyand@$2 revive=banyand-revive-$2
[[ $node =~ ^[a-z0-9-]+$ && ${BANYAN_RESTART_AFTER:-0} =~ ^[0-9]+$ ]] || { echo "$usage" >&2 && exit 2; }
remote() { ssh -oBatchMode=yes -oConnectTimeout=5 -- "$address" "sudo sh -ec '$1'"; }
pack() { tar -cf - --owner=root:0 --group=banyan:0 --mode=u=rwX,g=rX,o= "$@"; }
# In a drill, the host thaws or starts the node by itself if the workstation does not.
wake="systemctl kill --signal=CONT $unit 2>/dev/null || true; systemctl start $unit"
disarm="systemctl stop $revive.timer 2>/dev/null || true"
arm=${BANYAN_RESTART_AFTER:+"$disarm; systemd-run --quiet --collect --unit $revive --on-active $BANYAN_RESTART_AFTER --timer-property AccuracySec=1s sh -c \"$wake\";"}

case $1 in
push)
  files=("$node.toml" topology.toml "pki/nodes/$node")
  # A node gets only the secrets that its configuration names.
  while IFS= read -r file; do
    if grep -v '^ *#' "$node.toml" | grep -qF -- "$file"; then files+=("$file"); fi
  done < <(find secrets ! -type d 2>/dev/null)
  if [ -f "keys/$node.key" ]; then
    pack --no-recursion keys "keys/$node.key" | remote "tar -xf - -C /etc/banyan --skip-old-files"
  fi
  # The files are checked in a copy, and installed only if they pass.
  archive=$(pack "${files[@]}" | base64)
  base64 -d <<<"$archive" | remote "umask 022; new=\$(mktemp -d /etc/banyan.XXXXXX); trap \"rm -rf \$new\" EXIT
    cp -a /etc/banyan/. \$new; cat >\$new/.push; tar -xf \$new/.push -C \$new
    runuser -u banyan -- banyand config check \$new/$node.toml; tar -xf \$new/.push -C /etc/banyan"
  ;;
init) remote "runuser -u banyan -- timeout --foreground --preserve-status 3 banyand --config /etc/banyan/$node.toml --first-start; systemctl enable $unit" ;;
# A node that cannot start usually exits within a second.
start) remote "$wake; sleep 1; systemctl is-active --quiet $unit; $disarm" ;;
stop) remote "$arm systemctl stop $unit" ;;
# Without the stop, systemd would restart the node during a drill.
kill) remote "$arm systemctl kill --signal=KILL $unit; systemctl stop $unit" ;;
freeze) remote "systemctl is-active --quiet $unit; $arm systemctl kill --signal=STOP $unit" ;;
can-freeze) ;;
runs) remote "systemctl is-active --quiet $unit" ;;
*) echo "$usage" >&2 && exit 2 ;;
esac
