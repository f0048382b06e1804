// SPDX-License-Identifier: Apache-2.0

package files

// This file tests that no file is read again, by any worker, when an upgrade changes how it would be read.

import (
	"fmt"
	"math/big"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/charmap"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
	"github.com/gust-stream/gust/internal/testbed"
)

// count runs a job with four workers to its end, and returns the number of its records and its error.
func count[T any](t *testing.T, state *engine.Memory, open func() dataflow.Source[T]) string {
	t.Helper()
	df := jobtest.New("copy")
	in := dataflow.From(df, "in", apart[T]{open(), open(), open(), open()})
	dataflow.Discard(dataflow.Rejected(in))
	out := jobtest.Collect(in, "out")
	err := jobtest.Start(t, df, state, false).Wait()
	return fmt.Sprintf("[%d] %v", len(out.Values()), err)
}

func TestNoFileIsReadAgainWithOtherOptions(t *testing.T) {
	dir := t.TempDir()
	state := new(engine.Memory)
	for i := range 8 {
		save(t, fmt.Sprint(dir, "/", i), fmt.Sprint("name\ncaf\xe9", i, "\ntea\n"))
	}
	type before struct{ Name string }
	type after struct{ Name, Shop string }
	latin := func() dataflow.Source[before] { return CSV[before](dir, Encoding(charmap.Windows1252)) }
	expect := func(got, want string) {
		t.Helper()
		if !strings.Contains(got, want) {
			t.Fatalf("got %s, want %s", got, want)
		}
	}
	expect(count(t, state, func() dataflow.Source[before] { return CSV[before](dir) }), "[8] <nil>")
	expect(count(t, state, latin), "[0] <nil>")
	expect(count(t, state, func() dataflow.Source[after] { return CSV[after](dir, Separator(';'), MaxRecord(3)) }), "[0] <nil>")
	testbed.Must(t, os.Rename(dir+"/0", dir+"/0.1"))
	save(t, dir+"/new", "name\ncaf\xe9\n")
	expect(count(t, state, latin), "[1] <nil>")
	expect(count(t, state, func() dataflow.Source[string] { return Lines(dir, dataflow.Text()) }), "between CSV and lines")
}

func TestAReportWithATitleIsReplaced(t *testing.T) {
	dir := t.TempDir()
	state := new(engine.Memory)
	type row struct{ Name, Shop string }
	for i, c := range []struct{ records, want string }{
		{"ann,a\n", "[1] <nil>"},
		{"ann,a\nbob,b\n", "[1] <nil>"},
		{"cat,c\ndan,d\neve,e\n", "[3] <nil>"},
		{"cat,c\nfay,f\n", "has changed since it was read"},
	} {
		path := save(t, dir+"/report.csv", "Daily report\n\nname,shop\n"+c.records)
		testbed.Must(t, os.Chtimes(path, time.Time{}, time.Unix(int64(1000+i), 0)))
		if got := count(t, state, func() dataflow.Source[row] { return CSV[row](dir) }); !strings.Contains(got, c.want) {
			t.Fatalf("%q: got %s, want %s", c.records, got, c.want)
		}
	}
}

func TestALogWithABannerIsReplaced(t *testing.T) {
	dir := t.TempDir()
	state := new(engine.Memory)
	for i := range int64(2) {
		path := save(t, dir+"/log", fmt.Sprintf("#Software: a server\n#Fields: time\n%d\n", i))
		testbed.Must(t, os.Chtimes(path, time.Time{}, time.Unix(1000+i, 0)))
		if got := count(t, state, func() dataflow.Source[string] { return Lines(dir, dataflow.Text()) }); got != "[3] <nil>" {
			t.Fatalf("got %s from log %d", got, i)
		}
	}
}

func TestDecimalsFollowTheRulesOfNumbers(t *testing.T) {
	for cell, want := range map[string]string{"1,5": "3/2", "010/2": "5/1", "1.000": "has a point", "1_0": "underscore", "1/0": "not a number"} {
		value := new(big.Rat)
		err := parserOf(gotype.For[big.Rat](), csvOptions{decimalComma: true})([]byte(cell), reflect.ValueOf(value).Elem())
		if got := fmt.Sprint(value, err); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", cell, got, want)
		}
	}
}
