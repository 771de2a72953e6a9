# shellcheck shell=bash disable=SC2154
# Starts the other file systems of compare-gluster, each with three copies and its default settings. That script defines the variables and helpers.

hide_gluster_state() {
  local state
  for state in /run/gluster /var/lib/glusterd /var/log/glusterfs; do
    mkdir -p $state
    mount -t tmpfs gluster-state $state
  done
}

# run_glusterd N: the first server shares its state and host name with this script, so that the mount finds its brick local.
run_glusterd() {
  if (($1 > 1)); then mount -t tmpfs run /run; hide_gluster_state; hostname "n$1"; fi
  exec glusterd --no-daemon --log-file -
}
export -f hide_gluster_state run_glusterd

has_all_bricks() { (($(cat "$work/$1"/.meta/graphs/active/bench-client-?/private | grep -c '^connected = 1') == 3)); }

start_gluster() {
  local n name setting daemons='' bricks=() gluster=(gluster --mode=script)
  hide_gluster_state
  for n in 1 ${round_trip:+2 3}; do
    start_server "$n" "gluster-n$n" unshare --uts --pid --fork --kill-child --mount-proc bash -ec "run_glusterd $n"
    if ((n == 1)); then await glusterd "${gluster[@]}" volume list; else await glusterd "${gluster[@]}" peer probe "$subnet.$n"; fi
    daemons+=,$(pgrep -P $!)
  done
  for n in 1 2 3; do bricks+=("$subnet.$n:$work/data/gluster-n$n"); done
  # A peer is usable only a moment after its probe.
  await "GlusterFS's volume" "${gluster[@]}" volume create bench replica 3 "${bricks[@]}" force
  if [[ -n $secure ]]; then
    for setting in ssl.own-cert="$tls/node.pem" ssl.private-key="$tls/node.key" ssl.ca-list="$tls/ca.pem" \
      auth.ssl-allow=bench client.ssl=on server.ssl=on; do
      "${gluster[@]}" volume set bench "${setting%%=*}" "${setting#*=}"
    done
  fi
  "${gluster[@]}" volume start bench
  start_mounts gluster glusterfs --no-daemon --volfile-server "$subnet.1" --volfile-id bench --log-file -
  for name in $(mount_names gluster); do await "a brick" has_all_bricks "$name"; done
  server_pids[gluster]=,$(pgrep -d , -x -P "${daemons#,}" glusterfsd)
}

has_three_chunk_servers() {
  rm -f "$work/moosefs/probe"
  echo probe >"$work/moosefs/probe"
  (($(mfsfileinfo "$work/moosefs/probe" | grep -c 'copy .*VALID') == 3))
}

start_moosefs() {
  local n data=$work/data/moosefs common=(WORKING_USER=root WORKING_GROUP=root NICE_LEVEL=0)
  mkdir -p "$data"/{master,n{1,2,3}/chunks}
  printf 'MFSM NEW' >"$data/master/metadata.mfs"
  echo '* / rw,alldirs,admin,maproot=0:0' >"$data/exports"
  printf '%s\n' "${common[@]}" "DATA_PATH=$data/master" "EXPORTS_FILENAME=$data/exports" >"$data/master.cfg"
  start_server 1 moosefs-master mfsmaster -f -c "$data/master.cfg" start
  server_pids[moosefs]=,$!
  await "MooseFS's master" grep 'initialized properly' "$work/moosefs-master.log"
  for n in 1 2 3; do
    echo "$data/n$n/chunks" >"$data/n$n/disks"
    printf '%s\n' "${common[@]}" "DATA_PATH=$data/n$n" "HDD_CONF_FILENAME=$data/n$n/disks" "MASTER_HOST=$subnet.1" \
      "BIND_HOST=$subnet.$n" "CSSERV_LISTEN_HOST=$subnet.$n" >"$data/n$n.cfg"
    start_server "$n" "moosefs-n$n" mfschunkserver -f -c "$data/n$n.cfg" start
    server_pids[moosefs]+=,$!
  done
  start_mounts moosefs mfsmount -f -H "$subnet.1" -o mfsnice=0
  mfssetgoal 3 "$work/moosefs"
  await "a chunk server" has_three_chunk_servers
}

has_active_ceph() { ceph mds stat | grep up:active; }

# One monitor, one metadata server and three OSDs, all on the first server.
start_ceph() {
  local n pool uuid formatters=() data=$work/data/ceph
  export CEPH_CONF=$data/ceph.conf
  mkdir -p "$data"/{mon,mds,run,osd{0,1,2}}
  read -r uuid </proc/sys/kernel/random/uuid
  printf '%s\n' '[global]' "fsid = $uuid" {'mon host','public addr','cluster addr'}' = 127.0.0.1' \
    'auth '{cluster,service,client}' required = none' {run,crash}" dir = $data/run" \
    "log file = $data/\$name.log" "mon cluster log file = $data/cluster.log" \
    "mon data = $data/mon" "mds data = $data/mds" "osd data = $data/osd\$id" \
    'osd crush chooseleaf type = 0' 'osd pool default pg autoscale mode = off' "bluestore block size = $((12 << 30))" >"$CEPH_CONF"
  monmaptool --create --addv a '[v2:127.0.0.1:3300,v1:127.0.0.1:6789]' --fsid "$uuid" "$data/monmap"
  ceph-mon --mkfs -i a --monmap "$data/monmap"
  start_server 1 ceph-mon ceph-mon -f -i a
  server_pids[ceph]=,$!
  for n in 0 1 2; do
    read -r uuid </proc/sys/kernel/random/uuid
    ceph osd new "$uuid" "$n"
    ceph-osd -i "$n" --mkfs --osd-uuid "$uuid" --no-mon-config 2>&1 &
    formatters+=($!)
  done
  for pool in metadata data; do ceph osd pool create "$pool" 16 2>&1; done
  for n in 0 1 2; do
    wait "${formatters[n]}"
    start_server 1 "ceph-osd$n" ceph-osd -f -i "$n"
    server_pids[ceph]+=,$!
  done
  ceph fs new bench metadata data 2>&1
  start_server 1 ceph-mds ceph-mds -f -i a
  server_pids[ceph]+=,$!
  await "Ceph's metadata server" has_active_ceph
  start_mounts ceph ceph-fuse -f
}
