// SPDX-License-Identifier: Apache-2.0

package conformtest

// This file runs the suite for one connector, and judges what it has done.

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

//nolint:gochecknoglobals // The flags of a test binary must exist before it starts.
var (
	seedFlag  = flag.Uint64("conformance.seed", 1, "the seed of the generated types and values")
	typesFlag = flag.Int("conformance.types", defaultTypes, "the number of generated types for each connector")
)

// Each type has recordsPerType records. The connector gets batchTypes types at a time, and a run shows up to maxFindings faults.
const (
	recordsPerType = 10
	batchTypes     = 500
	maxFindings    = 12
)

// Connector describes a format or a sink in one direction.
type Connector struct {
	// Tag is the key of its tags, or "". Options has what may follow the name there.
	Tag     string
	Options []Option
	// TimeUnit and DurationUnit are those to which it rounds without an option. The default is a nanosecond.
	TimeUnit, DurationUnit time.Duration
	// Allows, unless it is nil, says which shapes to generate. It is asked about each part of a type, with the option of its field.
	Allows func(*Shape) bool
	// Flat generates only structs whose fields have no parts.
	Flat bool
	// Unexported says that the connector carries unexported fields outside the key of a Result too.
	Unexported bool
	// Reads says that the records come from another program, so that an error need not name its record: the source adds the offset.
	Reads bool
	// Divisor shortens the run of a slow connector to that fraction.
	Divisor int
	// Carry fills in the outcomes of the cases.
	Carry func(t *testing.T, cases []*Case)
}

// Option is an option of a tag, with its documented effect.
type Option struct {
	Text string
	// For has the kinds to which it applies, also within pointers and lists.
	For []Kind
	// OfList says that it applies only to a field that is itself a List of those.
	OfList bool
	// Unit is that to which a time or a duration is rounded, and which an integer counts. It is [Day] for a date.
	Unit time.Duration
	// Scale is the number of an integer's digits that are after the point.
	Scale int
	// ZeroIsNull says that a zero value is null, or is left out.
	ZeroIsNull bool
	// Limits has the integers on both sides of the limits of its column.
	Limits []int64
	// Texts, unless it is nil, has the strings for the field. The first must be accepted.
	Texts []string
}

// Day is the unit of dates.
const Day = 24 * time.Hour

// Case is a type with its records.
type Case struct {
	Shape *Shape
	// Refusal is the error with which the connector refuses the type when a job is built.
	Refusal error
	// The first record has only ordinary values, so it must be accepted.
	Records []*Record
}

// Record is a value of a struct, whose first field has a number that no other record has.
type Record struct {
	Value reflect.Value
	// Err is the error with which the connector refuses the record. Skip says that the other program cannot express it.
	Err  error
	Skip bool

	shape *Shape
	seen  []sight
}

type sight struct {
	by    string
	value any
}

// Want returns the record as a tree of the values that [Record.Saw] lists.
func (r *Record) Want() any { return r.shape.model(r.Value) }

// Saw notes what a reader has made of the record. The value is an error, or a tree of nil, bool, string, []byte, *big.Rat for an exact
// number, float64, time.Time, [Date], [Ticks], [Coarse], time.Duration, []any, and map[string]any for records and maps. A string may also stand for
// a number, a time or Base64, as in JSON. Names are compared without regard to case and underscores.
func (r *Record) Saw(by string, value any) { r.seen = append(r.seen, sight{by, value}) }

// Read notes a value of the record's own type that has come back from gust.
func (r *Record) Read(v reflect.Value) { r.Saw("gust", r.shape.model(v)) }

// Accepted returns the records that the connector has not refused.
func (c *Case) Accepted() []*Record {
	return slices.DeleteFunc(slices.Clone(c.Records), func(r *Record) bool { return c.Refusal != nil || r.Err != nil || r.Skip })
}

// Run tests a connector.
func Run(t *testing.T, c Connector) {
	t.Helper()
	findings, count := c.run(t, *seedFlag, max(*typesFlag/cmp.Or(c.Divisor, 1), 1))
	for _, finding := range findings[:min(len(findings), maxFindings)] {
		t.Error(finding)
	}
	t.Logf("seed %d: %d types, of which %d are refused; %d records are equal, and %d are refused; %d faults",
		*seedFlag, count.types, count.refusedTypes, count.equal, count.refused, len(findings))
}

type counts struct{ types, refusedTypes, equal, refused int }

func (c Connector) run(t *testing.T, seed uint64, types int) (findings []string, count counts) {
	t.Helper()
	for batch := range slices.Chunk(make([]*Case, types), batchTypes) {
		cases := make([]*Case, len(batch))
		for i := range cases {
			g := generator{Connector: c, Rand: rand.New(rand.NewPCG(seed, uint64(count.types+i)))}
			cases[i] = g.newCase(count.types + i)
		}
		c.Carry(t, cases)
		for _, each := range cases {
			if err := each.judge(c.Reads, &count); err != nil {
				findings = append(findings, fmt.Sprintf("type %d: %.1500v\n\tin %v", count.types, err, each.Shape.Type))
			}
			count.types++
		}
	}
	// A connector that refuses everything has no wrong values.
	if count.refusedTypes > count.types/2 || count.refused > 2*count.equal {
		findings = append(findings, fmt.Sprintf("too much is refused: %+v", count))
	}
	return findings, count
}

// fieldName matches the names of the fields of generated types and of the project's own.
var fieldName = regexp.MustCompile(`\b([FfE]\d+|[Kk]ey|[Vv]alue|[Rr]ecord)\b`)

// judge returns the first fault.
func (c *Case) judge(reads bool, count *counts) error {
	if c.Refusal != nil {
		count.refusedTypes++
		if !fieldName.MatchString(strings.ReplaceAll(c.Refusal.Error(), c.Shape.Type.String(), "")) {
			return fmt.Errorf("the refusal names no field: %w", c.Refusal)
		}
		return nil
	}
	for i, r := range c.Records {
		switch {
		case r.Skip:
			continue
		case r.Err != nil && i == 0:
			return fmt.Errorf("an ordinary record is refused: %w", r.Err)
		case r.Err != nil && !reads && !strings.Contains(r.Err.Error(), strconv.FormatInt(r.Value.Field(0).Int(), 10)):
			return fmt.Errorf("the error does not name its record: %w", r.Err)
		case r.Err != nil:
			count.refused++
			continue
		case len(r.seen) == 0:
			return fmt.Errorf("record %d was neither refused nor read", i)
		}
		for _, s := range r.seen {
			if err, failed := s.value.(error); failed {
				return fmt.Errorf("%s cannot read record %d: %w", s.by, i, err)
			}
			if err := c.Shape.match(r.Want(), s.value); err != nil {
				return fmt.Errorf("%s reads another value from record %d: %w", s.by, i, err)
			}
		}
		count.equal++
	}
	return nil
}
