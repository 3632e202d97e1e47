#!/usr/bin/env bash
# Runs etcd's own test suites against an installation of Quorate, and compares the outcomes with
# upstream-tests.md in this directory. Needs root, Go, and the programs that real-etcd.sh builds.
#
#   upstream-tests.sh INSTALLATION RESULTS [REGEX]
#
# INSTALLATION has bin/etcd, or is "etcd" for a control run against etcd itself. REGEX selects tests by SUITE/NAME, for
# example '^e2e/TestCtlV3Lock'. RESULTS receives SUITE/NAME.log and SUITE/NAME.outcome. A test that has an outcome there
# is not run again, so the same command resumes an interrupted run. Environment variables:
#
# JOBS      number of tests that run at once in the first attempt (default 2)
# TIMEOUT   seconds after which a test fails (default 300)
# ATTEMPTS  how often a test runs before an unexpected outcome counts (default 3); many allow a request only 1 second
set -euo pipefail

version=3.7.3
here=$(cd "$(dirname "$0")" && pwd)
page=$here/upstream-tests.md
build=$HOME/.cache/quorate/etcd-tests-$version
client_suites=(clientv3 clientv3/{concurrency,connectivity,examples,experimental/recipes,lease,naming,watch})

fail() {
  echo "upstream-tests: $*" >&2
  exit 1
}

# Prints the directory of a suite in etcd's module.
directory_of() {
  case $1 in clientv3*) echo "integration/$1" ;; *) echo "$1" ;; esac
}

# Compiles each suite to $build/source/DIRECTORY/suite, unless that is current. No test file is changed.
compile() {
  local source=$build/source replacement=$here/../go/upstream modules file suite directory overlay ldflags
  if [ ! -d "$source" ]; then
    mkdir -p "$build"
    modules=$(go env GOMODCACHE)/go.etcd.io/etcd
    go -C "$build" mod download go.etcd.io/etcd/{,tests/}v3@v$version
    cp --no-preserve=mode "$modules/v3@v$version/etcd.conf.yml.sample" "$build"
    rm -rf "$source.new"
    cp -r --no-preserve=mode "$modules/tests/v3@v$version" "$source.new"
    # The module refers to its sibling directories in etcd's repository. Use their releases instead.
    sed -i '/^replace (/,/^)/d; /^toolchain /d' "$source.new/go.mod"
    mv "$source.new" "$source"
  fi
  overlay='"framework/integration/integration.go": ""'
  for file in "$replacement"/*.go; do overlay+=", \"framework/integration/${file##*/}\": \"$file\""; done
  echo "{\"Replace\": {$overlay}}" >"$build/overlay.json"
  # The tests expect programs of their own release, so they get the number of the reference.
  ldflags="-s -w -X go.etcd.io/etcd/api/v3/version.Version=${reference##*-}"
  for suite in e2e common "${client_suites[@]}"; do
    directory=$(directory_of "$suite")
    case $suite in
      clientv3*) set -- -overlay="$build/overlay.json" && cat "$replacement"/*.go ;;
      *) set -- -tags=e2e ;;
    esac >"$build/inputs"
    echo "$ldflags" >>"$build/inputs"
    ! cmp -s "$build/inputs" "$source/$directory/suite.inputs" || continue
    go -C "$source" test -c -mod=mod -vet=off -ldflags="$ldflags" "$@" -o "$directory/suite" "./$directory"
    mv "$build/inputs" "$source/$directory/suite.inputs"
  done
}

# Prints SUITE/NAME for each top-level test and example.
list_tests() {
  local suite
  for suite in e2e common "${client_suites[@]}"; do
    "$build/source/$(directory_of "$suite")/suite" -test.list='^(Test|Example)' 2>/dev/null | sed "s|^|$suite/|"
  done
}

# Prints "SUITE/NAME OUTCOME" for each test that the page lists. The outcome "any" depends on the speed of the machine.
# For NAME:SUBTEST, the outcome is "any:SUBTEST".
list_expected() {
  awk -F'|' '
    /^## / { outcome = /Failed/ ? "failed" : /Skipped/ ? "skipped" : /timing/ ? "any" : "" }
    outcome && $2 ~ /`/ {
      gsub(/[` ]/, "", $2)
      for (i = split($3, names, "`") - 1; i > 0; i -= 2) {
        subtest = split(names[i], name, ":") > 1 ? ":" name[2] : ""
        print $2 "/" name[1], outcome subtest
      }
    }' "$page"
}

# Creates the two directories of programs for the tests, which differ in whose etcdctl they have.
install_programs() {
  local program directory
  rm -rf "$results/bin"
  mkdir -p "$results"/bin/{own,reference}-etcdctl
  for directory in "$results"/bin/*; do
    for program in etcd etcdctl etcdutl; do
      if [ "$installation" = etcd ] || [[ $program = etcdctl && $directory = */reference-etcdctl ]]; then
        ln -s "$reference/$program" "$directory"
        continue
      fi
      # The tests clear the environment. They also ask for the version before each start, which need not cost a JVM.
      {
        echo '#!/bin/sh'
        [ $program != etcd ] || echo "[ \"\$*\" != --version ] || exec cat '$results/bin/version'"
        echo "JAVA_HOME='${JAVA_HOME-}' QUORATE_JAVA_OPTS=-XX:TieredStopAtLevel=1 exec '$installation/bin/$program' \"\$@\""
      } >"$directory/$program"
      chmod +x "$directory/$program"
    done
  done
  [ "$installation" = etcd ] || "$installation/bin/etcd" --version >"$results/bin/version"
}

# Runs one test. The caller provides new namespaces, because the ports are fixed and failed tests leave processes behind.
run_isolated() {
  local suite=${1%/*} name=${1##*/} programs=$results/bin/reference-etcdctl directory
  directory=$(directory_of "$suite")
  [[ $name != TestCtl* ]] || programs=$results/bin/own-etcdctl
  export TMPDIR=/dev/shm SERVER=$programs/etcd E2E_TEST_MINIMAL=true
  ip link set lo up
  # One test needs the source address of the default route to differ from 127.0.0.1.
  ip address add 192.0.2.1/32 dev lo
  ip route add default dev lo src 192.0.2.1
  mount -t tmpfs tmpfs $TMPDIR
  mkdir -p "$TMPDIR/tests/$directory" $TMPDIR/tests/integration
  cp "$build/etcd.conf.yml.sample" $TMPDIR
  cp -r "$build/source/fixtures" $TMPDIR/tests
  cp -r "$build/source/integration/fixtures-expired" $TMPDIR/tests/integration
  cd "$TMPDIR/tests/$directory"
  set -- -test.v -test.run="^$name\$" -test.timeout="${TIMEOUT:-300}s"
  [[ $suite = clientv3* ]] || set -- "$@" -bin-dir="$programs"
  "$build/source/$directory/suite" "$@"
}

# Prints the outcome in a test's log. A test whose subtests were all skipped counts as skipped. The exit status is no
# guide, because it also reports the suite's own goroutines, which some tests leave behind when they run last.
# A failure of only the subtest $2 counts as a pass.
outcome_of() {
  awk -v exempt="$2" '
    /^--- FAIL: / { failed = 1 }
    /^ +--- FAIL: / { split($3, path, "/"); failures[path[2] == exempt]++ }
    /^--- (PASS|SKIP): / { verdict = $2 }
    /^ +--- (PASS|SKIP): / { subtests[$2]++ }
    END {
      if (failed && failures[1] && !failures[0]) verdict = "PASS:"
      if (verdict == "PASS:" && (subtests["PASS:"] || !subtests["SKIP:"])) print "passed"
      else print verdict ? "skipped" : "failed"
    }' "$1"
}

# Runs attempt $2 of test $1, and records "OUTCOME ATTEMPT SECONDS".
run_test() {
  local test=$1 attempt=$2 log=$results/$1.log outcome
  mkdir -p "${log%/*}"
  [ "$attempt" = 1 ] || mv "$log" "$log.$((attempt - 1))"
  SECONDS=0
  unshare --net --mount-proc --pid --kill-child bash -ec 'run_isolated "$0"' "$test" >"$log" 2>&1 </dev/null || true
  outcome=$(outcome_of "$log" "$(sed -n "s|^$test any:||p" "$results/expected")")
  echo "$outcome $attempt $SECONDS" >"$results/$test.outcome"
  echo "$test: $outcome (attempt $attempt, $SECONDS s)"
}

# Repeats a test while its outcome is unexpected.
repeat_if_unexpected() {
  local test=$1 expected outcome attempt
  expected=$(sed -n "s|^$test ||p" "$results/expected")
  expected=${expected/any:*/passed}
  while read -r outcome attempt _ <"$results/$test.outcome" &&
    [ "$expected" != any ] && [ "$outcome" != "${expected:-passed}" ] && [ "$attempt" -lt "${ATTEMPTS:-3}" ]; do
    run_test "$test" $((attempt + 1))
  done
}

# Prints the counts as rows of the page's table, and each difference from the page. Fails if there is one.
compare() {
  local test
  while read -r test; do echo "$test $(cat "$results/$test.outcome")"; done <"$results/selected" |
    awk -v page="$page" -v complete="$complete" '
      function differs(message) { print message; status = 1 }
      FILENAME == page { published[$0]; next }
      FILENAME != "-" { expected[$1] = $2; next }
      {
        wanted = $1 in expected ? expected[$1] : "passed"
        delete expected[$1]
        if (wanted ~ /^any:/) wanted = $2 == "passed" ? "any" : "passed"
        if (wanted == "any") wanted = $2 = "failed"
        if ($2 != wanted) differs("unexpected: " $1 " " $2 ", but is listed as " wanted)
        else if ($3 > 1) print "unstable: " $1 " " $2 " in attempt " $3
        suite = $1
        sub(/\/[^\/]*$/, "", suite)
        if (!total[suite]++) suites[++n] = suite
        count[suite, $2]++
      }
      END {
        for (i = 1; i <= n; i++) {
          s = suites[i]
          row = sprintf("| `%s` | %d | %d | %d | %d |", s, total[s], count[s, "passed"], count[s, "failed"], count[s, "skipped"])
          print row
          if (complete && !(row in published)) differs("unexpected: the page has other counts for " s)
        }
        if (complete) for (test in expected) differs("unexpected: " test " is listed, but does not exist")
        exit status
      }' "$page" "$results/expected" -
}

[ $# = 2 ] || [ $# = 3 ] || fail "usage: upstream-tests.sh INSTALLATION RESULTS [REGEX]"
[ "$(id -u)" = 0 ] || fail "each test runs in its own namespaces; run this script as root"
installation=$1 results=$(realpath -m "$2") complete=$(($# == 2))
if [ "$installation" != etcd ]; then
  [ -x "$installation/bin/etcd" ] || fail "$installation/bin/etcd not found; build or unpack the tarball first"
  installation=$(realpath "$installation")
fi
reference=$("$here/real-etcd.sh")
reference=${reference%/etcd}
compile
install_programs
list_expected >"$results/expected"
list_tests | grep -E "${3-.}" >"$results/selected" || fail "no test matches ${3-.}"
export build results
export -f directory_of outcome_of run_isolated run_test
while read -r test; do [ -f "$results/$test.outcome" ] || echo "$test"; done <"$results/selected" |
  xargs -r -n 1 -P "${JOBS:-2}" bash -c 'run_test "$0" 1'
# One at a time, because most unexpected outcomes are timeouts.
while read -r test; do repeat_if_unexpected "$test"; done <"$results/selected"
compare || fail "the outcomes differ from $page; the logs are in $results"
