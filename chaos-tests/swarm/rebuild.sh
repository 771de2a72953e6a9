# shellcheck shell=bash disable=SC2154,SC2034  # `operations` sets and reads the variables
# The part of `operations` that loses all servers.

with_key() ( # with_key KEY_FILE CA_FILE PATH [CURL_OPTION...]: a request to S3
  # shellcheck disable=SC1090
  source "$1"
  curl -sf --cacert "$2" --aws-sigv4 aws:amz:us-east-1:s3 -u "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" \
    -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "${@:4}" "$AWS_ENDPOINT_URL/$3"
)
has_backup() { [[ $(wrapped cluster status) == *'last successful backup'* ]]; }
has_saved_token() { # on the first server, with the repository's variables
  { printed how-to/backup-restore.md 'Make a backup' | grep '^export .*s3:'; echo 'trivet backup definitions'; } |
    sed "s|https://s3.example.com|$backup_endpoint|" | shell_on 1 "${backup_variables[@]}" 2>&1 | grep '^secret  *app-token' >/dev/null
}
secret_of_app() { local at; at=$(server_of app); on "$at" exec "$(container_of "$at" app)" cat /run/secrets/app-token; }
has_app_token() { secret_of_app | cmp - "$work/kept/app-token"; }

# Writes the path of each request to $work/alerts.
start_alert_receiver() {
  /usr/bin/python3 -uc '
import http.server, sys
class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        print(self.path)
        self.send_response(204)
        self.end_headers()
http.server.HTTPServer((sys.argv[1], 8081), Receiver).serve_forever()' "$LAB_NET.254" >>"$work/alerts" 2>/dev/null &
  alert_receiver=$!
}

# The test keeps the S3 key and the CA as an outside client does, and gives the servers neither.
set_up_what_is_lost() {
  ensure_installed
  start_backup_server
  start_alert_receiver
  load_postgres_image 1 2 3
  deploy_postgres
  sql 'insert into commits select generate_series(1, 1000)'
  mkdir "$work/kept"
  cp "$client"/{s3.env,ca.pem} "$work/kept"
  create_bucket "$client/s3.env" photos
  with_key "$client/s3.env" "$client/ca.pem" photos/cat -T "$home/LICENSE"
  {
    printed how-to/alerts.md 'Send alerts' 1
    printed how-to/backup-restore.md 'Make a backup' | grep -v '^trivet '
    printed how-to/backup-restore.md 'Back up on a schedule'
  } | sed "s|https://s3.example.com|$backup_endpoint|; s|https://ntfy.example.com|http://$LAB_NET.254:8081|" |
    shell_on 1 "${backup_variables[@]}" 2>&1 | tee "$work/output" || fail "the alert and the backups were not set up"
  grep -q "Copy $client/trivet-recovery.json to a safe place" "$work/output" || fail "the command does not name the recovery file"
  [[ $(stat -c %a "$client/trivet-recovery.json") == 600 ]] || fail "others can read the recovery file"
  cp "$client/trivet-recovery.json" "$work/kept"
  within 180 "the first backup has ended" has_backup
  # This secret is newer than the copy of the recovery file. The service makes a backup whenever it starts.
  head -c 100 /dev/urandom | tee "$work/kept/app-token" | secret app-token
  on 1 service create --detach --no-resolve-image --name app --network host --secret app-token --stop-signal KILL \
    --entrypoint sleep "$POSTGRES_IMAGE" 1d >/dev/null
  on 1 service update --detach --force trivet-backups >/dev/null
  within 240 "a backup has the new secret" has_saved_token
}

test_rebuild() {
  local i root=$LAB_DIR/n1/srv/root
  make_bare
  set_up_what_is_lost

  say "all servers are lost"
  for i in 1 2 3; do lab kill-node "$i"; done
  for i in 1 2 3; do lab wipe-node "$i" 2>/dev/null || true; done # It fails without a manager.
  rm -r "$XDG_CONFIG_HOME"
  : >"$work/alerts"
  for i in 1 2 3; do
    [[ ! -e $LAB_DIR/n$i ]] || fail "server $i was not wiped"
    lab start-node "$i"
  done
  load_postgres_image 1 2 3
  mkdir -p "$root"
  cp "$work/kept/trivet-recovery.json" "$root"
  ln -s "$IMAGE_ARCHIVE" "$root/trivet-${image#*:}-image-amd64.tar.gz"

  printed how-to/recover.md 'Rebuild after losing all servers' >"$work/commands"
  (($(wc -l <"$work/commands") <= 4)) || fail "the page has more than four commands"
  shell_on 1 <"$work/commands" || fail "the rebuild failed"

  use_installed_login
  within 300 "PostgreSQL accepts a commit" sql 'insert into commits values (0) on conflict do nothing'
  [[ $(sql 'select count(*), sum(n) from commits') == '1001|500500' ]] || fail "PostgreSQL lacks rows"
  with_key "$work/kept"/{s3.env,ca.pem} photos/cat | cmp - "$home/LICENSE" || fail "the former S3 key and CA do not give the blob"
  within 60 "a service has its secret" has_app_token
  wrapped webhook test ops || fail "the alert cannot be sent"
  [[ -s $work/alerts ]] || fail "the receiver got no alert"
  within 180 "the backups go on" has_backup

  tasks postgres_db >"$work/tasks"
  if wrapped swarm rebuild trivet-recovery.json >"$work/output" 2>&1; then fail "a cluster with data was rebuilt"; fi
  grep 'this cluster has data' "$work/output" || fail "a second rebuild failed for another reason: $(tail -n 3 "$work/output")"
  tasks postgres_db | diff "$work/tasks" - || fail "the rejected rebuild restarted the database"
  stop_helpers
}
