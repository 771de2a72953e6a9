# shellcheck shell=bash disable=SC2154  # common.sh sets the variables
# PostgreSQL as the load of a swarm test. Source it after common.sh.

export POSTGRES_PASSWORD=example
committer=

load_postgres_image() { # load_postgres_image SERVER...: the lab has no registry
  POSTGRES_IMAGE=$(load_stand_in postgres "$@")
  export POSTGRES_IMAGE
}

# sql_servers SERVER...: the servers that sql tries, in this order. A lost one would cost two seconds each time.
sql_servers() {
  local IFS=,
  echo "${*/#/$LAB_NET.}" >"$work/sql-hosts.new"
  mv "$work/sql-hosts.new" "$work/sql-hosts"
}
sql() { PGPASSWORD=$POSTGRES_PASSWORD timeout "${SQL_TIMEOUT:-60}" psql -XAtq -c "$1" "host=$(<"$work/sql-hosts") user=postgres connect_timeout=${SQL_TIMEOUT:-60}"; }

# shellcheck disable=SC2120  # the options are optional
deploy_postgres() { # deploy_postgres [OPTION...]
  on "$manager" stack deploy --resolve-image never -c "$here/single-postgres.yml" "$@" postgres
  await_postgres
}
is_on_network() { [[ -n $(container_of "$1" postgres_keep-network) ]]; } # is_on_network SERVER
await_postgres() {
  sql_servers 1 2 3
  within 600 "PostgreSQL accepts a commit" sql 'create table if not exists commits (n bigint primary key)'
}

# Commits one row after another. Each attempt's number is its start time; it goes to $work/committed with its end time, or to $work/failed.
start_commits() {
  : >"$work/committed"
  : >"$work/failed"
  rm -f "$work/stop-commits"
  while [[ -d $work && ! -e $work/stop-commits ]]; do
    n=$(now_ms)
    if sql "insert into commits values ($n)" 2>>"$work/sql-errors"; then echo "$n $(now_ms)" >>"$work/committed"; else echo "$n" >>"$work/failed"; fi
    sleep 0.25
  done &
  committer=$!
  await_commits 60
}
stop_commits() {
  [[ -n $committer ]] || return 0
  touch "$work/stop-commits"
  wait "$committer" || true
  committer=
}
first_commit_after() { awk -v since="$1" '$1 > since {print $2; found = 1; exit} END {exit !found}' "$work/committed"; } # ... MILLIS
await_commits() { within "$1" "commits go on" first_commit_after "$(now_ms)"; } # await_commits SECONDS
longest_gap() { awk 'NR > 1 && $2 - last > most {most = $2 - last} {last = $2} END {print most}' "$work/committed"; } # in ms

require_every_commit() {
  local lost
  cut -d' ' -f1 "$work/committed" | sort >"$work/expected"
  SQL_TIMEOUT=60 sql 'select n from commits' | sort >"$work/found"
  lost=$(comm -23 "$work/expected" "$work/found" | wc -l)
  [[ -s $work/expected && $lost == 0 ]] || fail "$lost of $(wc -l <"$work/expected") acknowledged commits are lost"
  say "all $(wc -l <"$work/expected") acknowledged commits are there"
}

# Ends the load, which must have gone on without a failure.
require_no_failed_commit() {
  await_commits 60
  stop_commits
  [[ ! -s $work/failed ]] || fail "$(wc -l <"$work/failed") commits failed: $(tail -n 3 "$work/sql-errors")"
  say "no commit failed; the slowest took $(awk '$2 - $1 > most {most = $2 - $1} END {print most}' "$work/committed") ms"
  require_every_commit
}
