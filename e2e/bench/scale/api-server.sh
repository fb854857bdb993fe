#!/usr/bin/env bash
# Runs a command beside a new etcd and kube-apiserver, in a network namespace of their own, and then removes both. There are no
# nodes. `e2e/kubernetes/cluster.sh build` installs the programs. The command gets what real-api.ts reads from the environment.
set -euo pipefail
if [ "${1:-}" != --inside ]; then exec unshare --net --map-root-user "$0" --inside "$@"; fi
shift
ip link set lo up

cache=${OTTLA_KUBERNETES_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/ottla/kubernetes}
for bin in "$cache"/{kubernetes,etcd}-*/bin; do PATH=$bin:$PATH; done
for program in etcd kube-apiserver; do
  command -v $program >/dev/null || { echo "$program is missing: run e2e/kubernetes/cluster.sh build" >&2; exit 1; }
done

dir=$(mktemp -d "${OTTLA_E2E_TMP:-${TMPDIR:-/tmp}}/ottla-e2e-api-XXXXXX") pids=()
trap 'kill -KILL "${pids[@]}" 2>/dev/null || true; wait 2>/dev/null; rm -rf "$dir"' EXIT
openssl genrsa -out "$dir/sa.key" 2048 2>/dev/null
token=$(openssl rand -hex 16)
echo "$token,admin,admin,system:masters" >"$dir/tokens.csv"
etcd --data-dir "$dir/etcd" --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379 \
  --listen-peer-urls http://127.0.0.1:2380 >"$dir/etcd.log" 2>&1 &
pids+=($!)
kube-apiserver --etcd-servers=http://127.0.0.1:2379 --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port=6443 \
  --endpoint-reconciler-type=none --service-cluster-ip-range=198.18.64.0/20 --authorization-mode=RBAC --cert-dir="$dir" \
  --token-auth-file="$dir/tokens.csv" --service-account-key-file="$dir/sa.key" --service-account-signing-key-file="$dir/sa.key" \
  --service-account-issuer=https://kubernetes.default.svc >"$dir/apiserver.log" 2>&1 &
pids+=($!)

server=https://127.0.0.1:6443
until curl -sf --noproxy '*' --cacert "$dir/apiserver.crt" -H "Authorization: Bearer $token" $server/readyz >/dev/null; do
  [ $SECONDS -lt 180 ] || { echo 'kube-apiserver was not ready within three minutes' >&2; tail "$dir"/*.log >&2; exit 1; }
  sleep 1
done
API_SERVER=$server API_TOKEN=$token API_CA=$dir/apiserver.crt API_PIDS=${pids[*]} "$@"
