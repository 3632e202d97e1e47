# shellcheck shell=bash
# Sourced by the scripts that check models exhaustively with Spin. Requires spin and a C compiler.
# The script's argument selects the cases whose macros contain it.
models=$(cd "$(dirname "$0")" && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch" || exit
selection=${1-}
status=0

# Selects a model in the script's directory.
use_model() { model=$models/$1; }

# The arguments are the expected result, "safe" or "violated", and the model's macros.
expect() {
  local expected=$1 result=incomplete
  shift
  [[ $* == *"$selection"* ]] || return 0
  spin "${@/#/-D}" -a "$model" >output || { head output; exit 1; }
  cc -O1 -w -DSAFETY -DNOREDUCE -DNOFAIR -DMEMLIM=8192 -o pan pan.c
  ./pan -E -n -m1000000 -w26 >output || true
  if grep -q '^pan:1: assertion violated' output && ! grep -q 'invalid array index' output; then
    result=violated
  elif grep -q 'errors: 0' output && ! grep -qE 'Search not completed|depth too small' output; then
    result=safe
  fi
  printf '%-10s %10s states  %s\n' $result "$(awk '/states, stored/ { print $1 }' output)" "$*"
  [ $result = "$expected" ] || { echo "check: expected \"$expected\"" >&2; cat output >&2; status=1; }
}

# Ends the script, and fails if any result was unexpected.
finish() { exit $status; }
