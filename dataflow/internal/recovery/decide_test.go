// SPDX-License-Identifier: Apache-2.0

package recovery

// This file tests the decision and the records.

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

func TestDecide(t *testing.T) {
	t.Parallel()
	build := Build{{"in", "offsets", 1}, {"sum", "int", 2}}
	older := build[:1]
	id := func(n int64) TxID { return NewTxID(n, build, 1) }
	old := func(n int64) TxID { return NewTxID(n, older, 1) }
	for name, c := range map[string]struct {
		reports  [3]Report
		previous Build
		known    int64
		commit   TxID
		fresh    bool // of the second stage
		problem  string
	}{
		"first start":               {fresh: true},
		"first checkpoint, half":    {reports: [3]Report{{0, id(1)}}, fresh: true},
		"first checkpoint, whole":   {reports: [3]Report{{0, id(1)}, {0, id(1)}, {0, id(1)}}, commit: id(1)},
		"all have prepared":         {reports: [3]Report{{id(4), id(5)}, {id(4), id(5)}, {id(4), id(5)}}, previous: build, commit: id(5)},
		"one has not prepared":      {reports: [3]Report{{id(4), id(5)}, {id(4), 0}, {id(4), id(5)}}, previous: build, commit: id(4)},
		"one has committed":         {reports: [3]Report{{id(4), id(5)}, {id(5), 0}, {id(4), id(5)}}, previous: build, commit: id(5)},
		"one has prepared further":  {reports: [3]Report{{id(4), id(5)}, {id(5), id(6)}, {id(5), 0}}, previous: build, commit: id(5)},
		"prepared in two attempts":  {reports: [3]Report{{id(4), id(5)}, {id(4), NewTxID(5, build, 2)}, {id(4), id(5)}}, previous: build, commit: id(4)},
		"prepared by another build": {reports: [3]Report{{id(4), old(5)}, {id(4), old(5)}, {id(4), old(5)}}, previous: build, commit: id(4)},
		"new stage":                 {reports: [3]Report{{old(4), id(5)}, {0, id(5)}}, previous: older, commit: old(4), fresh: true},
		"stage that returns":        {reports: [3]Report{{old(4), 0}, {id(2), 0}, {id(2), id(3)}}, previous: older, commit: old(4), fresh: true},
		"empty state":               {reports: [3]Report{{id(4), 0}, {id(4), 0}}, previous: build, problem: `task 1 of operator "sum" has no state`},
		"old state":                 {reports: [3]Report{{id(3), 0}, {id(4), 0}, {id(4), 0}}, previous: build, problem: "has the state of checkpoint 3"},
		"only a prepare is left":    {reports: [3]Report{{0, id(5)}}, problem: "has prepared checkpoint 5"},
		"everything is lost":        {known: 4, problem: "checkpoint 4 was committed"},
	} {
		d, err := Decide(Input{Build: build, Reports: [][]Report{c.reports[:1], c.reports[1:]}, Previous: c.previous, Known: c.known})
		if c.problem != "" {
			if err == nil || !strings.Contains(err.Error(), c.problem) {
				t.Errorf("%s: %v", name, err)
			}
		} else if err != nil || d.Commit != c.commit || d.Fresh[1] != c.fresh {
			t.Errorf("%s: %+v, %v", name, d, err)
		}
	}
}

func TestARetiredStageReturnsAtItsLastCheckpoint(t *testing.T) {
	t.Parallel()
	with := Build{{"sum", "int", 1}, {"inbox", "kept", 1}, {"other", "int", 1}}
	without := with[:1]
	last := NewTxID(4, with, 1)
	in := Input{
		Build: without, Removed: []string{"inbox", "other"}, Previous: with, Reports: [][]Report{{{last, NewTxID(5, without, 2)}}},
		Outlives: func(s Stage) bool { return s.StateType == "kept" },
	}
	want := Retired{{with[1], last}}
	if d, err := Decide(in); err != nil || d.Commit.Checkpoint() != 5 || !slices.Equal(d.Retired, want) {
		t.Fatal(d, err)
	}
	in = Input{Build: without, Previous: without, Retired: want, Reports: [][]Report{{{NewTxID(9, without, 2), 0}}}}
	if d, err := Decide(in); err != nil || !slices.Equal(d.Retired, want) {
		t.Fatal(d, err)
	}
	in.Build = with
	in.Reports = append(in.Reports, []Report{{NewTxID(3, with, 1), last}}, []Report{{last, 0}})
	if d, err := Decide(in); err != nil || len(d.Retired) > 0 || !slices.Equal(d.Returning, []TxID{0, last, 0}) {
		t.Fatal(d, err)
	}
}

func FuzzRetired(f *testing.F) {
	const stored = "\x01\x01\x00\x07\x00\x00\x50\x00\x00\x00\x00\x01\x01\x02in\x03int\x20"
	if r, err := DecodeRetired([]byte(stored)); err != nil || len(r) != 1 || r[0].At.Checkpoint() != 5 || string(r.Append(nil)) != stored {
		f.Fatal(r, err)
	}
	for n := range len(stored) {
		if _, err := DecodeRetired([]byte(stored[:n])); !errors.Is(err, ErrMalformed) {
			f.Errorf("%d bytes: %v", n, err)
		}
	}
	f.Add([]byte(stored))
	f.Add([]byte("\x01\xff\xff"))
	f.Add([]byte("\x02\x00\x00\x01\x00"))
	f.Fuzz(func(t *testing.T, data []byte) {
		r, err := DecodeRetired(data)
		if again, otherErr := DecodeRetired(r.Append(nil)); err == nil && (otherErr != nil || !slices.Equal(r, again)) {
			t.Errorf("%v becomes %v: %v", r, again, otherErr)
		}
	})
}

// TestStoredRecords pins the format, which states on disk depend on.
func TestStoredRecords(t *testing.T) {
	t.Parallel()
	const storedBuild, storedID = "\x01\x01\x02in\x03int\x20", "\x01\x07\x00\x00\x50\x00\x00\x00\x00"
	if b, err := DecodeBuild([]byte(storedBuild)); err != nil || !slices.Equal(b, Build{{"in", "int", 32}}) || string(b.Append(nil)) != storedBuild {
		t.Error(b, err)
	}
	if id, err := DecodeTxID([]byte(storedID)); err != nil || id.Checkpoint() != 5 || string(id.Append(nil)) != storedID {
		t.Error(id, err)
	}
	for n := range len(storedID) {
		_, idErr := DecodeTxID([]byte(storedID[:n]))
		if _, err := DecodeBuild([]byte(storedBuild[:n])); !errors.Is(err, ErrMalformed) || !errors.Is(idErr, ErrMalformed) {
			t.Errorf("%d bytes: %v, %v", n, err, idErr)
		}
	}
	if _, err := DecodeBuild([]byte("\x02\x00")); err == nil || !strings.Contains(err.Error(), "version 2") {
		t.Error(err)
	}
}
