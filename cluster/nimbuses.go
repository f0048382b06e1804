// SPDX-License-Identifier: Apache-2.0

// This file holds the list of running Nimbuses, and the form in which the cluster state names them.

package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/thrift/storm"
)

// NimbusID identifies a Nimbus. The cluster state stores it as host:port:tlsPort.
type NimbusID struct {
	Host    string
	Port    int
	TLSPort int
}

// String returns host:port:tlsPort.
func (n NimbusID) String() string { return fmt.Sprintf("%s:%d:%d", n.Host, n.Port, n.TLSPort) }

// Addr returns the address of the Thrift port without TLS.
func (n NimbusID) Addr() string { return net.JoinHostPort(n.Host, strconv.Itoa(n.Port)) }

// addrOf converts host:port:tlsPort or host:port to an address. It returns "" for any other text.
func addrOf(id string) string {
	addr := ""
	for range 2 {
		at := strings.LastIndexByte(id, ':')
		if _, err := strconv.ParseUint(id[at+1:], 10, 16); at <= 0 || err != nil {
			break
		}
		addr, id = net.JoinHostPort(id[:at], id[at+1:]), id[:at]
	}
	return addr
}

// Nimbuses returns the summaries of all Nimbuses that are up, by host.
func (s *State) Nimbuses(ctx context.Context) ([]*storm.NimbusSummary, error) {
	return readAll(ctx, s, nimbusesDir, storm.NewNimbusSummary)
}

// WatchNimbuses calls changed at once and whenever a Nimbus is added to the list or leaves it, until ctx ends.
func (s *State) WatchNimbuses(ctx context.Context, changed func()) error {
	return s.watchChildren(ctx, nimbusesDir, changed)
}

// SetNimbus writes a Nimbus's own summary, which lives as long as this session. It is not fenced. The znode is named after the host,
// as in Storm, unless a Nimbus with another port has that name. Readers ignore the names.
func (s *State) SetNimbus(ctx context.Context, summary *storm.NimbusSummary) error {
	return Versioned{State: s}.SetNimbus(ctx, summary)
}

// Versioned is a State whose Nimbus adds gust's version to its summary, in a field that Storm skips.
type Versioned struct {
	*State
	Version string
}

// versionField is the id of that field.
const versionField = 1000

// versionedSummary is a summary with that field, which comes first, as in gaugedBeat.
type versionedSummary struct {
	*storm.NimbusSummary
	gust string
}

func (v *versionedSummary) Write(ctx context.Context, out thrift.TProtocol) (err error) {
	if v.gust != "" {
		err = errors.Join(out.WriteFieldBegin(ctx, "gust", thrift.STRING, versionField), out.WriteString(ctx, v.gust), out.WriteFieldEnd(ctx))
	}
	return errors.Join(err, v.NimbusSummary.Write(ctx, out))
}

// Read leaves a summary without the field empty.
func (v *versionedSummary) Read(ctx context.Context, in thrift.TProtocol) error {
	_, kind, id, err := in.ReadFieldBegin(ctx)
	if err != nil || kind != thrift.STRING || id != versionField {
		return err
	}
	if v.gust, err = in.ReadString(ctx); err != nil {
		return err
	}
	return v.NimbusSummary.Read(ctx, in)
}

// NimbusVersions returns gust's version on each Nimbus that is up and reports it, by host:port.
func (s Versioned) NimbusVersions(ctx context.Context) (map[string]string, error) {
	all, err := readAll(ctx, s.State, nimbusesDir, func() *versionedSummary { return &versionedSummary{NimbusSummary: storm.NewNimbusSummary()} })
	versions := map[string]string{}
	for _, v := range all {
		if v.gust != "" {
			versions[fmt.Sprintf("%s:%d", v.Host, v.Port)] = v.gust
		}
	}
	return versions, err
}

// SetNimbus is State.SetNimbus with the version.
func (s Versioned) SetNimbus(ctx context.Context, summary *storm.NimbusSummary) error {
	node, err := znode.Child(nimbusesDir, summary.Host)
	if err != nil {
		return err
	}
	withPort := fmt.Sprintf("%s:%d", node, summary.Port)
	earlier, err := s.get(ctx, withPort)
	if err != nil {
		return err
	}
	other := storm.NewNimbusSummary()
	taken, err := s.fetch(ctx, node, other)
	if err != nil && !Damaged(err) {
		return err
	}
	if earlier != nil || taken && other.Port != summary.Port {
		node = withPort
	}
	data, err := s.format.Encode(ctx, &versionedSummary{summary, s.Version})
	if err != nil {
		return err
	}
	return s.unfenced().setEphemeral(ctx, node, data)
}
