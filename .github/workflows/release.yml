# SPDX-License-Identifier: Apache-2.0
#
# Builds the packages, the wheel, the chart and the image of a tag, and attaches them and their checksums to a draft release.
name: release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: write

jobs:
  # It does not hold the draft up, because the bundled Storm can have flaws that no release of it fixes. Read it before you publish.
  scan:
    permissions:
      contents: read
    uses: ./.github/workflows/scan.yml

  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the version comes from the tag
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - run: make dist
      - run: scripts/dist-image dist
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "CHANGELOG.md lists the changes." dist/*
        env:
          GH_TOKEN: ${{ github.token }}
