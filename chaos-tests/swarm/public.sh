# shellcheck shell=bash disable=SC2154  # common.sh sets the variables
# Watches the servers from the lab's public side. Source it after common.sh; it needs LAB_PUBLIC=1 and LAB_SSH=1.

watcher=
watch_public_side() {
  "$here/swarm-lab" outside "$here/open-ports" --watch 22,2377,2379,2380,2381,5432,7946,9000 {203.0.113.,2001:db8::}{1,2,3,4} >"$work/reached" &
  watcher=$!
}
stop_watching() {
  [[ -z $watcher ]] || kill "$watcher"
  watcher=
}
require_only_ssh() { # require_only_ssh SERVER...: since watch_public_side
  local i
  kill -0 "$watcher" || fail "the watcher of the public side has exited"
  stop_watching
  for i in "$@"; do printf '%s 22\n' {203.0.113.,2001:db8::}"$i"; done | sort | diff - <(sort "$work/reached") ||
    fail "the public side should have reached ssh and nothing else"
  say "the public side has reached only ssh"
}
