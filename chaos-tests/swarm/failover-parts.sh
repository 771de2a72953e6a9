# shellcheck shell=bash disable=SC2154,SC2034  # common.sh and failover-lab.sh set and read the variables
# The parts of `failover`.

managers_traffic() { # managers_traffic -I|-D: blocks or unblocks what the managers send each other
  local i
  for i in $(up_servers); do lab exec "$i" iptables "$1" INPUT -p tcp --dport 2377 -m length --length 100:65535 -j DROP 2>/dev/null || [[ $1 == -D ]]; done
}
has_no_quorum() { local i; for i in $(up_servers); do ! ON_TIMEOUT=8 on "$i" node update --label-add "asked=$RANDOM" "n$i" || return 1; done; }

test_no_quorum() {
  local victim blocked
  deploy_database postgres
  victim=$(holder_of postgres_db)
  start_client postgres "$(others "$victim" | head -n 1)"
  # The driver names the holder's container to the cluster within a few seconds.
  within 60 "the cluster knows the holder's task" eval 'trivet volume inspect postgres_data -o json | grep -q postgres_db\\.'
  within 90 "the status names the spares" eval "{ trivet swarm status || true; } | grep -E 'postgres_db: runs on n$victim; spares are ready on n., n.'"
  managers_traffic -I
  blocked=$SECONDS
  within 120 "the managers have no quorum" has_no_quorum
  # Docker gives up on a mount after two minutes.
  sleep $((blocked + 135 - SECONDS))
  [[ $(holder_of postgres_db) == "$victim" ]] || fail "the database has moved without a fault of its own"
  cut_power "$victim"
  await_commit postgres "$dark"
  has_no_quorum 2>/dev/null || fail "the managers have a quorum"
  require_commits postgres
  managers_traffic -D
  stop_client postgres
  restore_power "$victim"
  await_spares postgres_db
}

runs_on_other() { holder_of "$1" | grep -vx "$2" >/dev/null; } # runs_on_other SERVICE SERVER
has_no_container() { [[ -z $(container_of "$@") ]]; }                # has_no_container SERVER SERVICE

test_partition() {
  local victim container since
  deploy_database postgres
  read -r victim container < <(running postgres_db)
  manager=$(others "$victim" | head -n 1)
  start_client postgres "$manager"
  lab partition "$victim"
  since=$(now_ms)
  await_commit postgres "$since"
  runs_on_other postgres_db "$victim" || fail "no spare has taken over"
  if ON_TIMEOUT=10 on "$victim" exec "$container" psql -U postgres -c 'insert into commits values (1)' &>/dev/null; then fail "the former holder still commits"; fi
  lab heal
  within 120 "the former holder has stopped" has_no_container "$victim" postgres_db
  await_recovery
  await_spares postgres_db
  require_commits postgres
  [[ -z $(query postgres 'select n from commits where n = 1') ]] || fail "the former holder's row is in the database"
  stop_client postgres
}

evictions() { on "$manager" node inspect -f '{{index .Spec.Labels "dev.trivet.last-eviction"}}' n1 n2 n3; }
availability_is() { [[ $(ON_TIMEOUT=10 on "$manager" node inspect -f '{{.Spec.Availability}}' "n$1") == "$2" ]]; } # ... SERVER AVAILABILITY

test_hazards() {
  local before evicted round victim i
  deploy_database single
  before=$(running single_db) evicted=$(evictions) victim=${before% *}
  manager=$(others "$victim" | head -n 1)
  for ((round = 0; round < ${FAILOVER_GAPS:-20}; round++)); do
    lab briefly $((5 - round % 5)) partition "$victim" -- heal
    sleep 4
  done
  say "only one manager cannot reach it"
  lab briefly 10 partition "$victim" "$manager" -- heal
  within 90 "the swarm has three managers" swarm_is_whole
  [[ $(running single_db) == "$before" && $(evictions) == "$evicted" ]] || fail "a short gap or a minority has evicted a server"

  say "the drivers that evict it are killed before it returns"
  lab partition "$victim"
  within 90 "it is paused" availability_is "$victim" pause
  within 90 "the database runs elsewhere" runs_on_other single_db "$victim"
  { trivet swarm status --docker-host "unix://$LAB_DIR/n$manager/run/docker.sock" || true; } | grep "n$victim was lost at .* paused until" || fail "the status does not show the eviction"
  within 60 "the verdict does" eval "{ trivet cluster status || true; } | grep 'n$victim stopped responding'"
  [[ $(on "$manager" node inspect -f '{{.Spec.Availability}}' n1 n2 n3 | grep -c pause) == 1 ]] || fail "the isolated server has evicted another"
  for i in $(others "$victim"); do on "$i" rm -f trivet-volume-driver >/dev/null; done
  lab heal
  await_recovery
  within 120 "it is active again" availability_is "$victim" active
  within 120 "the fenced container has stopped" has_no_container "$victim" single_db

  say "an operator has paused the server that is lost"
  within 180 "the status finds no problem" trivet swarm status
  victim=$(holder_of single_db) manager=$(others "$victim" | head -n 1)
  on "$manager" node update --availability pause "n$victim" >/dev/null
  lab partition "$victim"
  within 90 "the database runs elsewhere" runs_on_other single_db "$victim"
  lab heal
  within 120 "the fenced container has stopped" has_no_container "$victim" single_db
  sleep 10
  availability_is "$victim" pause || fail "the operator's pause was undone"
  on "$manager" node update --availability active "n$victim" >/dev/null
  await_recovery
  i=$(cat "$LAB_DIR"/n*/dockerd.log | grep -c 'security handshake.*\(EOF\|reset\)' || true)
  ((i < 100)) || fail "Docker has logged $i probes"
}

status_is() { [[ $(ON_TIMEOUT=10 on "$manager" node inspect -f '{{.Status.State}}' "n$1") == "$2" ]]; } # status_is SERVER STATUS
has_session() { [[ $(on "$1" info -f '{{.Swarm.LocalNodeState}}') == active ]]; }
# Docker does not start its part of the swarm if it was cut off in the middle of a demotion.
# shellcheck disable=SC2016  # the server expands it
is_worker() {
  lab exec "$1" sh -ec 'cd /var/lib/docker/swarm; [ -z "$(ls raft)" ]; openssl x509 -noout -subject -in certificates/swarm-node.crt' | grep swarm-worker &&
    has_session "$1"
}

# return_at_expiry WORKER FOLLOWER SECONDS: whether the worker, which boots so long after a power cut, has a session and yet is down.
# A session that began just before the cut expires 13 to 16.5 s after it.
# While the only follower stalls, the leader cannot finish the new registration, for which the worker waits 5 s.
return_at_expiry() {
  local boot
  lab restart-docker "$1" >/dev/null
  within 120 "it has a session" has_session "$1"
  lab kill-node "$1" >/dev/null
  { sleep "$3" && lab start-node "$1" >/dev/null; } &
  boot=$!
  sleep 9
  # The lab's own pause would wait for the boot.
  lab exec "$2" sh -c 'pkill -STOP -F /run/docker.pid; sleep 7; pkill -CONT -F /run/docker.pid'
  wait "$boot" || fail "server $1 has not started"
  within 120 "it has a session" has_session "$1"
  sleep 5
  status_is "$1" down
}

test_late_return() {
  local follower worker attempt=0
  manager=$(swarm_leader)
  read -r follower worker < <(others "$manager" | paste -sd' ')
  on "$manager" swarm update --dispatcher-heartbeat 5s >/dev/null
  on "$manager" node demote "n$worker" >/dev/null
  within 120 "it is a worker" is_worker "$worker"
  # A driver that starts after the registration changes the list of plugins, which also makes Docker register again.
  on "$manager" node update --availability drain "n$worker" >/dev/null
  within 120 "its agent has stopped" has_no_container "$worker" trivet-driver_agent
  on "$worker" rm -f trivet-volume-driver >/dev/null
  # The worker must not wait for the manager that stalls.
  lab exec "$follower" iptables -I INPUT -s "$LAB_NET.$worker" -p tcp --dport 2377 -j REJECT --reject-with tcp-reset
  until return_at_expiry "$worker" "$follower" $((12 - attempt % 3)); do
    ((++attempt < 20)) || fail "swarm has never kept the server down; this Docker may not have the fault"
    within 120 "it is ready" status_is "$worker" ready
  done
  within 120 "the server that swarm kept down is ready" status_is "$worker" ready
  on "$manager" logs trivet-volume-driver 2>&1 | grep LostManagers.reconnecting || fail "it is ready without the driver's help"
  lab exec "$follower" iptables -D INPUT 1
  on "$manager" node update --availability active "n$worker" >/dev/null
  on "$manager" node promote "n$worker" >/dev/null
  on "$manager" swarm update --dispatcher-heartbeat "$LAB_HEARTBEAT" >/dev/null
  await_recovery
}

trivet_leader() { trivet cluster status -o json | sed -n 's/.*"leader": *"n\([0-9]\)".*/\1/p' | head -n 1; }
kill_trivet_leader() {
  local leader
  leader=$(trivet_leader)
  say "killing Trivet's leader on server $leader"
  on "$leader" kill "$(container_of "$leader" "trivet_node-$leader")" >/dev/null
  sleep 5
  await_recovery
}
start_cpu_hog() { # start_cpu_hog SERVER: four programs for each core
  say "a CPU hog on server $1"
  on "$1" run -d --name hog --network none --entrypoint sh "$POSTGRES_IMAGE" -c "for i in $(seq -s ' ' $((4 * $(nproc)))); do (while :; do :; done) & done; wait" >/dev/null
}
stall_server() { # stall_server SERVER: for longer than a lease, and too briefly for swarm to give it up
  say "server $1 stalls"
  lab pause "$1"
  sleep 15
  lab resume "$1"
  await_recovery
}
restart_driver() {
  say "restarting the driver on server $1"
  ON_TIMEOUT=200 on "$1" restart trivet-volume-driver >/dev/null
}
upgrade_trivet() {
  local i next=trivet:next-$RANDOM daemons=()
  say "upgrading Trivet"
  printf 'FROM %s\nLABEL next=%s\n' "$image" "$next" | DOCKER_BUILDKIT=0 on 1 build -q -t "$next" - >/dev/null
  for i in 1 2 3; do daemons+=(--daemon "$LAB_NET.$i=unix://$LAB_DIR/n$i/run/docker.sock"); done
  "$home/trivet" swarm upgrade --image "$next" "${daemons[@]}" || fail "the upgrade failed"
}

test_steady() {
  local before evicted holder load fault seconds=${FAILOVER_STEADY_SECONDS:-1800} end
  deploy_database postgres
  deploy_database single
  before=$(running postgres_db) evicted=$(evictions)
  holder=${before% *}
  on "$holder" exec "${before#* }" pgbench -q -i -s 2 -U postgres postgres
  ON_TIMEOUT=$((seconds + 900)) on "$holder" exec "${before#* }" pgbench -c 4 -R 50 -T "$seconds" -U postgres postgres >"$work/pgbench" 2>&1 &
  load=$! end=$((SECONDS + seconds))
  start_cpu_hog "$holder"
  set -- kill_trivet_leader restart_driver stall_server upgrade_trivet
  while ((SECONDS < end)); do
    for fault in "$@"; do
      await_spares postgres_db
      "$fault" "$holder"
      [[ $(running postgres_db) == "$before" ]] || fail "$fault has moved the database"
      [[ $(evictions) == "$evicted" ]] || fail "$fault has evicted a server"
    done
    set -- kill_trivet_leader
    sleep 20
  done
  on "$holder" kill hog >/dev/null || fail "the CPU hog has ended early"
  wait "$load" || fail "pgbench has failed: $(<"$work/pgbench")"
  say "the database has stayed on server $holder; $(grep 'actually processed' "$work/pgbench")"
  [[ $(query postgres 'select (select sum(abalance) from pgbench_accounts) = (select sum(delta) from pgbench_history)') == t ]] || fail "the balances are wrong"
}

# move_database DATABASE SERVER...: stops it until it runs on one of these servers.
move_database() {
  local server container
  while read -r server container < <(running "$1_db") && [[ " ${*:2} " != *" $server "* ]]; do
    on "$server" stop -t 30 "$container" >/dev/null
    if [[ $1 == single ]]; then within 120 "it runs again" runs_once single_db; else await_spares "$1_db"; fi
    within 120 "it responds" query "$1" 'select 1'
  done >/dev/null
}

# steps_of DATABASE: the milliseconds from the cut until its volume was mounted, its container had started, and it accepted connections.
steps_of() {
  local server container
  read -r server container < <(running "$1_db")
  {
    on "$server" logs -t trivet-volume-driver 2>&1 | grep "mounted volume $1_data at" | tail -n 1
    on "$server" inspect -f '{{.State.StartedAt}}' "$container"
    on "$server" logs -t "$container" 2>&1 | grep -E 'ready (for|to accept) connections' | tail -n 1
  } | cut -d' ' -f1 | date -f - +%s%3N | awk -v dark="$dark" '{print $1 - dark}' | paste -sd' '
}

# cut_database ROLE DATABASE...: cuts the power of the first one's server, after moving it to a leader or a follower of the swarm.
cut_database() {
  local role=$1 database leader victim commit times lost=()
  leader=$(swarm_leader)
  if [[ $role == leader ]]; then victim=$leader; else victim=$(others "$leader" | paste -sd' '); fi
  # shellcheck disable=SC2086
  move_database "$2" $victim
  victim=$(holder_of "$2_db")
  for database in "${@:2}"; do
    [[ $(holder_of "${database}_db") != "$victim" ]] || lost+=("$database")
    start_client "$database" "$(others "$victim" | shuf -n 1)"
  done
  sleep $((6 + RANDOM % 3)).$((RANDOM % 10))
  say "power cut of server $victim, the swarm's $role, with ${lost[*]}; Trivet's leader is on server $(trivet_leader)"
  watch_survivors "$victim"
  cut_power "$victim"
  for database in "${@:2}"; do
    # A commit that began just before the links vanished may still be that of the lost server.
    await_commit "$database" $((dark + 1000)) >/dev/null
    commit=$(commit_after "$database" $((dark + 1000)))
    if [[ " ${lost[*]} " == *" $database "* ]]; then
      times="$(steps_of "$database") $((commit - dark))"
      echo "$database $role $times" >>"$work/times"
      say "$database: mounted, started, ready and committed by its name after $times ms"
    fi
  done
  for database in "${@:2}"; do
    stop_client "$database"
    require_commits "$database"
  done
  restore_power "$victim"
  require_survivors_kept
}

print_times() { # print_times PATTERN
  local column=2 step
  printf '%s, %d failovers:' "$1" "$(grep -cE "$1" "$work/times")"
  for step in mounted started ready committed; do
    column=$((column + 1))
    grep -E "$1" "$work/times" | cut -d' ' -f"$column" | sort -n |
      awk -v step=$step '{t[NR] = $1} END {if (NR) printf " %s %.1f s (worst %.1f);", step, (t[int((NR + 1) / 2)] + t[int(NR / 2) + 1]) / 2000, t[NR] / 1000}'
  done
  echo
}

test_cuts() {
  local round roles=(leader follower) databases=(postgres mariadb) first
  deploy_database postgres
  deploy_database mariadb
  for ((round = 0; round < ${FAILOVER_CUTS:-20}; round++)); do
    first=$((round / 2 % 2))
    cut_database "${roles[round % 2]}" "${databases[first]}" "${databases[1 - first]}"
    await_spares postgres_db
    await_spares mariadb_db
  done
  query mariadb 'check table commits extended' | grep -q 'status.OK$' || fail "MariaDB's table is damaged"
  for first in 'postgres|mariadb' postgres mariadb '(postgres|mariadb) leader' '(postgres|mariadb) follower'; do print_times "$first" || true; done
}

test_single() {
  local round constraint roles=(leader follower) operators=('==' '!=')
  deploy_database single
  for ((round = 0; round < ${FAILOVER_CUTS:-20}; round++)); do
    constraint="node.hostname ${operators[round % 2]} n$(swarm_leader)"
    on "$manager" service update --detach --no-resolve-image --constraint-add "$constraint" single_db >/dev/null
    sleep 3
    within 120 "it responds" query single 'select 1'
    on "$manager" service update --detach --no-resolve-image --constraint-rm "$constraint" single_db >/dev/null
    cut_database "${roles[round % 2]}" single
    within 60 "it runs once" runs_once single_db
  done
  for round in single 'single leader' 'single follower'; do print_times "$round" || true; done
}
