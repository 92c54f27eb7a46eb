# Only provides the machine. What the gate checks is defined in .ci/run.
name: gate

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12 # its compilers and linters define the gate's result
      options: --init --privileged # tests kill detached nodes, and create namespaces and loop devices
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the linters and the upgrade tests need the earlier releases
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: "20"
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          cache: false
      - run: .ci/run
