// SPDX-License-Identifier: Apache-2.0

// Package workerlogs copies the logs of a supervisor's workers to its output, which a container's runtime keeps and ships.
package workerlogs
