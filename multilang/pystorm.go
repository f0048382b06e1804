// SPDX-License-Identifier: Apache-2.0

package multilang

// This file reads pystorm's log message about an emit that it could not write, say for bytes that are no text. pystorm goes on then as
// if it had emitted: the tuple is lost without a trace but this one.

import (
	"cmp"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/gust-stream/gust/multilang/component"
)

const lostMark = "pystorm.serializers.serializer - Failed to send message: {"

// pystormGreeting begins the first message of a pystorm that logs to Storm.
const pystormGreeting = "pystorm StormHandler logging enabled"

// lost is an emit that never came.
type lost struct {
	anchors []ref
	id      any // a spout's
	want    bool
	reason  string
}

// lostEmit understands the message: it shows the emit as Python shows a dict, whose entries behind the tuple's values are wanted
// here, and then a stack trace.
func lostEmit(m *message) (lost, bool) {
	if m.level != component.Error {
		return lost{}, false
	}
	_, shown, _ := strings.Cut(cmp.Or(m.name, m.text), lostMark)
	if !strings.HasPrefix(shown, "'command': 'emit'") {
		return lost{}, false
	}
	shown, _, _ = strings.Cut(shown, "\nTraceback")
	_, trace, _ := strings.Cut(m.text, "\nTraceback")
	shown, unasked := cutEntry(strings.TrimSuffix(shown, "}"), "need_task_ids") // it is there only to say no
	shown, task := cutEntry(shown, "task")
	shown, _ = cutEntry(shown, "stream")
	shown, id := cutEntry(shown, "id")
	l := lost{id: id, want: unasked == nil && task == nil, reason: exception(trace)}
	if from := strings.LastIndex(shown, "'anchors': ["); from >= 0 {
		list, _, _ := strings.Cut(shown[from+len("'anchors': ["):], "]")
		for item := range strings.SplitSeq(list, ",") {
			if r := refOf([]byte(strings.Trim(item, " '\""))); r != 0 {
				l.anchors = append(l.anchors, r)
			}
		}
	}
	return l, true
}

// cutEntry takes the last entry off a dict, if it has this key and a plain value. A key among the tuple's values is not mistaken for it,
// since a bracket follows those.
func cutEntry(shown, key string) (rest string, value any) {
	key = ", '" + key + "': "
	if at := strings.LastIndex(shown, key); at >= 0 {
		if value = literal(shown[at+len(key):]); value != nil {
			return shown[:at], value
		}
	}
	return shown, nil
}

// literal reads a truth value, number or string as Python shows it; nil if the text is anything else.
func literal(text string) any {
	if text == "True" || text == "False" {
		return text == "True"
	}
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return n
	}
	if x, err := strconv.ParseFloat(text, 64); err == nil && strings.ContainsAny(text, ".e") {
		return x
	}
	if text == "" || text[0] != '\'' && text[0] != '"' {
		return nil
	}
	var out []byte
	for quote, rest := text[:1], text[1:]; rest != quote; {
		r, _, tail, err := strconv.UnquoteChar(rest, quote[0])
		if err != nil {
			return nil
		}
		out, rest = utf8.AppendRune(out, r), tail
	}
	return string(out)
}

// exception is the first line of a stack trace behind its head that is not indented.
func exception(trace string) string {
	_, frames, _ := strings.Cut(trace, "\n")
	for line := range strings.Lines(frames) {
		if line[0] != ' ' {
			return strings.TrimSpace(line)
		}
	}
	return "no reason given"
}
