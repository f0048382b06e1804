// SPDX-License-Identifier: Apache-2.0

package ui

import (
	"bufio"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/monitor"
)

// listen opens a stream as a user. until reads it up to an event, given as its name, a space and the beginning of its data, and gives all it has read.
func (b *bed) listen(path, user string) (until func(event string) string, stop io.Closer) {
	b.tb.Helper()
	r, err := http.NewRequestWithContext(b.tb.Context(), http.MethodGet, "http://"+b.listener.Addr().String()+"/api/v1/"+path, http.NoBody)
	testbed.Must(b.tb, err)
	r.Close = true
	r.Header.Set(as, user)
	answer, err := (&http.Client{Timeout: 2 * nimbustest.Limit}).Do(r)
	testbed.Must(b.tb, err)
	b.tb.Cleanup(func() { _ = answer.Body.Close() })
	if answer.StatusCode != http.StatusOK || answer.Header.Get("Content-Type") != "text/event-stream" {
		b.tb.Fatalf("%s: %s %v", path, answer.Status, answer.Header)
	}
	lines := bufio.NewScanner(answer.Body)
	return func(event string) (all string) {
		b.tb.Helper()
		for !strings.Contains(all, event) {
			if !lines.Scan() {
				b.tb.Fatalf("no %s in %s: %v", event, all, lines.Err())
			}
			all += strings.NewReplacer("event:", "", "data:", "").Replace(lines.Text())
		}
		return all
	}, answer.Body
}

func TestWhatGoesOnNow(t *testing.T) {
	t.Parallel()
	site, id := withWords(t, config.Conf{config.TopologyReadonlyUsers: []any{"reader"}})
	b := serveSite(t, site, config.Conf{config.UiFilter: "gust.ProxyHeader", config.NimbusAuthorizer: acl, config.NimbusAdmins: []any{"admin"}}, nil)
	expect := func(status int, text, path string) {
		t.Helper()
		b.expect(status, text, "GET "+path, as, "reader")
	}
	all, _ := b.listen("live", "admin")
	some, _ := b.listen("live", "reader")
	one, _ := b.listen("topology/eu%2Fwords/live", "reader")
	for _, until := range []func(string) string{all, some, one} {
		until(`nimbus {"up":true}`)
	}
	expect(http.StatusOK, `"silent":1`, "topology/"+id+"/flow")
	expect(http.StatusOK, `{"problems":[]}`, "topology/"+id+"/problems")

	secret := nimbustest.Submit(t, site.Client(t), "secret", config.Conf{config.TopologyWorkers: int64(50)}, nimbustest.WordCount(50, 1, 1))
	all(`problems {"topologies":["` + secret)
	b.expect(http.StatusOK, `"kind":"no-slots"`, "GET problems", as, "admin")
	expect(http.StatusOK, `{"problems":[]}`, "problems")
	if _, body, _ := b.do("GET overview", as, "reader"); strings.Contains(body, "secret") || !strings.Contains(body, id) {
		t.Errorf("the reader sees %s", body)
	}
	testbed.Must(t, site.Client(t).Deactivate(t.Context(), "words"))
	if said := some(`status {"topologies":["` + id); strings.Contains(said, "problems") {
		t.Errorf("the reader is told %s", said)
	}
	if said := one(`status {"topologies":["` + id); strings.Contains(said, "secret") {
		t.Errorf("the stream of one topology has %s", said)
	}

	site.StopNimbus()
	all(`nimbus {"up":false,"why":"`)
	b.expect(http.StatusServiceUnavailable, "Nimbus", "GET overview", as, "admin")
	site.StartNimbus(t, func(c *nimbus.Config) { c.HistoryEvery, c.Site.Name = 100*time.Millisecond, "eu" })
	all(`nimbus {"up":true}`)
	site.ReportStats(t, id, 2000)
	one(`stats {"topologies":["` + id)
	nimbustest.Until(t, "the history has the rate", func() bool {
		_, body, _ := b.do("GET topology/eu%2Fwords/history?component=split", as, "reader")
		return strings.Contains(body, "100],[")
	})
	expect(http.StatusOK, `"from":"spout","to":"split","stream":"default","grouping":"shuffle","back_pressure":false,"rate":100,`, "topology/"+id+"/flow")
	expect(http.StatusOK, `"data":[[],[],[],[],[],[]]`, "topology/"+id+"/history?after=99999999999")
	expect(http.StatusBadRequest, "after takes", "topology/"+id+"/history?after=x")
	expect(http.StatusNotFound, "no component", "topology/"+id+"/history?component=x")
	b.expect(http.StatusNotFound, "no topology", "GET topology/words/flow", as, "admin") // a name is no id
}

func TestStreamsAreBounded(t *testing.T) {
	t.Parallel()
	site, _ := withWords(t, nil)
	b := serveSite(t, site, nil, nil)
	var last io.Closer
	for range maxStreams {
		_, last = b.listen("live", "")
	}
	b.expect(http.StatusServiceUnavailable, "64 event streams", "GET live")
	b.expect(http.StatusOK, `"name":"words"`, "GET overview")
	testbed.Must(t, last.Close())
	nimbustest.Until(t, "there is room again", func() bool { return len(b.poller.streams) < maxStreams })

	polls, began := map[time.Time]bool{}, time.Now()
	for range 1000 {
		p, _ := b.poll(t.Context())
		polls[p.time] = true
	}
	if took := time.Since(began); len(polls) > 2+int(took/pollEvery) {
		t.Errorf("%d polls in %v", len(polls), took)
	}
}

// stuck is a connection whose reader takes nothing: a write lasts until its deadline.
type stuck struct {
	http.ResponseWriter
	deadline time.Time
}

func (s *stuck) SetWriteDeadline(at time.Time) error {
	s.deadline = at
	return nil
}

func (s *stuck) Write([]byte) (int, error) {
	<-time.After(time.Until(s.deadline))
	return 0, os.ErrDeadlineExceeded
}

func TestASlowReaderIsDropped(t *testing.T) {
	t.Parallel()
	site, _ := withWords(t, nil)
	b := serveSite(t, site, nil, func(cfg *Config, _ *Deps) { cfg.HTTP.Timeout = 100 * time.Millisecond })
	w := &stuck{ResponseWriter: httptest.NewRecorder()}
	b.live(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/api/v1/live", http.NoBody))
	if w.deadline.IsZero() || len(b.poller.streams) > 0 {
		t.Errorf("the deadline is %v, and %d streams are left", w.deadline, len(b.poller.streams))
	}
}

func TestNews(t *testing.T) {
	t.Parallel()
	st := stream{rights: func() func(string) bool { return func(string) bool { return true } }}
	type marks = map[string]monitor.Mark
	for _, step := range []struct {
		monitor.Marks
		want string
	}{
		{monitor.Marks{Nimbus: 1, Topologies: marks{"a": {Status: 1}}}, `event: nimbus|data: {"up":true}||`},
		{monitor.Marks{Nimbus: 1, Topologies: marks{"a": {Status: 1}}}, ""},
		{monitor.Marks{Nimbus: 1, Topologies: marks{"b\n": {Status: 1}}}, `event: status|data: {"topologies":["a","b\n"]}||`},
		{monitor.Marks{Nimbus: 1, Events: 1, Topologies: marks{"b\n": {Status: 1}, "": {Problems: 1}}}, `event: problems|data: {"topologies":[]}||event: events|data: {}||`},
		{monitor.Marks{Nimbus: 2}, `event: nimbus|data: {"up":true}||`},
	} {
		if got := strings.ReplaceAll(string(st.news(nil, poll{Marks: step.Marks})), "\n", "|"); got != step.want {
			t.Errorf("%s, want %s", got, step.want)
		}
	}
}
