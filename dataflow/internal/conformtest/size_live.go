// SPDX-License-Identifier: Apache-2.0

//go:build live

package conformtest

// This file sets the length of a run in the slow tests.

const defaultTypes = 1000
