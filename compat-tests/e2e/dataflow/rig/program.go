// SPDX-License-Identifier: Apache-2.0

// This file runs in the dataflow's processes. It makes the test binary their program, and stops a worker at a trap.

package rig

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/program"
	"github.com/gust-stream/gust/stateapi/client"
	"github.com/gust-stream/gust/stateapi/wire"
)

// settingPrefix begins the environment variables that hold a job's settings.
const settingPrefix = "GUST_RIG_"

// Setting returns a setting that was given to Cluster.Submit, in any process of the job.
func Setting(name string) string { return os.Getenv(settingPrefix + name) }

// Serve acts as the dataflow's program and exits, if this process was started as one. Otherwise it returns.
func Serve(build func() *dataflow.Dataflow) {
	if len(os.Args) < 2 || !slices.Contains([]string{"worker", "--describe", "--component", "--rescale-stage"}, os.Args[1]) {
		return
	}
	df, environment := build(), map[string]any{}
	for _, entry := range os.Environ() {
		if name, value, _ := strings.Cut(entry, "="); strings.HasPrefix(name, settingPrefix) {
			environment[name] = value
		}
	}
	df.Conf[config.TopologyEnvironment] = environment
	if os.Args[1] == "worker" {
		if err := watchStateServer(); err != nil {
			panic(err)
		}
	}
	program.Main(df.Topology())
	os.Exit(0) //nolint:forbidigo // the tests must not run
}

// Step is a moment in a checkpoint or a recovery.
type Step string

// CheckpointSteps returns the steps that every checkpoint has.
func CheckpointSteps() []Step {
	return around("source-position", "sink-prepare", "state-prepare", "state-commit", "sink-commit")
}

// RecoverySteps returns the steps of a recovery. It commits or rolls back only the states that have a prepared checkpoint.
func RecoverySteps() []Step {
	return around("state-open", "state-verify", "recovery-commit", "recovery-rollback", "source-assign", "sink-open")
}

func around(calls ...string) (steps []Step) {
	for _, call := range calls {
		steps = append(steps, Step("before-"+call), Step("after-"+call))
	}
	return steps
}

// reach stops this process if it is the first to find a trap for the step. The trap's new name tells the test which process that is.
func reach(step string) {
	dir := Setting(trapsSetting)
	if os.Rename(filepath.Join(dir, step), filepath.Join(dir, step+"."+strconv.Itoa(os.Getpid()))) == nil {
		_ = syscall.Kill(os.Getpid(), syscall.SIGSTOP) // a process may always signal itself
		select {}                                      // the signal may take effect a little later
	}
}

// passing reaches the step before a call, and returns the function that reaches the one after it.
func passing(call string) func() {
	reach("before-" + call)
	return func() { reach("after-" + call) }
}

// watchStateServer puts a relay between this worker and its state server.
func watchStateServer() error {
	server, relay := os.Getenv(client.SocketVariable), fmt.Sprintf("@gust-rig-%d", os.Getpid())
	listener, err := new(net.ListenConfig).Listen(context.Background(), "unix", relay)
	if err != nil {
		return err
	}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				panic(err)
			}
			go func() { _ = relayRequests(conn, server) }() // the client sees the connection end
		}
	}()
	return os.Setenv(client.SocketVariable, relay)
}

// relayRequests passes each request to the server, and its answer back.
func relayRequests(conn net.Conn, socket string) (err error) {
	defer func() { err = errors.Join(err, conn.Close()) }()
	server, err := new(net.Dialer).DialContext(context.Background(), "unix", socket)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, server.Close()) }()
	calls := map[wire.Type]string{
		wire.Open: "state-open", wire.Write: "state-verify", wire.Prepare: "state-prepare",
		wire.Commit: "recovery-commit", wire.Rollback: "recovery-rollback",
	}
	for {
		request, err := readFrame(conn)
		if err != nil {
			return err
		}
		kind := wire.Type(request[4])
		passed := passing(calls[kind])
		if _, err := server.Write(request); err != nil {
			return err
		}
		answer, err := awaitAnswer(server, conn)
		if err != nil {
			return err
		}
		passed()
		if _, err := conn.Write(answer); err != nil {
			return err
		}
		if kind == wire.Prepare {
			calls[wire.Commit] = "state-commit"
		}
	}
}

// awaitAnswer returns the server's next answer, and passes the notices of progress before it on to the client.
func awaitAnswer(server io.Reader, client io.Writer) ([]byte, error) {
	for {
		frame, err := readFrame(server)
		if err != nil || wire.Type(frame[4]) != wire.Progress {
			return frame, err
		}
		if _, err := client.Write(frame); err != nil {
			return nil, err
		}
	}
}

func readFrame(r io.Reader) ([]byte, error) {
	var length [4]byte
	if _, err := io.ReadFull(r, length[:]); err != nil {
		return nil, err
	}
	frame := append(length[:], make([]byte, binary.LittleEndian.Uint32(length[:]))...)
	_, err := io.ReadFull(r, frame[4:])
	return frame, err
}
