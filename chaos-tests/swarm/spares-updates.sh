# shellcheck shell=bash disable=SC2154,SC2034  # common.sh sets and reads the variables
# The part "updates" of `spares`, with the service of spares-stack.yml.

deploy_app() { # deploy_app VERSION [IMAGE]
  APP_VERSION=$1 APP_IMAGE=${2:-$POSTGRES_IMAGE} APP_STARTS=$work/starts on "$manager" stack deploy --resolve-image never -c "$here/spares-stack.yml" app >/dev/null
}
change_app() { on "$manager" service update --detach --no-resolve-image "$@" app_app >/dev/null; }
update_is() { [[ $(on "$manager" service inspect -f '{{.UpdateStatus.State}}' app_app) =~ ^($1)$ ]]; }
has_started() { grep -qx "$1" "$work/starts"; }

# require_starts VERSION...: exactly these have started since the last call.
require_starts() {
  local found
  found=$(paste -sd' ' "$work/starts")
  [[ $found == "$*" ]] || fail "these versions have started: '$found'; expected: '$*'"
  : >"$work/starts"
}

require_update() { # require_update VERSION STATE
  within 90 "version $1 runs" has_started "$1"
  within 90 "swarm's update has ended" update_is "$2"
  await_spares app_app
  require_starts "$1"
}

status_shows_spares() {
  local holder
  holder=$(holder_of app_app)
  { trivet swarm status || true; } | grep -F "app_app: runs on n$holder; spares are ready on $(others "$holder" | sed 's/^/n/' | paste -sd, | sed 's/,/, /')"
}
metrics_show_spares() { # Without --metrics-name-limit, they name no service.
  curl -sf --cacert "$TRIVET_CACERT" "https://$LAB_NET.$manager:2379/metrics" >"$work/metrics" &&
    grep -x 'trivet_services_fewest_spares 2' "$work/metrics" && ! grep app_app "$work/metrics"
}

# None of this may wait for a spare.
require_docker_works() { # require_docker_works SERVER
  local ON_TIMEOUT=40
  on "$1" ps -aq | timeout 40 xargs "$here/swarm-lab" docker "$1" inspect &>/dev/null || (($? != 124)) || return 1 # It finds no spare.
  on "$1" volume ls >/dev/null && on "$1" container prune -f >/dev/null && on "$1" service logs app_app >/dev/null 2>&1 &&
    on "$1" run --rm --network none --mount type=volume,volume-driver=trivet,src=other,dst=/other --entrypoint sh "$POSTGRES_IMAGE" -c 'echo >/other/file' &&
    timeout 20 "$here/swarm-lab" exec "$1" sh -c 'df -a; ls -lR /var/lib/docker-plugins/trivet' >/dev/null
}

no_spare_waits() { local i; for i in $(up_servers); do ! has_spare "$i" app_data || return 1; done; }
has_waiting_tasks() { [[ $(on "$manager" service ps -f desired-state=running --format '{{.CurrentState}}' app_app | grep -cE '^(Preparing|Starting)') == "$1" ]]; }
runs_another() { runs_once app_app && [[ $(running app_app) != "$1" ]]; }
stack_is_gone() { ! on "$manager" network inspect app_default && has_no_container app_app && no_spare_waits; }

test_updates() {
  local version holder before
  : >"$work/starts"
  deploy_app 1
  await_spares app_app
  await_spares app_app app_more
  require_starts 1
  holder=$(holder_of app_app)
  within 90 "the status shows the holder and the spares" status_shows_spares
  within 60 "the metrics show them" metrics_show_spares
  require_docker_works "$(others "$holder" | head -n 1)" || fail "a spare holds up Docker"
  on "$holder" run --rm --network none -v app_data:/data --entrypoint ls "$POSTGRES_IMAGE" /data 2>&1 | grep -q 'only one container' ||
    [[ ${PIPESTATUS[1]} == 0 ]] || fail "a second container on the holder's server was not rejected"

  # Swarm begins with any of the three replicas.
  for version in 2 3 4; do
    deploy_app "$version"
    require_update "$version" completed
  done
  on "$manager" service rollback --detach app_app >/dev/null
  require_update 3 rollback_completed

  say "an image without the volumes' directories, whose spares wait in Docker's start"
  deploy_app 5 "$MARIADB_IMAGE"
  require_update 5 completed
  before=$(running app_app)
  on "${before% *}" kill "${before#* }" >/dev/null
  within 60 "a spare replaces a container that has crashed" runs_another "$before"
  await_spares app_app
  require_starts 5

  say "a version that fails"
  deploy_app broken
  within 90 "it has failed" has_started broken
  within 90 "swarm has paused the update" update_is paused
  deploy_app 6
  within 90 "version 6 runs" has_started 6
  await_spares app_app
  [[ $(uniq "$work/starts" | paste -sd' ') == 'broken 6' ]] || fail "these versions have started: $(paste -sd' ' "$work/starts")"
  : >"$work/starts"

  say "two replicas on each server"
  change_app --replicas-max-per-node 2 --replicas 6
  within 90 "it has started again" has_started 6
  within 90 "five replicas wait" has_waiting_tasks 5
  require_starts 6
  before=$(running app_app)
  on "${before% *}" kill "${before#* }" >/dev/null
  within 60 "one of them takes over" runs_another "$before"
  within 90 "five replicas wait again" has_waiting_tasks 5
  require_starts 6

  say "a stop for a restore"
  trivet volume snapshot create app_data kept >/dev/null
  change_app --replicas 0
  within 60 "no spare waits" no_spare_waits
  within 60 "the volume is free" is_unmounted app_data
  trivet volume rollback app_data@kept >/dev/null
  require_starts
  change_app --replicas-max-per-node 1 --replicas 3
  await_spares app_app
  require_starts 6

  on "$manager" stack rm app >/dev/null
  within 90 "the stack is gone" stack_is_gone
  within 60 "its volumes are free" is_unmounted app_more
  require_starts
}
