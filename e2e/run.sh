#!/usr/bin/env bash
# npm run e2e -- SUITE [OPTION...]   runs one suite; the options go to its program, which is mocha for most
# npm run e2e -- all [SUITE...]      runs every suite, or those named, and prints a summary
# npm run e2e -- setup [PART]        only installs what the suites need, or one part: web, chart or image
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
export PATH=$PWD/node_modules/.bin:$PATH

# In the order of `all`.
SUITES=(conformance chart exhaustive simulation fresh-seeds fresh-codec allocation mutations install release upgrade securing bad-input
  security differential web schemas replication interop commands queues tiering mirroring migration crash robustness ecosystem examples kubernetes)

mocha_in() { mocha --config "e2e/$1/.mocharc.json" "${@:2}"; }

# Everything runs on the first store. The others differ only in their contract and their faults.
on_each_store() {
  local store status=0 files=(e2e/tiering/*.e2e.ts)
  for store in ${OTTLA_E2E_STORE:-seaweedfs minio azurite fake-gcs}; do
    echo "tiering on $store: ${files[*]##*/}"
    OTTLA_E2E_STORE=$store mocha_in tiering "${files[@]}" "$@" || status=1
    files=(e2e/tiering/{faults,store}.e2e.ts)
  done
  return $status
}

run() {
  local suite=$1
  shift
  case $suite in
  setup) node e2e/setup.ts "$@" ;;
  conformance) npm run -s test:conformance -- "$@" ;;
  simulation) node simulation/main.ts --seed 1 --runs 150 "$@" && node simulation/main.ts --mixed --seed 1 --runs 20 "$@" &&
    node simulation/main.ts --drills --runs 5 "$@" && node simulation/main.ts --backups --runs 10 "$@" ;;
  exhaustive) OTTLA_EXHAUSTIVE=1 mocha --parallel --jobs 2 --timeout 300000 $(git grep -l testing/exhaustive.ts '*.test.ts') "$@" ;;
  fresh-seeds) node simulation/main.ts --seed "$(date +%s)" --runs 40 "$@" ;;
  fresh-codec) OTTLA_TEST_SEED=$RANDOM mocha broker/protocol/codec-property.test.ts "$@" ;;
  allocation) OTTLA_WIDE_FLEET=1 mocha e2e/allocation.test.ts "$@" ;;
  mutations) npm run -s simulate:mutations -- "$@" ;;
  bad-input | differential | ecosystem | install | mirroring | migration | queues | release) mocha_in "$suite" "$@" ;;
  commands | interop | replication | security) run setup && mocha_in "$suite" "$@" ;;
  tiering) run setup && on_each_store "$@" ;;
  chart | web) run setup "$suite" && mocha_in "$suite" "$@" ;;
  schemas) run setup web && mocha_in schemas "$@" ;;
  crash | robustness) run setup && node "e2e/$suite/main.ts" "$@" ;;
  examples) npm run -s example:setup && tsc -p examples && mocha_in examples "$@" ;;
  kubernetes) e2e/kubernetes/run.sh "$@" ;;
  upgrade) e2e/kubernetes/run.sh e2e/upgrade/*.e2e.ts --ignore e2e/upgrade/security.e2e.ts "$@" ;;
  securing) e2e/kubernetes/run.sh e2e/upgrade/security.e2e.ts "$@" ;;
  *) usage "suite '$suite' has no command" ;;
  esac
}

usage() {
  echo "e2e: $1. Usage: npm run e2e -- SUITE [OPTION...], where SUITE is all, setup or one of: ${SUITES[*]}" >&2
  exit 2
}

require_suite() { [[ " ${SUITES[*]} " == *" $1 "* ]] || usage "unknown suite '$1'"; }

[ $# -gt 0 ] || usage 'no suite was named'
if [ "$1" != all ]; then
  [ "$1" = setup ] || require_suite "$1"
  run "$@"
  exit
fi

shift
for suite in "$@"; do require_suite "$suite"; done
source scripts/steps.sh
for suite in ${*:-${SUITES[*]}}; do
  case $suite in
  crash) step "$suite" e2e/run.sh crash --kills 25 ;;
  robustness) step "$suite" e2e/run.sh robustness --seconds 180 ;;
  *) step "$suite" e2e/run.sh "$suite" ;;
  esac
done
finish
