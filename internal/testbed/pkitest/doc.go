// SPDX-License-Identifier: Apache-2.0

// Package pkitest creates a certificate authority and key stores for tests and benchmarks. Both gust and Java can read the stores.
package pkitest
