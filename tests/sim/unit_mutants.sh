#!/usr/bin/env bash
# unit_mutants.sh LIST DIRECTORY: for each line "MUTANT found by test MODULE.CASE" of LIST, the case
# of the program DIRECTORY/mutated_MODULE must pass without the mutant, and fail with it.
set -uo pipefail
ulimit -c 0
export CMOCKA_TEST_ABORT=1

status=0
while read -r mutant _ _ _ test; do
  program=$2/mutated_${test%.*}
  export CASE=${test#*.}
  if ! output=$("$program" 2>&1) || [[ $output != *"OK ] $CASE"* ]]; then
    echo "$mutant: $test does not pass without it: $output"
    status=1
  elif output=$(MUTANT=$mutant "$program" 2>&1) || [[ $output != *"RUN      ] $CASE"* ]]; then
    echo "$mutant SURVIVED $test: $output"
    status=1
  else
    echo "$mutant found by test $test: ${output#*"] $CASE"?}"
  fi
done < <(grep -E '^[a-z_]+ +found by test ' "$1")
exit $status
