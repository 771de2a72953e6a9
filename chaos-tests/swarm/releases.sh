# shellcheck shell=bash disable=SC2154,SC2034  # `operations` sets and reads the variables
# The parts of `operations` that start from a release: the quickstart from this one's image file, and the upgrades from the earlier ones.

# The servers share this machine's files. A reboot shows them again.
hide_build_tools() { # hide_build_tools SERVER
  local directory
  for directory in "$home" "$("$home/trivet" java-home)" /usr/lib/jvm /usr/share/maven "$HOME/.m2"; do
    if [[ -d $directory ]]; then lab exec "$1" mount -t tmpfs -o ro hidden "$directory"; fi
  done
  if lab exec "$1" sh -c 'java -version || mvn -version' &>/dev/null; then fail "server $1 still has Java or Maven"; fi
}

in_download() { { echo 'cd /srv/download'; cat; } | shell_on 1 "$@"; } # in_download [VARIABLE=VALUE...] <SCRIPT
quickstart_sql() { printed quickstart.md 'Lose a server' "$2" | shell_on "$1"; } # quickstart_sql SERVER BLOCK
row_is_kept() { [[ $(quickstart_sql 1 2) == *kept* || $(quickstart_sql 3 2) == *kept* ]]; }
test_release() {
  local i file=$LAB_DIR/n1/srv/download/trivet-${image#*:}-image-amd64.tar.gz
  make_bare
  for i in 1 2 3; do
    hide_build_tools "$i"
    mount_disk "$i"
  done
  mkdir "${file%/*}"
  if [[ $IMAGE_ARCHIVE == *.gz ]]; then cp "$IMAGE_ARCHIVE" "$file"; else gzip -1 <"$IMAGE_ARCHIVE" >"$file"; fi
  on 1 rmi "$image" >/dev/null
  load_postgres_image 1 2 3
  { printed quickstart.md 'Get Trivet'; printed quickstart.md Install | sed '$d'; } |
    in_download TRIVET_SWARM_INSTALL_DATA_DIR=/srv/disk | tee "$work/output" || fail "the installation failed"
  # shellcheck disable=SC2016  # a Markdown fence
  if sed -n '/^```text/,/^```$/{/```/!p}' "$home/docs/quickstart.md" | sed "s/10\.0\.0\./$LAB_NET./g; s|/root/.config|$XDG_CONFIG_HOME|" |
    grep -vxFf "$work/output"; then fail "the installer does not print these lines of the quickstart's sample"; fi
  [[ -n $(lab exec 3 ls /srv/raw/trivet-n3) ]] || fail "n3 has no data on its disk"

  for i in 1 3; do on 1 node update --availability pause "n$i" >/dev/null; done # so that the database starts on server 2
  printed quickstart.md Install | tail -n 1 | in_download POSTGRES_IMAGE="$POSTGRES_IMAGE"
  within 600 "the quickstart's row is written" quickstart_sql 2 1
  for i in 1 3; do on 1 node update --availability active "n$i" >/dev/null; done
  watch_survivors 2
  lab kill-node 2
  within 180 "another server has the row" row_is_kept
  lab start-node 2
  hide_build_tools 2
  mount_disk 2
  within 240 "the status finds no problem" wrapped swarm status
  require_survivors_kept
}

load_release() { # load_release COMMIT IMAGE: in a bare lab
  make_bare
  use_addresses
  build_release "$@"
}

# build_release COMMIT IMAGE: gives server 1 that release's image, built once with its own scripts, and sets `released` to its sources.
# The libraries are shared with the integration tests.
build_release() {
  local archive=$home/deploy/target/image/release-$1-${2#*:}.tar libraries=$home/integration-tests/target/releases/$1
  released=$work/release-$1
  mkdir -p "$released/deploy/target/image" "${archive%/*}"
  git -C "$home" archive "$1" | tar -x -C "$released"
  if [[ -s $archive ]]; then
    on 1 load -q -i "$archive"
    return
  fi
  cp "$home"/deploy/target/image/base-*.tar "$released/deploy/target/image" 2>/dev/null || true
  if [[ ! -d $libraries ]]; then
    say "compiling the release"
    # Neither its tests nor its static checks are needed.
    rm -rf "$released"/{,client/,drivers/,tools/}*/src/test
    sed -i '/<arg>-Xplugin:ErrorProne/d' "$released/pom.xml"
    JAVA_HOME=$("$home/trivet" java-home) env -C "$released" mvn -B -q -Punchecked -DskipTests -Dspotless.check.skip -pl deploy -am package
    libraries=$released/deploy/target/trivet/lib
  fi
  TRIVET_LIB=$libraries "$released/deploy/image/build" "$2"
  on 1 save -o "$archive" "$2"
}

runs_image() { [[ $(on 1 service inspect -f '{{index .Spec.Labels "com.docker.stack.image"}}' trivet_node-{1,2,3} trivet-driver_agent | sort -u) == "$1" ]]; }
has_new_database() { [[ $(container_of 1 postgres_db) != *"$1"* ]] && sql 'select 1'; } # has_new_database FORMER_CONTAINER
saves_status() { wrapped swarm status -o json >"$work/output"; }
upgrade_as_printed() { # while the database commits
  local level database
  printed how-to/upgrade.md 'On a swarm' 1 | shell_on 1 || fail "the manual's upgrade failed"
  require_no_failed_commit
  runs_image "$image" || fail "a service still has the old image"
  level=$(sed -n "s/^| ${image#*:} | [^|]* | \([0-9]*\) |.*/\1/p" "$home/docs/how-to/upgrade.md")
  within 60 "the status finds no problem" saves_status
  grep -q "\"feature_level\":$level\b" "$work/output" || fail "the cluster is not at feature level $level: $(<"$work/output")"
  database=$(container_of 1 postgres_db)
  on 1 service update --detach --no-resolve-image --force --constraint-add node.hostname==n1 postgres_db >/dev/null
  within 180 "the database works after a restart" has_new_database "$database"
  require_every_commit
  on 1 service update --detach --no-resolve-image --constraint-rm node.hostname==n1 postgres_db >/dev/null # This does not restart it.
}

install_release() { # install_release COMMIT IMAGE
  load_release "$@"
  watch_public_side
  shell_on 1 <<<"install $released/deploy/host/trivet /usr/local/bin; trivet swarm install --firewall ${addresses[*]}"
}

refuses_second_writer() {
  local mount=src=twice,dst=/data,volume-driver=trivet
  on 1 service create --quiet --no-resolve-image --name twice --replicas 2 --constraint node.hostname==n1 --endpoint-mode dnsrr \
    --mount $mount --stop-signal KILL --entrypoint /bin/busybox "$(image_id trivet:0.6.0)" sleep 1d >/dev/null
  refuses 'twice has 2 replicas on twice' upgrade --image "$image"
  on 1 service rm twice >/dev/null
}

stops_at_broken_image() {
  printf 'FROM %s\nENTRYPOINT ["/bin/busybox", "false"]\n' "$(image_id trivet:0.7.0)" | DOCKER_BUILDKIT=0 on 1 build -q -t trivet:broken - >/dev/null
  tasks trivet_node-{1,2,3} >"$work/tasks"
  if in_image swarm upgrade --image trivet:broken; then fail "the upgrade to a broken image succeeded"; fi
  [[ $(tasks trivet_node-{1,2,3} | comm -12 "$work/tasks" - | wc -l) == 2 ]] || fail "the upgrade did not stop at the first node"
}

test_upgrade() {
  install_release 1195c995 trivet:0.7.0
  ensure_postgres
  start_commits
  stops_at_broken_image
  upgrade_as_printed
  require_only_ssh 1 2 3
}

test_way_back() {
  install_release 1195c995 trivet:0.7.0
  ensure_postgres
  start_commits
  in_image swarm upgrade --no-finalize --image "$image" || fail "the upgrade failed"
  runs_image "$image" || fail "a service still has the old image"
  wrapped swarm upgrade --no-finalize --image trivet:0.7.0 || fail "the way back failed"
  runs_image trivet:0.7.0 || fail "a service still has the new image"
  require_no_failed_commit
  # A node may still be fetching the extents of the last commits.
  within 60 "the status of 0.7.0 finds no problem" wrapped swarm status
  require_only_ssh 1 2 3
}

test_upgrade_050() {
  install_release 1d047b93 trivet:0.5.0
  ensure_postgres
  refuses 'a rolling upgrade starts from 0.6.0' upgrade --image "$image"
  build_release 2d0479d5 trivet:0.6.0
  shell_on 1 <<<'TRIVET_IMAGE=trivet:0.6.0 trivet swarm upgrade --no-finalize --image trivet:0.6.0' || fail "the upgrade to 0.6.0 failed"
  refuses 'the upgrade to 0.6.0 was not finalized' upgrade --image "$image"
  wrapped cluster finalize-upgrade
  refuses_second_writer
  start_commits
  upgrade_as_printed
  require_only_ssh 1 2 3
}
