// SPDX-License-Identifier: Apache-2.0

// This file finds Storm's states among the keys of Redis.

package redisimport

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/gomodule/redigo/redis"

	"github.com/gust-stream/gust/topology"
)

const (
	prepareSuffix = "$prepare"
	txidSuffix    = "$txid"
)

// namespace names one state in Storm. part is "" for a bolt's own state, and otherwise names one of the states of its windows.
type namespace struct {
	component string
	task      int
	part      string
}

func (n namespace) String() string {
	return strings.TrimSuffix(fmt.Sprintf("%s-%d-%s", n.component, n.task, n.part), "-")
}

// parseKey returns the namespace of a key of Redis, and the suffix that says which of its hashes the key is.
func parseKey(key string) (n namespace, suffix string, ok bool) {
	for _, known := range []string{prepareSuffix, txidSuffix} {
		if rest, found := strings.CutSuffix(key, known); found {
			key, suffix = rest, known
			break
		}
	}
	rest := key
	for _, part := range []string{"window", "window-partitions", "window-systemstate"} {
		if before, found := strings.CutSuffix(key, "-"+part); found {
			rest, n.part = before, part
		}
	}
	dash := strings.LastIndexByte(rest, '-')
	if dash < 1 {
		return n, "", false
	}
	task, err := strconv.ParseUint(rest[dash+1:], 10, 15)
	n.component, n.task = rest[:dash], int(task)
	return n, suffix, err == nil && n.String() == key
}

// stored is what Redis has of one namespace. It is comparable, and changes with every checkpoint.
type stored struct {
	// node and preparedNode have the hashes of the committed and the prepared entries, or are "" if these do not exist.
	node, preparedNode string
	entries            uint64
	// committed and prepared are the ids of the checkpoints, or "".
	committed, prepared string
	// step is the value that the checkpoint spout has saved.
	step string
}

// survey lists the namespaces that take part in checkpoints, and the keys of those that Storm has not named itself.
type survey struct {
	states map[namespace]stored
	others []string
}

func (s Server) survey(ctx context.Context) (survey, error) {
	found := survey{states: map[namespace]stored{}}
	nodes, err := s.masters(ctx)
	if err != nil {
		return found, err
	}
	each := func(pattern string, visit func(conn redis.Conn, node, key string) error) {
		for i := 0; i < len(nodes) && err == nil; i++ {
			err = s.with(ctx, nodes[i], func(conn redis.Conn) error {
				return scan(conn, "SCAN", nil, []any{"MATCH", pattern}, func(keys [][]byte) (err error) {
					for k := 0; k < len(keys) && err == nil; k++ {
						if err = visit(conn, nodes[i], string(keys[k])); err != nil {
							err = fmt.Errorf("the key %q: %w", keys[k], err)
						}
					}
					return err
				})
			})
		}
	}
	// Only a hash with transaction ids shows that a name is Storm's. The other keys of such a name may be on other nodes.
	each("*"+txidSuffix, func(conn redis.Conn, _, key string) error {
		n, _, ok := parseKey(key)
		if !ok {
			found.others = append(found.others, strings.TrimSuffix(key, txidSuffix))
			return nil
		}
		ids, err := redis.StringMap(conn.Do("HGETALL", key))
		found.states[n] = stored{committed: ids["commit"], prepared: ids["prepare"]}
		return err
	})
	each("*-[0-9]*", found.add)
	return found, err
}

// add notes a key that may have entries.
func (found survey) add(conn redis.Conn, node, key string) (err error) {
	n, suffix, ok := parseKey(key)
	state, known := found.states[n]
	switch {
	case !ok || suffix == txidSuffix || !known && n.component != topology.CheckpointID:
		return nil
	case suffix == prepareSuffix:
		state.preparedNode = node
	default:
		state.node = node
		state.entries, err = redis.Uint64(conn.Do("HLEN", key))
	}
	if err == nil && n.component == topology.CheckpointID {
		var values []string
		values, err = redis.Strings(conn.Do("HVALS", key))
		state.step = strings.Join(values, "")
	}
	found.states[n] = state
	return err
}
