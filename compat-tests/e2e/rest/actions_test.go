// SPDX-License-Identifier: Apache-2.0

// This file checks that actions have their effect.

package rest

import (
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
)

func (b *bed) operate(path, body, operation string) {
	b.Helper()
	b.want("map[status:success topologyId:"+b.id+" topologyOperation:"+operation+"]", b.ok(http.MethodPost, b.path+"/"+path, body))
}

func (b *bed) tuning() {
	set := b.ok(http.MethodPost, b.path+"/logconfig", `{"namedLoggerLevels": {"a.b": {"target_level": "warn", "timeout": 600}, "c": {"target_level": "INFO", "timeout": 0}}}`)
	b.want("600", set, "namedLoggerLevels", "a.b", "timeout")
	b.ok(http.MethodPost, b.path+"/logconfig", `{"namedLoggerLevels": {"c": {"target_level": null, "timeout": 0}}}`)
	levels := b.get(b.path + "/logconfig")
	b.want("WARN", levels, "namedLoggerLevels", "a.b", "target_level")
	b.want("<nil>", levels, "namedLoggerLevels", "c")

	component := "component/" + url.PathEscape(odd)
	b.operate(component+"/debug/enable/30", "", "debug/enable")
	b.want("30.0", b.get(b.path+"/"+component), "samplingPct")
	b.want("false", b.get(b.path), "debug")
	b.operate("debug/enable/20", "", "debug/enable")
	b.want("20.0", b.get(b.path), "samplingPct")
	b.operate("debug/disable/0", "", "debug/disable")
	b.want("false", b.get(b.path), "debug")
}

func (b *bed) workers() []gustcluster.Worker {
	b.Helper()
	workers, err := b.site.WorkersOf(b.id)
	b.must(err)
	return workers
}

func (b *bed) profiling() {
	workers := b.workers()
	first, second := fmt.Sprint("localhost:", workers[0].Port), fmt.Sprint("localhost:", workers[1].Port)
	made := func(pattern string) {
		b.Helper()
		b.await(pattern, func() bool {
			files, err := filepath.Glob(filepath.Join(b.site.Dir, "logs", gustcluster.Dev, "workers-artifacts", b.id, strconv.Itoa(workers[0].Port), pattern))
			b.must(err)
			return len(files) > 0
		})
	}
	for _, action := range []string{"dumpjstack", "dumpheap"} {
		b.want("map[id:"+first+" status:ok]", b.get(b.path+"/profiling/"+action+"/"+first))
	}
	started := b.get(b.path + "/profiling/start/" + first + "/10")
	link, err := url.Parse(text(started, "dumplink"))
	b.must(err)
	b.want("/api/v1/dumps/"+b.id+"/"+first, link.Path)
	b.want(link.String(), b.get(b.path+"/component/split"), "profilerActive", 0, "dumplink")
	b.get(b.path + "/profiling/restartworker/" + second)
	made("jstack-*")
	made("heap-*")
	// A stop takes the place of a start that the supervisor has not seen yet.
	b.await("the profiler", func() bool { return strings.Contains(b.site.Daemon(gustcluster.Dev).Output(), "profiler started") })
	b.get(b.path + "/profiling/dumpprofile/" + first)
	b.get(b.path + "/profiling/stop/" + first)
	made("recording-*")
	b.await("one worker to be new", func() bool {
		now := b.workers()
		return len(now) == 2 && slices.Contains(now, workers[0]) && !slices.Contains(now, workers[1])
	})
	const nobody = "localhost:1" // No supervisor acts on these.
	for _, action := range []string{"dumpjstack", "dumpheap", "dumpprofile", "stop", "restartworker"} {
		b.want("map[id:"+nobody+" status:ok]", b.ok(http.MethodPost, b.path+"/profiling/"+action+"/"+nobody, ""))
	}
	b.want("ok", b.ok(http.MethodPost, b.path+"/profiling/start/"+nobody+"/1", ""), "status")
}

func (b *bed) lifeCycle() {
	b.operate("deactivate", "", "deactivate")
	b.want("INACTIVE", b.get(b.path), "status")
	b.operate("activate", "", "activate")
	b.want("ACTIVE", b.get(b.path), "status")
	b.operate("rebalance/0", `{"rebalanceOptions": {"numWorkers": 1, "executors": {"count": "1"}}, "callback": "foo"}`, "rebalance")
	b.await("one worker with one counter", func() bool {
		return text(b.get(b.path), "workersTotal") == "1" && text(b.get(b.path+"/component/count"), "executors") == "1" && text(b.get(b.path), "status") == "ACTIVE"
	})
	b.operate("kill/0", "", "kill")
	b.await("no topology and no worker", func() bool { return len(list(b.get("topology/summary"), "topologies"))+len(b.workers()) == 0 })
	b.want("["+b.id+"]", b.get("history/summary"), "topo-history")
}
