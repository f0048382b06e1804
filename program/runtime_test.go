// SPDX-License-Identifier: Apache-2.0

package program

// This file tests what a dataflow's binary tells a Java worker.

import (
	"bytes"
	"io"
	"strconv"
	"strings"
	"testing"

	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/thrift/storm"
)

type emptyRuntime struct{}

func (emptyRuntime) Storm(map[string]any) (*storm.StormTopology, error) {
	return storm.NewStormTopology(), nil
}

func TestDataflowRefusesToBeAChild(t *testing.T) {
	t.Parallel()
	handshake := `{"pidDir": ` + strconv.Quote(t.TempDir()) + `, "conf": {}, "context": {"taskid": 1, "componentid": "counts", "task->component": {"1": "counts"}}}`
	var out bytes.Buffer
	err := component.ServeAny(t.Context(), registryOf(component.NewRuntimeTopology("flow", emptyRuntime{})),
		component.Pipes{In: io.NopCloser(strings.NewReader(handshake + "\nend\n")), Out: &out})
	if err == nil || !strings.Contains(out.String(), errMisplaced.Error()) {
		t.Errorf("the child ended with %v, and told its parent: %s", err, &out)
	}
}
