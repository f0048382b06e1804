// SPDX-License-Identifier: Apache-2.0

// This file picks ports.

package testbed

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"golang.org/x/sys/unix"
)

// Ports picks n ports that are free now and below those that the kernel hands out, which others would get while a daemon restarts.
// Until this process ends, no other call picks them, in whatever process.
func Ports(n int) ([]int, error) { return PortRanges(n, 1) }

// PortRanges is [Ports] for n ranges of so many ports in a row; it gives the first of each.
func PortRanges(n, length int) ([]int, error) { return pick(n, length, 1) }

// pick gives the first ports of n sets, each of so many that lie step apart.
func pick(n, length, step int) ([]int, error) {
	const low, high, tries = 12_000, 32_000, 10_000
	var firsts []int
	for range tries {
		if len(firsts) == n {
			return firsts, nil
		}
		first, taken := low+rand.IntN(high-low-length*step), 0
		for taken < length && claim(first+taken*step) && free(first+taken*step) {
			taken++
		}
		if taken == length {
			firsts = append(firsts, first)
		}
	}
	return nil, errors.New("pick ports: none is free")
}

// Port is one of [Ports].
func Port(tb testing.TB) int {
	tb.Helper()
	return SitesPort(tb, 1)
}

// SitesPort is a [Port] for "gust dev --sites": those that the other sites make of it, each 1000 higher, are picked with it.
func SitesPort(tb testing.TB, sites int) int {
	tb.Helper()
	ports, err := pick(1, sites, 1000)
	if err != nil {
		tb.Fatal(err)
	}
	return ports[0]
}

// Addr is a [Port] on loopback, for a server that is called while it is away, or that comes back.
func Addr(tb testing.TB) string {
	tb.Helper()
	return fmt.Sprint("127.0.0.1:", Port(tb))
}

// claim takes a name that stands for the port. Its socket is never closed, so the kernel gives it back when the process ends.
func claim(port int) bool {
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return false
	}
	if err = unix.Bind(fd, &unix.SockaddrUnix{Name: fmt.Sprint("@gust-test-port-", port)}); err != nil {
		_ = unix.Close(fd) // never used
	}
	return err == nil
}

// free binds the port and does not listen: in a child that is just being forked, a listener would live on and keep the server out.
func free(port int) bool {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return false
	}
	return errors.Join(unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1), unix.Bind(fd, &unix.SockaddrInet4{Port: port}), unix.Close(fd)) == nil
}
