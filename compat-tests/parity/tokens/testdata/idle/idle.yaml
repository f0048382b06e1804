# SPDX-License-Identifier: Apache-2.0

# A topology for a Go worker that does nothing but live.
name: idle
spouts:
  - {id: idle, command: sh idle.sh, fields: [nothing]}
