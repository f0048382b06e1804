// SPDX-License-Identifier: Apache-2.0

// This file has what the owner of a stream lays down, and what is shown of it.

package query

import (
	"errors"
	"fmt"
	"time"
)

// Definition is what a stream is registered with.
type Definition struct {
	Schema Schema `json:"schema"`
	// RetainMB is how much of its newest rows is kept.
	RetainMB int64    `json:"retain_mb"`
	Shedding Shedding `json:"shedding,omitzero"`
}

// The ways to shed.
const (
	ShedRandom   = "random"
	ShedWindow   = "window"
	ShedPriority = "priority"
)

// Shedding says which rows are left out for a subscriber for which more than Above wait. Without By none are.
type Shedding struct {
	By    string `json:"by"`
	Above int64  `json:"above"`
	// Field has the priority, of which the greatest stay. Window is the length of what goes as a whole.
	Field  string        `json:"field,omitempty"`
	Window time.Duration `json:"window_ns,omitempty"`
}

// Check says what is wrong with a definition.
func (d Definition) Check() error {
	priority := d.Schema.index(d.Shedding.Field)
	switch s := d.Shedding; {
	case d.RetainMB < 1 || d.RetainMB > 1<<16:
		return fmt.Errorf("a stream retains 1 to %d MB, not %d", 1<<16, d.RetainMB)
	case s == Shedding{}:
	case s.By != ShedRandom && s.By != ShedWindow && s.By != ShedPriority:
		return fmt.Errorf("rows are shed by random, window or priority, not by %.80q", s.By)
	case s.Above < 1:
		return errors.New("shedding needs a positive bound")
	case s.By == ShedWindow && s.Window < time.Millisecond:
		return errors.New("shedding by window needs a length of 1ms or more")
	case s.By == ShedPriority && (priority < 0 || !d.Schema[priority].Type.numeric()):
		return fmt.Errorf("shedding by priority needs a field of type int or float, and %.80q is none", s.Field)
	}
	return d.Schema.Check()
}

// Grant lets another site subscribe.
type Grant struct {
	Site string `json:"site"`
	// Fields are those that it gets and may ask about; none means all.
	Fields []string `json:"fields,omitempty"`
	// Rate bounds the rows a second of all its subscriptions together; 0 is no bound.
	Rate int `json:"rate,omitempty"`
	// Until is its end in milliseconds since 1970; 0 is none.
	Until int64 `json:"until,omitempty"`
}

// Check says what is wrong with a grant for a stream of that schema.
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

// Holds says that the grant has not run out.
func (g Grant) Holds(now time.Time) bool { return g.Until == 0 || now.UnixMilli() < g.Until }

// Counts are rows that were sent, that were shed, and that were missed because the stream did not have them any more.
type Counts struct {
	Sent   int64 `json:"sent"`
	Shed   int64 `json:"shed"`
	Missed int64 `json:"missed"`
}

// Add adds other counts.
func (c *Counts) Add(more Counts) {
	c.Sent, c.Shed, c.Missed = c.Sent+more.Sent, c.Shed+more.Shed, c.Missed+more.Missed
}

// Status is what is shown of a stream.
type Status struct {
	// Name is site/name.
	Name string `json:"name"`
	Definition
	// Fault says why it cannot be used.
	Fault string `json:"fault,omitempty"`
	// Published counts all rows that it ever had, Retained those that it has.
	Published int64 `json:"published"`
	Retained  int64 `json:"retained"`
	Counts
	Grants      []Grant      `json:"grants"`
	Subscribers []Subscriber `json:"subscribers"`
}

// Subscriber is what is shown of a subscription.
type Subscriber struct {
	Site string `json:"site"`
	// Name is "" for one that is forgotten with its connection.
	Name string `json:"name"`
	// Done is the number of the first row that it has not finished with.
	Done        int64 `json:"done"`
	Connections int   `json:"connections"`
	Counts
}
