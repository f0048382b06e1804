// SPDX-License-Identifier: Apache-2.0

// This file reports to scripts/testrun what it cannot see from outside a test.

package testbed

import (
	"fmt"
	"os"
	"path/filepath"
)

// EventsVariable names the file to which a test process appends a line for each event: its kind, a space and its argument.
const EventsVariable = "GUST_TEST_EVENTS"

// These are the kinds of events.
const (
	// EventInput has the path of a file or directory on which the result depends.
	EventInput = "input"
	// EventWait, EventHold and EventFree have the number of JVMs that a test has begun to wait for, received and returned.
	EventWait = "wait"
	EventHold = "hold"
	EventFree = "free"
)

// Input states that the test depends on a file or a whole directory that only a child process or TestMain reads. A recorded pass is
// discarded when that changes. It is not needed for the package's own directory, nor for what [Find] or [Binary] returns.
func Input(path string) {
	if path, err := filepath.Abs(path); err == nil {
		report(EventInput, path)
	}
}

func report(kind string, argument any) {
	file, err := os.OpenFile(os.Getenv(EventsVariable), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return // the test runs under plain "go test"
	}
	fmt.Fprintln(file, kind, argument)
	_ = file.Close() // nothing is buffered
}
