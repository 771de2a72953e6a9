# shellcheck shell=bash disable=SC2154  # The launcher sets the variables.
# The part of the launcher that only a checkout has. It rebuilds what has changed before a command runs, and implements these:
#   ./trivet test        builds and tests; --quick, --system and --all select another tier; --lint adds the static checks,
#                        which those always run; other arguments go to Maven
#   ./trivet test NAME   compiles what has changed, and runs the test class NAME, or CLASS#METHOD, without the static checks
#   ./trivet first-seed  prints the first seed of the randomized tests

require_maven() { command -v mvn >/dev/null || fail "building needs Maven 3.10, as mvn on the PATH"; }

maven() {
  "$home/deploy/delete-stale-classes"
  # The tests use file names that are not ASCII, and compare the messages of system errors.
  LC_ALL=C.UTF-8 MAVEN_OPTS="${MAVEN_OPTS:--XX:+UseSerialGC -Xmx1g} --sun-misc-unsafe-memory-access=allow --enable-native-access=ALL-UNNAMED" \
    mvn -B --no-transfer-progress -f "$home/pom.xml" "$@"
}

is_stale() {
  local stamp=$home/deploy/target/trivet/built
  [[ -f $stamp ]] || return 0
  [[ -n $(find "$home"/pom.xml "$home"/*/pom.xml "$home"/{client,drivers,tools}/*/pom.xml \
    "$home"/{proto,ratis,server,{client,drivers,tools}/*}/src/main -newer "$stamp" -print -quit) ]]
}

# stamp COMMAND...: runs a build and records its start time, so that files edited during the build count as changed.
stamp() {
  local started
  started=$(mktemp)
  "$@" || { rm -f "$started"; return 1; }
  touch -r "$started" "$home/deploy/target/trivet/built"
  rm -f "$started"
}

# unchecked COMMAND...: runs Maven without the static checks, and marks the classes that it compiled. Maven would otherwise find them up
# to date in a later run, and never check them. The marks are also set after an interrupt.
unchecked() {
  local started classes code=0
  started=$(mktemp)
  trap : INT
  "$@" -Punchecked || code=$?
  trap - INT
  for classes in "$home"/{,client/,drivers/,tools/}*/target/{,test-}classes; do
    if [[ -d $classes && -n $(find "$classes" -name '*.class' -newer "$started" -print -quit) ]]; then touch "$classes.unchecked"; fi
  done
  rm -f "$started"
  return "$code"
}

# incremental COMMAND...: runs Maven without the static checks, and compiles only the files whose classes are missing or older.
incremental() {
  local marker code=0
  MAVEN_OPTS=${MAVEN_OPTS:--XX:+UseSerialGC -Xmx1g -XX:TieredStopAtLevel=1} unchecked "$@" -Dmaven.compiler.useIncrementalCompilation=false || code=$?
  # Without these records, the next complete build compiles the whole module.
  for marker in "$home"/{,client/,drivers/,tools/}*/target/{,test-}classes.unchecked; do
    if [[ -f $marker ]]; then rm -rf "${marker%/*}/maven-status"; fi
  done
  # The JVM would reject the caches of other libraries, with a warning.
  has_cache "$node_cache" || rm -f "$node_cache" "$command_cache" "$class_list" "$class_archive"
  return "$code"
}

# checked COMMAND...: runs Maven with the static checks.
checked() {
  local marker
  for marker in "$home"/{,client/,drivers/,tools/}*/target/{,test-}classes.unchecked; do
    if [[ -f $marker ]]; then rm -rf "${marker%.unchecked}" "$marker"; fi
  done
  "$@"
}

# show_failed_output FILE: Maven writes the tests' logs to files. This shows the ends of those of classes that failed after FILE's time.
show_failed_output() {
  local report
  find "$home"/{,client/,drivers/,tools/}*/target/{surefire,failsafe}-reports -name '*.txt' -newer "$1" -exec grep -l '^Tests run: .*FAILURE!' {} + 2>/dev/null |
    while read -r report; do tail -v -n 40 "${report%.txt}-output.txt" 2>/dev/null; done || true
}

# show_slowest FILE: of the classes that ran after FILE's time.
show_slowest() {
  echo "trivet: the slowest test classes, in seconds"
  find "$home"/{,client/,drivers/,tools/}*/target/{surefire,failsafe}-reports -name '*.txt' -newer "$1" \
    -exec sed -n 's/^Tests run: .* Time elapsed: \([0-9.,]*\) s.* -- in \(.*\)$/\1 \2/p' {} + 2>/dev/null |
    LC_ALL=C sort -rn | awk 'NR <= 30 { printf "%8.1f %s\n", $1, $2 }' || true
}

# distinct COLUMN FILE: the values of a column, on one line.
distinct() { cut -f "$1" "$2" | sort -u | paste -s | sed 's/\t/, /g'; }

# Each commit tries other seeds. Without Git they start at 1.
first_seed() {
  local commit
  commit=$(git -C "$home" rev-parse --verify --quiet HEAD 2>/dev/null) || commit=0
  echo "${FIRST_SEED:-$((1 + 16#${commit:0:7}))}"
}

# run_tests MAVEN_ARGUMENT...: also prints the slowest classes of this run and the tests that it left out, whether it passed or not.
run_tests() {
  local started skipped seed code=0
  require_maven
  started=$(mktemp)
  skipped=$(mktemp)
  seed=$(first_seed)
  # Failsafe keeps the last run's failures if only exclusive tests run.
  rm -f "$home/integration-tests/target/failsafe-reports/failsafe-summary.xml"
  maven verify "-Dtrivet.skipped=$skipped" "-Dtrivet.first-seed=$seed" "$@" || code=$?
  ((code == 0)) || show_failed_output "$started"
  [[ -n ${named_tests:-} ]] || show_slowest "$started"
  echo "trivet: randomized tests began at seed $seed; FIRST_SEED=$seed repeats them"
  if [[ -s $skipped ]]; then echo "trivet: left out tests of $(distinct 1 "$skipped") ($(distinct 2 "$skipped"))"; fi
  rm -f "$started" "$skipped"
  return "$code"
}

build() {
  require_maven
  local log=$home/deploy/target/build.log mode=incremental
  if [[ -f $home/deploy/target/trivet/built ]]; then
    echo "trivet: compiling the changes" >&2
  else
    echo "trivet: building (about three minutes on a fresh machine)" >&2
    mode=unchecked
  fi
  mkdir -p "$(dirname "$log")"
  if ! stamp "$mode" maven -q -pl deploy -am package >"$log" 2>&1; then
    grep -E '^\[ERROR\]' "$log" | head -n 30 >&2 || true
    fail "the build failed; the full log is in $log"
  fi
  # The training takes a minute, so only the first build includes it.
  [[ $mode == incremental ]] || build_caches
}

# run_named_tests ARGUMENT...: an argument is the name of a test, or an option for Maven.
run_named_tests() {
  local argument class file files modules=() classes=() unit=none integration=none options=() started
  for argument in "$@"; do
    if [[ $argument == -* ]]; then options+=("$argument") && continue; fi
    class=${argument%%#*} class=${class%.java} class=${class##*[./]}
    mapfile -t files < <(find "$home"/{,client/,drivers/,tools/}*/src/test/java -name "$class.java")
    ((${#files[@]})) || fail "there is no test class $class"
    for file in "${files[@]}"; do file=${file#"$home"/} && modules+=("${file%%/src/*}"); done
    classes+=("$class")
    [[ $argument != *'#'* ]] || class+="#${argument#*#}"
    if [[ ${class%%#*} == *IT ]]; then integration+=",$class"; else unit+=",$class"; fi
  done
  [[ $integration != none ]] || options+=(-DskipITs)
  started=$(mktemp)
  named_tests=yes incremental run_tests -q -pl "$(IFS=, && echo "${modules[*]}")" -am "-Dtest=$unit" "-Dit.test=$integration" \
    -D{surefire,failsafe}.failIfNoSpecifiedTests=false '-Dtrivet.tags=long | !long' -Dmaven.test.skip=false \
    -D{exec,enforcer,maven.javadoc,maven.source}.skip "${options[@]}" || { rm -f "$started" && return 1; }
  # These tests run on the commands' libraries, which are now up to date.
  [[ " ${modules[*]} " != *' integration-tests '* ]] || touch -r "$started" "$home/deploy/target/trivet/built"
  # Maven accepts a name that matches no test.
  for class in "${classes[@]}"; do
    find "$home"/{,client/,drivers/,tools/}*/target/{surefire,failsafe}-reports -name "*.$class*.txt" -newer "$started" -exec grep -h '^Tests run: [1-9]' {} + 2>/dev/null >"$started.out" || true
    [[ -s $started.out ]] || { rm -f "$started"{,.out} && fail "no test of $class ran; check the name of the method"; }
    cat "$started.out"
  done
  rm -f "$started"{,.out}
}

# run_tier TIER [MAVEN_ARGUMENT...]: a complete build with that tier's tests; empty for the default tier.
run_tier() {
  # Compiling is much of the default tier's time, so that tier builds the server and the clients side by side.
  if [[ -n $1 ]]; then
    stamp checked run_tests "-P$1" "${@:2}" || return
  else
    stamp "$default_checks" run_tests --threads=2 -Dmaven.test.skip=false || return
  fi
  # This has also built the chaos tests.
  touch -r "$home/deploy/target/trivet/built" "$home/chaos-tests/target/built"
  has_cache "$node_cache" || build_caches
}

# Prints the checkout's commit, unless it has uncommitted changes or is not a Git repository.
clean_commit() {
  if [[ -z $(git -C "$home" status --porcelain 2>&1) ]]; then git -C "$home" rev-parse HEAD; fi
}

# run_stage WORD...: a line of chaos-tests/stages.
run_stage() {
  case $1 in
    build) run_tier all -DskipTests -DskipITs ;;
    unit) run_tier all -DskipITs -Dmaven.javadoc.skip ;;
    integration)
      run_tier all -Dtest=none "-Dit.test=$(tr ' ' , <<<"${*:2}")" -D{surefire,failsafe}.failIfNoSpecifiedTests=false -Dmaven.javadoc.skip
      ;;
    *) "$home/chaos-tests/$1" "${@:2}" ;;
  esac
}

# This takes hours, so a failed stage does not stop the later ones, and the next run on the same commit leaves out those that passed.
run_all_stages() {
  local listed stages stage words started code commit failed=0 results=() passed=$home/deploy/target/passed-stages
  listed=$("$home/chaos-tests/stages")
  mapfile -t stages <<<"$listed"
  commit=$(clean_commit)
  mkdir -p "$(dirname "$passed")"
  # The first script builds the image for the others. The next run keeps it if it is known to be from the same commit.
  local image=$home/deploy/target/swarm-image.tar
  [[ -n $commit && -f $image.commit && $(<"$image.commit") == "$commit" ]] || rm -f "$image" "$image.commit"
  for stage in "${stages[@]}"; do
    if grep -qsxF "$commit $stage" "$passed"; then
      results+=("$stage" "passed earlier on this commit")
      continue
    fi
    echo "trivet: stage $stage"
    read -r -a words <<<"$stage"
    started=$SECONDS code=0
    IMAGE_ARCHIVE=$image run_stage "${words[@]}" || code=$?
    results+=("$stage" "exit code $code after $((SECONDS - started)) s")
    [[ $commit == "$(clean_commit)" ]] || commit=
    echo "$commit" >"$image.commit"
    if [[ $code == 0 && -n $commit ]]; then echo "$commit $stage" >>"$passed"; fi
    ((code == 0)) || failed=1
    ((code != 130)) || break # Interrupted.
    [[ $code == 0 || $stage != build ]] || break
  done
  printf 'trivet: %-60.60s %s\n' "${results[@]}"
  ((failed)) || rm -f "$passed"
  return "$failed"
}

test_command() {
  if [[ ${1:--} != -* ]]; then run_named_tests "$@"; return; fi
  local argument tier='' default_checks=unchecked arguments=()
  for argument in "$@"; do
    case $argument in
      --quick | --system | --all)
        [[ -z $tier || $tier == "${argument#--}" ]] || fail "use only one of --quick, --system and --all"
        tier=${argument#--}
        ;;
      --lint) default_checks=checked ;;
      *) arguments+=("$argument") ;;
    esac
  done
  if [[ $tier == quick ]] || ((${#arguments[@]})); then
    # This may build only some modules, or no AOT cache, so it does not count as a complete build.
    checked run_tests ${tier:+"-P$tier"} "${arguments[@]}"
    return
  fi
  if [[ $tier == all ]]; then run_all_stages; else run_tier "$tier"; fi
}

if [[ ${1:-} == first-seed ]]; then first_seed; exit; fi
if [[ ${1:-} == test && -z $wants_help ]]; then test_command "${@:2}"; exit; fi
if [[ ${1:-} == chaos ]]; then exec "$home/chaos-tests/run" "$@"; fi
if [[ -z $wants_caches ]]; then
  if is_stale; then build; fi
elif [[ ${2:-} != built ]] && is_stale; then
  # A first build includes the caches.
  build && set -- "$1" built
fi
