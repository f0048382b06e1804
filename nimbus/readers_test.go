// SPDX-License-Identifier: Apache-2.0

// What users get of a topology who may only read it.

package nimbus_test

import (
	"bytes"
	"context"
	"testing"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

// withSecrets has a secret in each kind of place, and returns those secrets.
func withSecrets() (*storm.StormTopology, []string) {
	code := nimbustest.WordCount(1, 1, 1)
	code.WorkerHooks = [][]byte{[]byte("in-hook")}
	for _, spout := range code.Spouts {
		spout.SpoutObject = &storm.ComponentObject{SerializedJava: []byte("in-object")}
		spout.Common.JSONConf = new(`{"db.password": "in-conf", "db": {"url": "x://ann:in-url@host"}, "db.user": "no-secret"}`)
	}
	split := code.Bolts["split"]
	count := code.Bolts["count"]
	split.BoltObject = &storm.ComponentObject{Shell: &storm.ShellComponent{ExecutionCommand: "python3", Script: "split.py --token in-script"}}
	count.BoltObject = &storm.ComponentObject{JavaObject: &storm.JavaObject{
		FullClassName: "a.Count", ArgsList: []*storm.JavaObjectArg{{StringArg: new("in-text")}, {BinaryArg: []byte("in-bytes")}},
	}}
	for from := range split.Common.Inputs {
		split.Common.Inputs[from] = &storm.Grouping{CustomSerialized: []byte("in-grouping")}
	}
	for from := range count.Common.Inputs {
		count.Common.Inputs[from] = &storm.Grouping{CustomObject: &storm.JavaObject{
			FullClassName: "a.Grouping", ArgsList: []*storm.JavaObjectArg{{StringArg: new("in-argument")}},
		}}
	}
	return code, []string{"in-hook", "in-object", "in-conf", "in-url", "in-script", "in-text", "in-bytes", "in-grouping", "in-argument"}
}

func TestAReaderGetsATopologyWithoutItsSecrets(t *testing.T) {
	t.Parallel()
	s := startSecured(t, nil)
	code, secrets := withSecrets()
	id := nimbustest.Submit(t, s.users["ann"], "secrets", config.Conf{config.TopologyReadonlyUsers: []any{"reader"}}, code)
	for name, get := range map[string]func(*storm.NimbusClient, context.Context, string) (*storm.StormTopology, error){
		"getUserTopology": (*storm.NimbusClient).GetUserTopology, "getTopology": (*storm.NimbusClient).GetTopology,
	} {
		for _, user := range []string{"reader", "ann", "admin"} { // The reader's call must leave the stored topology as it is.
			got, err := get(s.users[user], t.Context(), id)
			testbed.Must(t, err)
			sent, err := thrift.NewTSerializer().Write(t.Context(), got)
			testbed.Must(t, err)
			for _, secret := range secrets {
				if has := bytes.Contains(sent, []byte(secret)); has == (user == "reader") {
					t.Errorf("%s gives %s the secret %s: %v", name, user, secret, has)
				}
			}
			for _, harmless := range []string{"no-secret", "split.py", "a.Count"} {
				if !bytes.Contains(sent, []byte(harmless)) {
					t.Errorf("%s gives %s no %s", name, user, harmless)
				}
			}
		}
	}
}
