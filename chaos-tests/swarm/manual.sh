# shellcheck shell=bash disable=SC2154  # common.sh sets the variables
# Runs the manual's commands on the lab's servers, as they are printed. Source it after common.sh; all but `printed` need LAB_SSH=1.

# printed PAGE HEADING [NUMBER]: the shell blocks below a heading, or one of them, with the lab's addresses.
printed() {
  awk -v heading="$2" -v wanted="${3:-}" '
    /^ *```/ { fenced = !fenced; shown = fenced && inside && /```sh$/ && (++count == wanted || wanted == ""); next }
    !fenced && sub(/^#+ /, "") { inside = $0 == heading }
    shown { print; found = 1 }
    END { if (!found) print "echo the manual has no such block >&2; false" }' "$home/docs/$1" | sed "s/10\.0\.0\./$LAB_NET./g"
}

# run_on SERVER SCRIPT [VARIABLE=VALUE...]: as root on that server, in a directory that has the checkout's deploy.
# Each server has its own Trivet settings. Those of server 1 are also the test's.
run_on() {
  local server=$1 script=$2 settings=/srv/root/.config
  shift 2
  [[ $server != 1 ]] || settings=$XDG_CONFIG_HOME
  mkdir -p "$LAB_DIR/n$server/srv/root"
  ln -sfn "$home/deploy" "$LAB_DIR/n$server/srv/root/deploy"
  # shellcheck disable=SC2016  # the lab has no registry in which to resolve an image
  LAB_NODES=9 timeout "${script_seconds:-1500}" "$here/swarm-lab" exec "$server" env -C /srv/root HOME=/srv/root XDG_CONFIG_HOME="$settings" TRIVET_TIMEOUT=60 "$@" \
    bash -eo pipefail -c 'docker() { [[ "$1 $2" != "stack deploy" ]] || set -- stack deploy --resolve-image never "${@:3}"; command docker "$@"; }
      '"$script"
}
shell_on() { run_on "$1" "$(cat)" "${@:2}" </dev/null; } # shell_on SERVER [VARIABLE=VALUE...] <SCRIPT

wrapped() { shell_on "$manager" <<<"trivet ${*@Q}"; } # wrapped ARGUMENT...: the installed command, on server $manager
