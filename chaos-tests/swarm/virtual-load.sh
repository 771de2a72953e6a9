# shellcheck shell=bash disable=SC2154,SC2016  # common.sh sets the variables; the server expands its own
# Programs that use volumes on the virtual server. Source it after virtual-machine.sh.

# For create_vm. The writer prints each record once it is durable. Like a database, it still needs its volume a while after SIGTERM.
add_load_programs() {
  gcc -std=gnu11 -O2 -static -o "$vm_root/usr/local/bin/stress" "$home"/chaos-tests/src/main/resources/chaos/stress/*.c
  install /dev/stdin "$vm_root/usr/local/bin/writer" <<'END'
#!/bin/busybox sh
file=$1 count=0
read -r run </proc/sys/kernel/random/uuid
record() { echo "$run $1" | busybox dd conv=fsync status=none >>"$file" && echo "$run $1"; }
trap 'busybox sleep 3; record stopped; exit' TERM
while record $((count += 1)); do busybox sleep 10 & wait; done
exit 1
END
}
import_writer_image() { vm 'tar -chC / bin/busybox usr/local/bin/writer | docker import -'; } # prints its id

driver_mount() { vm 'findmnt -lno TARGET | grep -m 1 ^/var/lib/docker-plugins/trivet/'; } # of the only volume
in_writer() { vm "docker exec -i \$(docker ps -qf name=writer) $1"; } # in_writer COMMAND
writer_output() { vm 'docker logs --since "$(docker inspect -f {{.State.StartedAt}} $(docker ps -qf name=writer))" $(docker ps -qf name=writer)' | grep .; }

# note_records [stopped] <OUTPUT: these records must be kept, and with "stopped" also the last one of the same run.
note_records() { awk -v last="${1:-}" '{ print; run = $1 } END { if (last) print run, last; exit !NR }' >>"$work/records"; }
require_records() { # require_records <FILES
  local lost
  lost=$(sort -u | comm -13 - <(sort -u "$work/records"))
  [[ -z $lost ]] || fail "these records are lost: $lost"
  say "all $(sort -u "$work/records" | wc -l) records are there"
}

# stress_mounts KIND DIRECTORY...: runs all roles of the chaos tests' stress program at once, until each has made 100 checks.
# The fields of a role's status file are those of `struct status` in stress.h.
stress_mounts() {
  say "mount stress with the seed ${SEED:=$RANDOM}: $*"
  vm "set -- $SEED $*"'
    field() { od -An -td8 -j $((8 * $1)) -N8 "$state/status" | tr -d " "; }
    for role in data pages append tail locks publish trees; do
      (
        state=$(mktemp -d -p /run)
        truncate -s 64 "$state/status"
        [[ $role != tail ]] || set -- "${@:1:3}"
        stress $role "$1" "$state" 0 "${@:2}" &
        while kill -0 $! && (($(field 2) < 100)); do sleep 10; done
        printf "\1" 1<>"$state/status"
        wait $! || { echo "$role failed"; exit 1; }
        echo "$role: $(field 2) checks in $(field 3) rounds"
        (($(field 3) > 0))
      ) &
      roles+=($!)
    done
    for role in "${roles[@]}"; do wait $role; done' || fail "the mount stress failed"
}
