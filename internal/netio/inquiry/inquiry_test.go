// SPDX-License-Identifier: Apache-2.0

package inquiry

import (
	"bytes"
	"encoding/hex"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// Java's NoteTest has the same note and the same greeting.
const (
	sharedNote     = "03" + "0102030405060708" + "00000009" + "fffffffffffffffe" + "00000001" + "00000002" + "000000000000000a" + "000000000000000b" + "fffffffffffffff4"
	sharedGreeting = " inquiry/1/7fedcba987654321/a1c4d2e5/own"
)

func TestANoteHasTheBytesThatJavaReads(t *testing.T) {
	t.Parallel()
	want := Note{Kind: Ask, From: 0x0102030405060708, Asker: 9, Round: -2, Members: []Member{10}, Roots: []int64{11, -12}}
	if got := hex.EncodeToString(want.Encode()); got != sharedNote {
		t.Errorf("got %s, want %s", got, sharedNote)
	}
	got, err := Decode(want.Encode())
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestMalformedNotesAreRefused(t *testing.T) {
	t.Parallel()
	valid := Note{Kind: Report, Roots: []int64{1}}.Encode()
	for name, b := range map[string][]byte{
		"Empty":        nil,
		"Cut":          valid[:len(valid)-1],
		"Longer":       append(slices.Clone(valid), 0),
		"UnknownKind":  append([]byte{6}, valid[1:]...),
		"HugeLength":   append(slices.Clone(valid[:21]), bytes.Repeat([]byte{0xff}, 8)...),
		"TooManyRoots": Note{Kind: Ask, Roots: make([]int64, MaxRoots+1)}.Encode(),
	} {
		if _, err := Decode(b); !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: got %v, want ErrMalformed", name, err)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(Note{Kind: Ask, Members: []Member{1, 2}, Roots: []int64{3}}.Encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		ParseGreeting(string(b))
		if n, err := Decode(b); err == nil && !bytes.Equal(n.Encode(), b) {
			t.Errorf("%x is encoded again as %x", b, n.Encode())
		}
	})
}

func TestGreetings(t *testing.T) {
	t.Parallel()
	java := Greeting{Member: 0x7fedcba987654321, Topology: 0xa1c4d2e5, OwnTasksOnly: true}
	if java.String() != sharedGreeting {
		t.Errorf("got %q, want %q", java, sharedGreeting)
	}
	for worker, want := range map[string]Greeting{
		"6bfed975" + sharedGreeting:          java,
		"host:6700 inquiry/1/5/0/any gust/1": {Member: 5},
		"host:6700 gust/1":                   {},
		"host:6700 inquiry/2/5/0/any":        {},
		"host:6700 inquiry/1/x/0/any":        {},
	} {
		if got := ParseGreeting(worker); got != want {
			t.Errorf("%q: got %#v, want %#v", worker, got, want)
		}
	}
	if got := Checksum("wörter-1"); got != 0xa5868be3 {
		t.Errorf("the checksum is %#x, which Java does not compute", got)
	}
}

func TestAForgottenRootStaysForTwoTimeouts(t *testing.T) {
	t.Parallel()
	f := Forgotten{Timeout: time.Minute}
	for _, added := range []time.Duration{0, 119 * time.Second, time.Hour} {
		root := int64(added) + 1
		f.Add(root, added)
		if !f.Has(root, added+119*time.Second) {
			t.Errorf("the root of %v is gone too early", added)
		}
		if f.Has(root+1, added+119*time.Second) {
			t.Errorf("the set has a root that was not added at %v", added)
		}
	}
	if f.Has(int64(time.Hour)+1, time.Hour+7*time.Minute) {
		t.Error("a root has stayed for seven timeouts")
	}
}

// lonelyMember is a mesh of one member, and a spout whose trees are all pending. It answers each probe.
type lonelyMember struct {
	sent    []Note
	pending map[int64]bool
}

func (m *lonelyMember) Members() []Member         { return []Member{1} }
func (m *lonelyMember) Send(_ Member, n Note)     { m.sent = append(m.sent, n) }
func (m *lonelyMember) IsPending(root int64) bool { return m.pending[root] }
func (m *lonelyMember) Probe() []int64            { return []int64{-1} }
func (m *lonelyMember) Fail(root int64)           { delete(m.pending, root) }

func (m *lonelyMember) Pending() (roots []int64) {
	for root := range m.pending {
		roots = append(roots, root)
	}
	return roots
}

func TestManySuspectsTakeSeveralRoundsWithoutAPause(t *testing.T) {
	t.Parallel()
	m := &lonelyMember{pending: map[int64]bool{}}
	for root := range int64(3*MaxRoots + 1) {
		m.pending[root] = true
	}
	a := NewAsker(m, m, 1, time.Minute, func() int64 { return 7 })
	a.Suspect(0, false)
	for a.Advance(shortestPause) != Never && len(m.sent) < 10 {
		a.Report(Note{Kind: Report, From: 1, Round: 7})
		a.Answer(-1, shortestPause)
		if len(m.pending) == 0 {
			break
		}
	}
	if len(m.sent) != 4 || len(m.pending) != 0 {
		t.Errorf("%d trees are pending after %d rounds, want none after 4", len(m.pending), len(m.sent))
	}
}

func TestAResponderBoundsWhatPeersMakeItKeep(t *testing.T) {
	t.Parallel()
	r := NewResponder(&lonelyMember{}, nil, Joined)
	for i := range 10 * maxMarked {
		r.Receive(Note{Kind: Ask, Asker: int32(i), Members: []Member{2}}, 0)
		r.Receive(Note{Kind: Mark, Round: int64(i)}, 0)
	}
	if len(r.questions) != maxQuestions || len(r.marked) != maxMarked {
		t.Errorf("it keeps %d questions and the marks of %d rounds", len(r.questions), len(r.marked))
	}
	r.Advance(forgetAfter + 1)
	if r.IsBusy() {
		t.Error("it keeps rounds that never complete")
	}
}
