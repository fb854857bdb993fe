name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  gate:
    runs-on: ubuntu-24.04
    # The first run compiles etcd and librdkafka.
    timeout-minutes: 60
    container:
      # The gate installs Debian packages, and runs Kubernetes nodes in network namespaces.
      image: node:26-bookworm
      options: --privileged --init
      volumes:
        # containerd cannot keep its overlay mounts on the container's own overlay file system.
        - /var/lib/ottla-kubernetes-volume
        # The runner has not loaded br_netfilter.
        - /lib/modules:/lib/modules:ro
    env:
      OTTLA_KUBERNETES_STATE: /var/lib/ottla-kubernetes-volume/state
    steps:
      - uses: actions/checkout@v5
        with:
          # Some tests run earlier releases, which they take from the history.
          fetch-depth: 0
          persist-credentials: false
      - name: Install Java, Maven and modprobe
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          apt-get update
          apt-get install --yes --no-install-recommends default-jdk-headless maven kmod
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: .ci/run
      - run: npm run e2e -- release
