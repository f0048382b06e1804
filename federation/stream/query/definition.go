// SPDX-License-Identifier: Apache-2.0

// This file defines a stream's settings and grants, and the status that is shown to users.

package query

import (
	"errors"
	"fmt"
	"time"
)

// Definition holds the settings with which a stream is created.
type Definition struct {
	Schema Schema `json:"schema"`
	// RetainMB is the size of the newest rows that are retained.
	RetainMB int64    `json:"retain_mb"`
	Shedding Shedding `json:"shedding,omitzero"`
}

// The shedding policies.
const (
	ShedRandom   = "random"
	ShedWindow   = "window"
	ShedPriority = "priority"
)

// Shedding says which rows are skipped for a subscriber that has more than Above rows waiting. If By is empty, none are.
type Shedding struct {
	By    string `json:"by"`
	Above int64  `json:"above"`
	// Field is the priority field, and the rows with its greatest values are kept. Window is the length of the windows that
	// are shed as a whole.
	Field  string        `json:"field,omitempty"`
	Window time.Duration `json:"window_ns,omitempty"`
}

// Check returns an error if the definition is invalid.
func (d Definition) Check() error {
	priority := d.Schema.index(d.Shedding.Field)
	switch s := d.Shedding; {
	case d.RetainMB < 1 || d.RetainMB > 1<<16:
		return fmt.Errorf("a stream retains 1 to %d MB, not %d", 1<<16, d.RetainMB)
	case s == Shedding{}:
	case s.By != ShedRandom && s.By != ShedWindow && s.By != ShedPriority:
		return fmt.Errorf("the shedding policy must be random, window or priority, not %.80q", s.By)
	case s.Above < 1:
		return errors.New("shedding needs a positive threshold of waiting rows")
	case s.By == ShedWindow && s.Window < time.Millisecond:
		return errors.New("shedding by window needs a length of 1ms or more")
	case s.By == ShedPriority && (priority < 0 || !d.Schema[priority].Type.numeric()):
		return fmt.Errorf("shedding by priority needs a field of type int or float, and %.80q is not one", s.Field)
	}
	return d.Schema.Check()
}

// Grant lets another site subscribe.
type Grant struct {
	Site string `json:"site"`
	// Fields lists the fields that the site may receive and query. An empty list means all fields.
	Fields []string `json:"fields,omitempty"`
	// Rate limits the rows per second of all the site's subscriptions together. 0 means no limit.
	Rate int `json:"rate,omitempty"`
	// Until is when the grant expires, in milliseconds since 1970. 0 means never.
	Until int64 `json:"until,omitempty"`
}

// Check returns an error if the grant is invalid for a stream with the schema s.
func (g Grant) Check(s Schema) error {
	for _, name := range g.Fields {
		if s.index(name) < 0 {
			return noField(name, s)
		}
	}
	if g.Rate < 0 {
		return errors.New("a rate must not be negative")
	}
	return nil
}

// Holds reports whether the grant has not expired.
func (g Grant) Holds(now time.Time) bool { return g.Until == 0 || now.UnixMilli() < g.Until }

// Counts holds the numbers of rows that were sent, shed, and missed because the stream no longer had them.
type Counts struct {
	Sent   int64 `json:"sent"`
	Shed   int64 `json:"shed"`
	Missed int64 `json:"missed"`
}

// Add adds other counts.
func (c *Counts) Add(more Counts) {
	c.Sent += more.Sent
	c.Shed += more.Shed
	c.Missed += more.Missed
}

// Status describes a stream for display.
type Status struct {
	// Name is site/name.
	Name string `json:"name"`
	Definition
	// Fault is the reason that the stream cannot be used, if any.
	Fault string `json:"fault,omitempty"`
	// Published counts all rows that were ever published, and Retained those that are still stored.
	Published int64 `json:"published"`
	Retained  int64 `json:"retained"`
	Counts
	Grants      []Grant      `json:"grants"`
	Subscribers []Subscriber `json:"subscribers"`
}

// Subscriber holds a subscriber's position and counters.
type Subscriber struct {
	Site string `json:"site"`
	// Name is empty for a subscriber that is forgotten when its connection ends.
	Name string `json:"name"`
	// Done is the number of the first row that the subscriber has not finished.
	Done        int64 `json:"done"`
	Connections int   `json:"connections"`
	Counts
}
