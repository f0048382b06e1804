# SPDX-License-Identifier: Apache-2.0
#
# Runs the parity tests with the newest release of each line of Storm, every week and on request.
name: newest-storm

on:
  schedule:
    - cron: "29 5 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  parity:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: buildpack-deps:bookworm
      options: --privileged --init --shm-size=4g --volume /dev:/dev --volume /tmp
    strategy:
      fail-fast: false
      matrix:
        line: ["2.8", "3"]
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the releases are built from the history
          persist-credentials: false
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: ./.github/actions/toolchain
      - name: Find the newest release
        shell: bash
        env:
          LINE: ${{ matrix.line }}
        run: |
          version=$(git ls-remote --tags --refs https://github.com/apache/storm "v$LINE.*" | grep -oE '[0-9]+\.[0-9]+\.[0-9]+$' | sort -V | tail -n 1)
          echo "NEWEST=$version" >>"$GITHUB_ENV"
      - name: Run Storm 2.8 on Java 17
        if: matrix.line == '2.8'
        run: |
          scripts/jdk 17 build/jdk-17
          echo "JAVA_HOME=$(realpath build/jdk-17)" >>"$GITHUB_ENV"
      - run: make compat STORM_VERSION="$NEWEST"
