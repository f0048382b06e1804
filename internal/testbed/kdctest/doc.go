// SPDX-License-Identifier: Apache-2.0

// Package kdctest runs a real MIT Kerberos KDC on a loopback port, for tests and benchmarks. "make kdc" installs its programs.
package kdctest
