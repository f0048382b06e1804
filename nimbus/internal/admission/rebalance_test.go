// SPDX-License-Identifier: Apache-2.0

package admission

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/nimbus/internal/model/modeltest"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestTheRebalancesOfADataflow(t *testing.T) {
	t.Parallel()
	_, flow := modeltest.Dataflow("a:1", "a:1", "b:1", "b:1")
	for want, o := range map[string]*storm.RebalanceOptions{
		"<nil>, wait 0":            {NumWorkers: new(int32(4)), NumExecutors: map[string]int32{"count": 2}},
		"<nil>, wait 9":            {WaitSecs: new(int32(9))},
		"of count@2 cannot change": {NumExecutors: map[string]int32{"count@2": 1}},
		"but 1 were asked for":     {NumWorkers: new(int32(1))},
		"from 2 to 4 workers":      {NumWorkers: new(int32(5))},
	} {
		got := fmt.Sprint(AdaptToDataflow(flow, o))
		if o.WaitSecs != nil {
			got += fmt.Sprint(", wait ", *o.WaitSecs)
		}
		if !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
