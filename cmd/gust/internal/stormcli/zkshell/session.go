// SPDX-License-Identifier: Apache-2.0

// This file opens a session, and reads command lines.

package zkshell

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"

	"github.com/go-zookeeper/zk"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
)

// Shell is a session with ZooKeeper in which all paths are below a root. Unlike cluster.State, it creates no nodes by itself.
type Shell struct {
	// Writable allows the commands that change nodes.
	Writable bool

	conn *zk.Conn
	root string
	acl  []zk.ACL // of the nodes that it creates
}

// Connect waits for a session for at most cfg.ConnectTimeout.
func Connect(ctx context.Context, cfg cluster.Config) (*Shell, error) {
	conn, err := cluster.Dial(ctx, cfg)
	if err != nil {
		return nil, err
	}
	return &Shell{conn: conn, root: cfg.Root, acl: cfg.ACL()}, nil
}

// Close ends the session.
func (s *Shell) Close() { s.conn.Close() }

// Get returns the data of a node, or zk.ErrNoNode.
func (s *Shell) Get(node string) ([]byte, error) {
	data, _, err := s.conn.Get(s.full(node))
	return data, err
}

// Children returns the sorted names of a node's children.
func (s *Shell) Children(node string) ([]string, error) {
	names, _, err := s.conn.Children(s.full(node))
	slices.Sort(names)
	return names, err
}

// full returns the path on the server. ".." does not lead out of the root.
func (s *Shell) full(node string) string { return path.Join("/", s.root, path.Join("/", node)) }

// ErrFailed reports that a command of a script has failed; its error has been printed.
var ErrFailed = errors.New("not all commands succeeded")

// Run executes the lines of in until its end, or until "quit". With a prompt it is interactive, and failed commands do not count.
func (s *Shell) Run(in io.Reader, out, errOut io.Writer, prompt string) error {
	var result error
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, cluster.MaxWrite)
	for fmt.Fprint(out, prompt); lines.Scan(); fmt.Fprint(out, prompt) {
		words, err := stormcli.Words(lines.Text())
		if len(words) > 0 && (words[0] == "quit" || words[0] == "exit") {
			break
		}
		if len(words) > 0 {
			err = s.Execute(words, out)
		}
		if err != nil {
			fmt.Fprintln(errOut, err)
			if prompt == "" {
				result = ErrFailed
			}
		}
	}
	return errors.Join(lines.Err(), result)
}
