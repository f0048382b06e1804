// SPDX-License-Identifier: Apache-2.0

// This file plays a Java worker that sends what only Java can read.

package goworker

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestUnknownClassIsNamed(t *testing.T) {
	r, _ := newRig(t)
	id := r.submit(map[string]any{"topology.workers": 1})
	r.goesOn()
	of := map[string]*storm.ExecutorSummary{}
	for _, e := range r.info(id).Executors {
		of[e.ComponentID] = e
	}
	from, to, worker := of["sentences"].ExecutorInfo.TaskStart, of["split"].ExecutorInfo.TaskStart, r.workers()
	conn, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", fmt.Sprintf("localhost:%d", of["split"].Port))
	testbed.Must(t, err)
	defer func() { _ = conn.Close() }()
	const (
		stream   = 4 // default, behind three of the system's
		anchors  = 0
		oneValue = 2
		class    = 99
	)
	_, err = conn.Write([]byte{0, byte(to), 0, 0, 0, 5, byte(from), stream, anchors, oneValue, class})
	testbed.Must(t, err)
	r.await("the error of split", func() bool { return len(r.info(id).Errors["split"]) > 0 })
	said := r.info(id).Errors["split"][0].Error
	for _, want := range []string{"class id 99", fmt.Sprintf("task %d, stream default", from), "gust.topology.worker.engine"} {
		if !strings.Contains(said, want) {
			t.Errorf("%q is not in: %s", want, said)
		}
	}
	r.goesOn()
	if now := r.workers(); !slices.Equal(worker, now) {
		t.Errorf("worker %v was replaced by %v", worker, now)
	}
}
