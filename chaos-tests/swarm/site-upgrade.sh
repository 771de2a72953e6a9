# shellcheck shell=bash disable=SC2154,SC2016  # `site` sets the variables, and the containers expand their own
# The part of the test `site` that follows docs/how-to/try-upgrade.md, and drills the backup.

inside() { # inside SERVICE SCRIPT
  local server
  server=$(server_of "$1")
  on "$server" exec "$(container_of "$server" "$1")" bash -ec "$2"
}
sql() { inside "$1_db" 'mariadb -p"$MARIADB_ROOT_PASSWORD" -Ne '"${2@Q}"' wordpress'; } # sql STACK STATEMENT
has_new_schema() { [[ -n $(sql "$1" "show columns from wp_posts like 'upgraded'") ]]; }
has_new_version() { [[ $(inside "$1_wordpress" 'echo "$SITE_VERSION"') == 2 ]]; }
reaches() { inside "$1" "timeout 5 bash -c 'exec 3<>/dev/tcp/${2/://}'" 2>/dev/null; } # reaches SERVICE ADDRESS:PORT

upgrade() { # upgrade STACK
  on "$manager" service update --detach --no-resolve-image --env-add SITE_VERSION=2 "$1_wordpress" >/dev/null
  within 120 "$1 runs the new version" has_new_version "$1"
  sql "$1" 'alter table wp_posts add column upgraded int'
}

each_row_has_its_upload() {
  local files
  files=$(sql blog "select meta_value from wp_postmeta where meta_key = '_wp_attached_file'" | xargs)
  [[ -n $files ]] && inside blog_wordpress "cd /var/www/html/wp-content/uploads; for file in $files; do test -s \$file; done"
}

test_upgrade() {
  local database target
  start_visitor
  await_visitor
  printed how-to/try-upgrade.md 'Try it in a copy' | grep ^trivet | shell_on "$manager" || fail "the copy does not start"
  database=$(inside blog_wordpress 'getent hosts db' | awk '{print $1}')
  # Production's database, the cluster with its volumes, the backups' bucket, and a server outside.
  for target in "$database:3306" "$LAB_NET.1:2379" "${backup_endpoint#http://}" "$LAB_NET.254:8081"; do
    reaches blog_wordpress "$target" || fail "production does not reach $target"
    if reaches staging_wordpress "$target"; then fail "the copy reaches $target"; fi
  done
  curl -sf -m 30 -o /dev/null "http://$LAB_NET.$manager:8080/wp-login.php" || fail "the copy's port does not respond"
  upgrade staging
  inside staging_wordpress 'rm -r /var/www/html/wp-content/uploads'
  if has_new_schema blog; then fail "the copy has changed production's database"; fi
  site_has_everything || fail "the copy has changed production's files"
  wrapped swarm clone blog staging --remove --yes

  printed how-to/try-upgrade.md Upgrade | grep ^trivet | shell_on "$manager" || fail "the snapshot failed"
  upgrade blog
  await_visitor
  printed how-to/try-upgrade.md 'Go back' | shell_on "$manager" TRIVET_YES=true || fail "the restore failed"
  await_visitor
  stop_visitor
  if has_new_schema blog || has_new_version blog; then fail "the upgrade was not taken back"; fi
  each_row_has_its_upload || fail "a row of the database lacks its upload"
}

test_drills() {
  local since alerts
  printed how-to/backup-restore.md 'Prove that a stack starts' | shell_on "$manager" || fail "the drill of an intact backup failed"
  # The running database does not read this header again, and one that starts does.
  inside blog_db 'cd /var/lib/mysql; for file in ibdata1 ib_logfile0; do dd if=/dev/urandom of=$file bs=4k count=4 conv=notrunc,fsync status=none; done'
  since=$(now_ms)
  on "$manager" service update --detach --no-resolve-image --force trivet-backups >/dev/null
  within 600 "a backup has the damaged database" has_new_backup "$since"
  alerts=$(wc -l <"$work/alerts")
  if wrapped swarm drill blog --backup latest --wait-timeout 60; then fail "the drill of a damaged database has passed"; fi
  within 300 "an alert names the drill" eval "tail -n +$((alerts + 1)) '$work/alerts' | grep 'failed the drill'"
}
