#!/usr/bin/env bash
# Names everything that the gate needs and cannot install itself.
set -uo pipefail
status=0
for entry in 'node:Node.js 20 or newer' 'npm:npm' 'git:git' 'javac:a JDK 17 or newer' 'mvn:Maven' 'python3:Python 3'; do
  command -v "${entry%%:*}" >/dev/null || { echo "${entry%%:*} is not on the PATH. Install ${entry#*:}." >&2 && status=1; }
done
"$(dirname "${BASH_SOURCE[0]}")/../e2e/kubernetes/cluster.sh" check && exit "$status"
