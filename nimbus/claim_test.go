// SPDX-License-Identifier: Apache-2.0

// Tests of a Nimbus whose machine has been cloned with its name.

package nimbus_test

import (
	"errors"
	"net"
	"strconv"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/znode/claim"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

func TestASecondNimbusWithOneAddressRefusesToRun(t *testing.T) {
	t.Parallel()
	s := nimbustest.Start(t, nimbustest.Options{})
	_, entry, err := s.State.Leader(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	cfg, err := nimbus.ConfigFrom(s.Conf, "", config.TableVersion, nimbustest.Host)
	if err != nil {
		t.Fatal(err)
	}
	cfg.LocalDir = t.TempDir()
	cfg.Server.Addr = net.JoinHostPort("127.0.0.2", strconv.Itoa(s.Port()))
	err = nimbus.New(cfg, nimbus.Deps{Cluster: s.State, Blobs: blobstore.New(t.TempDir(), s.Log), Log: s.Log}).Run(t.Context())
	if _, ok := errors.AsType[*claim.DuplicateError](err); !ok {
		t.Errorf("the clone ends with %v", err)
	}
	if _, now, err := s.State.Leader(t.Context()); now != entry || err != nil {
		t.Errorf("the leader's entry %s has become %s, %v", entry, now, err)
	}
}
