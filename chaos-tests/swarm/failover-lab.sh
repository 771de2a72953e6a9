# shellcheck shell=bash disable=SC2154,SC2034  # common.sh sets and reads the variables
# The databases and clients of `failover`. A database is named by its stack: postgres and mariadb have spares, and single has none.

export POSTGRES_PASSWORD=example MARIADB_ROOT_PASSWORD=example
declare -A client_servers=()

# Docker asks upstream for the name of a service without a container. With no resolver there, each lookup would wait for seconds.
deny_all_names() {
  "$here/deny-names" "$LAB_NET.254" &
}
stop_jobs() { jobs -p | xargs -r kill; ! mountpoint -q "$vm_root" || umount "$vm_root"; vm_is_off || cut_vm_power; }

set_up() {
  cleanup=stop_jobs
  deny_all_names
  POSTGRES_IMAGE=$(load_stand_in postgres 1 2 3)
  MARIADB_IMAGE=$(load_stand_in mariadb 1 2 3)
  export POSTGRES_IMAGE MARIADB_IMAGE
  build_image
  install_trivet
}

up_servers() { local i; for i in 1 2 3; do if is_up "$i"; then echo "$i"; fi; done; }
others() { up_servers | grep -vx "$1"; } # others SERVER

# running SERVICE: a line "SERVER CONTAINER" for each container, by the daemons and not by the swarm.
running() { local i; for i in $(up_servers); do container_of "$i" "$1" | sed "s/^/$i /"; done; }
holder_of() { running "$1" | cut -d' ' -f1; }
runs_once() { # runs_once SERVICE: two containers end the test
  local found
  found=$(running "$1")
  [[ $found != *$'\n'* ]] || { echo "two containers of $1 run: $found" >&3; exit 1; }
  [[ -n $found ]]
}
exec 3>&1

has_spare() { on "$1" volume inspect -f '{{.Status.here}}' "$2" | grep -q 'a spare is waiting'; } # has_spare SERVER VOLUME
has_all_spares() { # has_all_spares SERVICE VOLUME
  local i
  runs_once "$1" || return 1
  for i in $(others "$(holder_of "$1")"); do has_spare "$i" "$2" || return 1; done
}
await_spares() { within 240 "$1 runs, and its spares wait" has_all_spares "$1" "${2:-${1%_*}_data}"; } # await_spares SERVICE [VOLUME]

# The client of each database, which reaches it by its service's name. The statement is appended.
client_command() {
  case $1 in
    mariadb) echo "mariadb --no-defaults --connect-timeout=1 -h db -u root -p$MARIADB_ROOT_PASSWORD -BN app -e" ;;
    *) echo "psql -XAtq postgres://postgres:$POSTGRES_PASSWORD@db?connect_timeout=2 -c" ;;
  esac
}
image_of() { if [[ $1 == mariadb ]]; then echo "$MARIADB_IMAGE"; else echo "$POSTGRES_IMAGE"; fi; }

query() { # query DATABASE STATEMENT: inside the database's container
  local server container
  read -r server container < <(running "$1_db") || return 1
  if [[ $1 == mariadb ]]; then
    on "$server" exec "$container" mariadb --no-defaults -h 127.0.0.1 -u root "-p$MARIADB_ROOT_PASSWORD" -BNe "create database if not exists app; use app; $2"
  else
    on "$server" exec "$container" psql -XAtq -U postgres -c "$2"
  fi
}

deploy_database() {
  local files=(-c "$home/deploy/examples/$1.yml" -c "$here/spares.yml")
  [[ $1 != single ]] || files=(-c "$home/deploy/examples/postgres-private.yml")
  on "$manager" service inspect "$1_db" &>/dev/null || on "$manager" stack deploy --resolve-image never "${files[@]}" "$1" >/dev/null
  within 400 "$1 accepts a commit" query "$1" 'create table if not exists commits (n bigint primary key)'
  [[ $1 == single ]] || await_spares "$1_db"
  touch "$work/$1.committed"
}

# start_client DATABASE SERVER: a container that commits one row after another, and records the start and end of each that is acknowledged.
# An attempt has a time limit, because a connection to a lost server would hang.
start_client() {
  local loop
  # shellcheck disable=SC2016
  loop='while :; do n=$(date +%s%3N); if timeout 4 $CLIENT "insert into commits values ($n)"; then echo "$n $(date +%s%3N)" >>/committed; fi; sleep 0.2; done'
  client_servers[$1]=$2
  on "$2" run -d --name "$1-client" --network "$1_clients" --stop-signal KILL -v "$work/$1.committed:/committed" \
    -e "CLIENT=$(client_command "$1")" --entrypoint sh "$(image_of "$1")" -fc "$loop" >/dev/null
  await_commit "$1" "$(now_ms)" >/dev/null
}
stop_client() { on "${client_servers[$1]}" rm -f "$1-client" >/dev/null; }

commit_after() { awk -v since="$2" '$1 > since {print $2; found = 1; exit} END {exit !found}' "$work/$1.committed"; } # ... DATABASE MILLIS
await_commit() { within 240 "$1 commits" commit_after "$1" "$2"; }

require_commits() { # require_commits DATABASE
  local lost
  cut -d' ' -f1 "$work/$1.committed" | sort >"$work/expected"
  query "$1" 'select n from commits' | sort >"$work/found"
  lost=$(comm -23 "$work/expected" "$work/found" | wc -l)
  [[ -s $work/expected && $lost == 0 ]] || fail "$1 has lost $lost of $(wc -l <"$work/expected") acknowledged commits"
  runs_once "$1_db" || fail "$1 does not run"
}

cut_power() { # cut_power SERVER: sets `dark`
  manager=$(others "$1" | head -n 1)
  dark=$(now_ms)
  lab kill-node "$1" >/dev/null
}

swarm_is_whole() { [[ $(ON_TIMEOUT=10 on "$manager" node ls --format '{{.Status}} {{.ManagerStatus}}' | grep -cE '^Ready (Leader|Reachable)$') == 3 ]]; }
await_recovery() {
  within 300 "the swarm has three managers" swarm_is_whole
  within 300 "the cluster is healthy" is_healthy
}
restore_power() {
  lab start-node "$1" >/dev/null
  await_recovery
}
