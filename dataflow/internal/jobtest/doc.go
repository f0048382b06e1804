// SPDX-License-Identifier: Apache-2.0

// Package jobtest runs dataflows in the tests of connectors: on the real engine and in real time, with checkpoints in memory.
package jobtest
