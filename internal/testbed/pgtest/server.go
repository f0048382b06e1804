// SPDX-License-Identifier: Apache-2.0

package pgtest

// This file creates, starts and ends a server.

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gust-stream/gust/internal/testbed"
)

// Password is that of the user in [Server.URL], who may do everything.
const Password = "hunter2-hunter2"

// Server has the default settings, and its data in a temporary directory.
type Server struct {
	// URL lacks the password.
	URL string

	dir     string
	command testbed.Command
	process *testbed.Process
}

// Programs returns the directory of Debian's programs for the server.
func Programs() (string, error) {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb") // The pattern is valid.
	if found == nil {
		return "", errors.New("needs the PostgreSQL server (make connector-parts installs it)")
	}
	return filepath.Dir(found[len(found)-1]), nil
}

// Start creates a database, and waits until its server answers.
func Start(ctx context.Context) (*Server, error) { return StartOn(ctx, "127.0.0.1") }

// StartOn is like Start for a server that listens on an IP address of this machine, and accepts clients from that subnet.
func StartOn(ctx context.Context, host string) (*Server, error) {
	return start(ctx, host, "initdb", "-U", "ann", "-A", "scram-sha-256", "--pwfile=password", "-E", "UTF8", "--no-locale")
}

// StartStandby copies the server, and starts the copy as an asynchronous standby of it. The function pg_promote promotes it.
func (s *Server) StartStandby(ctx context.Context) (*Server, error) {
	return start(ctx, "127.0.0.1", "pg_basebackup", "-d", s.URL+"?password="+Password, "--write-recovery-conf", "--checkpoint=fast")
}

// start runs one of PostgreSQL's programs that create a data directory, and then the server.
func start(ctx context.Context, host, program string, args ...string) (*Server, error) {
	bin, err := Programs()
	if err != nil {
		return nil, err
	}
	ports, err := testbed.Ports(1)
	if err != nil {
		return nil, err
	}
	s := &Server{URL: fmt.Sprintf("postgres://ann@%s/postgres", net.JoinHostPort(host, strconv.Itoa(ports[0])))}
	if s.dir, err = os.MkdirTemp("", "gust-postgres-"); err != nil {
		return nil, err
	}
	var as []string
	if err = os.WriteFile(s.dir+"/password", []byte(Password), 0o644); os.Getuid() == 0 { // The server refuses to run as root.
		as = []string{"setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--pdeathsig=keep"}
		err = errors.Join(err, os.Chown(s.dir, 65534, 65534))
	}
	argv := slices.Concat(as, []string{bin + "/" + program, "-D", "data", "--no-sync"}, args)
	create := exec.CommandContext(ctx, argv[0], argv[1:]...)
	create.Dir = s.dir
	if text, createErr := create.CombinedOutput(); err == nil && createErr != nil {
		err = fmt.Errorf("create a database: %w\n%s", createErr, text)
	}
	s.command = testbed.Command{
		Name: "PostgreSQL", Dir: s.dir, Log: s.dir + "/log",
		Argv: slices.Concat(as, []string{bin + "/postgres", "-D", "data", "-h", host, "-p", strconv.Itoa(ports[0]), "-k", ""}),
	}
	if err == nil {
		err = os.WriteFile(s.dir+"/data/pg_hba.conf", []byte("host all,replication all samenet scram-sha-256\n"), 0o600)
	}
	if err == nil {
		err = s.Resume(ctx)
	}
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// Crash ends the server without a checkpoint.
func (s *Server) Crash() {
	if s.process != nil {
		_ = syscall.Kill(s.process.PID(), syscall.SIGQUIT) // It may have ended already.
		_ = testbed.Await(context.Background(), "the end of PostgreSQL", 10*time.Millisecond, func() (bool, error) { return false, s.process.Ended() })
		s.process = nil
	}
}

// Resume starts the server after a crash.
func (s *Server) Resume(ctx context.Context) (err error) {
	if s.process, err = testbed.Start(s.command); err != nil {
		return err
	}
	return testbed.Await(ctx, "PostgreSQL", 20*time.Millisecond, func() (bool, error) {
		_, err := s.Query(ctx, "SELECT 1")
		return err == nil, s.process.Ended()
	})
}

// Connect opens a connection.
func (s *Server) Connect(ctx context.Context) (*pgconn.PgConn, error) {
	return pgconn.Connect(ctx, s.URL+"?password="+Password)
}

// Query runs statements, and returns the first value of the last one's result, or "".
func (s *Server) Query(ctx context.Context, statements string) (string, error) {
	conn, err := s.Connect(ctx)
	if err != nil {
		return "", err
	}
	results, err := conn.Exec(ctx, statements).ReadAll()
	if err = errors.Join(err, conn.Close(ctx)); err != nil || len(results[len(results)-1].Rows) == 0 {
		return "", err
	}
	return string(results[len(results)-1].Rows[0][0]), nil
}

// Close ends the server, and removes its data.
func (s *Server) Close() {
	s.Crash()
	_ = os.RemoveAll(s.dir) // It is temporary.
}
