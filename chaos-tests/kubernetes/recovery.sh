# shellcheck shell=bash disable=SC2154,SC2016  # common.sh sets the variables, and pods expand their own
# The parts of `run` that make backups, and recover from the loss of a namespace or of everything.

create_backup_claim() {
  local n
  if kubectl -n trivet get pvc/backups &>/dev/null; then return; fi
  kubectl delete pv/backups --ignore-not-found
  for n in $(field '.items[*].metadata.name' nodes); do lab exec "${n#n}" install -d -o 2379 /srv/backups; done
  kubectl -n trivet create -f - <<'END'
{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "backups"}, "stringData": {"repo-key": "the key of the test's backups"}}
{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "backups"},
 "spec": {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"}, "hostPath": {"path": "/srv/backups"}, "claimRef": {"namespace": "trivet", "name": "backups"}}}
{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "backups"},
 "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
END
}

test_backup() {
  create_backup_claim
  kubectl -n trivet delete job/backup --ignore-not-found
  set_values --set backup.enabled=true,backup.existingClaim=backups,backup.existingSecret=backups
  kubectl -n trivet create job backup --from cronjob/trivet-backup
  kubectl -n trivet wait job/backup --for condition=Complete --timeout 180s
  kubectl -n trivet logs job/backup
}

replace_lab() {
  lab down
  start_servers
}

# Only the backup's repository and the database's password reach the new Kubernetes cluster.
test_restore() {
  local n volume
  start_web
  connect_database
  start_commits
  stop_commits
  kubectl exec deployment/web -- sync /site/index.html
  volume=$(field .spec.volumeName pvc/site)
  within 60 "the volume has recorded its claim" prints default/site trivet volume inspect "$volume"
  test_backup
  cp -a "lab/$(field '.items[0].spec.nodeName' -n trivet pods -l job-name=backup)/srv/backups" .

  replace_lab
  for n in 1 2 3; do cp -a backups "lab/n$n/srv"; done
  kubectl create namespace trivet
  create_backup_claim
  echo 'backup: {enabled: true, existingClaim: backups, existingSecret: backups}' >values.yaml
  manual 'Restore into a new Kubernetes cluster'

  prints default/site trivet backup ls latest
  kubectl create secret generic postgres --from-literal "password=$PGPASSWORD"
  connect_database
  require_every_commit
  prints hello run_on_claim site 'cat /data/public/index.html'
  prints ReadWriteMany field .spec.accessModes pvc/site
  kubectl delete pvc/site
  within 90 "the volume of a deleted claim is in the trash" prints "$volume" trivet volume ls --trash
}

# The chart prints the command that frees the disks. The passwords are lost with the namespace.
test_namespace_deleted() {
  local error
  start_web
  uninstall
  kubectl delete namespace trivet
  if error=$(helm install trivet deploy/helm -n trivet --create-namespace -f values.yaml 2>&1); then fail "the chart accepted released disks"; fi
  eval "$(grep '^ *kubectl patch pv ' <<<"$error")"
  helm install trivet deploy/helm -n trivet --create-namespace -f values.yaml >/dev/null
  await_nodes 3
  manual "Reset the passwords"
  prints hello run_on_claim site 'cat /data/public/index.html'
}
