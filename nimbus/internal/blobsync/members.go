// SPDX-License-Identifier: Apache-2.0

// The other Nimbuses, and the decisions that depend only on them and on the state of one blob.

package blobsync

import (
	"slices"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/thrift/storm"
)

// members describes the Nimbuses of the site, by their addresses. It is immutable.
type members struct {
	self, leader string
	// leads is true if this Nimbus is first in the election, even if it has not taken over yet.
	leads bool
	// live has the start time of each running Nimbus, including this one.
	live map[string]int32
	// tls has the address of the TLS port of each running Nimbus that has one.
	tls map[string]string
	// rivals are the other candidates in the election.
	rivals []string
	// unfenced has the running Nimbuses that are not known to describe and announce their updates, which are usually Storm's.
	unfenced map[string]bool
}

// Follow takes the current state of the election. entry is this Nimbus's, and candidates is not empty.
func (r *Replicator) Follow(entry string, candidates []cluster.Candidate, nimbuses []*storm.NimbusSummary) {
	m := &members{
		self: r.Self().Addr(), leader: candidates[0].Addr(), leads: candidates[0].Entry == entry,
		live: map[string]int32{}, unfenced: map[string]bool{}, tls: map[string]string{},
	}
	for _, s := range nimbuses {
		addr := cluster.NimbusID{Host: s.Host, Port: int(s.Port)}.Addr()
		m.live[addr], m.unfenced[addr] = s.UptimeSecs, true
		if port := s.GetTlsPort(); port > 0 {
			m.tls[addr] = cluster.NimbusID{Host: s.Host, Port: int(port)}.Addr()
		}
	}
	for _, c := range candidates {
		if c.Fenced() {
			delete(m.unfenced, c.Addr())
		}
		if c.Addr() != m.self {
			m.rivals = append(m.rivals, c.Addr())
		}
	}
	before := r.members.Swap(m)
	if !before.includes(m) || before.leader != m.leader && (before.unfenced[before.leader] || m.unfenced[m.leader]) {
		r.stale.Store(true)
	}
	if !m.includes(before) { // A download from a Nimbus that is frozen would otherwise delay all others.
		r.mu.RLock()
		if r.interrupt != nil {
			r.interrupt()
		}
		r.mu.RUnlock()
		r.downloads.interrupt()
	}
	r.wake()
}

// includes reports whether all running Nimbuses of other are in m too, and have not restarted.
func (m *members) includes(other *members) bool {
	for addr, started := range other.live {
		if since, ok := m.live[addr]; !ok || since != started {
			return false
		}
	}
	return true
}

// sequenceOf returns the highest version of a blob for which a Nimbus is registered, or -1.
func sequenceOf(b *cluster.Blob, addr string) int32 {
	highest := int32(-1)
	for _, h := range b.Holders {
		if h.Addr == addr {
			highest = max(highest, h.Sequence)
		}
	}
	return highest
}

// holds reports whether a Nimbus is registered for the latest version of a blob.
func holds(b *cluster.Blob, addr string) bool { return sequenceOf(b, addr) == b.Sequence }

// count returns the number of running Nimbuses that hold the latest version of a blob.
func (m *members) count(s replica) int {
	n := 0
	for addr := range m.live {
		if addr == m.self && s.held || addr != m.self && holds(s.blob, addr) {
			n++
		}
	}
	return n
}

// sources returns the Nimbuses from which a blob can be fetched, the leader first. An unfenced leader counts even if it is not
// registered at all, because gust 0.1.0 does not register its blobs again after a restart.
func (m *members) sources(b *cluster.Blob) []string {
	var found []string
	for addr := range m.live {
		switch {
		case addr == m.self:
		case addr == m.leader && (holds(b, addr) || m.unfenced[addr] && sequenceOf(b, addr) < 0):
			found = slices.Insert(found, 0, addr)
		case holds(b, addr):
			found = append(found, addr)
		}
	}
	return found
}

// verdict says what to do about the local replica of a blob.
type verdict int

const (
	// current is the latest version.
	current verdict = iota
	// unconfirmed is missing or outdated, or has to be compared with a holder's.
	unconfirmed
)

// assess compares the local content of a blob, which is nil if there is none, with the cluster state.
func (m *members) assess(b *cluster.Blob, local *cluster.BlobContent) verdict {
	// Like Storm, trust an undescribed replica if nothing contradicts it. A standby first asks gust's leader, which may not have registered yet.
	trusted := len(m.sources(b)) == 0 && (m.leads || m.unfenced[m.leader])
	switch {
	case local == nil:
		return unconfirmed
	case b.Content == nil && (trusted || holds(b, m.self)):
		return current
	case b.Content != nil && sameVersion(b.Content, local):
		return current
	default:
		return unconfirmed
	}
}

func sameData(a, b *cluster.BlobContent) bool {
	return a != nil && b != nil && a.Size == b.Size && a.Checksum == b.Checksum
}

// better returns a rival that holds all the needed blobs that this Nimbus holds and at least one more, or "". Two Nimbuses can
// therefore never each be better than the other, and a blob that nobody has does not matter.
func (m *members) better(needed []replica) string {
	for _, addr := range m.rivals {
		more := slices.ContainsFunc(needed, func(s replica) bool { return !s.held && holds(s.blob, addr) })
		fewer := slices.ContainsFunc(needed, func(s replica) bool { return s.held && !holds(s.blob, addr) })
		if more && !fewer {
			return addr
		}
	}
	return ""
}
