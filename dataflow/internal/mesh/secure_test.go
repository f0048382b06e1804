// SPDX-License-Identifier: Apache-2.0

package mesh

// This file tests a mesh whose connections are authenticated and encrypted.

import (
	"bytes"
	"io"
	"slices"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/internal/security/workerauth"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/pkitest"
)

func TestAGuardedMeshCarriesOnlyItsWorkersFrames(t *testing.T) {
	guard, err := workerauth.New(config.Merge(pkitest.New(t).Must(t, "worker", pkitest.Valid).Workers(), config.Conf{
		config.StormMessagingNettyAuthentication: true, config.StormZookeeperTopologyAuthPayload: "a:b", config.TopologyName: "job",
	}))
	if err != nil {
		t.Fatal(err)
	}
	b := startGuarded(t, "b", testbed.Addr(t), nil, guard)
	answer, _ := io.ReadAll(b.call(encodeTexts("job", "a", "b")))
	if bytes.Contains(answer, []byte(magic)) {
		t.Fatalf("a greeting without TLS was answered with %q", answer)
	}
	a := startGuarded(t, "a", testbed.Addr(t), map[engine.Worker]string{"b": b.addr}, guard)
	a.awaitPeer("b", true)
	var want [][]byte
	for i, size := range []int{1, smallFrame + 1, smallEncryptedFrame + 1, 1 << 20, 7} {
		want = append(want, bytes.Repeat([]byte{byte(i)}, size))
		a.Send("b", want[i])
	}
	b.await("the frames", func() bool { return slices.EqualFunc(b.frames, want, bytes.Equal) })
	a.stop()
	b.awaitPeer("a", false)
}
