// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file generates what the children of a topology say. The spout source emits to the bolt relay, which emits to the two tasks of sink.

package multilang

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

const (
	// turnsBefore is the number of tuples that relay processes before it stops reading.
	turnsBefore = 150
	// turnsInBacklog tuples, each with a long text, fill the pipe and the worker's queue for it.
	turnsInBacklog = 350
)

// step is one message of a child. testdata/player.py replaces $ID with the id of the bolt's tuple, and "$TASK" with a task of Target.
type step struct {
	Text   string `json:"text"`
	Target string `json:"target"`
	Waits  bool   `json:"waits"` // for task ids
	Holds  bool   `json:"holds"` // the child first stops until the drain has begun
}

// conversation has the answers of source to each next, and the answers of relay to each tuple.
type conversation struct {
	Source [][]step `json:"source"`
	Relay  [][]step `json:"relay"`

	tracked int // the number of tuples that source gets an ack or a fail for
}

// fields are the members of a message.
type fields map[string]any

// plainValues has each kind of JSON value, with the limits of Java's integers.
func plainValues() []string {
	return []string{
		`null`, `true`, `false`, `0`, `-1`, `2147483648`, `9007199254740993`, `-9223372036854775808`, `18446744073709551616`,
		`1.5`, `2.0`, `-2.5e-7`, `1e21`, `0.30000000000000004`, `""`, `"17"`, `"end"`, `"a\nend\nb"`, `"\"\\/<&>\t\u0000"`, `"ä€😀"`,
		`"\u2028\ud83d\ude00"`, `[]`, `[3,7]`, `{}`, `{"partition":3,"offset":4294967296,"key":null}`,
	}
}

type generator struct {
	*rand.Rand

	t *testing.T
}

func generate(t *testing.T, seed uint64) conversation {
	t.Helper()
	g := generator{rand.New(rand.NewPCG(seed, 0)), t}
	var c conversation
	const last = turnsBefore + turnsInBacklog
	for turn := range last + 1 {
		emit := g.emit("relay")
		emit["id"] = g.value(2)
		if turn < len(plainValues()) {
			emit["id"] = json.RawMessage(plainValues()[turn])
		}
		answer := g.answer()
		if turn >= turnsBefore {
			emit = fields{"command": "emit", "id": emit["id"], "tuple": []any{turn, strings.Repeat("x", 200+g.IntN(200))}}
		}
		if turn == last { // Its ack shows that all earlier tuples have reached the sinks.
			emit["id"] = json.RawMessage(`"last"`)
			answer = g.steps(fields{"command": "emit", "anchors": "$ID", "tuple": []int{0, 0}}, fields{"command": "ack", "id": "$ID"})
		}
		answer[0].Holds = turn == turnsBefore
		if id, _ := emit["id"].(json.RawMessage); string(id) != "null" {
			c.tracked++
		}
		c.Source = append(c.Source, g.steps(append(g.remarks(), emit)...))
		if emit["stream"] != "unheard" {
			c.Relay = append(c.Relay, answer)
		}
	}
	return c
}

// value returns a value with lists and objects up to a depth.
func (g generator) value(depth int) json.RawMessage {
	switch kind := g.IntN(4); {
	case depth > 0 && kind == 0:
		return fmt.Appendf(nil, `[%s,%s]`, g.value(depth-1), g.value(depth-1))
	case depth > 0 && kind == 1:
		return fmt.Appendf(nil, `{"b":%s,"a":%s}`, g.value(depth-1), g.value(depth-1))
	default:
		return json.RawMessage(plainValues()[g.IntN(len(plainValues()))])
	}
}

// emit returns an emit on one of the streams that source and relay declare. target is the component that reads them.
func (g generator) emit(target string) fields {
	emit := []fields{
		{"tuple": []any{g.value(2), g.value(2)}},
		{"tuple": []any{g.value(2), g.value(2)}, "stream": nil, "task": nil},
		{"tuple": []any{g.value(2), g.value(2)}, "stream": "default"},
		{"tuple": []any{}, "stream": "empty"},
		{"tuple": []any{g.value(2)}, "stream": "direct", "task": directTo(target)},
		{"tuple": []any{g.value(2)}, "stream": "unheard"},
	}[g.IntN(6)]
	emit["command"] = "emit"
	if choice := g.IntN(4); choice < 3 {
		emit["need_task_ids"] = []any{true, false, nil}[choice]
	}
	return emit
}

// directTo is the task of a direct emit, by the name of its component.
type directTo string

func (directTo) MarshalText() ([]byte, error) { return []byte("$TASK"), nil }

// answer returns what relay says about one tuple.
func (g generator) answer() []step {
	messages := g.remarks()
	for range g.IntN(3) {
		emit := g.emit("sink")
		emit["anchors"] = []any{nil, []string{}, "$ID", []string{"$ID"}}[g.IntN(4)]
		messages = append(messages, emit)
	}
	if g.IntN(8) == 0 {
		messages = append(messages, fields{"command": []string{"sync", "unknown"}[g.IntN(2)]})
	}
	return g.steps(append(messages, fields{"command": []string{"ack", "ack", "ack", "fail"}[g.IntN(4)], "id": "$ID"})...)
}

// remarks returns at most one message that gets no answer.
func (g generator) remarks() []fields {
	remarks := []fields{
		{"command": "log", "msg": "a line\nend\nand another"},
		{"command": "log", "msg": "with a level", "level": g.IntN(5), "id": nil, "anchors": nil},
		{"command": "metrics", "name": "played", "params": g.IntN(100)},
		{"command": "error", "msg": "an error that ends nothing"},
	}
	if choice := g.IntN(5 * len(remarks)); choice < len(remarks) {
		return []fields{remarks[choice]}
	}
	return nil
}

// steps writes messages, some of them on several lines.
func (g generator) steps(messages ...fields) (steps []step) {
	for _, message := range messages {
		text, err := json.Marshal(message)
		if g.IntN(4) == 0 {
			text, err = json.MarshalIndent(message, "", " ")
		}
		testbed.Must(g.t, err)
		target, isDirect := message["task"].(directTo)
		wanted, isSet := message["need_task_ids"].(bool)
		asks := wanted || !isSet
		steps = append(steps, step{Text: string(text), Target: string(target), Waits: message["command"] == "emit" && asks && !isDirect})
	}
	return steps
}
