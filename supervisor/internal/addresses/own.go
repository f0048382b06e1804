// SPDX-License-Identifier: Apache-2.0

// This file finds out whether this supervisor's address has changed.

package addresses

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/gust-stream/gust/internal/disk/atomicfile"
)

// lookupTimeout limits a lookup, for which a registration or a worker waits.
const lookupTimeout = time.Second

// Lookup resolves a host name.
type Lookup func(ctx context.Context, host string) ([]netip.Addr, error)

// SystemLookup is the Lookup of the machine's resolver. As in Java, IPv4 addresses come first.
func SystemLookup(ctx context.Context, host string) ([]netip.Addr, error) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	for i := range found {
		found[i] = found[i].Unmap()
	}
	slices.SortFunc(found, netip.Addr.Compare)
	return found, err
}

// Own follows the address of this supervisor. It is not safe for concurrent use.
type Own struct {
	// Host is the supervisor's host name, and Nimbus the host of a Nimbus.
	Host, Nimbus string
	// File holds the first host name and address that the supervisor has had. Any other content counts as a change, which is harmless.
	File string
	// Volatile is true where an address is known not to last, as in a container. Another supervisor may have had the same name before.
	Volatile bool
	Lookup   Lookup

	first   string
	current netip.Addr
}

// Changed returns the current address if it is volatile or not the first one, and otherwise "". An error concerns only the file.
func (o *Own) Changed(ctx context.Context) (string, error) {
	o.refresh(ctx)
	if !o.current.IsValid() {
		return "", nil
	}
	address := o.current.String()
	if o.Volatile {
		return address, nil
	}
	place := o.Host + " " + address + "\n"
	var err error
	if o.first == "" {
		o.first, err = o.readFirst(place)
	}
	if o.first == place {
		return "", err
	}
	return address, err
}

// readFirst returns the file's content. If there is no file, it writes one with place.
func (o *Own) readFirst(place string) (string, error) {
	text, err := os.ReadFile(o.File)
	if errors.Is(err, fs.ErrNotExist) {
		return place, atomicfile.Write(o.File, o.File+".new", 0o600, []byte(place))
	}
	return string(text), err
}

// refresh keeps the last address if it is still one of the host's, or if the name cannot be resolved now.
func (o *Own) refresh(ctx context.Context) {
	found, err := o.Lookup(ctx, o.Host)
	if err != nil || len(found) == 0 || slices.Contains(found, o.current) {
		return
	}
	if found[0] != netip.AddrFrom4([4]byte{127, 0, 1, 1}) {
		o.current = found[0]
		return
	}
	// Debian gives the name of a machine with DHCP this address, in /etc/hosts.
	if source, ok := o.sourceTowardsNimbus(ctx); ok {
		o.current = source
	}
}

// sourceTowardsNimbus returns the address from which this machine reaches Nimbus. It sends no packet there.
func (o *Own) sourceTowardsNimbus(ctx context.Context) (netip.Addr, bool) {
	found, err := o.Lookup(ctx, o.Nimbus)
	if err != nil || len(found) == 0 {
		return netip.Addr{}, false
	}
	const anyPort = 9
	conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(netip.AddrPortFrom(found[0], anyPort)))
	if err != nil {
		return netip.Addr{}, false
	}
	defer func() { _ = conn.Close() }() // it was never used
	local, err := netip.ParseAddrPort(conn.LocalAddr().String())
	return local.Addr().Unmap(), err == nil
}
