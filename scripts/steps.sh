# Sourced by .ci/run and e2e/run.sh: runs named steps, continues after a failure, and prints a summary.
# A step counts as its mocha tests, or as one test if it prints none. Steps may run in background subshells.

STEP_TIMEOUT_S=${STEP_TIMEOUT_S:-10800}
steps_directory=$(mktemp -d)
trap 'rm -rf "$steps_directory"' EXIT
trap 'exit 130' INT TERM

# step NAME COMMAND...: returns whether the step passed.
step() {
  local name=$1 started=$SECONDS log status passed failed skipped outcome=ok
  shift
  log=$(mktemp -p "$steps_directory")
  echo "=== $name"
  with_timeout "$@" 2>&1 | tee "$log"
  status=${PIPESTATUS[0]}
  passed=$(mocha_count passing "$log") failed=$(mocha_count failing "$log") skipped=$(mocha_count pending "$log")
  if [ "$status" -ne 0 ]; then
    outcome="FAILED with status $status"
  elif [ "$failed" -gt 0 ]; then
    outcome=FAILED
  elif [ "$passed" -eq 0 ] && grep -qaE '^ +0 passing' "$log"; then
    outcome='FAILED: no test ran'
  fi
  if [ "$outcome" = ok ]; then passed=$((passed > 0 ? passed : 1)); else failed=$((failed > 0 ? failed : 1)); fi
  [ "$failed" -eq 0 ] || mocha_failures "$log" >>"$steps_directory/failures"
  [ "$skipped" -eq 0 ] || outcome+=", $skipped SKIPPED"
  echo "=== $name: $outcome ($((SECONDS - started)) s)"
  printf '%s\t%s\t%s\t%s\t%s\n' "$name" $((SECONDS - started)) "$outcome" "$passed" "$failed" >>"$steps_directory/results"
  [ "$failed" -eq 0 ]
}

# timeout has a process group of its own, which Ctrl-C does not reach.
with_timeout() {
  timeout --kill-after=60 "$STEP_TIMEOUT_S" "$@" </dev/null &
  trap "kill $!" INT TERM
  wait $!
}

mocha_count() { grep -aoE "^ +[0-9]+ $1" "$2" | awk '{ sum += $1 } END { print sum + 0 }'; }

mocha_failures() { sed -nE '/^ +[0-9]+ failing/,$p' "$1" | head -n 60; }

# Prints the failed tests again, each step's time and outcome, then `N passed, N failed`, and exits.
finish() {
  [ ! -s "$steps_directory/failures" ] || { echo '=== failures' && cat "$steps_directory/failures"; }
  awk -F '\t' -v total="$SECONDS" '
    BEGIN { print "=== summary" }
    { printf "%-24s %5d s  %s\n", $1, $2, $3; passed += $4; failed += $5 }
    END { printf "%-24s %5d s\n%d passed, %d failed\n", "total", total, passed, failed; exit (failed > 0) }
  ' "$steps_directory/results"
  exit
}
