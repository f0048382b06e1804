// SPDX-License-Identifier: Apache-2.0

package blobsync

import (
	"testing"

	"github.com/gust-stream/gust/cluster"
)

// blob is at version 2, which the given Nimbuses hold.
func blob(content *cluster.BlobContent, holders ...string) *cluster.Blob {
	b := &cluster.Blob{Sequence: 2, Content: content, Holders: []cluster.BlobHolder{{Addr: "b", Sequence: 1}}}
	for _, addr := range holders {
		b.Holders = append(b.Holders, cluster.BlobHolder{Addr: addr, Sequence: 2})
	}
	return b
}

func threeNimbuses() *members {
	return &members{self: "a", leader: "a", leads: true, live: map[string]int32{"a": 0, "b": 0, "c": 0}, rivals: []string{"b", "c"}}
}

func TestAssess(t *testing.T) {
	t.Parallel()
	local := &cluster.BlobContent{Checksum: 1}
	for name, c := range map[string]struct {
		blob  *cluster.Blob
		local *cluster.BlobContent
		want  verdict
	}{
		"missing":                       {blob(nil, "a"), nil, unconfirmed},
		"as described":                  {blob(local, "b"), local, current},
		"other metadata":                {blob(&cluster.BlobContent{Checksum: 1, Meta: []byte{1}}, "b"), local, unconfirmed},
		"outdated, the holder is down":  {blob(&cluster.BlobContent{Writer: "d"}, "d"), local, unconfirmed},
		"own update, a holder runs":     {blob(&cluster.BlobContent{Writer: "a"}, "a", "b"), local, unconfirmed},
		"own update, no holder runs":    {blob(&cluster.BlobContent{Writer: "a"}, "a"), local, unconfirmed},
		"undescribed, registered":       {blob(nil, "a", "b"), local, current},
		"undescribed, a holder runs":    {blob(nil, "b"), local, unconfirmed},
		"undescribed, no holder is run": {blob(nil, "d"), local, current},
	} {
		if got := threeNimbuses().assess(c.blob, c.local); got != c.want {
			t.Errorf("%s: verdict %d, want %d", name, got, c.want)
		}
	}
}

func TestAStandbyDoesNotTrustAnUndescribedReplica(t *testing.T) {
	t.Parallel()
	m := threeNimbuses()
	m.leader, m.leads = "c", false
	if got := m.assess(blob(nil), &cluster.BlobContent{}); got != unconfirmed {
		t.Errorf("the verdict is %d", got)
	}
}

func TestUncontested(t *testing.T) {
	t.Parallel()
	local, other := &cluster.BlobContent{Checksum: 1}, &cluster.BlobContent{Checksum: 2}
	for name, c := range map[string]struct {
		writer string
		peer   *cluster.BlobContent
		want   bool
	}{
		"all agree":                     {"b", local, true},
		"own version, the peer is new":  {"a", nil, true},
		"own version, the peer differs": {"a", other, false},
		"the writer has lost its disk":  {"b", nil, false},
		"the writer is down":            {"c", local, false},
	} {
		if got := uncontested(local, c.writer, map[string]*cluster.BlobContent{"a": local, "b": c.peer}); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}

func TestBetter(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		needed []replica
		want   string
	}{
		"complete":           {[]replica{{blob: blob(nil, "b", "c"), held: true}}, ""},
		"nobody has it":      {[]replica{{blob: blob(nil, "d")}}, ""},
		"one is complete":    {[]replica{{blob: blob(nil, "b", "c")}, {blob: blob(nil, "c"), held: true}}, "c"},
		"each lacks another": {[]replica{{blob: blob(nil, "b")}, {blob: blob(nil), held: true}}, ""},
	} {
		if got := threeNimbuses().better(c.needed); got != c.want {
			t.Errorf("%s: %q is better, want %q", name, got, c.want)
		}
	}
}
