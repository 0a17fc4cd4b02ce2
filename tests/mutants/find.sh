#!/usr/bin/env bash
# Succeeds if a test fails with a mutant, and the same test passes without it.
#
#   find.sh MUTANT search BOUND SIMULATOR [OPTION...]   the first seed up to BOUND that fails
#   find.sh MUTANT unit CASE PROGRAM                    one case of a unit test
#   find.sh MUTANT cluster CASE,... COMMAND...          the last of these cases of a cluster test
set -uo pipefail
ulimit -c 0
mutant=$1 kind=$2 what=$3
shift 3

fail() {
  printf '%s\n%s: %s\n' "$output" "$mutant" "$1"
  exit 1
}

case $kind in
search)
  output=$(MUTANT=$mutant nice -n 19 "$@" --seeds "1..$what" 2>&1)
  finding=$(grep -m 1 -E '^seed [0-9]+:? FAILED' <<<"$output") || fail "SURVIVED $what seeds"
  seed=${finding#seed }
  output=$(nice -n 19 "$@" --seeds "${seed%%[: ]*}" 2>&1) || fail "the seed fails without it too"
  ;;
unit)
  export CASE=$what CMOCKA_TEST_ABORT=1
  if ! output=$("$@" 2>&1) || [[ $output != *"OK ] $what"* ]]; then
    fail "$what does not pass without it"
  fi
  if output=$(MUTANT=$mutant "$@" 2>&1) || [[ $output != *"RUN      ] $what"* ]]; then
    fail "SURVIVED $what"
  fi
  finding=${output#*"RUN      ] "}
  ;;
cluster)
  # A cluster test that fails keeps its directory, which is of no use if it was meant to.
  TEST_TMP=$(mktemp -d "${TEST_TMP:-/var/tmp}/mutant.XXXXXX") || exit
  export TEST_TMP
  set -- "$@" -match "${what//,/ }" -verbose 'body error pass'
  if ! output=$("$@" 2>&1) || [[ $output != *"++++ ${what##*,} PASSED"* ]]; then
    fail "${what##*,} does not pass without it"
  fi
  output=$(MUTANT=$mutant "$@" 2>&1)
  [[ $output == *"==== ${what##*,} FAILED"* ]] || fail "SURVIVED ${what##*,}"
  finding=$output
  rm -rf "$TEST_TMP"
  ;;
*)
  exit 2
  ;;
esac
echo "$mutant was found: $finding"
