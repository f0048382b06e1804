// SPDX-License-Identifier: Apache-2.0

// Package certtest issues certificates for tests, as PEM files.
package certtest
