// SPDX-License-Identifier: Apache-2.0

// Package eventlog records the events that "gust events" lists. [Log.Add] queues an event in memory and [Log.Run] writes the queue
// to the cluster state, so a crash can lose the most recent events. No decision depends on them.
package eventlog
