// SPDX-License-Identifier: Apache-2.0

// Package helpers holds the calculations of a task with helper instances: which instance gets a tuple, which keys are hot, and how
// the instances' results are merged. The technique is Aurora's box splitting, and Storm has no counterpart.
//
// The package is pure. worker/executor moves the tuples, and topology/scaleout chooses the routes.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package helpers
