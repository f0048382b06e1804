// SPDX-License-Identifier: Apache-2.0

// Package schedulertest generates clusters as test cases for the scheduler. The cases have a JSON form, which compat-tests/parity/scheduler
// passes to Storm's own schedulers. Storm's answers are recorded in nimbus/scheduler/testdata. The package is for tests only, and
// corresponds to no Storm class.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package schedulertest
