# shellcheck shell=bash disable=SC2154  # common.sh sets the variables
# Checks that a lost server takes no other along. Call watch_survivors before the fault, and require_survivors_kept after it.

is_up() { [[ -f $LAB_DIR/n$1/init.pid ]]; }

# Lists the volume drivers and the containers of the tasks that the swarm wants, each with its start time. Swarm gives up a task before
# its container stops.
surviving_containers() {
  local i wanted
  for i in "${watched_servers[@]}"; do
    wanted=$(on "$watching_manager" node ps -q --no-trunc -f desired-state=running "$(on "$i" info -f '{{.Swarm.NodeID}}')") || return 1
    # A helper may end between the two calls.
    { on "$i" ps -q | xargs -r "$here/swarm-lab" docker "$i" inspect -f "n$i {{.Name}} {{.State.StartedAt}}" 2>/dev/null || true; } |
      awk -v wanted="${wanted//$'\n'/ }" '{last = split($2, part, ".")}
        $2 !~ /^\/trivet-helper-/ && ($2 == "/trivet-volume-driver" || (last > 1 && index(wanted, part[last])))'
  done
}

watch_survivors() { # watch_survivors LOST_SERVER
  local i
  lost_server=$1 watched_servers=() watching_manager=
  for i in 1 2 3 4; do
    if [[ $i == "$lost_server" ]] || ! is_up "$i"; then continue; fi
    case $(on "$i" info -f '{{.Swarm.LocalNodeState}} {{.Swarm.ControlAvailable}}') in
      'active true') watched_servers+=("$i") watching_manager=${watching_manager:-$i} ;;
      'active false') watched_servers+=("$i") ;;
    esac
  done
  LAB_NODES=9 surviving_containers >"$work/survivors" || fail "the containers of the other servers cannot be listed"
  [[ -s $work/survivors ]] || fail "the other servers run no container"
}

# A new leader evicts the servers that have not reported to it at about the time at which it gives up on the lost one.
swarm_has_settled() { # swarm_has_settled [up]
  local states
  states=$(ON_TIMEOUT=10 on "$watching_manager" node ls --format '{{.Hostname}} {{.Status}}') && [[ $states != *Unknown* ]] &&
    { [[ -n ${1:-} ]] || is_up "$lost_server" || [[ $states != *"n$lost_server Ready"* ]]; }
}

# shellcheck disable=SC2120
require_survivors_kept() { # require_survivors_kept [up]: 'up' says that a lost server from outside the lab is back
  local replaced
  within 180 "the swarm has settled" swarm_has_settled "$@"
  LAB_NODES=9 surviving_containers >"$work/survivors.now" || fail "the containers of the other servers cannot be listed"
  replaced=$(grep -vxFf "$work/survivors.now" "$work/survivors" || true)
  [[ -z $replaced ]] || fail "the loss of server $lost_server replaced containers on other servers: $replaced"
}
