# shellcheck shell=bash disable=SC2154  # common.sh sets the variables
# The world around the test `site`: the Compose project, a CA, a backup server, a receiver of alerts, and a visitor.

readonly site_name=blog.example.com outside_address=203.0.113.254
export SITE_PASSWORD=site-password
children=()
visitor=

stop_visitor() {
  [[ -z $visitor ]] || kill "$visitor" 2>/dev/null || true
  visitor=
}
stop_world() {
  stop_visitor
  ((${#children[@]} == 0)) || kill "${children[@]}" 2>/dev/null
}

# outside COMMAND...: replaces the shell with a command on the public side, where the site's name has a record for each server.
outside() {
  # shellcheck disable=SC2016
  exec "$here/swarm-lab" outside unshare --mount sh -ec 'mount --bind "$0" /etc/hosts; exec "$@"' "$work/hosts" "$@"
}
publish_name() {
  local i
  for ((i = 1; i <= LAB_NODES; i++)); do echo "203.0.113.$i $site_name"; done >"$work/hosts"
}

load_as() { load_stand_in "$1" 1 >/dev/null; on 1 tag "trivet-test/$1" "$2"; } # load_as NAME TAG: on server 1

# --- The Compose project on server 1 ---

start_project() {
  load_as wordpress wordpress:6.1
  load_as mariadb mariadb:10.11
  shell_on 1 <<'END'
mkdir /srv/blog && cd /srv/blog
(umask 077; echo "DB_PASSWORD=$(openssl rand -hex 16)" >.env)
cat >compose.yaml <<'YAML'
services:
  db:
    image: mariadb:10.11
    restart: always
    environment: {MARIADB_ROOT_PASSWORD: "${DB_PASSWORD}", MARIADB_DATABASE: wordpress}
    volumes: ["db:/var/lib/mysql"]
  wordpress:
    image: wordpress:6.1
    restart: always
    depends_on: [db]
    environment: {WORDPRESS_DB_HOST: db, WORDPRESS_DB_USER: root, WORDPRESS_DB_PASSWORD: "${DB_PASSWORD}"}
    volumes: ["html:/var/www/html"]
    ports: ["8080:80"]
volumes: {db: , html: }
YAML
docker-compose up -d
END
  within 240 "WordPress is installed" install_wordpress
  "$here/site-client" write "http://$LAB_NET.1:8080" "$work/acknowledged" 3
}
install_wordpress() {
  curl -sf -m 120 "http://$LAB_NET.1:8080/wp-admin/install.php?step=2" -d weblog_title=Blog -d user_name=admin -d admin_email=admin@$site_name \
    -d "admin_password=$SITE_PASSWORD" -d "admin_password2=$SITE_PASSWORD" | grep -E 'Success!|Already Installed'
}

# --- Pebble, on the public side ---

start_pebble() {
  openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=pebble -addext "subjectAltName=IP:$outside_address" \
    -keyout "$work/pebble.key" -out "$work/pebble.pem" 2>/dev/null
  printf '{"pebble": {"listenAddress": "%s", "managementListenAddress": "%s", "certificate": "%s", "privateKey": "%s", "httpPort": 80, "tlsPort": 443}}' \
    "$outside_address:14000" "$outside_address:15000" "$work/pebble.pem" "$work/pebble.key" >"$work/pebble.json"
  outside env PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 pebble -config "$work/pebble.json" >"$work/pebble.log" 2>&1 &
  children+=($!)
  within 60 "Pebble responds" lab outside curl -sf --cacert "$work/pebble.pem" -o "$work/site-ca.pem" "https://$outside_address:15000/roots/0"
}

# Gives every server a Caddy that trusts Pebble's API, and sets the variables that select both.
load_caddy() {
  load_as caddy caddy:base
  mkdir "$work/caddy"
  cp "$work/pebble.pem" "$work/caddy"
  printf 'FROM caddy:base\nCOPY pebble.pem /etc/ssl/certs/ca-certificates.crt\n' >"$work/caddy/Dockerfile"
  DOCKER_BUILDKIT=0 on 1 build -q -t caddy:2 "$work/caddy" >/dev/null
  lab share-image caddy:2 >/dev/null
  # shellcheck disable=SC2034,SC2046  # for `site`; one word for each server
  caddy_variables=("CADDY_IMAGE=$(service_image caddy:2 $(seq "$LAB_NODES"))" "SITE_CA=https://$outside_address:14000/dir")
}
serves_https() { # serves_https SERVER
  lab outside curl -sf -m 20 -o /dev/null --cacert "$work/site-ca.pem" --resolve "$site_name:443:203.0.113.$1" "https://$site_name/"
}
issued_certificates() { grep -c 'Issued certificate' "$work/pebble.log"; }

# --- The backup server and the receiver of alerts, on this machine ---

start_backup_server() { # sets backup_endpoint, and backup_variables with its key
  local address=$LAB_NET.254
  local other=(env -u TRIVET_CACERT -u TRIVET_USER -u TRIVET_PASSWORD "TRIVET_ENDPOINTS=$address:2379" TRIVET_TIMEOUT=60 "$home/trivet")
  # shellcheck disable=SC2034  # for `site`
  backup_endpoint=http://$address:9000
  openssl rand -hex 32 >"$work/secret"
  "${other[@]}" serve --insecure --data-dir "$work/s3" --secret "$work/secret" --s3 "$address:9000" --client "$address:2379" --raft "$address:2380" \
    --peer "$address:2381" --initial-cluster "default=$address:2380/$address:2381/$address:2379" 2>"$work/s3.log" &
  children+=($!)
  within 120 "the backup server is ready" curl -sf "http://$address:2379/readyz"
  "${other[@]}" blob cp --create-bucket "$home/LICENSE" trivet:backups/other
  # shellcheck disable=SC2034  # for `site`
  mapfile -t backup_variables < <("${other[@]}" access-key create backup | grep ^AWS_)
}

start_receiver() { # It appends each message to $work/alerts.
  /usr/bin/python3 -u - "$LAB_NET.254" >"$work/alerts" 2>/dev/null <<'END' &
import http.server, sys
class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        print(self.rfile.read(int(self.headers["Content-Length"])).decode())
        self.send_response(204)
        self.end_headers()
http.server.ThreadingHTTPServer((sys.argv[1], 8081), Receiver).serve_forever()
END
  children+=($!)
  within 30 "the receiver listens" curl -s -o /dev/null "http://$LAB_NET.254:8081/"
}

# --- The visitor ---

visit() { outside env "SSL_CERT_FILE=$work/site-ca.pem" "$here/site-client" "$1" "https://$site_name" "$work/acknowledged" "${@:2}"; }
start_visitor() {
  visit write 2>>"$work/visitor.log" &
  visitor=$!
}
rounds() { grep -c ^round "$work/acknowledged"; }
has_rounds() { tail -n 3 "$work/visitor.log" && (($(rounds) >= $1)); }
await_visitor() { within 300 "the visitor reads, posts and uploads" has_rounds $(($(rounds) + 5)); }
site_has_everything() { (visit verify); }
