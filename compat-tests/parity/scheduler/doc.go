// SPDX-License-Identifier: Apache-2.0

// Package scheduler compares nimbus/scheduler with Storm's DefaultScheduler and ResourceAwareScheduler, by giving the same generated
// clusters to both. It also takes over a stock cluster that uses the resource-aware scheduler.
package scheduler
