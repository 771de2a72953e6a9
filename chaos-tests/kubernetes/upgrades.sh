# shellcheck shell=bash disable=SC2154,SC2016  # common.sh sets the variables, and pods expand their own
# The parts of `run` that update the release, or change its credentials, while pods use volumes.

containers() { field '.items[*].status.containerStatuses[*].containerID' pods; }

test_upgrade() {
  local before
  start_web
  connect_database
  before="$(secrets) $(containers)"
  start_commits
  quickstart Upgrade
  within 120 "only new nodes, drivers and keepers run" are_upgraded
  require_no_failed_commit
  all_serve index.html hello
  [[ "$(secrets) $(containers)" == "$before" ]] || fail "the upgrade changed a secret or restarted an application"
}

are_upgraded() {
  local images
  images=$(field '.items[*].spec.containers[0].image' -n trivet pods -l 'app.kubernetes.io/component in (node, driver, keeper)')
  [[ $(tr ' ' '\n' <<<"$images" | sort -u) == "$NEW_IMAGE" ]]
}

test_helm4_upgrade() {
  prints v4 helm4 version --short || fail "helm4 must be Helm 4; CONTRIBUTING.md lists the packages"
  HELM=helm4 NEW_IMAGE=$NEW_IMAGE-2 test_upgrade
  HELM=helm4 set_values --set services.s3.annotations.changed=true
  prints "$NEW_IMAGE-2" field '.spec.template.spec.containers[0].image' -n trivet statefulset/trivet
}

# Starts a writer that requests all but 1 MiB of the memory that is left on n1.
fill_memory() {
  local all used
  all=$(field .status.allocatable.memory node/n1 | numfmt --from=auto)
  used=$(kubectl describe node n1 | awk '$1 == "memory" {print $2}' | numfmt --from=auto)
  MEMORY=$((all - used - (1 << 20))) create_writer big 1
  await_writer big
  # Kubelet reports the container's id some time after its start.
  kubectl wait --for=condition=Ready pod/big-0
}

require_no_preemption() {
  [[ -z $(field '.items[*].involvedObject.name' events --field-selector reason=Preempted) ]] || fail "the update preempted a pod"
  delete_writer big
}

test_upgrade_preempts() {
  fill_memory
  kubectl -n trivet rollout restart daemonset/trivet-driver
  kubectl -n trivet rollout status daemonset/trivet-driver
  require_no_preemption
}

# From 0.7.0, back to it, and forward again, while the database has its files open.
test_released_chart() {
  local n released=$IMAGE archive=${RELEASED_ARCHIVE:-$home/deploy/target/image/release-1195c995-0.7.0.tar} before
  if kubectl get namespace/trivet &>/dev/null; then replace_lab; fi
  mkdir released
  git -C "$home" archive 1195c995:deploy/helm | tar -C released -x
  if [[ -n ${RELEASED_ARCHIVE:-} || -s $archive ]]; then
    released=trivet:0.7.0
    for n in 1 2 3; do lab load "$n" "$archive"; done
  fi
  say "the chart of 0.7.0 runs $released"
  helm install trivet ./released -n trivet --create-namespace --set "image=$released,nodes.servers={n1,n2,n3}" --wait --wait-for-jobs
  start_web
  connect_database
  require_older_release_rejected "$released"
  fill_memory
  before=$(containers)
  start_commits
  set_values --set "image=$NEW_IMAGE" --wait --timeout 10m
  within 180 "only new nodes, drivers and keepers run" are_upgraded
  helm rollback trivet -n trivet --wait --timeout 10m
  NEW_IMAGE=$released within 180 "only those of 0.7.0 run" are_upgraded
  require_no_failed_commit
  [[ $(containers) == "$before" ]] || fail "the way back restarted an application: $before became $(containers)"
  test_upgrade
  require_no_preemption
  within 90 "an existing volume records its claim" prints default/site trivet volume ls
}

# With OnDelete, no pod gets the image that the template names.
require_older_release_rejected() { # require_older_release_rejected RUNNING_IMAGE
  kubectl -n trivet patch statefulset/trivet -p '{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}'
  kubectl -n trivet set image statefulset/trivet '*=trivet:0.5.0'
  is_rejected 'a rolling upgrade starts from 0.6.0' set_values --set "image=$NEW_IMAGE"
  kubectl -n trivet set image statefulset/trivet "*=$1"
  kubectl -n trivet patch statefulset/trivet -p '{"spec":{"updateStrategy":{"type":"RollingUpdate"}}}'
}

# The chart rejects another user. If that is overridden, the new driver leaves the mounts to the old one.
test_driver_user() {
  local n
  for n in 1 2 3; do create_writer "user$n" "$n"; done
  for n in 1 2 3; do await_writer "user$n"; done
  connect_database
  start_commits
  is_rejected 'belong to the user kubernetes' set_values --set auth.driverUser=other
  set_values --set auth.driverUser=other,auth.changeDriverUser=true
  within 240 "the new driver declines" has_declined
  set_values --set auth.driverUser=kubernetes --wait
  require_no_failed_commit
  for n in 1 2 3; do
    kubectl exec "user$n-0" -- sh -c 'sync /data/log && [ "$(uniq /data/log | wc -l)" = 1 ]'
    delete_writer "user$n"
  done
}

has_declined() { grep -r 'cannot take over.*pvc-' lab/n*/log/pods/trivet_trivet-driver-*; }

test_password() {
  local before old
  start_web
  connect_database
  before=$(containers) old=$(field .data.driver-password -n trivet secret/trivet-auth | base64 -d)
  start_commits
  manual "Change the driver's password"
  prints 'authentication failed' status_of trivet-console 2379 v3/auth/authenticate -d "{\"name\":\"kubernetes\",\"password\":\"$old\"}"
  create_claim later
  prints written run_on_claim later 'echo written >/data/file; sync /data/file; cat /data/file'
  kubectl delete pvc/later
  require_no_failed_commit
  all_serve index.html hello
  [[ $(containers) == "$before" ]] || fail "the change restarted an application"
}
