// SPDX-License-Identifier: Apache-2.0

// Package slot decides what happens on one worker port of a supervisor. It is a pure state machine: events and the time
// go in as values, actions and the next deadline come out, and nothing here touches a process, a file or a clock.
//
// The main types are Machine (one per port), Event (what the supervisor saw), Action (what the supervisor shall do) and
// State, whose names are Storm's. The package replaces org.apache.storm.daemon.supervisor.Slot, without its polling: a
// process that ends, a finished download and a pushed assignment each act at once, in every state, whereas a timer only
// serves what cannot be seen otherwise (a worker that hangs).
//
// It does not launch, kill or download anything. Package supervisor, its only user, does that with the container and
// localizer packages, and reports the outcome as an event.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package slot
