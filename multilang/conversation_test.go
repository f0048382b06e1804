// SPDX-License-Identifier: Apache-2.0

package multilang

// This file tests that a child without gust's extensions can say and hear what it could with Storm's worker.

import (
	"bytes"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/multilang/codec"
)

func TestASpoutsIDIsAnyValue(t *testing.T) {
	t.Parallel()
	for _, id := range []string{`[3,7]`, `{"offset":7}`, new(big.Int).Lsh(big.NewInt(1), 70).String()} {
		var m message
		if err := newDecoder(codec.JSON, streams(), false).decode([]byte(`{"command":"emit","tuple":["x"],"id":`+id+`}`), &m); err != nil {
			t.Fatal(err)
		}
		ack, err := appendCommand(nil, codec.JSON, command{"ack", m.id})
		if want := `{"command":"ack","id":` + id + "}\nend\n"; err != nil || string(ack) != want {
			t.Errorf("the ack is %q with error %v, want %q", ack, err, want)
		}
	}
}

func TestTheFirstEmitMayBeEmpty(t *testing.T) {
	t.Parallel()
	var m message
	if err := newDecoder(codec.JSON, streams(), true).decode([]byte(`{"command":"emit","tuple":[]}`), &m); err != nil {
		t.Error(err)
	}
}

func TestTheFieldsOfOtherCommandsAreIgnored(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		`{"command":"log","id":null,"msg":"hello"}`,
		`{"command":"log","msg":"hello","id":""}`,
		`{"command":"error","stream":"","msg":"hello"}`,
	} {
		var m message
		if err := newDecoder(codec.JSON, streams(), true).decode([]byte(text), &m); err != nil || m.text != "hello" {
			t.Errorf("%s has the text %q with error %v", text, m.text, err)
		}
	}
	var m message
	if err := newDecoder(codec.JSON, streams(), false).decode([]byte(`{"command":"emit","tuple":["x"],"anchors":["a"]}`), &m); err != nil {
		t.Errorf("a spout's emit with anchors: %v", err)
	}
}

func TestOnlyGustsPackageIsAskedToFinishItsBatch(t *testing.T) {
	t.Parallel()
	for answer, want := range map[string]string{`{"pid":1}`: `[]`, `\n{"pid":1}`: `["flush"]`} {
		heard := filepath.Join(t.TempDir(), "heard")
		b := startBolt(t, Settings{}, "sh", "-c", `printf '`+answer+`\nend\n'; exec cat 3>&1 >"$0"`, heard)
		b.deliver("before")
		b.bolt.FinishBatch()
		b.deliver("after")
		var text []byte
		b.until("both tuples", func() bool {
			text, _ = os.ReadFile(heard) // It is missing at first.
			return bytes.Contains(text, []byte("after"))
		})
		_, between, _ := strings.Cut(string(text), "before")
		between, _, _ = strings.Cut(between, "after")
		if !strings.Contains(between, `"task":-1,"tuple":`+want) || strings.Contains(between, "flush") != strings.Contains(want, "flush") {
			t.Errorf("after the answer %s, the child hears %q, want a heartbeat with %s", answer, between, want)
		}
	}
}

func TestAWriteEndsBetweenMessages(t *testing.T) {
	t.Parallel()
	message := func(size int) string { return strings.Repeat("x", size-len(messageEnd)) + messageEnd }
	half := message(atomicWrite / 2)
	text := []byte(half + half + half + message(3*atomicWrite) + message(10))
	var sizes []int
	for len(text) > 0 {
		sizes = append(sizes, firstWrite(text))
		text = text[firstWrite(text):]
	}
	if diff := cmp.Diff([]int{atomicWrite, atomicWrite / 2, 3 * atomicWrite, 10}, sizes); diff != "" {
		t.Error(diff)
	}
}
