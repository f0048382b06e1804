// SPDX-License-Identifier: Apache-2.0

// This file makes the two devices and carries packets between them.

package netem

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"
)

// maxUnderWay bounds the packets of one direction.
const maxUnderWay = 16 << 10

// End is a namespace as "ip netns" names it, "" for that of this process, and the IPv4 address that it has on the link.
type End struct{ Space, Address string }

// Config is what a Link is made of.
type Config struct {
	Ends [2]End
	Seed uint64
	// MTU is 1500 unless it is set. Each packet costs two system calls, so a fast link wants large ones.
	MTU int
}

// Link is a line between two namespaces.
type Link struct {
	devices []*os.File
	lines   [2]line
	stop    context.CancelFunc
	running errgroup.Group
}

// Open makes a link without faults, which carries packets until ctx ends or Close.
func Open(ctx context.Context, cfg Config) (*Link, error) {
	ctx, stop := context.WithCancel(ctx)
	l := &Link{stop: stop}
	for i, end := range cfg.Ends {
		if err := l.plug(ctx, end, cfg.Ends[1-i].Address, cmp.Or(cfg.MTU, 1500)); err != nil {
			return nil, errors.Join(fmt.Errorf("make a TUN device (it takes root's rights): %w", err), l.Close())
		}
	}
	for i := range l.lines {
		l.lines[i].dice = rand.New(rand.NewPCG(cfg.Seed, uint64(i)))
		underWay := make(chan packet, maxUnderWay)
		l.running.Go(func() error { return l.lines[i].take(l.devices[i], underWay) })
		l.running.Go(func() error { deliver(ctx, underWay, l.devices[1-i]); return nil })
	}
	return l, nil
}

// Set changes what becomes of packets from the first end, and of those to it. Packets that are under way still arrive, and none overtakes them.
func (l *Link) Set(forth, back Conditions) {
	l.lines[0].set(forth)
	l.lines[1].set(back)
}

// Carried returns the bytes of the packets that have passed in both directions, with their IP headers.
func (l *Link) Carried() int64 { return l.lines[0].carried.Load() + l.lines[1].carried.Load() }

// Close removes the devices.
func (l *Link) Close() (err error) {
	l.stop()
	for _, device := range l.devices {
		err = errors.Join(err, device.Close())
	}
	return errors.Join(err, l.running.Wait())
}

func (l *Link) plug(ctx context.Context, end End, other string, mtu int) error {
	name := fmt.Sprintf("tun%08x", rand.Uint32()) // it must be free here and in the namespace
	request, err := unix.NewIfreq(name)
	if err != nil {
		return err
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		return errors.Join(err, unix.Close(fd))
	}
	l.devices = append(l.devices, os.NewFile(uintptr(fd), name)) // only now can it be polled
	if end.Space != "" {
		if err := ip(ctx, "", "link", "set", name, "netns", end.Space); err != nil {
			return err
		}
	}
	return errors.Join(ip(ctx, end.Space, "address", "add", end.Address, "peer", other, "dev", name),
		ip(ctx, end.Space, "link", "set", name, "mtu", strconv.Itoa(mtu), "txqueuelen", strconv.Itoa(maxUnderWay), "up"))
}

func ip(ctx context.Context, space string, args ...string) error {
	if space != "" {
		args = append([]string{"-n", space}, args...)
	}
	if out, err := exec.CommandContext(ctx, "ip", args...).CombinedOutput(); err != nil {
		return fmt.Errorf("ip %s: %w: %s", strings.Join(args, " "), err, out)
	}
	return nil
}

type packet struct {
	due   time.Time
	bytes []byte
}

func (l *line) take(from *os.File, underWay chan<- packet) error {
	defer close(underWay)
	for space := make([]byte, 1<<16); ; {
		n, err := from.Read(space)
		if errors.Is(err, os.ErrClosed) {
			return nil
		} else if err != nil {
			return err
		}
		if due, arrives := l.admit(time.Now(), n); arrives && len(underWay) < cap(underWay) {
			l.carried.Add(int64(n))
			underWay <- packet{due, slices.Clone(space[:n])}
		}
	}
}

func deliver(ctx context.Context, underWay <-chan packet, to *os.File) {
	for p := range underWay {
		if wait := time.Until(p.due); wait > 0 {
			select {
			case <-time.After(wait):
			case <-ctx.Done():
			}
		}
		if ctx.Err() != nil {
			return
		}
		_, _ = to.Write(p.bytes) // what the kernel does not take is lost, as on any line
	}
}
