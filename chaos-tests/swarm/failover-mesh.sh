# shellcheck shell=bash disable=SC2154,SC2034  # common.sh and failover-lab.sh set and read the variables
# The part `mesh` of `failover`. Only the emulated server's kernel has IPVS, so it joins as a worker, and all requests enter there.
# Port 8080 is the routing mesh. On port 8081, a container passes each request on by the service's name.

record_requests() { # record_requests PORT: the start and the exit code of each
  while sleep 0.5; do { began=$(now_ms); curl -sf -m 3 "http://$LAB_NET.4:$1/page" | grep -qx stored; echo "$began $?"; } >>"$work/port-$1" & done
}
is_served_since() { (($(sort -n "$work/port-$1" | awk -v since="$2" '$1 > since {good = $2 ? 0 : good + 1} END {print good + 0}') >= 20)); } # ... PORT MILLIS

report_return() { # report_return EVENT OLD_CONTAINER: waits for the next container, and then for twenty responses in a row on each port
  local server container started port
  within 240 "web runs again" eval "running web | grep -v $2 | grep ."
  read -r server container < <(running web)
  started=$(date -d "$(on "$server" inspect -f '{{.State.StartedAt}}' "$container")" +%s%3N)
  for port in 8080 8081; do
    within 300 "port $port is served" is_served_since "$port" "$started"
    say "$1: started after $((started - dark)) ms; on port $port, $(sort -n "$work/port-$port" |
      awk -v since="$started" '$1 > since && $2 {last = $1 - since} END {print "the last failed request began", last + 0, "ms later"}')"
  done
}

test_mesh() {
  local create=(service create --detach --no-resolve-image --network mesh --stop-signal KILL) box spares role victim container port
  build_vm_base
  create_vm
  on "$manager" service update --detach --no-resolve-image --constraint-add node.role==manager trivet-driver_agent >/dev/null
  box=$(tar -C / -c bin/busybox | on 1 import - box)
  lab share-image box >/dev/null && on 1 save box | vm 'docker load'
  vm "docker swarm join --advertise-addr $LAB_NET.4 --token $(on 1 swarm join-token -q worker) $LAB_NET.1:2377"
  on 1 network create -d overlay mesh >/dev/null
  on 1 "${create[@]}" --name client --constraint node.role==worker -p mode=host,published=8081,target=8081 "$box" busybox nc -ll -p 8081 -e busybox nc -w 2 web 80
  for port in 8080 8081; do (set +e && record_requests "$port") & done
  for spares in false true; do
    # shellcheck disable=SC2046
    on "$manager" "${create[@]}" --name web -p 8080:80 --constraint node.role==manager --restart-delay 1s $([[ $spares == false ]] || echo --replicas 3 --replicas-max-per-node 1) \
      --mount "src=web_$spares,dst=/www,volume-driver=trivet,volume-opt=spares=$spares" "$box" busybox httpd -f -h /www
    within 240 "web runs" runs_once web
    read -r victim container < <(running web)
    on "$victim" exec "$container" busybox sh -c 'echo stored >/www/page && busybox sync /www/page /www'
    for port in 8080 8081; do within "$slow" "port $port is served" is_served_since "$port" "$(now_ms)"; done
    # The first loses no server. So it shows how long the emulator and swarm's gossip take by themselves.
    for role in container server server; do
      [[ $spares == false ]] || await_spares web web_true
      read -r victim container < <(running web)
      [[ $role != server || $victim != "$(swarm_leader)" ]] || role=leader
      if [[ $role == container ]]; then dark=$(now_ms) && on "$victim" kill "$container" >/dev/null; else cut_power "$victim"; fi
      report_return "spares=$spares, lost $role" "$container"
      [[ $role == container ]] || restore_power "$victim"
    done
    on "$manager" service rm web && within 60 "it has stopped" eval "! running web | grep ."
  done
}
