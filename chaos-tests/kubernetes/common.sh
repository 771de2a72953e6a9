# shellcheck shell=bash
# Functions for a test that runs Trivet on a kube-lab. Source this file, and call start_lab.

home=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../.." && pwd)
kube_lab=$home/chaos-tests/kubernetes/kube-lab
export IMAGE=localhost/trivet:lab NEW_IMAGE=localhost/trivet:next

say() { printf '%(%H:%M:%S)T kubernetes: %s\n' -1 "$*"; }
fail() { say "FAILED: $*" >&2; exit 1; }
skip() { # a failure where CI is set
  say "SKIPPED: $*"
  [[ -z ${CI:-} ]]
  exit
}
now_ms() { date +%s%3N; }
lab() { "$kube_lab" "$1" "$work/lab" "${@:2}"; }
kubectl() { lab run timeout --foreground "${STEP_TIMEOUT:-600}" kubectl "$@"; }
helm() {
  [[ $1 != install ]] || set -- "$@" --set imagePullPolicy=Never
  lab run timeout --foreground "${STEP_TIMEOUT:-600}" "${HELM:-helm}" "$@"
}
trivet() {
  within 180 "the pod for commands runs" kubectl -n trivet exec deployment/trivet-cli -- /bin/busybox true >/dev/null
  kubectl -n trivet exec deployment/trivet-cli -- /bin/busybox env TRIVET_TIMEOUT=60 /opt/trivet/entrypoint "$@"
}
set_values() { helm upgrade trivet deploy/helm -n trivet --reset-then-reuse-values "$@" >/dev/null; }

within() { # within SECONDS WHAT COMMAND...
  local start=$SECONDS
  until "${@:3}" >"$work/last" 2>&1; do
    ((SECONDS < start + $1)) || fail "$2: not within $1 s: $(tail -n 5 "$work/last")"
    sleep 1
  done
  say "$2: after $((SECONDS - start)) s"
}

prints() { # prints TEXT COMMAND...
  local output
  output=$("${@:2}") && [[ $output == *"$1"* ]] && return
  echo "expected '$1' from '${*:2}', but got '$output'" >&2
  false
}

is_rejected() { # is_rejected TEXT COMMAND...
  local output
  if output=$("${@:2}" 2>&1) || [[ $output != *"$1"* ]]; then fail "expected the error '$1' from '${*:2}', but got '$output'"; fi
}

quickstart() { run_section quickstart-kubernetes.md "$1"; }
manual() { run_section how-to/deploy-kubernetes.md "$1"; }

run_section() { # run_section PAGE HEADING: runs the commands of that section
  local commands
  commands=$(awk -v heading="$2" 'sub(/^##+ /, "") {here = $0 == heading} /^```/ {code = $0 == "```sh"; next} here && code' "$home/docs/$1")
  [[ -n $commands ]] || fail "$1 has no commands under '$2'"
  eval "$commands"
}

field() { kubectl get "${@:2}" -o "jsonpath={$1}"; } # field PATH GET_ARGUMENT...
server_of() { field .spec.nodeName pod "$1" | tr -d n; }

# The running containers on all servers but the lost one. Call watch_survivors before a fault, and require_survivors_kept after it.
# shellcheck disable=SC2016  # the variable is the template's
surviving_containers() {
  kubectl get pods -A --field-selector "spec.nodeName!=n$lost_server,status.phase=Running" -o go-template='{{range $pod := .items}}
    {{- if not .metadata.deletionTimestamp}}{{range .status.containerStatuses}}{{if .state.running}}
    {{- $pod.metadata.name}} {{.containerID}}{{"\n"}}{{end}}{{end}}{{end}}{{end}}'
}
watch_survivors() { # watch_survivors LOST_SERVER
  lost_server=$1
  surviving_containers >"$work/survivors"
  [[ -s $work/survivors ]] || fail "the other servers run no container"
}
require_survivors_kept() {
  surviving_containers >"$work/survivors.now"
  if grep -vxFf "$work/survivors.now" "$work/survivors"; then fail "the loss of n$lost_server replaced these containers on other servers"; fi
}

await_nodes() { within 300 "$1 nodes hold all data" prints "$1" field .status.readyReplicas -n trivet statefulset/trivet; }

# run_on_claim CLAIM SCRIPT: prints the output of a pod that has the claim at /data.
run_on_claim() {
  local pod
  pod=$(
    kubectl create -o name -f - <<END
apiVersion: v1
kind: Pod
metadata: {generateName: reader-}
spec:
  restartPolicy: Never
  containers: [{name: reader, image: "localhost/busybox:lab", imagePullPolicy: Never, command: [sh, -ec, "$2"], volumeMounts: [{name: data, mountPath: /data}]}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: $1}}]
END
  )
  kubectl wait "$pod" --for 'jsonpath={.status.phase}=Succeeded' --timeout 120s >&2 && kubectl logs "$pod" && kubectl delete "$pod" >&2
}

load_images() { # load_images SERVER
  local loaded
  lab load "$1" "$IMAGE_ARCHIVE" "$postgres_archive" >/dev/null
  loaded=$(lab exec "$1" ctr -n k8s.io images list -q | grep /trivet:)
  lab exec "$1" ctr -n k8s.io images tag "$loaded" "$IMAGE" "$NEW_IMAGE" "$NEW_IMAGE-2" >/dev/null
}

# The quickstart runs in a directory whose examples name the lab's images.
copy_examples() {
  mkdir -p "$work/deploy/examples"
  cp -r "$home/deploy/helm" "$work/deploy"
  cp -r "$home/deploy/examples/kubernetes" "$work/deploy/examples"
  sed -i -e 's|image: postgres:.*|image: trivet-test/postgres:latest|' -e 's|image: busybox:.*|image: localhost/busybox:lab|' \
    -e 's|^\( *\)image: .*|&\n\1imagePullPolicy: Never|' "$work"/deploy/examples/kubernetes/*
}

stop_lab() {
  local code=$? logs=$home/chaos-tests/target/kubernetes-logs
  trap - EXIT
  set +e
  touch "$work/stop-commits"
  rm -rf "$logs"
  mkdir -p "$logs"
  STEP_TIMEOUT=20 kubectl get events -A --sort-by .metadata.creationTimestamp \
    -o custom-columns=:.metadata.creationTimestamp,:.type,:.involvedObject.name,:.message &>"$logs/events"
  (cd "$work/lab" && cp -r --parents n*/log "$logs")
  if ((code != 0)); then
    STEP_TIMEOUT=20 kubectl get pods,pvc -A -o wide
    say "FAILED: the events and logs are in $logs"
  fi
  if [[ ${KEEP_LAB:-} == up ]]; then say "to stop the lab: $kube_lab down $work/lab"; else lab down && rm -rf "$work"; fi
  exit "$code"
}

start_lab() {
  local reason program
  reason=$("$kube_lab" check . 2>&1) || skip "$reason"
  for program in helm curl dockerd mmdebstrap /usr/lib/postgresql/15/bin/postgres; do
    type -P "$program" >/dev/null || skip "$program is not installed; CONTRIBUTING.md lists the packages"
  done
  df --output=size,avail /var/tmp | awk 'NR == 2 {exit $2 < $1 / 4}' || fail "the chart's disk reserve needs a quarter of /var/tmp to be free"
  work=$(mktemp -d /var/tmp/trivet-kubernetes.XXXXXX)
  trap stop_lab EXIT
  trap 'exit 1' INT TERM
  IMAGE_ARCHIVE=$(realpath -m "${IMAGE_ARCHIVE:-$work/image.tar}")
  [[ -s $IMAGE_ARCHIVE ]] || KEEP_LAB='' "$home/chaos-tests/kubernetes/save-image" "$IMAGE_ARCHIVE"
  postgres_archive=$("$home/chaos-tests/swarm/test-images" postgres)
  postgres_archive=${postgres_archive% *}
  copy_examples
  cd "$work" || exit
  # No variable may point Helm at another cluster.
  unset "${!HELM_@}"
  start_servers
}

start_servers() {
  local n loads=()
  say "starting 3 servers"
  LAB_NODES=3 lab up
  for n in 1 2 3; do
    load_images "$n" &
    loads+=($!)
  done
  for n in "${loads[@]}"; do wait "$n"; done
}
