# shellcheck shell=bash disable=SC2154,SC2016  # common.sh sets the variables, and pods expand their own
# Small applications for the parts of `run`.

busybox='name: app, image: "localhost/busybox:lab", imagePullPolicy: Never'
# Appends a line that identifies this run of the container to /data/log, once a second.
writer='me=$(cat /proc/sys/kernel/random/uuid); while :; do echo $me >>/data/log; sync /data/log; sleep 1; done'

only_on() { echo "nodeSelector: {kubernetes.io/hostname: n$1}"; }

create_claim() {
  kubectl create -f - <<END
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: $1}
spec: {storageClassName: ${CLASS:-trivet}, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
END
}

writer_pod() { # writer_pod NAME POD_FIELDS: prints a pod template with the claim NAME
  echo "{metadata: {labels: {app: $1}}, spec: {$2, terminationGracePeriodSeconds: ${GRACE:-1}," \
    "volumes: [{name: data, persistentVolumeClaim: {claimName: $1}}], containers: [{$busybox, command: [sh, -c, '$writer']," \
    "resources: {requests: {memory: ${MEMORY:-0}}}, volumeMounts: [{name: data, mountPath: /data}]}]}}"
}

create_writer() { # create_writer NAME SERVER: a StatefulSet with the pod NAME-0
  create_claim "$1"
  kubectl create -f - <<END
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: $1}
spec: {serviceName: $1, selector: {matchLabels: {app: $1}}, template: $(writer_pod "$1" "$(only_on "$2")")}
END
}

await_writer() { within 240 "$1 writes" kubectl exec "$1-0" -- test -s /data/log; }
has_event() { prints "$2" field '.items[*].message' events --field-selector "involvedObject.name=$1"; } # has_event POD TEXT

delete_writer() {
  # Kubelet does not shorten a grace period that has begun.
  kubectl delete "statefulset/$1" "job/$1" --ignore-not-found --cascade=orphan
  kubectl delete pods -l "app=$1" --grace-period 1
  kubectl delete "pvc/$1"
}

await_return() { # await_return SERVER
  within 300 "n$1 takes pods again" prints '<none>' kubectl get "node/n$1" -o custom-columns=:.spec.taints
  trivet cluster status --wait-healthy 300
  await_nodes 3
}
