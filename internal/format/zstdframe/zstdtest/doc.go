// SPDX-License-Identifier: Apache-2.0

// Package zstdtest makes Zstandard frames by the rules of Storm 3, for tests.
package zstdtest
