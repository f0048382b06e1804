// SPDX-License-Identifier: Apache-2.0

// This file has the rows of the Python package gust, which are measured with those of the Go workers.

package measure

import (
	"context"
	"maps"

	"github.com/gust-stream/gust/bench/report"
)

func pythonPackageRows() []report.Row {
	const count = "Python word count with 1 million keys, acked, tuples, in keyed state"
	return []report.Row{
		{
			ID: "python-package", Title: "Python sentence splitter, acked, sentences, gust on its package, stock on storm.py",
			Stock: pythonJSON + "stock", Gust: "python-package gust", Unit: report.PerSecond, Factor: 20, Target: "at least 20 times",
		},
		{
			ID: "python-count", Title: count + ", stock on storm.py with pipelined Redis",
			Stock: "python-redis stock", Gust: "python-count gust", Unit: report.PerSecond, Factor: 5, Target: "at least 5 times",
		},
		{
			ID: "python-count-redis", Title: count + ", beside the same package and worker with pipelined Redis",
			Stock: "python-redis-package gust", Beside: "with Redis", Gust: "python-count gust", Unit: report.PerSecond, Target: "printed",
		},
	}
}

func pythonPackageLoads() []load {
	count := func(name, script, only string, redis bool, rows ...string) load {
		return load{
			name: name, rows: rows, script: script, only: only, redis: redis, state: !redis, spouts: 1, splits: 1, workers: 1,
			pending: 10_000, counted: spoutID, conf: map[string]any{"bench.words": 1_000_000},
		}
	}
	return []load{
		{
			name: "python-package", rows: []string{"python-package"}, script: "split_package.py", only: "gust",
			spouts: 1, splits: 1, sinks: 1, workers: 1, pending: 1000, counted: spoutID, conf: map[string]any{"bench.sentence": sentence},
		},
		count("python-count", "count_state.py", "gust", false, "python-count", "python-count-redis"),
		count("python-redis", "count_redis.py", "stock", true, "python-count"),
		count("python-redis-package", "count_redis_package.py", "gust", true, "python-count-redis"),
	}
}

// withRedis starts Redis, and returns the load with the configuration that its bolt needs for it.
func (s *side) withRedis(ctx context.Context, l load) (_ load, stop func(), err error) {
	client, err := s.Site.RedisClient(ctx)
	if err != nil {
		return l, nil, err
	}
	redis, err := s.Site.NewRedis(ctx)
	if err != nil {
		return l, nil, err
	}
	l.conf = maps.Clone(l.conf)
	l.conf["bench.redis.client"], l.conf["bench.redis.port"] = client, redis.Port()
	return l, redis.Kill, nil
}
