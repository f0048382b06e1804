// SPDX-License-Identifier: Apache-2.0

// This file tests what the log writes for single entries, for repetitions and under floods.

package audit

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
)

// open returns a log, and a function that reads its lines.
func open(t *testing.T) (*Log, func() []line) {
	t.Helper()
	dir := t.TempDir()
	l, err := Open(config.Conf{config.UiFilter: "gust.ProxyHeader", config.StormLogDir: dir}, "ui", "", zap.NewNop())
	if err != nil || l == nil {
		t.Fatal(l, err)
	}
	t.Cleanup(func() { _ = l.Close() })
	path := filepath.Join(dir, "audit", "ui.log")
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Fatal(info, err)
	}
	return l, func() (lines []line) {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for one := range strings.Lines(string(text)) {
			var got line
			if err := json.Unmarshal([]byte(one), &got); err != nil {
				t.Fatalf("%q: %v", one, err)
			}
			lines = append(lines, got)
		}
		return lines
	}
}

func TestRepetitionsAreCounted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, read := open(t)
		kill := Entry{User: "bob", Operation: "killTopology", Subject: "a\n\"b"}
		for range 100 {
			l.Record(Entry{User: "storm", Operation: "sendSupervisorWorkerHeartbeats", Allowed: true, Routine: true})
			l.Record(kill)
		}
		if got := read(); len(got) != 2 || got[1].Entry != kill {
			t.Fatalf("at first: %+v", got)
		}
		<-time.After(time.Minute + time.Second)
		l.Record(kill)
		if got := read(); len(got) != 4 || got[2].Entry != kill || got[2].Repeated != 99 || got[3].Repeated != 0 {
			t.Fatalf("after a minute: %+v", got)
		}
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
		l.Record(kill)
		if got := read(); len(got) != 5 || got[4].User != "storm" || got[4].Repeated != 99 {
			t.Fatalf("at the end: %+v", got)
		}
	})
}

func TestAFloodHidesNoOtherUser(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, read := open(t)
		const flood = 5000
		for i := range flood {
			l.Record(Entry{Host: strconv.Itoa(i), Operation: "handshake", Reason: strings.Repeat("x", 2*maxText)})
		}
		l.Record(Entry{User: "bob", Operation: "killTopology"})
		<-time.After(time.Minute + time.Second)
		got, quota := read(), refusalPeriod().quota
		if len(got) != quota+2 || len(got[0].Reason) > maxText+3 || got[quota].User != "bob" || got[quota+1].Repeated != flood-quota {
			t.Errorf("%d lines, which end with %+v", len(got), got[len(got)-2:])
		}
	})
}

func TestWhenThereIsALog(t *testing.T) {
	t.Parallel()
	blocked := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(blocked, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		conf         config.Conf
		opens, fails bool
	}{
		{conf: config.Conf{config.StormThriftTransport: "org.apache.storm.security.auth.SimpleTransportPlugin"}},
		{conf: config.Conf{config.GustAuditEnabled: true}, opens: true},
		{conf: config.Conf{config.NimbusThriftTlsPort: int64(1)}, opens: true},
		{conf: config.Conf{config.NimbusThriftTlsPort: int64(1), config.GustAuditEnabled: false}},
		{conf: config.Conf{config.NimbusThriftTlsPort: int64(1), config.GustAuditDir: blocked}},
		{conf: config.Conf{config.GustAuditEnabled: true, config.GustAuditDir: blocked}, fails: true},
	} {
		l, err := Open(c.conf, "nimbus", t.TempDir(), zap.NewNop())
		l.Record(Entry{})
		if (l != nil) != c.opens || (err != nil) != c.fails || l.Close() != nil {
			t.Errorf("%v: %v, %v", c.conf, l, err)
		}
	}
}
