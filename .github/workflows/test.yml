# SPDX-License-Identifier: Apache-2.0
#
# Runs the parts of "make ci" side by side on every change, and "make test-all" by area every week and on request.
name: test

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  # A new contributor has neither root nor the downloaded parts. Without CI, the tests that need them skip.
  go-test:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - run: env -u CI go test ./...

  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    # The generated code is that of Debian 12's Thrift compiler. The tests mount file systems and create namespaces.
    container: &debian
      image: buildpack-deps:bookworm
      options: --privileged --init --shm-size=4g --volume /dev:/dev --volume /tmp
    steps:
      - &clone
        uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the releases are built from the history
      - &trust
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - &toolchain
        uses: ./.github/actions/toolchain
      # build/ is not cached, because its records would skip tests.
      - &restore
        uses: actions/cache/restore@v4
        with:
          path: &cached |
            ~/go/pkg/mod
            /root/.m2/repository
            ~/.cache/go-build
            ~/.cache/golangci-lint
            ~/.cache/pip
            ~/.npm
          key: ci-${{ github.sha }}
          restore-keys: ci-
      - run: make test
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: build/test/quick

  test-rest:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    container: *debian
    strategy:
      fail-fast: false
      matrix:
        # These are all areas in which "make test-rest" has jobs. A test in scripts/testrun checks the list.
        area: [checks, core, dataflow, dataflow-clusters, faults, kubernetes, manual, parity, security, sites, state, state-clusters, takeover, workers]
    steps:
      - *clone
      - *trust
      - *toolchain
      - *restore
      - run: make test-rest AREA=${{ matrix.area }}
      # One cache serves all jobs, so that it fits into a repository's quota. The area checks fills it, because the linter compiles everything.
      - if: matrix.area == 'checks' && github.event_name == 'push'
        uses: actions/cache/save@v4
        with:
          path: *cached
          key: ci-${{ github.sha }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-rest-${{ matrix.area }}
          path: build/test/rest

  test-all:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container: *debian
    strategy:
      fail-fast: false
      matrix:
        # The area kubernetes needs cgroup v1, which hosted runners lack.
        area: [checks, core, dataflow, dataflow-clusters, faults, fuzz, manual, parity, security, sites, state, state-clusters, takeover, workers]
    steps:
      - *clone
      - *trust
      - *toolchain
      - *restore
      - run: make test-all AREA=${{ matrix.area }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ matrix.area }}
          path: build/test/all
