// SPDX-License-Identifier: Apache-2.0

// This file reads Linux's tables of TCP sockets.

package workerlinks

import (
	"encoding/binary"
	"encoding/hex"
	"net/netip"
	"os"
	"strconv"
	"strings"
)

// These are the values of the column "st".
const (
	stateEstablished = "01"
	stateSynSent     = "02"
)

// These are the indexes of the columns "local_address", "rem_address", "st" and "retrnsmt".
const (
	localColumn    = 1
	remoteColumn   = 2
	stateColumn    = 3
	timeoutsColumn = 6
)

// socket is a connection, or an attempt to make one.
type socket struct {
	local, remote netip.AddrPort
	established   bool
	// timeouts counts the retransmissions since the last answer.
	timeouts uint64
}

// isStuck reports whether the other end has stopped answering. One timeout of a connection may be an ordinary loss.
func (s socket) isStuck() bool {
	if s.established {
		return s.timeouts >= 2
	}
	return s.timeouts >= 1
}

// readSockets returns the sockets of this network namespace, or none on a system without the tables.
func readSockets() (sockets []socket) {
	for _, path := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		table, _ := os.ReadFile(path) // IPv6 may be turned off.
		sockets = append(sockets, parseSockets(string(table))...)
	}
	return sockets
}

// parseSockets skips the lines that it does not understand, such as the heading.
func parseSockets(table string) (sockets []socket) {
	for line := range strings.Lines(table) {
		cells := strings.Fields(line)
		if len(cells) <= timeoutsColumn {
			continue
		}
		state := cells[stateColumn]
		if state != stateEstablished && state != stateSynSent {
			continue
		}
		local, _ := parseAddress(cells[localColumn]) // It has the same form as the other.
		remote, ok := parseAddress(cells[remoteColumn])
		timeouts, err := strconv.ParseUint(cells[timeoutsColumn], 16, 32)
		if ok && err == nil {
			sockets = append(sockets, socket{local: local, remote: remote, established: state == stateEstablished, timeouts: timeouts})
		}
	}
	return sockets
}

// parseAddress reads an address that is written as words of 32 bits in the machine's byte order, a colon and a port.
func parseAddress(text string) (netip.AddrPort, bool) {
	host, portText, _ := strings.Cut(text, ":")
	raw, hostErr := hex.DecodeString(host)
	port, portErr := strconv.ParseUint(portText, 16, 16)
	for word := raw; len(word) >= 4; word = word[4:] {
		binary.NativeEndian.PutUint32(word, binary.BigEndian.Uint32(word))
	}
	address, ok := netip.AddrFromSlice(raw)
	return netip.AddrPortFrom(address.Unmap(), uint16(port)), ok && hostErr == nil && portErr == nil
}
