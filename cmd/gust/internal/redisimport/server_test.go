// SPDX-License-Identifier: Apache-2.0

package redisimport

import (
	"testing"

	"github.com/gomodule/redigo/redis"
)

// restricted is a server that allows only some commands.
type restricted struct {
	redis.Conn

	answers map[string]any
}

func (r restricted) Do(command string, _ ...any) (any, error) {
	if answer, ok := r.answers[command]; ok {
		return answer, nil
	}
	return nil, redis.Error("ERR command is not allowed")
}

func TestAServerThatRefusesClusterSlots(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		answers map[string]any
		want    bool
	}{
		{map[string]any{"HELLO": []any{[]byte("mode"), []byte("standalone")}}, true},
		{map[string]any{"HELLO": []any{[]byte("mode"), []byte("cluster")}}, false},
		{map[string]any{"INFO": "# Cluster\r\ncluster_enabled:0\r\n"}, true},
		{map[string]any{"INFO": "# Cluster\r\ncluster_enabled:1\r\n"}, false},
		{nil, false},
	} {
		if got := standalone(restricted{answers: c.answers}, "ERR command is not allowed"); got != c.want {
			t.Errorf("%q: standalone is %t", c.answers, got)
		}
	}
	if standalone(restricted{answers: map[string]any{"INFO": "cluster_enabled:1"}}, "ERR unknown command") {
		t.Error("a node whose command CLUSTER was renamed is taken for the whole cluster")
	}
}
