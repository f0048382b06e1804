# SPDX-License-Identifier: Apache-2.0
#
# Proposes updates of what a release contains, and of the workflows' actions. docs/internals/checklists.md has the steps for a new release of Storm.
version: 2
updates:
  - package-ecosystem: gomod
    directories: [/, /bench, /compat-tests]
    schedule: {interval: weekly}
    groups:
      go: {patterns: ["*"]}
  - package-ecosystem: npm
    directory: /ui/web
    schedule: {interval: weekly}
    groups:
      web: {patterns: ["*"]}
  - package-ecosystem: docker
    directory: /packaging/container
    schedule: {interval: weekly}
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/toolchain]
    schedule: {interval: weekly}
