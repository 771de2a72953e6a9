# shellcheck shell=bash disable=SC2154,SC2034  # `operations` sets and reads the variables
# The parts of `operations` that follow the manual through the wrapper.

app_has_started() { [[ $(on 1 exec "$(container_of 1 app_web)" /bin/busybox cat /data/starts | wc -l) == "$1" ]]; } # app_has_started TIMES
test_migrate() {
  ensure_installed
  shell_on 1 <<END
cat >app.yml <<'YAML'
version: "3.8"
services:
  web:
    image: $(image_id "$image")
    entrypoint: [/bin/busybox, sh, -c, "echo >>/data/starts; exec /bin/busybox sleep 600"]
    stop_signal: SIGKILL
    volumes: ["data:/data"]
    deploy: {replicas: 1, endpoint_mode: dnsrr, placement: {constraints: [node.hostname == n1]}}
volumes:
  data: {}
YAML
docker stack deploy -c app.yml app
END
  within 60 "the service has written to its local volume" app_has_started 1
  shell_on 1 <<'END'
docker service scale --detach app_web=0 && docker ps -qf volume=app_data | xargs -r docker wait
tar -C "$(docker volume inspect -f '{{.Mountpoint}}' app_data)" --format=posix --sparse --xattrs --acls -c . | trivet volume import --owner volumes app-data -
sed -i 's/^  data: {}/  data: {driver: trivet, name: app-data}/' app.yml
docker stack deploy -c app.yml app
docker service scale --detach app_web=1
END
  within 90 "the service continues with its data" app_has_started 2
  [[ $(on 1 inspect -f '{{range .Mounts}}{{.Driver}} {{end}}' "$(container_of 1 app_web)") == *trivet* ]] || fail "the service still uses a local volume"
  on 1 stack rm app
}

# A single node on this machine, with the bucket "backups". Sets backup_endpoint, and backup_variables with its access key.
start_backup_server() {
  local address=$LAB_NET.254 directory
  local outside=(env -u TRIVET_CACERT -u TRIVET_USER -u TRIVET_PASSWORD "TRIVET_ENDPOINTS=$address:2379" TRIVET_TIMEOUT=60 "$home/trivet")
  directory=$(mktemp -d "$work/s3.XXXXXX")
  backup_endpoint=http://$address:9000
  openssl rand -hex 32 >"$directory/secret"
  "${outside[@]}" serve --insecure --data-dir "$directory/data" --secret "$directory/secret" --s3 "$address:9000" --client "$address:2379" --raft "$address:2380" \
    --peer "$address:2381" --initial-cluster "default=$address:2380/$address:2381/$address:2379" 2>"$directory/log" &
  backup_server=$!
  within 60 "the backup server is ready" curl -sf "http://$address:2379/readyz"
  "${outside[@]}" blob cp --create-bucket "$home/LICENSE" trivet:backups/other
  mapfile -t backup_variables < <("${outside[@]}" access-key create backup | grep ^AWS_)
}

test_backup() {
  local page=how-to/backup-restore.md heading variables
  ensure_installed
  start_backup_server
  shell_on 1 <<'END'
mkdir -p files/conf && echo on >files/conf/app.ini
tar -C files -c . | trivet volume import db -
trivet blob cp --create-bucket files/conf/app.ini trivet:uploads/app.ini
END
  variables=("${backup_variables[@]}" "TRIVET_ENDPOINTS=$TRIVET_ENDPOINTS" "TRIVET_STACK_IMAGE=$(on 1 service inspect -f '{{.Spec.TaskTemplate.ContainerSpec.Image}}' trivet-driver_agent)")
  {
    for heading in 'Make a backup' 'Verify and prune' 'Restore one volume or bucket' 'Restore single files' 'Back up on a schedule'; do
      printed $page "$heading"
    done
    printed reference/backups.md 'Keys only'
    printed reference/backups.md 'With a stack file'
  } | sed "s|https://s3.example.com|$backup_endpoint|" | shell_on 1 "${variables[@]}" || fail "a command of $page failed"
  shell_on 1 <<<'cmp {files,restored}/conf/app.ini; trivet backup verify --repo /srv/root/backups --repo-key-file backup.key' ||
    fail "the commands' files are not on the server"
  within 120 "the scheduled backup has run" eval "[[ \$(on 1 service logs trivet-backup_backup 2>&1) == *s3://backups/production* ]]"
  within 180 "the cluster knows the schedule and a verification" eval "[[ \$(wrapped cluster status) == *'expected every 6h'*'last verification'*intact* ]]"
  within 180 "that service has made a backup" eval "[[ \$(on 1 service logs trivet-backups 2>&1) == *'backups remain'* ]]"
  # shellcheck disable=SC2016  # the server expands it
  [[ $(shell_on 1 <<<'. "$XDG_CONFIG_HOME/trivet/backup.env"; cd /; trivet backup ls -o value') == 2*Z-* ]] || fail "a new shell cannot list the backups"
  succeeds backup --remove
  on 1 stack rm trivet-backup
  on 1 secret rm trivet-backup-{password,key,s3}-1
  stop_helpers
}

type_at() { within 60 "the prompt '$1'" grep -q "$1" "$LAB_DIR/n1/srv/root/terminal" >&2 && echo "$2"; } # type_at PROMPT TEXT
test_wrapper() {
  local deployed
  ensure_installed
  { type_at 'New password' typed-secret && type_at 'Repeat it' typed-secret; } |
    run_on 1 "script -qefc 'trivet user add typist' terminal" || fail "the prompt for a password failed"
  if grep typed-secret "$LAB_DIR/n1/srv/root/terminal"; then fail "the password was echoed"; fi
  token='' POST_TIMEOUT=30 post 1 auth/authenticate '{"name":"typist","password":"typed-secret"}' >/dev/null || fail "the typed password is not valid"

  shell_on 1 <<END || fail "the ssh agent does not reach the command"
sed 's/ -i [^ ]*/ -o IdentityFile=none/' /usr/local/bin/ssh | install -D /dev/stdin keyless/ssh
export PATH=\$PWD/keyless:\$PATH
if trivet swarm status --docker-host ssh://$LAB_NET.2; then exit 1; fi
ssh-agent sh -ec 'ssh-add $LAB_DIR/ssh/client/id_ed25519; trivet swarm status --docker-host ssh://$LAB_NET.2'
END

  deployed=$(on 1 service inspect -f '{{.Spec.TaskTemplate.ContainerSpec.Image}}' trivet_node-1)
  mkdir "$work/other"
  printf 'FROM scratch\nCOPY Dockerfile /\n' >"$work/other/Dockerfile"
  build_with_buildkit -q -t "$image" "$work/other"
  on 1 image prune -af >/dev/null
  on 1 run --rm --pull never --network none "$deployed" version || fail "the deployed image is gone"
  on 1 tag "$deployed" "$image"
}

recovery() { printed how-to/recover.md "$@"; }
recover_first_node() { # steps 1 to 3
  run_on 1 "$(recovery 'On a swarm' 2; echo "${1:-}"; recovery 'Two disks are lost' 1; recovery 'Two disks are lost' 2)" <<<n1 || fail "the recovery failed"
}
both_wait() { [[ $(wrapped cluster status | grep -c WAITING) == 2 ]]; }
test_recover() {
  local i heading code=0
  ensure_installed
  shell_on 1 <<'END'
mkdir -p data/reports && { echo the-report-of-march; head -c 300000 /dev/urandom; } >data/reports/march.pdf
tar -C data -c . | trivet volume import data -
trivet backup create --no-encryption --repo before-recovery
trivet cluster status --wait-healthy 120
END
  within 30 "a key is written" put_key 1 recovered kept

  say "two disks are lost, and the third lacks a file's data"
  for i in 2 3; do recovery 'A node lost its disk, or its data is corrupt' | sed "s/-2/-$i/g" | shell_on "$i"; done
  # shellcheck disable=SC2016
  recover_first_node 'grep -rlF the-report-of-march "$DATA_DIR/extents" | xargs rm; cp -a "$DATA_DIR" copy'
  recovery 'On a swarm' 3 | shell_on 1 >/dev/null
  within 120 "the empty nodes wait to join" both_wait
  recovery 'Two disks are lost' 3 | shell_on 1
  recovery 'Two disks are lost' 4 | shell_on 1 >"$work/output" || code=$?
  [[ $code == 7 && $(<"$work/output") == *'lost file data:/reports/march.pdf'* ]] || fail "the scrub does not list the lost file: $(<"$work/output")"
  { grep -o 'trivet backup restore --volume[^`]*' "$home/docs/how-to/recover.md"; recovery 'Two disks are lost' 5; } |
    shell_on 1 TRIVET_REPO=before-recovery || fail "the lost file was not replaced"

  for heading in 'The surviving disk is in a new server' 'The cluster has more than three servers'; do
    [[ $(run_on 1 "$(recovery "$heading")" DATA_DIR=copy <<<n1) == *"with '--raft $LAB_NET.9:2380 "* ]] || fail "$heading: the command failed"
  done

  say "two servers are lost"
  for i in 2 3; do lab kill-node "$i"; done
  recovery 'On a swarm' 1 | grep -v '^systemctl restart docker' | shell_on 1 >/dev/null
  lab restart-docker 1 # The lab has no systemd.
  within 120 "the swarm has a leader" on 1 node ls
  for i in 2 3; do
    lose_server "$i"
    lab start-node "$i"
  done
  recover_first_node
  recovery 'On a swarm' 3 | shell_on 1 >/dev/null
  { recovery 'On a swarm' 4; printed how-to/troubleshooting.md 'Data is damaged'; } | shell_on 1 || fail "the servers were not replaced"
  succeeds status
  use_installed_login
  within 60 "the key is kept" key_is 3 recovered kept
  wrapped volume export data - | tar -xO --wildcards '*march.pdf' | cmp "$LAB_DIR/n1/srv/root/data/reports/march.pdf" || fail "the file is lost"
  for i in 1 3; do driver_works "$i" || fail "the driver on server $i does not work"; done
}
