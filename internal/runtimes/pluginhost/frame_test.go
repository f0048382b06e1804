// SPDX-License-Identifier: Apache-2.0

package pluginhost

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"strings"
	"testing"

	"go.uber.org/zap"
)

func framed(text string) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(text))), text...)
}

func TestReadReply(t *testing.T) {
	t.Parallel()
	r, err := readReply(bytes.NewReader(framed(`{"id":7,"body":[1]}`)))
	if err != nil || r.ID != 7 || string(r.Body) != "[1]" || r.Error != nil {
		t.Errorf("the reply is %+v, %v", r, err)
	}
	if _, err := readReply(bytes.NewReader(framed(`{"id":7}`)[:6])); !errors.Is(err, io.EOF) {
		t.Errorf("half a frame gives %v", err)
	}
	if _, err := readReply(strings.NewReader("\x80\x00\x00\x00")); err == nil || !strings.Contains(err.Error(), "announces 2147483648 bytes") {
		t.Errorf("a length of 2 GiB gives %v", err)
	}
}

// FuzzReplies checks that whatever a host writes, a pending call gets at most one reply, and that one is its own.
func FuzzReplies(f *testing.F) {
	good := framed(`{"id":1,"body":{"a":1}}`)
	for _, seed := range [][]byte{good, good[:9], bytes.Repeat(good, 2), framed(`{"id":2,"error":"x"}`), framed(""), {3, 255, 255, 255, '{'}} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		waiting := make(chan reply, 2)
		p := &process{pending: map[uint64]chan reply{1: waiting}}
		_ = p.deliver(bytes.NewReader(data))
		if len(waiting) > 1 || len(waiting) == 1 && (<-waiting).ID != 1 {
			t.Error("the call got a reply that is not its own")
		}
	})
}

func TestOutputIsBounded(t *testing.T) {
	t.Parallel()
	o := &output{log: zap.NewNop()}
	for _, part := range []string{"a\nb\n\nc", "d\n", strings.Repeat("x", 3*maxLine), "y\nend"} {
		if n, err := o.Write([]byte(part)); n != len(part) || err != nil {
			t.Fatal(n, err)
		}
	}
	o.flush()
	if got, want := strings.Join(o.last, " "), "cd "+strings.Repeat("x", maxLine)+" end"; got != want {
		t.Errorf("the last lines are %q", got)
	}
}
