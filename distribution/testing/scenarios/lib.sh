# Assertions and the code blocks of the guides, for the scenarios in ../hosts and ../kubernetes, which source this file
# from their own directory. They write the version under test to $share/version, and the output of load.go to $share/load.
shopt -s inherit_errexit
suite=${PWD##*/}
repository=$(realpath ../../..)
share=$WORK/share

step() { echo "$suite: [$SECONDS s] $*"; }

fail() {
  echo "$suite: [$SECONDS s] FAILED: $*" >&2
  exit 1
}

# Retries a command. The deadline only guards against hangs.
await() {
  local deadline=$((SECONDS + 600)) output
  until output=$("$@" 2>&1); do
    [ "$SECONDS" -lt "$deadline" ] || fail "timed out: $*: $output"
    sleep 2
  done
}

# Fails unless the command $2... prints $1.
prints() {
  local output
  output=$("${@:2}") && [ "$output" = "$1" ] && return
  echo "expected \"$1\", but got \"$output\" from: ${*:2}" >&2
  return 1
}

# Fails unless the command $2... fails with the message $1.
fails_with() {
  local output
  if output=$("${@:2}" 2>&1) || [[ $output != *"$1"* ]]; then fail "expected a failure with \"$1\" from ${*:2}: $output"; fi
}

# Prints code block $3, from 1, under the heading $2 of the page $1 in docs, with the version under test.
block() {
  awk -v heading="$2" -v n="$3" '
    /^ *```/ { inside = !inside; indent = index($0, "`"); if (inside && current) count++; next }
    !inside && /^#+ / { sub(/^#+ /, ""); current = $0 == heading }
    inside && current && count == n { print substr($0, indent); found = 1 }
    END { exit !found }' "$repository/docs/$1" | sed -E "s/(quorate[-.])0\.1\.0/\1$(cat "$share/version")/g" ||
    fail "$1 has no code block $3 under \"$2\""
}

count_writes() { grep -c ' acknowledged ' "$share/load" || true; }

has_writes() { [ "$(count_writes)" -ge "$1" ]; }

await_writes() { await has_writes $(($(count_writes) + 20)); }

# Fails unless each line of the file $1 is printed by the command $2..., which is retried until it responds.
assert_contains_all() {
  local lost
  save_output() { "$@" >"$WORK/actual"; }
  [ -s "$1" ] || fail "no write was acknowledged"
  await save_output "${@:2}"
  lost=$(comm -23 <(sort "$1") <(sort "$WORK/actual"))
  [ -z "$lost" ] || fail "$(wc -l <<<"$lost") acknowledged writes are missing from ${*:2}: $(head -5 <<<"$lost")"
}

# Summarizes the load from line $1 of its output.
describe_load() {
  tail -n "+$1" "$share/load" | awk '
    { count[$2]++ }
    $2 == "acknowledged" { if (last && $1 - last > pause) pause = $1 - last; last = $1 }
    END { printf "%d writes acknowledged, %d failed, %d connections failed, longest pause %d ms\n",
      count["acknowledged"], count["failed"], count["unreachable"], pause }'
}
