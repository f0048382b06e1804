// SPDX-License-Identifier: Apache-2.0

package conformtest

// This file runs the programs in testdata, which read and write with other projects' libraries. Each takes a request on each line, as JSON,
// and prints an answer for it. A value in a tree is null, a boolean, an array, an object, or a string whose first letter says what it is.

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

// Request is a question to an oracle. The programs document their keys.
type Request map[string]any

// Answer has a value for each record of a request, or the error of the whole request.
type Answer struct {
	Error  string
	Values []any
}

// Oracle is the command line of a program.
type Oracle []string

func source(tb testing.TB, name string) string {
	tb.Helper()
	path := filepath.Join(testbed.Need(tb, testbed.Root), "dataflow/internal/conformtest/testdata", name)
	testbed.Input(path)
	return path
}

// Python returns the oracle that has Python's own json and csv, pyarrow and DuckDB.
func Python(tb testing.TB) Oracle {
	tb.Helper()
	testbed.NeedPython(tb)
	return Oracle{"python3", source(tb, "oracle.py"), testbed.NeedPart(tb, "build/connectors/python", "make oracles")}
}

// Confluent returns the oracle that has Confluent's serializers for Python.
func Confluent(tb testing.TB) Oracle {
	tb.Helper()
	testbed.NeedPython(tb)
	return Oracle{"python3", source(tb, "confluent.py"), testbed.NeedPart(tb, "build/connectors/confluent", "make connector-parts")}
}

// Java returns the oracle that has Apache Avro and Google's Protobuf.
func Java(tb testing.TB) Oracle {
	tb.Helper()
	return java(tb, testbed.NeedPart(tb, "build/connectors/java", "make oracles"), "Oracle.java")
}

// Spark returns the oracle that reads Parquet files with Apache Spark.
func Spark(tb testing.TB) Oracle {
	tb.Helper()
	testbed.UseJava17(tb)
	return java(tb, testbed.NeedPart(tb, "build/connectors/spark", "make spark"), "SparkOracle.java",
		"--add-opens=java.base/sun.nio.ch=ALL-UNNAMED", "--add-opens=java.base/java.nio=ALL-UNNAMED", "--add-opens=java.base/sun.util.calendar=ALL-UNNAMED",
		"-Djava.io.tmpdir="+tb.TempDir())
}

func java(tb testing.TB, jars, name string, options ...string) Oracle {
	tb.Helper()
	testbed.NeedJava(tb)
	return append(append(Oracle{"java", "-Xmx768m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", jars + "/*"}, options...), source(tb, name))
}

// Ask runs the program once for all requests.
func (o Oracle) Ask(tb testing.TB, requests []Request) []Answer {
	tb.Helper()
	var in, log bytes.Buffer
	for _, request := range requests {
		if err := json.NewEncoder(&in).Encode(request); err != nil {
			tb.Fatal(err)
		}
	}
	command := exec.CommandContext(tb.Context(), o[0], o[1:]...)
	command.Dir = tb.TempDir()
	command.Env = append(os.Environ(), "PYTHONUTF8=1")
	command.Stdin = &in
	command.Stderr = &log
	out, err := command.Output()
	answers := make([]Answer, len(requests))
	decoder := json.NewDecoder(bytes.NewReader(out))
	for i := 0; i < len(answers) && err == nil; i++ {
		err = decoder.Decode(&answers[i])
		for j, value := range answers[i].Values {
			answers[i].Values[j] = fromWire(value)
		}
	}
	if err != nil {
		tb.Fatalf("%v: %v\n%s", o, err, log.Bytes()[max(log.Len()-4000, 0):])
	}
	return answers
}

// Value returns that of a record, or an error, for a request that has count records.
func (a Answer) Value(index, count int) any {
	switch {
	case a.Error != "":
		return errors.New(a.Error)
	case len(a.Values) != count:
		return fmt.Errorf("there are %d records, and not %d", len(a.Values), count)
	}
	return a.Values[index]
}

// Saw passes the values of an answer to the accepted records of a case.
func (c *Case) Saw(by string, a Answer) {
	records := c.Accepted()
	for i, r := range records {
		r.Saw(by, a.Value(i, len(records)))
	}
}

func fromWire(value any) any {
	switch value := value.(type) {
	case []any:
		for i := range value {
			value[i] = fromWire(value[i])
		}
	case map[string]any:
		for key := range value {
			value[key] = fromWire(value[key])
		}
	case string:
		leaf, err := leafFromWire(value[0], value[1:])
		if err != nil {
			return err
		}
		return leaf
	}
	return value
}

func leafFromWire(letter byte, text string) (any, error) {
	switch letter {
	case 's':
		return text, nil
	case 'b':
		return hex.DecodeString(text)
	case 'f':
		return strconv.ParseFloat(text, 64)
	case 'n':
		if number, ok := new(big.Rat).SetString(text); ok {
			return number, nil
		}
	case 'd':
		days, err := strconv.ParseInt(text, 10, 64)
		return Date(days), err
	case 't', 'c':
		var t Ticks
		_, err := fmt.Sscanf(text, "%d*%d", &t.Count, &t.Unit)
		if letter == 'c' {
			return Coarse(t), err
		}
		return t, err
	}
	return nil, fmt.Errorf("%c: %s", letter, text)
}

// ForText returns the records for the oracle that writes JSON or CSV. Their times and durations have the letters T and D, and count
// nanoseconds. It skips those that have a string which no text can hold.
func (c *Case) ForText(wrappersAsRecords bool) (trees []any) {
	for _, r := range c.Records {
		tree, ok := r.forText(wrappersAsRecords)
		r.Skip = !ok
		if ok {
			trees = append(trees, tree)
		}
	}
	return trees
}

func (r *Record) forText(wrappersAsRecords bool) (tree any, ok bool) {
	ok = true
	var convert func(s *Shape, value any) any
	convert = func(s *Shape, value any) any {
		switch {
		case s.IsWrapper() && wrappersAsRecords:
			return map[string]any{s.Type.Field(0).Name: convert(s.Elem, value), "Valid": value != nil}
		case value == nil:
			return nil
		case s.Kind == Nullable:
			return convert(s.Elem, value)
		}
		switch value := value.(type) {
		case []any:
			for i := range value {
				value[i] = convert(s.Elem, value[i])
			}
		case map[string]any:
			for _, f := range s.Fields {
				value[f.Name] = convert(f.Shape, value[f.Name])
			}
			for key := range value {
				if s.Kind == Map {
					value[key] = convert(s.Elem, value[key])
				}
			}
		case string:
			ok = ok && strings.ToValidUTF8(value, "") == value
			return "s" + value
		default:
			return s.leafForText(value)
		}
		return value
	}
	tree = convert(r.shape, r.Want())
	return tree, ok
}

func (s *Shape) leafForText(value any) any {
	switch value := value.(type) {
	case []byte:
		if s.Type.String() != "[]uint8" {
			return "a" + hex.EncodeToString(value)
		}
		return "b" + hex.EncodeToString(value)
	case *big.Rat:
		if s.Kind == Decimal {
			return "s" + value.RatString()
		}
		return "n" + value.RatString()
	case float64:
		return "f" + strconv.FormatFloat(value, 'g', -1, 64)
	case time.Time:
		_, offset := value.Zone()
		return fmt.Sprintf("T%v %d", Nanoseconds(value), offset)
	case time.Duration:
		return fmt.Sprintf("D%d", value)
	}
	return value
}
