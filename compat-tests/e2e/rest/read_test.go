// SPDX-License-Identifier: Apache-2.0

// This file checks the routes that read.

package rest

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
)

// named matches the paths of objects whose keys are names and not Storm's words.
var named = regexp.MustCompile(`(/componentNumTasks|\[]/:transferred(/\*)?)$`)

// shape notes the types that an answer has at each path. Below a conf's keys it does not look.
func shape(into map[string][]string, path string, value any, isConf, namesAtTop bool) {
	kind := "null"
	switch v := value.(type) {
	case bool:
		kind = "bool"
	case string:
		kind = "string"
	case json.Number:
		if kind = "int"; strings.ContainsAny(string(v), ".eE") {
			kind = "double"
		}
	case []any:
		kind = "list"
		for _, item := range v {
			shape(into, path+"[]", item, false, false)
		}
	case map[string]any:
		kind = "object"
		for key, item := range v {
			if namesAtTop || named.MatchString(path) {
				key = "*"
			}
			if isConf {
				own := map[string][]string{}
				shape(own, key, item, false, false)
				into[path+"/"+key] = own[key]
				continue
			}
			shape(into, path+"/"+key, item, key == "configuration", false)
		}
	}
	if path != "" && !slices.Contains(into[path], kind) {
		into[path] = append(into[path], kind)
	}
}

// ofTheRecording are keys of a conf whose presence or type comes from the cluster and the topologies that were recorded, on Storm 2.
var ofTheRecording = []string{"drpc.servers", "nimbus.supervisor.timeout.secs", "topology.acker.executors"}

// optional are texts that Nimbus need not set. gust's scheduler says what it did, and a topology in Go has no version of Storm.
var optional = regexp.MustCompile(`^(/topologies\[])?/(schedulerInfo|stormVersion)$`)

// keys holds each answer against the table: the same paths, no more and no fewer, and at each a type that Storm had there. A conf may have more.
func (b *bed) keys() {
	table, err := os.ReadFile("testdata/keys.txt")
	b.must(err)
	supervisor := text(b.get("supervisor/summary"), "supervisors", 0, "id")
	fill := strings.NewReplacer("ID", url.PathEscape(b.id), "SUPERVISOR", url.QueryEscape(supervisor))
	for _, block := range strings.Split(strings.TrimSpace(string(table)), "\n\n")[1:] {
		var requests []string
		stock := map[string][]string{}
		for line := range strings.SplitSeq(block, "\n") {
			if first, rest, _ := strings.Cut(line, " "); first == "?" {
				requests = append(requests, rest)
			} else {
				stock[first] = strings.Split(rest, "|")
			}
		}
		for _, request := range requests {
			_, value := b.call(http.MethodGet, fill.Replace(request), "") //nolint:bodyclose // call has
			ours := map[string][]string{}
			shape(ours, "", value, request == "cluster/configuration", strings.HasSuffix(request, "/visualization"))
			b.compare(request, stock, ours)
		}
	}
}

func (b *bed) compare(request string, stock, ours map[string][]string) {
	all := maps.Clone(stock)
	maps.Copy(all, ours)
	for _, path := range slices.Sorted(maps.Keys(all)) {
		key, ofConf := strings.CutPrefix(strings.TrimPrefix(path, "/configuration"), "/")
		if ofConf = ofConf && (request == "cluster/configuration" || strings.HasPrefix(path, "/configuration/")); ofConf &&
			(stock[path] == nil || slices.Contains(ofTheRecording, key)) {
			continue
		}
		if optional.MatchString(path) && request != "cluster/summary" {
			stock[path] = []string{"null", "string"}
		}
		if path == "/eventLogLink" { // Storm has it only with event loggers, which the recorded topology lacked.
			stock[path] = []string{"string"}
		}
		if ours[path] == nil || slices.ContainsFunc(ours[path], func(kind string) bool { return !slices.Contains(stock[path], kind) }) {
			b.Errorf("%s: %s is %v, in Storm %v", request, path, ours[path], stock[path])
		}
	}
}

func (b *bed) numbers() {
	cluster := b.get("cluster/summary")
	for key, want := range map[string]string{"slotsTotal": "3", "slotsUsed": "2", "slotsFree": "1", "executorsTotal": "9", "totalMem": "4096.0"} {
		b.want(want, cluster, key)
	}
	page, hour := b.get(b.path+"/"), b.get(b.path+"?window=600&sys=true")
	b.want("All time", page, "windowHint")
	b.want("10m 0s", hour, "windowHint")
	b.want(odd, page, "bolts", 0, "boltId")
	b.want("__acker", hour, "bolts", 0, "boltId")
	b.want("*****", page, "configuration", "own.token")
	b.want("*****", b.get("cluster/configuration"), "site.password")
	if latency := text(page, "spouts", 0, "completeLatency"); !regexp.MustCompile(`^\d+\.\d{3}$`).MatchString(latency) {
		b.Errorf("a latency is %s", latency)
	}
	if workers := list(b.get("topology-workers/"+url.PathEscape(b.id)), "hostPortList"); len(workers) != 2 {
		b.Errorf("workers: %v", workers)
	}
	owner := b.get("owner-resources/" + url.PathEscape(text(page, "owner")))
	b.want(b.id, owner, "topologies", 0, "id")
	b.want("9", owner, "totalTasks")
	b.want("[]", b.get("owner-resources/nobody"), "topologies")

	split := at(b.get(b.path+"/visualization?sys=true"), "split")
	var sum int64
	for _, e := range list(split, ":stats") {
		streams, _ := at(e, ":transferred", ":all-time").(map[string]any)
		for _, count := range streams {
			n, _ := count.(json.Number)
			one, err := n.Int64()
			b.must(err)
			sum += one
		}
	}
	if sum == 0 {
		b.Errorf("split has sent nothing: %v", split)
	}
	b.want(text(sum), split, ":transferred")
	b.want("[map[:component:spout :grouping:shuffle :sani-stream:default :stream:default]]", split, ":inputs")
	boxes := b.get(b.path + "/visualization-init")
	b.want("map[checked:false sani-stream:_s__ack_ack stream:__ack_ack]", boxes, "visualizationTable", 0, 0)
	b.want("map[checked:true sani-stream:a_b_c_______script_ stream:"+odd+"]", boxes, "visualizationTable", 0, 3)
	b.want("[map[checked:true sani-stream:default stream:default]]", boxes, "visualizationTable", 1)
}

func (b *bed) query(link, key string) string {
	b.Helper()
	u, err := url.Parse(link)
	b.must(err)
	return u.Query().Get(key)
}

// oddNames follows the links of one answer to the next.
func (b *bed) oddNames() {
	b.must(os.WriteFile(b.trigger, nil, 0o600))
	path := "topology/" + text(b.get("topology/summary"), "topologies", 0, "encodedId")
	var bolt any
	b.await("the error", func() bool {
		bolt = at(b.get(path), "bolts", 0)
		return strings.Contains(text(bolt, "lastError"), odd)
	})
	page := b.get(path + "/component/" + text(bolt, "encodedBoltId"))
	b.want(odd, page, "id")
	b.want(b.id, page, "topologyId")
	b.want(odd, page, "inputStats", 0, "stream")
	b.want(text(bolt, "errorTime"), page, "componentErrors", 0, "errorTime")
	log := b.id + "/" + text(bolt, "errorPort") + "/worker.log"
	b.want(log, b.query(text(bolt, "errorWorkerLogLink"), "file"))
	b.want(log, b.query(text(page, "executorStats", 0, "workerLogLink"), "file"))
	link := text(b.get(path+"/visualization"), odd, ":link")
	b.want(odd, b.query(link, "id"))
	b.want(b.id, b.query(link, "topology_id"))
}

// faults are all 500, as in Storm.
func (b *bed) faults() {
	for _, c := range []struct{ method, path, body, status, says string }{
		{"GET", "topology/gone-1-1", "", "404", "Unable to fetch topo conf for topo id gone-1-1"},
		{"GET", "topology/gone-1-1/logconfig", "", "404", "Unable to fetch topo conf"},
		{"GET", "topology/" + url.PathEscape(url.PathEscape(b.id)), "", "404", "Unable to fetch topo conf"},
		{"POST", "topology/" + url.PathEscape(name) + "/kill/0", "", "404", "Unable to fetch topo conf"},
		{"GET", b.path + "/kill/0", "", "404", "404 Not Found"},
		{"GET", b.path + "?window=%3Cb%3E", "", "400", "window takes"},
		{"GET", b.path + "/component/nothing", "", "500", "Nimbus refused"},
		{"GET", b.path + "/profiling/dumpheap/..%2Fx:1", "", "400", "host:port"},
		{"GET", "supervisor", "", "400", "id= or host="},
		{"POST", b.path + "/kill/soon", "", "400", "wait time"},
		{"POST", b.path + "/rebalance/0", `{"rebalanceOptions": {"numWorkers": `, "400", "JSON"},
		{"POST", b.path + "/rebalance/0", `{"x": "` + strings.Repeat("x", 1<<20) + `"}`, "400", "too large"},
		{"POST", b.path + "/rebalance/0", `{"rebalanceOptions": {"executors": {"nothing": 1}}}`, "400", "nothing"},
		{"POST", b.path + "/logconfig", `{"namedLoggerLevels": {"ROOT": {"target_level": "LOUD", "timeout": 1}}}`, "400", "target_level"},
	} {
		answer, value := b.call(c.method, c.path, c.body) //nolint:bodyclose // call has
		if status := answer.Header.Get("Gust-Status"); answer.StatusCode != http.StatusInternalServerError || status != c.status ||
			text(value, "error") != "500 Server Error" || !strings.Contains(text(value, "errorMessage"), c.says) {
			b.Errorf("%s %s: %s (%s) %v", c.method, c.path, answer.Status, status, value)
		}
	}
	b.want("ACTIVE", b.get(b.path), "status")
}
