# shellcheck shell=bash disable=SC2154,SC2016  # common.sh sets the variables, and pods expand their own
# The parts of `run` that test which pods a failover evicts, and how.

# A pod with an invalid claim name holds up no other. The other is a Job's, which must see a disruption instead of a failure.
test_bad_claim_name() {
  local pod
  create_claim batch
  kubectl create -f - <<END
apiVersion: v1
kind: Pod
metadata: {name: a-typo}
spec: {nodeName: n2, containers: [{$busybox}], volumes: [{name: data, persistentVolumeClaim: {claimName: "%CLAIM%"}}]}
---
apiVersion: batch/v1
kind: Job
metadata: {name: batch}
spec:
  backoffLimit: 0
  podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}
  template: $(writer_pod batch "restartPolicy: Never, $(only_on 2)")
END
  within 240 "the Job writes" kubectl exec job/batch -- test -s /data/log
  pod=$(field '.items[0].metadata.name' pods -l app=batch)
  watch_survivors 2
  lab kill-node 2
  within 120 "its pod is evicted" has_event "$pod" 'neither Kubernetes nor Trivet'
  within 90 "the Job has a new pod" prints Pending field '.items[*].status.phase' pods -l app=batch
  [[ -z $(field .status.failed job/batch) ]] || fail "the Job counted the eviction as a failure"
  kubectl delete pod a-typo --force
  lab start-node 2
  delete_writer batch
  await_return 2
  require_survivors_kept
}

# After a restart of the API server, kubelet may miss the forced deletion and grant the old pod its whole grace period.
test_two_writers() {
  local uid container
  GRACE=1800 create_writer double 3
  await_writer double
  uid=$(field .metadata.uid pod/double-0)
  watch_survivors 3
  lab partition 3
  within 120 "the pod is replaced" is_replaced double-0 "$uid"
  prints 'mounted:  no' kubectl -n trivet exec trivet-0 -- /opt/trivet/entrypoint volume inspect "$(field .spec.volumeName pvc/double)"
  require_survivors_kept
  lab exec 0 sh -c 'kill -9 $(pidof kube-apiserver)'
  within 120 "the API server is back" kubectl get --raw /readyz
  lab heal 3
  await_writer double
  within 90 "the new pod has written for a while" kubectl exec double-0 -- sh -c '[ "$(grep -vc "$(head -n 1 /data/log)" /data/log)" -ge 8 ]'
  (($(kubectl exec double-0 -- uniq /data/log | wc -l) == 2)) || fail "the old and the new pod wrote at the same time"

  # Nothing fences a pod that a user force-deletes during its grace period, so its replacement must wait.
  container=$(field '.status.containerStatuses[0].containerID' pod/double-0) uid=$(field .metadata.uid pod/double-0)
  kubectl delete pod double-0 --wait=false
  within 60 "kubelet begins to stop it" prints Killing kubectl get events --field-selector "involvedObject.uid=$uid"
  kubectl delete pod double-0 --force
  within 90 "its replacement waits" has_event double-0 "still have the volume: [$uid]"
  lab exec 3 ctr -n k8s.io tasks kill --all --signal SIGKILL "${container#*//}"
  await_writer double
  delete_writer double
  await_return 3
}
