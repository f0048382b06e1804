// SPDX-License-Identifier: Apache-2.0

// This file checks what a subscriber asks for against what it may know.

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

// Query is the operators that run for a subscriber where the stream is: filter, sample, then projection or aggregate.
type Query struct {
	// Where are conditions that all must hold, such as "price>=10" or "symbol=ACME". None holds for nil.
	Where []string `json:"where,omitempty"`
	// Sample is the share of rows that is taken, the same ones each time; 0 takes all.
	Sample float64 `json:"sample,omitempty"`
	// Fields are those of the result; none means all that are granted. With a Window they may be count(), and count, sum, min, max
	// and avg of a field, as in "sum(price)"; the plain ones make the groups, _time is the window's start and _row the group's first row.
	Fields []string      `json:"fields,omitempty"`
	Window time.Duration `json:"window_ns,omitempty"`
	// Part, from 0, says which of Parts subscribers this is that share the rows. Windows are not divided.
	Part  int64 `json:"part,omitempty"`
	Parts int64 `json:"parts,omitempty"`
}

// scope finds fields by name. It is the only way from a subscriber's words to a row's values, and what is not granted is not in it.
type scope struct{ all, visible Schema }

func (s scope) find(name string) (int, Type, error) {
	if name = strings.TrimSpace(name); s.visible.index(name) < 0 {
		return 0, "", noField(name, s.visible)
	}
	at := s.all.index(name)
	return at, s.all[at].Type, nil
}

func noField(name string, s Schema) error {
	return fmt.Errorf("no field %.80q; there are %s", name, strings.Join(s.Names(), ", "))
}

// Start makes a Run that begins at a row, for a subscriber that is granted these fields; none means all.
func (q Query) Start(d Definition, granted []string, from int64) (*Run, error) {
	switch {
	case len(q.Fields) > MostColumns || len(q.Where) > mostFields:
		return nil, fmt.Errorf("a query has at most %d fields and %d conditions", MostColumns, mostFields)
	case q.Sample < 0 || q.Sample > 1:
		return nil, errors.New("a sample is a share between 0 and 1")
	case q.Window < 0 || q.Window%time.Millisecond != 0:
		return nil, errors.New("a window is a positive number of whole milliseconds")
	case q.Part < 0 || q.Part >= max(q.Parts, 1):
		return nil, fmt.Errorf("there is no part %d of %d", q.Part, q.Parts)
	}
	own, added := d.Schema.Only(granted), Schema{{RowField, Int}, {TimeField, Int}}
	s := scope{all: slices.Concat(d.Schema, added), visible: slices.Concat(own, added)}
	r := &Run{query: q, shed: d.Shedding, next: from, span: q.Window.Milliseconds()}
	if d.Shedding.By == ShedWindow {
		r.span = cmp.Or(r.span, d.Shedding.Window.Milliseconds())
	}
	var err error
	if r.priority, _, err = s.find(d.Shedding.Field); err != nil && d.Shedding.By == ShedPriority {
		r.shed.By = ShedRandom // which rows stay would tell of the field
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
		case c.function == "" && slices.Contains(r.columns, c): // a result could be many times as long as its row
			return nil, fmt.Errorf("field %.80q comes twice", text)
		}
		r.columns, r.Schema = append(r.columns, c), append(r.Schema, Field{text, t})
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
		return column{}, "", fmt.Errorf("no function %.80q; there are count, sum, min, max, avg", function)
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
	holds [3]bool // if the field is less, equal, greater
}

func (s scope) condition(text string) (condition, error) {
	start := max(strings.IndexAny(text, "<>=!"), 0)
	literal := strings.TrimLeft(text[start:], "<>=!")
	holds, ok := map[string][3]bool{
		"<": {true, false, false}, "<=": {true, true, false}, "=": {false, true, false},
		">": {false, false, true}, ">=": {false, true, true}, "!=": {true, false, true},
	}[text[start:len(text)-len(literal)]]
	if !ok {
		return condition{}, fmt.Errorf("%.80q is no condition: it takes a field, one of = != < <= > >=, and a value", text)
	}
	at, t, err := s.find(text[:start])
	if err != nil {
		return condition{}, err
	}
	if literal = strings.TrimSpace(literal); t == String && !strings.HasPrefix(literal, `"`) {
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

// as is a value whose type its schema has vouched for, or the zero for nil.
func as[T any](value any) T {
	v, _ := value.(T)
	return v
}
