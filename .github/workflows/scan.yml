# SPDX-License-Identifier: Apache-2.0
#
# Looks for known vulnerabilities in what a release contains: every week, on request, and before each release. The scanners download their
# databases, so "make ci" does not run them.
name: scan

on:
  schedule:
    - cron: "43 4 * * 1"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  go:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - &clone
        uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the version comes from the tag
          persist-credentials: false
      - &toolchain
        uses: ./.github/actions/toolchain
      - run: go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./...

  npm:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - *clone
      - *toolchain
      - run: npm audit --omit=dev --package-lock-only
        working-directory: ui/web

  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - *clone
      - *toolchain
      - run: make dist FORMAT=storm-archive TARGETS=linux/amd64
      - run: scripts/dist-image dist
      - run: mv dist/gust-image_*.tar image.tar
      - uses: anchore/scan-action@v6
        with:
          image: docker-archive:image.tar
          only-fixed: true
          severity-cutoff: high
          output-format: table
