# shellcheck shell=bash disable=SC2154  # common.sh sets the variables
# Measures the memory and disk that Trivet uses on each server. Source it after common.sh.
# A test that sets memory_limit_mib fails if a server's share reaches it.

# Prints "PID KIND PSS RSS PROGRAM" for each of Trivet's processes on a server, in KiB. PSS divides shared pages among their users, so it adds up.
# shellcheck disable=SC2016
sample() {
  lab exec "$1" bash -c '
    for process in $(grep -lxE "java|busybox|nc.openbsd" /proc/[0-9]*/comm 2>/dev/null); do
      process=${process%/comm}
      case $(tr "\0" " " <"$process/cmdline") in
        *" serve "*) kind=node ;;
        *" volume-plugin "*) kind=driver ;;
        *VolumeAgent* | nc.openbsd\ *) kind=agent ;;
        *Keeper\ *) kind=keeper ;;
        *java\ *) kind=other ;;
        *) continue ;;
      esac
      awk -v p="${process#/proc/} $kind" -v c="$(cat "$process/comm")" "/^Rss:/ { rss = \$2 } /^Pss:/ { print p, \$2, rss, c }" "$process/smaps_rollup"
    done 2>/dev/null; true'
}
runs_jvms() { # runs_jvms SERVER KIND...: in alphabetical order
  local found
  found=$(sample "$1" | awk '$5 == "java" { print $2 }' | sort | xargs)
  echo "server $1 runs these JVMs: $found"
  [[ $found == "${*:2}" ]]
}
await_resting_jvms() { # await_resting_jvms SERVER...
  local i
  for i in "$@"; do within 120 "server $i runs only the JVMs of the node, the driver and the keeper" runs_jvms "$i" driver keeper node; done
}
sample_all() { local i; for i in 1 2 3; do sample "$i" | sed "s/^/$1 $i /"; done; } # sample_all TIME

# report_memory FILE: for each server, the peak of each kind of process and of their sum, in MiB.
report_memory() {
  awk -v limit="${memory_limit_mib:-0}" 'function raise(key, value) { if (value > peak[key]) peak[key] = value }
    { raise($2 $4 "pss", own_pss[$1, $2, $4] += $5); raise($2 $4 "rss", own_rss[$1, $2, $4] += $6)
      raise($2 "totalpss", pss[$1, $2] += $5); raise($2 "totalrss", rss[$1, $2] += $6) }
    END {
      split("node driver agent keeper total", kinds)
      for (i = 1; i <= 3; i++) {
        printf "server %d, PSS/RSS:", i
        for (k = 1; k <= 5; k++) printf " %s %d/%d", kinds[k], peak[i kinds[k] "pss"] / 1024, peak[i kinds[k] "rss"] / 1024
        print ""
        if (limit && peak[i "totalpss"] >= limit * 1024) over = 1
      }
      exit over
    }' "$1" || fail "a server's share reached ${memory_limit_mib:-} MiB"
}
report_disk() { on 1 exec "$(container_of 1 trivet_node-1)" /bin/busybox du -m -d 1 /var/lib/trivet; }

write_files() { # write_files IMAGE SECONDS SERVER: four files of 128 MiB at a time, overwritten and read back until the time is up
  # shellcheck disable=SC2016
  ON_TIMEOUT=$(($2 + 600)) on "$3" run --rm --network none --mount type=volume,source=bulk,target=/data,volume-driver=trivet \
    --entrypoint /bin/busybox "$1" sh -ec '
      end=$(($(busybox date +%s) + $0))
      while [ "$(busybox date +%s)" -lt $end ]; do
        pids=
        for i in 1 2 3 4; do
          (busybox dd if=/dev/urandom of=/data/$i bs=1M count=128 conv=fsync && busybox dd if=/data/$i of=/dev/null bs=1M iflag=direct) 2>/tmp/$i &
          pids="$pids $!"
        done
        for pid in $pids; do wait $pid || { busybox cat /tmp/?; exit 1; }; done
        echo "wrote and read 512 MiB"
      done' "$2"
}

measure_idle() {
  sample_all 0 >"$work/idle"
  say "memory when idle:"
  report_memory "$work/idle"
  report_disk
}

jvms_in() { awk '$7 == "java" { print $2, $3, $4 }' "$1" | sort -u; }
measure_under_load() { # measure_under_load SECONDS SERVER PASSWORD: PostgreSQL must run on that server
  local seconds=$1 server=$2 pgbench files
  local -x PGHOST=$LAB_NET.$2 PGUSER=postgres PGPASSWORD=$3
  sample_all 0 >"$work/before"
  timeout 600 pgbench --initialize --quiet --scale 5
  within 60 "server $server has the leader" trivet cluster transfer-leader "n$server"
  timeout $((seconds + 300)) pgbench --client 8 --time "$seconds" >"$work/pgbench" 2>&1 &
  pgbench=$!
  write_files "$(image_id "$image")" "$seconds" "$server" >"$work/files" 2>&1 &
  files=$!
  while kill -0 "$pgbench" || kill -0 "$files"; do
    sample_all "$SECONDS"
    sleep 3
  done >"$work/load" 2>/dev/null
  cat "$work/pgbench"
  uniq -c "$work/files"
  wait "$pgbench" || fail "pgbench failed"
  wait "$files" || fail "writing the files failed"
  cmp <(jvms_in "$work/before") <(jvms_in "$work/load") || fail "one of Trivet's processes was restarted"
  trivet volume ls
  report_disk
  say "memory under load on server $server:"
  report_memory "$work/load"
}
