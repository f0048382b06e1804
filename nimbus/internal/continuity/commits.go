// SPDX-License-Identifier: Apache-2.0

// Whether a Kafka spout may commit its offsets promptly.

package continuity

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/gust-stream/gust/internal/kafkaspout"
)

// PromptCommits returns the value of gust.kafka.position.prompt: for each Kafka spout that feeds kept state, true or why it must keep its own
// period. A repeat is within Storm's guarantee, but the loss of a record that a bolt has acked and still holds is not.
func (in Input) PromptCommits() map[string]any {
	verdicts := map[string]any{}
	for _, f := range kafkaspout.Feeds(in.Next.Conf, in.Next.User) {
		if len(f.Bolts) == 0 || f.Off {
			continue
		}
		verdicts[f.Spout] = true
		for _, bolt := range kafkaspout.Downstream(in.Next.User, f.Spout) {
			if why := in.whyHolds(bolt); why != "" {
				verdicts[f.Spout] = fmt.Sprintf("the bolt %.200q %.300s", bolt, why)
				break
			}
		}
	}
	return verdicts
}

// whyHolds returns why a bolt may hold acked input in memory that is not kept, or "".
func (in Input) whyHolds(bolt string) string {
	object := in.Next.User.Bolts[bolt].BoltObject
	c := in.analysed(bolt)
	switch {
	case strings.HasPrefix(bolt, "__"):
		return ""
	case object == nil || object.IsSetShell() || bytes.Contains(object.SerializedJava, []byte("org.apache.storm.task.ShellBolt")):
		return "may hold acked records, and only Java code can be analysed"
	case c == nil || c.Holders == nil:
		return "may hold acked records, and Nimbus could not analyse it"
	case c.Defers != "":
		return "gives records to " + c.Defers + " without waiting for it"
	}
	if unkept := c.Unkept(c.Holders); len(unkept) > 0 {
		return "may hold acked records in its field " + unkept[0] + ", which is not kept"
	}
	return ""
}
