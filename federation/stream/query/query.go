// SPDX-License-Identifier: Apache-2.0

// This file compiles a subscriber's query, and checks it against the granted fields.

package query

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Query describes the operators that the owning site runs for a subscriber: a filter, a sample, and then a projection or an
// aggregation.
type Query struct {
	// Where lists conditions that must all hold, such as "price>=10" or "symbol=ACME". No condition holds for a nil value.
	Where []string `json:"where,omitempty"`
	// Sample is the fraction of rows to select. The same rows are selected each time. 0 selects all rows.
	Sample float64 `json:"sample,omitempty"`
	// Fields lists the fields of the result. If it is empty, the result has all granted fields. With a Window, a field may
	// also be count(), or count, sum, min, max or avg of a field, as in "sum(price)". The plain fields then define the
	// groups, _time is the window's start, and _row is the group's first row.
	Fields []string      `json:"fields,omitempty"`
	Window time.Duration `json:"window_ns,omitempty"`
	// Parts is the number of subscribers that divide the rows among themselves, and Part is this one's index, from 0. Each
	// window goes to a single subscriber.
	Part  int64 `json:"part,omitempty"`
	Parts int64 `json:"parts,omitempty"`
}

// scope resolves field names. It is the only path from a subscriber's query to a row's values, and it resolves only granted
// fields.
type scope struct{ all, visible Schema }

func (s scope) find(name string) (int, Type, error) {
	name = strings.TrimSpace(name)
	if s.visible.index(name) < 0 {
		return 0, "", noField(name, s.visible)
	}
	at := s.all.index(name)
	return at, s.all[at].Type, nil
}

func noField(name string, s Schema) error {
	return fmt.Errorf("no field %.80q; the fields are %s", name, strings.Join(s.Names(), ", "))
}

// Start returns a Run that begins at the row from, for a subscriber with the given granted fields. An empty list grants all
// fields.
func (q Query) Start(d Definition, granted []string, from int64) (*Run, error) {
	switch {
	case len(q.Fields) > MaxColumns || len(q.Where) > maxFields:
		return nil, fmt.Errorf("a query has at most %d fields and %d conditions", MaxColumns, maxFields)
	case q.Sample < 0 || q.Sample > 1:
		return nil, errors.New("a sample must be a fraction between 0 and 1")
	case q.Window < 0 || q.Window%time.Millisecond != 0:
		return nil, errors.New("a window must be a positive number of whole milliseconds")
	case q.Part < 0 || q.Part >= max(q.Parts, 1):
		return nil, fmt.Errorf("there is no part %d of %d", q.Part, q.Parts)
	}
	own := d.Schema.Only(granted)
	added := Schema{{RowField, Int}, {TimeField, Int}}
	s := scope{all: slices.Concat(d.Schema, added), visible: slices.Concat(own, added)}
	r := &Run{query: q, shed: d.Shedding, next: from, windowMillis: q.Window.Milliseconds()}
	if d.Shedding.By == ShedWindow {
		r.windowMillis = cmp.Or(r.windowMillis, d.Shedding.Window.Milliseconds())
	}
	var err error
	r.priority, _, err = s.find(d.Shedding.Field)
	if err != nil && d.Shedding.By == ShedPriority {
		r.shed.By = ShedRandom // The choice of rows would reveal the values of a field that is not granted.
	}
	for _, text := range q.Where {
		c, err := s.condition(text)
		if err != nil {
			return nil, err
		}
		r.where = append(r.where, c)
	}
	if len(q.Fields) == 0 {
		q.Fields = own.Names()
	}
	for _, text := range q.Fields {
		c, t, err := s.column(text)
		switch {
		case err != nil:
			return nil, err
		case c.function != "" && q.Window == 0:
			return nil, fmt.Errorf("%s() needs a window", c.function)
		case c.function == "" && slices.Contains(r.columns, c): // Repeats could make a result far larger than its row.
			return nil, fmt.Errorf("field %.80q is listed twice", text)
		}
		r.columns = append(r.columns, c)
		r.Schema = append(r.Schema, Field{text, t})
	}
	return r, nil
}

// column is a field of the result.
type column struct {
	at       int
	function string
}

func (s scope) column(text string) (column, Type, error) {
	function, rest, _ := strings.Cut(text, "(")
	name, called := strings.CutSuffix(rest, ")")
	switch {
	case !called:
		function, name = "", text
	case !slices.Contains([]string{"count", "sum", "min", "max", "avg"}, function):
		return column{}, "", fmt.Errorf("unknown function %.80q; the functions are count, sum, min, max and avg", function)
	case text == "count()":
		name = RowField
	}
	at, t, err := s.find(name)
	switch {
	case err != nil || !called:
	case function == "count":
		t = Int
	case !t.numeric():
		err = fmt.Errorf("%s() takes a field of type int or float", function)
	case function == "avg":
		t = Float
	}
	return column{at, function}, t, err
}

// condition compares a field with a value.
type condition struct {
	at    int
	value any
	holds [3]bool // the result if the field is less than, equal to or greater than value
}

func (s scope) condition(text string) (condition, error) {
	start := max(strings.IndexAny(text, "<>=!"), 0)
	literal := strings.TrimLeft(text[start:], "<>=!")
	holds, ok := map[string][3]bool{
		"<": {true, false, false}, "<=": {true, true, false}, "=": {false, true, false},
		">": {false, false, true}, ">=": {false, true, true}, "!=": {true, false, true},
	}[text[start:len(text)-len(literal)]]
	if !ok {
		return condition{}, fmt.Errorf("%.80q is not a valid condition: use a field, one of = != < <= > >=, and a value", text)
	}
	at, t, err := s.find(text[:start])
	if err != nil {
		return condition{}, err
	}
	literal = strings.TrimSpace(literal)
	if t == String && !strings.HasPrefix(literal, `"`) {
		return condition{at, literal, holds}, nil
	}
	values, err := s.all[at : at+1].Decode(json.RawMessage("[" + literal + "]"))
	if err != nil || values[0] == nil {
		return condition{}, fmt.Errorf("%.80q needs a value of type %s", text, t)
	}
	return condition{at, values[0], holds}, nil
}

// compare orders two values of one type; nil is the least.
func compare(a, b any) int {
	switch {
	case a == b:
		return 0
	case a == nil:
		return -1
	case b == nil:
		return 1
	}
	switch a := a.(type) {
	case string:
		return cmp.Compare(a, as[string](b))
	case int64:
		return cmp.Compare(a, as[int64](b))
	case float64:
		return cmp.Compare(a, as[float64](b))
	}
	if as[bool](a) {
		return 1
	}
	return -1
}

// as converts a value whose type the schema guarantees. It returns the zero value for nil.
func as[T any](value any) T {
	v, _ := value.(T)
	return v
}
