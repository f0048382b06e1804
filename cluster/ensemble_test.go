// SPDX-License-Identifier: Apache-2.0

// With ensembleEnv set, the tests of this package run on an ensemble of Apache ZooKeeper instead of the embedded server.

package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"testing"

	gozk "github.com/go-zookeeper/zk"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/zktest"
)

// ensembleEnv names the directory for the ensemble's files.
const ensembleEnv = "GUST_TEST_ENSEMBLE"

// sharedEnsemble is nil unless ensembleEnv is set.
var sharedEnsemble *zktest.Ensemble

// withEnsemble runs the tests with the ensemble that they need.
type withEnsemble struct{ m *testing.M }

func (w withEnsemble) Run() int {
	if dir := os.Getenv(ensembleEnv); dir != "" {
		var err error
		if sharedEnsemble, err = zktest.StartEnsemble(context.Background(), dir); err != nil {
			fmt.Fprintln(os.Stderr, err)
			return 1
		}
		defer sharedEnsemble.Stop()
	}
	return w.m.Run()
}

// ensembleTurn is held by the test that uses the ensemble.
var ensembleTurn sync.Mutex

// takeEnsemble waits until no other test uses the ensemble, and empties it.
func takeEnsemble(t *testing.T) *zktest.Ensemble {
	t.Helper()
	ensembleTurn.Lock()
	t.Cleanup(ensembleTurn.Unlock)
	e := sharedEnsemble
	if err := e.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	conn, _, err := gozk.Connect(e.Servers()[:1], limit, gozk.WithLogger(zap.NewStdLog(zap.NewNop())))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	testbed.Until(t, "the ensemble is empty", func() bool { return removeAll(conn, "/storm") == nil })
	return e
}

func removeAll(conn *gozk.Conn, node string) error {
	names, _, err := conn.Children(node)
	for _, name := range names {
		err = errors.Join(err, removeAll(conn, node+"/"+name))
	}
	if err == nil {
		err = conn.Delete(node, -1)
	}
	if errors.Is(err, gozk.ErrNoNode) {
		return nil
	}
	return err
}
