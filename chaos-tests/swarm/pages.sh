# shellcheck shell=bash disable=SC2154,SC2034  # `operations` sets and reads the variables
# The parts of `operations` that each follow one short page of the manual.

test_stack_files() {
  local script
  make_bare
  lab up >/dev/null
  lab share-image "$image" >/dev/null
  # shellcheck disable=SC2016  # the page's own variable
  script=$(printed how-to/deploy-swarm.md 'Start without the installer' |
    sed -e 's/server$i/n$i/' -e "s|=$image |=$(service_image "$image" 1 2 3) |; s|^\./trivet|$home/trivet|")
  run_on 1 "$script" JAVA_HOME="$("$home/trivet" java-home)" <<<'the password of volumes' || fail "the deployment by hand failed"
  requires_user || fail "the nodes serve anonymous clients"
  within 240 "the driver is announced on all servers" driver_is_announced 1 2 3
  driver_works 3 || fail "the driver does not work"
}

load_busybox_image() { # as trivet-test/busybox, in place of Alpine
  local program
  install -D /bin/busybox "$work/busybox/bin/busybox"
  for program in sh cat hostname sleep; do ln -sf busybox "$work/busybox/bin/$program"; done
  tar -C "$work/busybox" -c . | on 1 import - trivet-test/busybox >/dev/null
  lab share-image trivet-test/busybox >/dev/null
}
names_two_servers() { [[ $(on "$1" logs "$(container_of "$1" notes_app)" | sort -u | grep -c '^n[1-3]$') == 2 ]]; } # names_two_servers SERVER
test_first_stack() {
  make_bare
  ensure_installed
  load_busybox_image
  # shellcheck disable=SC2016  # Markdown
  sed -n '/^```yaml/,/^```/{/^```/!p}' "$home/docs/first-stack.md" |
    sed "s|image: .*|image: $(service_image trivet-test/busybox 1 2 3)|; s|^\( *\)replicas: 1|&\n\1endpoint_mode: dnsrr|" | run_on 1 'cat >notes.yml'
  printed first-stack.md 'Deploy it' | shell_on 1
  within 120 "the service runs" runs notes_app
  [[ $(wrapped volume ls) == *notes_data*"n$(server_of notes_app)"* ]] || fail "the listing lacks the volume or its server"
  printed first-stack.md 'Move it to another server' | shell_on 1 >"$work/output" || fail "the move failed: $(tail "$work/output")"
  within 60 "the new container prints both servers" names_two_servers "$(server_of notes_app)"
  on 1 stack rm notes
  within 120 "the volume goes to the trash" wrapped volume rm notes_data
}

test_sftp() {
  local page=reference/backups.md heading='Back up to an SFTP server' keys=$LAB_DIR/ssh/client/id_ed25519.pub
  ensure_installed
  cp "$keys" "$work/authorized-keys"
  {
    printed how-to/backup-restore.md 'Make a backup' 1
    printed $page "$heading" 1
    echo "cat backup-ssh.pub >>$keys"
    printed $page "$heading" 2
  } | sed "s|user@|root@|; s|storage\.example\.com|$LAB_NET.3|; s|/~/|/srv/|" | shell_on 1 || fail "a command of $page failed"
  cp "$work/authorized-keys" "$keys"
  wrapped backup verify --repo "$LAB_DIR/n3/srv/trivet" --repo-key-file backup.key || fail "the SFTP server has no intact repository"
}

test_shrink() {
  local heading
  ensure_installed
  LAB_NODES=4 lab start-node 4
  printed how-to/operate-swarm.md 'Add a node' 1 | shell_on 1 || fail "the node was not added"
  head -c 100000000 /dev/urandom >"$work/blob"
  wrapped blob cp --create-bucket "$work/blob" trivet:shrink/blob
  # On a swarm, only an added node can be removed.
  for heading in 'Add a server' Zones 'Remove a server'; do printed how-to/grow.md "$heading"; done |
    sed 's/ n2/ n4/' | shell_on 1 || fail "a command of grow.md failed"
  printed how-to/operate-swarm.md 'Add a node' 2 | sed 's/.* remove n4 && //; s/SERVER/n4/' | shell_on 1 || fail "the service was not removed"
  within 120 "the status finds no problem" wrapped swarm status
  wrapped blob cp trivet:shrink/blob - | cmp "$work/blob" || fail "the three remaining nodes do not serve the blob"
}
