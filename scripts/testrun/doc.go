// SPDX-License-Identifier: Apache-2.0

// Command testrun runs the checks and tests of "make check", "make test", "make ci" and "make test-all", from the root of the checkout.
//
// It divides a tier into jobs (plan.go, tiers.go, areas.go), runs several at a time (schedule.go, run.go), goes on after a failure, and prints the
// time of each job and the tests that were left out (report.go). It records each pass with a digest of the job's inputs (record.go,
// inputs.go, digest.go), and skips the job until one of them changes. check.go picks the jobs for a change. The verbose output of every
// job stays under build/test.
package main
