# shellcheck shell=bash disable=SC2154,SC2016  # common.sh sets the variables, and pods expand their own
# The parts of `run` that need a server with another layout.

# As on MicroK8s, /var/lib/kubelet is a link. A pod waits and names the value to set, and a release with that value works.
test_kubelet_symlink() {
  mkdir -p lab/n4/lib/snap/kubelet
  ln -s /var/lib/snap/kubelet lab/n4/lib/kubelet
  start_spare
  create_writer linked 4
  within 240 "the pod names the value" has_event linked-0 'driver.kubeletDir (--kubelet-dir) to /var/lib/snap/kubelet'
  prints Pending field .status.phase pod/linked-0
  delete_writer linked

  install_second 4 --set driver.kubeletDir=/var/lib/snap/kubelet
  CLASS=second create_writer real 4
  await_writer real
  kubectl exec real-0 -- grep '^trivet:.* /data ' /proc/mounts
  delete_writer real
  within 90 "its volume is in the trash" prints default/real trivet volume ls --trash
  helm uninstall second -n trivet

  lab kill-node 4
  kubectl delete node n4
  kubectl delete pods -A --field-selector spec.nodeName=n4 --force
  rm -r lab/n4/lib
}

# n3 gets kubelet's default thresholds and a disk of 4 GiB, with 30% free. A pod then tries to write more than 15%.
test_disk_pressure() {
  local disk=$work/lab/n3/lib
  lab kill-node 3
  truncate -s 4G disk
  mkfs.ext4 -q -m 0 -d "$disk" disk
  mount -o loop disk "$disk"
  sed -i.saved 's/^evictionHard:.*/evictionHard: {memory.available: 100Mi, nodefs.available: 10%, imagefs.available: 15%}/' lab/shared/kubelet.yaml
  lab start-node 3
  create_writer filler 1
  await_writer filler
  await_return 3
  mv lab/shared/kubelet.yaml{.saved,}
  fallocate -l "$(df -B1 --output=size,avail "$disk" | awk 'NR == 2 {printf "%.0f", $2 - $1 * 0.3}')" "$disk/ballast"

  is_rejected 'No space left' kubectl exec filler-0 -- dd if=/dev/urandom of=/data/file bs=1M count=800 conv=fsync
  df --output=size,avail "$disk" | awk 'NR == 2 {exit $2 < $1 * 0.2}' || fail "Trivet left less than 20% of the disk free"
  prints False field '.status.conditions[?(@.type=="DiskPressure")].status' node/n3

  rm "$disk/ballast"
  kubectl exec filler-0 -- rm /data/file
  delete_writer filler
}
