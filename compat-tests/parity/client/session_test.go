// SPDX-License-Identifier: Apache-2.0

// This file keeps one JVM for many of Storm's command classes.

package client

import (
	"bufio"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

// session is a JVM that runs commands. It starts with the first command, and again after a command has ended it.
type session struct {
	ctx   context.Context // a session is one test's
	args  []string        // of java
	cmd   *exec.Cmd       // nil while no JVM runs
	stdin io.WriteCloser
	out   *bufio.Reader
	conf  string // the directory of storm.yaml
	user  string // who submits and owns
	local string // storm.local.dir of the cluster
}

// openSession prepares a session whose storm.yaml says where Nimbus is. more are further lines of that file.
func openSession(ctx context.Context, t *testing.T, cluster *gustcluster.Site, more ...string) (*session, error) {
	t.Helper()
	home, err := testbed.Stock()
	if err != nil {
		return nil, err
	}
	conf := t.TempDir()
	yaml := fmt.Sprintf("nimbus.seeds: [\"localhost\"]\nnimbus.thrift.port: %d\n%s\n", cluster.NimbusPort, strings.Join(more, "\n"))
	if err := os.WriteFile(filepath.Join(conf, "storm.yaml"), []byte(yaml), 0o644); err != nil {
		return nil, err
	}
	classes := t.TempDir()
	if out, err := exec.CommandContext(ctx, "javac", "-J-XX:TieredStopAtLevel=1", "-nowarn", "-d", classes, filepath.Join("java", "Commands.java")).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("compile the driver: %w\n%s", err, out)
	}
	me, err := user.Current()
	if err != nil {
		return nil, err
	}
	args := []string{
		"-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dstorm.home=" + home,
		"-Dlog4j.configurationFile=" + filepath.Join("java", "log4j2.xml"),
		"-cp", strings.Join([]string{filepath.Join(home, "lib", "*"), conf, classes}, ":"), "Commands",
	}
	return &session{ctx: ctx, args: args, conf: conf, user: me.Username, local: cluster.LocalDir(gustcluster.Nimbus)}, nil
}

func (s *session) start() error {
	cmd := exec.CommandContext(s.ctx, "java", s.args...)
	cmd.Stderr = os.Stderr
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	s.cmd = cmd
	s.stdin = stdin
	s.out = bufio.NewReader(out)
	return nil
}

// close ends the JVM.
func (s *session) close() error {
	if s.cmd == nil {
		return nil
	}
	if err := s.stdin.Close(); err != nil {
		return err
	}
	return s.cmd.Wait()
}

// say runs one command and gives what it printed.
func (s *session) say(command []string) (string, error) {
	said, _, err := s.call(command)
	return said, err
}

// call runs one command. It returns what the command printed, and the status with which a JVM of its own would have ended.
func (s *session) call(command []string) (said string, status int, _ error) {
	if s.cmd == nil {
		if err := s.start(); err != nil {
			return "", 0, fmt.Errorf("start the JVM for %v: %w", command, err)
		}
	}
	if _, err := io.WriteString(s.stdin, strings.Join(command, "\t")+"\n"); err != nil {
		return "", 0, fmt.Errorf("run %v: %w", command, err)
	}
	for {
		line, err := s.out.ReadString('\n')
		if err != nil {
			return "", 0, fmt.Errorf("run %v: %w", command, err)
		}
		exits := line[0] == '!'
		if !exits && line[0] != '=' {
			continue
		}
		text, err := base64.StdEncoding.DecodeString(strings.TrimSpace(line[1:]))
		said = string(text)
		switch {
		case exits:
			_ = s.cmd.Wait() // Its error is the status.
			status = s.cmd.ProcessState.ExitCode()
			s.cmd = nil
		case strings.Contains("\n"+said, "\nexception: "):
			status = 1
		}
		return said, status, err
	}
}
