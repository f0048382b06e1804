// SPDX-License-Identifier: Apache-2.0

// This file runs an ensemble of Apache ZooKeeper.

package zktest

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

// Members is the size of an ensemble.
const Members = 3

// startLimit bounds the start of members and their election on a busy machine.
const startLimit = 2 * time.Minute

// Ensemble is three servers, each on its own address, since Storm's conf has one port for all. It is for one goroutine.
type Ensemble struct {
	// Port is where every member takes clients.
	Port int

	dir       string
	classPath string
	places    [Members]Place
	members   [Members]*testbed.Process
}

// Place is where a member runs: its address, and the command that puts a process on its host, if that is not this one.
type Place struct {
	Host  string
	Under []string
}

// StartEnsemble starts an ensemble in a directory and waits until all members serve. The caller stops it.
func StartEnsemble(ctx context.Context, dir string) (*Ensemble, error) {
	ports, err := testbed.Ports(3)
	if err != nil {
		return nil, err
	}
	return StartEnsembleAt(ctx, dir, [Members]Place{{Host: "127.0.0.11"}, {Host: "127.0.0.12"}, {Host: "127.0.0.13"}}, [3]int(ports))
}

// StartEnsembleAt is StartEnsemble on the given hosts, with the given ports for clients, followers and elections.
func StartEnsembleAt(ctx context.Context, dir string, places [Members]Place, ports [3]int) (*Ensemble, error) {
	jars, err := Jars()
	if err != nil {
		return nil, err
	}
	e := &Ensemble{Port: ports[0], dir: dir, places: places, classPath: filepath.Join(jars, "*")}
	var peers strings.Builder
	for i, host := range e.Hosts() {
		fmt.Fprintf(&peers, "server.%d=%s:%d:%d\n", i+1, host, ports[1], ports[2])
	}
	for i, host := range e.Hosts() {
		// Sessions may be from 1 s to a minute. A leader that is silent for 6 s is replaced.
		conf := fmt.Sprintf("tickTime=500\ninitLimit=120\nsyncLimit=12\nmaxSessionTimeout=60000\ndataDir=%s\nclientPort=%d\n"+
			"clientPortAddress=%s\nmaxClientCnxns=0\nadmin.enableServer=false\npreAllocSize=1024\n%s", e.path(i, ""), e.Port, host, &peers)
		if err := os.MkdirAll(e.path(i, ""), 0o700); err != nil {
			return nil, err
		}
		for name, text := range map[string]string{"zoo.cfg": conf, "myid": strconv.Itoa(i + 1)} {
			if err := os.WriteFile(e.path(i, name), []byte(text), 0o600); err != nil {
				return nil, err
			}
		}
	}
	if err := e.Start(ctx); err != nil {
		e.Stop()
		return nil, err
	}
	return e, nil
}

func (e *Ensemble) path(member int, name string) string {
	return filepath.Join(e.dir, fmt.Sprint("member-", member), name)
}

// Hosts returns the members' addresses without the port.
func (e *Ensemble) Hosts() []string {
	hosts := make([]string, Members)
	for i, place := range e.places {
		hosts[i] = place.Host
	}
	return hosts
}

// Servers returns the members' addresses with the port.
func (e *Ensemble) Servers() []string {
	servers := e.Hosts()
	for i, host := range servers {
		servers[i] = net.JoinHostPort(host, strconv.Itoa(e.Port))
	}
	return servers
}

// Start starts the members that do not run, continues those that are frozen, and waits until all serve.
func (e *Ensemble) Start(ctx context.Context) error {
	for i, p := range e.members {
		if p != nil {
			p.Signal(syscall.SIGCONT)
			continue
		}
		var err error
		e.members[i], err = testbed.Start(testbed.Command{Name: fmt.Sprint("ZooKeeper member ", i), Log: e.path(i, "out"), Argv: slices.Concat(e.places[i].Under, []string{
			"java", "-Xmx96m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dzookeeper.jmx.log4j.disable=true", "-cp", e.classPath,
			"org.apache.zookeeper.server.quorum.QuorumPeerMain", e.path(i, "zoo.cfg"),
		})})
		if err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	return testbed.Await(ctx, "all members of the ensemble to serve", 100*time.Millisecond, func() (bool, error) {
		for i, p := range e.members {
			if err := p.Ended(); err != nil || e.Mode(ctx, i) == "" {
				return false, err
			}
		}
		return true, nil
	})
}

// Mode returns "leader" or "follower", or "" for a member that does not serve.
func (e *Ensemble) Mode(ctx context.Context, member int) string {
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", e.Servers()[member])
	if err != nil {
		return ""
	}
	defer func() { _ = conn.Close() }()
	_ = conn.SetDeadline(time.Now().Add(5 * time.Second)) // each of these three fails by giving no mode
	_, _ = io.WriteString(conn, "srvr")
	said, _ := io.ReadAll(conn)
	_, mode, _ := strings.Cut(string(said), "Mode: ")
	mode, _, _ = strings.Cut(mode, "\n")
	return mode
}

// Freeze stops a member's process. The kernel goes on accepting its connections.
func (e *Ensemble) Freeze(member int) { e.members[member].Signal(syscall.SIGSTOP) }

// Kill ends a member as a crash does.
func (e *Ensemble) Kill(member int) {
	if p := e.members[member]; p != nil {
		p.Kill()
		e.members[member] = nil
	}
}

// Stop kills all members.
func (e *Ensemble) Stop() {
	for i := range e.members {
		e.Kill(i)
	}
}

// Wipe kills all members and deletes their data.
func (e *Ensemble) Wipe() error {
	e.Stop()
	for i := range e.members {
		if err := os.RemoveAll(e.path(i, "version-2")); err != nil {
			return err
		}
	}
	return nil
}
