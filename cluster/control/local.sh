#!/usr/bin/env bash
# Controls a node as a process of the current user, to rehearse docs/operate/deployment.md on one machine.
set -euo pipefail
usage='usage: control push|init|start|stop|kill|freeze|can-freeze|runs NODE'
: "${2:?$usage}"
node=$2
# The node inherits a lock on its PID file, so a stale file never causes a signal.
exec 9>>"$node.pid"
runs() { ! flock --nonblock --shared 9; }
signal() { if runs; then kill "-$1" "$(<"$node.pid")" && flock --shared 9; fi; }

case $1 in
push) banyand config check "$node.toml" ;;
init) timeout --foreground --preserve-status 3 banyand --config "$node.toml" --first-start ;;
start)
  if runs; then kill -CONT "$(<"$node.pid")" && exit; fi
  flock 9
  setsid banyand --config "$node.toml" </dev/null >>"$node.log" 2>&1 &
  echo $! >"$node.pid"
  ;;
stop) signal TERM ;;
kill) signal KILL ;;
freeze) runs && kill -STOP "$(<"$node.pid")" ;;
can-freeze) ;;
runs) runs ;;
*) echo "$usage" >&2 && exit 2 ;;
esac
