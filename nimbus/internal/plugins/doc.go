// SPDX-License-Identifier: Apache-2.0

// Package plugins runs the Java classes that Nimbus's conf names and gust does not have itself: a scheduler and its strategies, a
// topology validator, an action notifier, cluster metrics consumers, a rack mapping, and plug-ins that obtain and renew credentials.
// They run in one JVM, which package pluginhost starts and restarts. Without such a class, this part starts nothing.
//
// The invariant is that no lock of Nimbus is held while a plug-in runs, so a plug-in that hangs delays only what needs its answer:
//
//   - A submit waits for the validator and for credentials, without occupying a Thrift worker. If it gets no answer, it is refused.
//   - The scheduling loop calls the scheduler from a goroutine of its own, and checks the answer before it stores anything.
//   - Actions wait in a queue, and reach the notifier in order and at most once. The queue is lost when Nimbus stops.
//   - Racks are cached, and are refreshed in the background.
//
// Each failure becomes an event, and is a problem until the same plug-in succeeds again.
package plugins
