// SPDX-License-Identifier: Apache-2.0

// Package secure tests that gust takes over a stock cluster that is secured as Storm's documentation describes, and that both give
// each user the same rights. The tests need root, and have the build tag "live".
//
// Storm publishes its setuid worker-launcher only as C source, so the program in the directory launcher stands in for it. To use
// the real one, set GUST_WORKER_LAUNCHER to its path. Its configuration must name the group daemon, and admit user ids from 1.
package secure
