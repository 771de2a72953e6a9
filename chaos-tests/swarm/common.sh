# shellcheck shell=bash
# Functions for tests that run Trivet on a swarm-lab. Set LAB_DIR, LAB_NAME and LAB_NET, source this file, and call start_lab.
#   KEEP_LAB=1     keep the servers' disks when the test ends; KEEP_LAB=up leaves the servers running
#   KEEP_IMAGE=1   do not build the image if server 1 has it
#   IMAGE_ARCHIVE=FILE   load the image from this file, or build it and save it there, so that several runs share one build
# A test may set `cleanup` to a command that runs before the lab goes down.

here=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")" && pwd)
home=$(cd "$here/../.." && pwd)
work=$(mktemp -d /tmp/trivet-swarm-run.XXXXXX)
image=trivet:$("$home/deploy/version")
manager=1 # a server that is up
cleanup=:
export LAB_DIR=${LAB_DIR:-/var/tmp/trivet-swarm} LAB_NAME=${LAB_NAME:-trs} LAB_NET=${LAB_NET:-10.77.0} LAB_NODES=${LAB_NODES:-3}
export LAB_HEARTBEAT=${LAB_HEARTBEAT:-10s} # the installer's
# No command may reach this machine's own Docker daemon, or read its Trivet settings.
export DOCKER_HOST=unix://$LAB_DIR/n1/run/docker.sock XDG_CONFIG_HOME=$work/config TRIVET_CONFIG=/dev/null
export TRIVET_ENDPOINTS=$LAB_NET.1:2379,$LAB_NET.2:2379,$LAB_NET.3:2379
# shellcheck source=chaos-tests/swarm/survivors.sh
source "$here/survivors.sh"

say() { printf '%(%H:%M:%S)T swarm: %s\n' -1 "$*"; }
skip() { # a failure where CI is set
  printf 'swarm: SKIPPED: %s\n' "$*"
  rm -rf "$work"
  if [[ -n ${CI:-} ]]; then exit 1; fi
  exit 0
}
fail() { printf 'swarm: FAILED: %s\n' "$*"; exit 1; }
now_ms() { date +%s%3N; }
lab() { "$here/swarm-lab" "$@"; }
on() { LAB_NODES=9 timeout "${ON_TIMEOUT:-90}" "$here/swarm-lab" docker "$@"; } # on SERVER DOCKER_ARGUMENT...
trivet() { TRIVET_TIMEOUT=30 timeout 90 "$home/trivet" "$@"; }

# within SECONDS WHAT COMMAND...: repeats COMMAND until it succeeds, and prints how long that took.
within() {
  local limit=$1 what=$2 start
  shift 2
  start=$(now_ms)
  until "$@" >"$work/last.$BASHPID" 2>&1; do
    (($(now_ms) < start + limit * 1000)) || { tail -n 5 "$work/last.$BASHPID"; fail "$what: not within $limit s"; }
    if (($(now_ms) < start + 5000)); then sleep 0.3; else sleep 1; fi
  done
  say "$what: after $(($(now_ms) - start)) ms"
}

# require_programs PROGRAM...: skips the test unless this machine can run a lab and has these programs too.
# shellcheck disable=SC2120
require_programs() {
  local program
  ((EUID == 0)) || skip "namespaces need root"
  [[ -c /dev/fuse ]] || skip "there is no /dev/fuse"
  for program in docker dockerd ip iptables mmdebstrap curl openssl nsenter unshare "$@"; do
    command -v "$program" >/dev/null || skip "$program is not installed; CONTRIBUTING.md lists the packages"
  done
  unshare --net --mount --pid --fork true 2>/dev/null || skip "this machine allows no new namespaces"
}

stop_lab() {
  local code=$? service server
  trap - EXIT
  if ((code != 0)); then
    timeout 20 "$here/swarm-lab" status || true
    for service in $(ON_TIMEOUT=10 on "$manager" service ls --format '{{.Name}}' 2>/dev/null); do
      ON_TIMEOUT=10 on "$manager" service ps --no-trunc "$service" 2>/dev/null | head -n 20 || true
      ON_TIMEOUT=10 on "$manager" service logs --tail 15 "$service" 2>&1 || true
    done
    for server in $(seq "$LAB_NODES"); do ON_TIMEOUT=10 on "$server" logs trivet-volume-driver 2>&1 | grep -v $'^\t' | tail -n 40 || true; done
  fi
  $cleanup || true
  [[ ${KEEP_LAB:-} == up ]] || timeout 120 "$here/swarm-lab" down ${KEEP_LAB:+--keep} || say "the lab is still up; run $here/swarm-lab down"
  rm -rf "$work"
  exit "$code"
}

# start_lab [--bare]: starts the servers as the managers of one swarm, or with --bare as daemons without a swarm.
# shellcheck disable=SC2120
start_lab() {
  require_programs
  trap stop_lab EXIT
  say "starting $LAB_NODES servers"
  timeout 200 "$here/swarm-lab" up "$@" >"$work/up" 2>&1 || { tail -n 5 "$work/up"; fail "the lab did not start"; }
}

# image_id NAME: swarm tries to pull a service's image at every start, unless it is named by its id.
image_id() { on "$manager" image inspect -f '{{.Id}}' "$1"; }

has_quota() { [[ $(on "$1" volume inspect -f '{{.Status.quota_bytes}}' "$2") == "$3" ]]; } # has_quota SERVER VOLUME BYTES

build_image() { # on server 1
  if [[ -n ${KEEP_IMAGE:-} ]] && image_id "$image" >/dev/null 2>&1; then return; fi
  if [[ -s ${IMAGE_ARCHIVE:-} ]]; then
    on 1 load -q -i "$IMAGE_ARCHIVE"
    return
  fi
  say "building the image"
  timeout 600 "$home/deploy/image/build" "$image"
  [[ -z ${IMAGE_ARCHIVE:-} ]] || on 1 save -o "$IMAGE_ARCHIVE" "$image"
}

# build_with_buildkit ARGUMENT...: on server 1, with the first client on the PATH that supports BuildKit.
build_with_buildkit() {
  local program
  for program in ${LAB_DOCKER:-$(type -aP docker)}; do
    LAB_DOCKER=$program DOCKER_BUILDKIT=1 on 1 build --help &>/dev/null || continue
    LAB_DOCKER=$program DOCKER_BUILDKIT=1 ON_TIMEOUT=1500 on 1 build --pull=false --network none "$@"
    return
  done
  fail "no Docker client supports BuildKit; install the plugin docker-buildx"
}

# service_image NAME SERVER...: how a service names an image that these servers have. The two image stores give it different ids, so a
# mixed lab uses a tag as the installer does: with a port that cannot exist, so that swarm's pull makes no connection.
service_image() {
  local name=$1 i
  shift
  if [[ -z ${LAB_NEW_NODES:-} ]]; then
    manager=$1 image_id "$name"
  else
    for i in "$@"; do on "$i" tag "$name" "localhost:65536/$name"; done
    echo "localhost:65536/$name"
  fi
}

# load_stand_in NAME SERVER...: loads an image of test-images on these servers, and prints how a service names it.
load_stand_in() {
  local built
  built=$("$here/test-images" "$1") &&
    printf '%s\n' "${@:2}" | LAB_NODES=9 xargs -P 3 -I {} "$here/swarm-lab" docker {} load -q -i "${built% *}" >/dev/null &&
    service_image "trivet-test/$1:latest" "${@:2}"
}

secret() { on "$manager" secret create "$1" - >/dev/null; } # secret NAME <CONTENT

# Keys go through the JSON gateway, because the start of a JVM would hide the times that tests measure.
token=
post() { # post SERVER PATH JSON
  curl -sf -m "${POST_TIMEOUT:-3}" --cacert "$TRIVET_CACERT" ${token:+-H "Authorization: $token"} "https://$LAB_NET.$1:2379/v3/$2" -d "$3"
}
log_in() { # log_in SERVER: sets the token for post
  token=$(token='' POST_TIMEOUT=30 post "$1" auth/authenticate "{\"name\":\"root\",\"password\":\"$TRIVET_PASSWORD\"}" | sed -n 's/.*"token":"\([^"]*\)".*/\1/p')
  [[ -n $token ]]
}
put_key() { # put_key SERVER KEY VALUE
  post "$1" kv/put "{\"key\":\"$(printf %s "$2" | base64)\",\"value\":\"$(printf %s "$3" | base64)\"}" >/dev/null
}
key_is() { # key_is SERVER KEY VALUE
  post "$1" kv/range "{\"key\":\"$(printf %s "$2" | base64)\"}" | grep -qF "\"$(printf %s "$3" | base64)\""
}

is_healthy() { # every node of TRIVET_ENDPOINTS is ready, and none lacks data
  local endpoint
  for endpoint in ${TRIVET_ENDPOINTS//,/ }; do
    curl -sf -m 3 --cacert "$TRIVET_CACERT" -o /dev/null "https://$endpoint/readyz" || return 1
  done
  trivet cluster status --wait-healthy 10
}
swarm_leader() { on "$manager" node ls --format '{{.Hostname}} {{.ManagerStatus}}' | sed -n 's/^n\([0-9]\) Leader$/\1/p'; }
server_of() { # server_of SERVICE: the number of a server on which it runs
  on "$manager" service ps -f desired-state=running --format '{{.Node}} {{.CurrentState}}' "$1" | sed -n 's/^n\([0-9]\) Running.*/\1/p' | head -n 1
}
runs() { [[ -n $(server_of "$1") ]]; }
runs_elsewhere() { local at; at=$(server_of "$1"); [[ -n $at && $at != "$2" ]]; } # runs_elsewhere SERVICE SERVER
container_of() { on "$1" ps -q --no-trunc -f "label=com.docker.swarm.service.name=$2"; } # container_of SERVER SERVICE
all_nodes_run() { local i; for i in 1 2 3; do runs "trivet_node-$i" || return 1; done; }
driver_is_announced() { # driver_is_announced SERVER...
  local i
  for i in "$@"; do on "$i" info -f '{{.Plugins.Volume}}' | grep -qw trivet || return 1; done
}

make_certificates() {
  openssl req -x509 -newkey rsa:2048 -nodes -days 200 -subj "/CN=trivet CA" -keyout "$work/ca.key" -out "$work/ca.pem"
  openssl req -newkey rsa:2048 -nodes -subj /CN=trivet-node -keyout "$work/node.key" -out "$work/node.csr"
  echo "subjectAltName=IP:$LAB_NET.1,IP:$LAB_NET.2,IP:$LAB_NET.3" >"$work/names"
  sign_certificate 100 >"$work/node.pem"
}
sign_certificate() { # sign_certificate DAYS
  openssl x509 -req -in "$work/node.csr" -CA "$work/ca.pem" -CAkey "$work/ca.key" -CAcreateserial -days "$1" -extfile "$work/names"
}
store_certificates() { # as an operator with a CA of their own does
  make_certificates 2>"$work/openssl" || { cat "$work/openssl"; fail "openssl made no certificates"; }
  secret trivet-ca-1 <"$work/ca.pem"
  secret trivet-cert-1 <"$work/node.pem"
  secret trivet-key-1 <"$work/node.key"
}

# Exports TRIVET_CACERT, TRIVET_USER and TRIVET_PASSWORD from the files that the installer wrote.
use_installed_login() {
  TRIVET_PASSWORD=$(<"$XDG_CONFIG_HOME/trivet/password")
  export TRIVET_CACERT=$XDG_CONFIG_HOME/trivet/ca.pem TRIVET_USER=root TRIVET_PASSWORD
  within 90 "root logs in" log_in "$manager"
}

# Installs $image with TLS, users and the driver. It needs no sshd.
install_trivet() {
  local i daemons=()
  for ((i = 1; i <= LAB_NODES; i++)); do daemons+=(--daemon "$LAB_NET.$i=unix://$LAB_DIR/n$i/run/docker.sock"); done
  "$home/trivet" swarm install --docker-host "unix://$LAB_DIR/n1/run/docker.sock" --image "$image" "${daemons[@]}" "$LAB_NET".{1,2,3} ||
    fail "the installation failed"
  use_installed_login
}

# in_image ARGUMENT...: runs the command in a container on server $manager, with the client configuration. Needs LAB_SSH=1.
in_image() {
  mkdir -p "$XDG_CONFIG_HOME/trivet"
  ON_TIMEOUT=1500 on "$manager" run --rm --pull never --name trivet-command --network host -v /var/run/docker.sock:/var/run/docker.sock \
    -v "$LAB_DIR/ssh/client:/root/.ssh:ro" -v "$XDG_CONFIG_HOME/trivet:$XDG_CONFIG_HOME/trivet" -e XDG_CONFIG_HOME "$image" "$@"
}
