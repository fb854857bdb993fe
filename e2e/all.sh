#!/usr/bin/env bash
# npm run e2e:all [-- SUITE...]: runs the suites that the gate leaves out or only samples.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

# One line per suite: its name, then the npm script and its arguments.
SUITES="
simulation   simulate -- --seed 1 --runs 150
fresh-seeds  simulate -- --seed $(date +%s) --runs 40
fresh-codec  env -- OTTLA_TEST_SEED=$RANDOM mocha broker/protocol/codec-property.test.ts
mutations    simulate:mutations
install      e2e:install
upgrade      e2e:upgrade
securing     e2e:kubernetes -- e2e/upgrade/security.e2e.ts
bad-input    e2e:bad-input
security     e2e:security
differential e2e:differential
web          e2e:web
replication  e2e:replication
interop      e2e:interop
crash        e2e:crash -- --kills 25
robustness   e2e:robustness -- --seconds 180
ecosystem    e2e:ecosystem
examples     e2e:examples
kubernetes   e2e:kubernetes
"
names=$(awk 'NF { printf "%s ", $1 }' <<<"$SUITES")
script_of() { awk -v name="$1" 'NF && $1 == name { $1 = ""; print }' <<<"$SUITES"; }

for name in "$@"; do
  [ -n "$(script_of "$name")" ] || { echo "e2e:all: unknown suite '$name'. The suites are: $names" >&2; exit 2; }
done

source scripts/steps.sh
for name in ${*:-$names}; do step "$name" npm run $(script_of "$name"); done
finish
