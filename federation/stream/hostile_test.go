// SPDX-License-Identifier: Apache-2.0

// This file tests a hub with unauthenticated clients, misbehaving peers and damaged files.

package stream

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/testbed"
)

const firstFile = "journal-0000000000000001"

func TestAnotherSiteOnlyReadsWhatIsGranted(t *testing.T) {
	eu, us := pair(t)
	ctx := t.Context()
	testbed.Must(t, eu.Create(ctx, "private", notes()), eu.Grant(ctx, "notes", query.Grant{Site: "asia"}))
	own := eu.subscribe("notes", Subscription{Name: "inhouse"})
	_, err := own.Next(ctx, 0)
	testbed.Must(t, err)
	_, publishing := us.Publish(ctx, "eu/notes")
	for _, err := range []error{
		publishing, us.Create(ctx, "eu/x", notes()), us.Remove(ctx, "eu/notes"),
		us.Grant(ctx, "eu/private", query.Grant{Site: "us"}), us.Revoke(ctx, "eu/notes", "asia"),
	} {
		refused(t, err, "only site eu itself")
	}
	refused(t, us.Unsubscribe(ctx, "eu/notes", "eu/inhouse"), "has no subscriber")
	for _, name := range []string{"eu/private", "eu/absent", "eu/../streams/private"} {
		awaitRefusal(t, us.subscribe(name, Subscription{}), "no stream "+name+" is granted to site us")
	}
	listed, err := us.List(ctx, "eu")
	testbed.Must(t, err)
	same(t, listed, "[{eu/notes {[{n int}] 0 { 0  0s}}  0 0 {0 0 0} [{us [n] 0 0}] []}]")

	// Subscribers that never ask for rows block no others, and their number is limited.
	for range maxSubscribers {
		_, err := us.subscribe("eu/notes", Subscription{}).Next(ctx, 0)
		testbed.Must(t, err)
	}
	awaitRefusal(t, us.subscribe("eu/notes", Subscription{}), "64 subscribers")
	eu.publish("notes", 0, 1, 0)
	same(t, upTo(t, own, 1).Rows, "[[0 hush0]]")
}

// answerTo sends text, and returns everything that arrives until the other side closes.
func answerTo(t *testing.T, conn net.Conn, text string) string {
	t.Helper()
	testbed.Must(t, conn.SetDeadline(time.Now().Add(ioTimeout/2)))
	_, _ = io.WriteString(conn, text)
	answer, err := io.ReadAll(conn)
	_ = conn.Close()
	if os.IsTimeout(err) {
		t.Fatalf("%.80q: %v", text, err)
	}
	return string(answer)
}

func TestHostileCallers(t *testing.T) {
	eu, us := pair(t)
	dial := func() net.Conn {
		conn, err := net.Dial("tcp", eu.endpoint.Address)
		testbed.Must(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		return conn
	}
	for range 3 * maxUnauthenticated {
		dial()
	}
	same(t, answerTo(t, dial(), rand.Text()+`{"version":1,"do":"remove","stream":"notes"}`+"\n"), "")
	noise := make([]byte, 4096)
	_, _ = rand.Read(noise)
	answerTo(t, dial(), eu.endpoint.Token+string(noise)+"\n")
	answerTo(t, dial(), eu.endpoint.Token+strings.Repeat("[", maxLine))
	publish := `{"version":1,"do":"publish","stream":"notes"}` + "\n"
	for text, why := range map[string]string{
		`{"version":2}`: "version 2",
		`{"version":1,"do":"create","stream":"../x"}`:                    "is not a valid name",
		publish + `[[1,"a"],["1","a"]]`:                                  "takes values of type",
		publish + `[[1]]`:                                                "1 values for 2 fields",
		publish + `[[1,"` + strings.Repeat("a", MaxRow) + `"]]`:          "at most 65536",
		publish + `[` + strings.Repeat(`[1,""],`, batchRows) + `[1,""]]`: "a batch has at most",
	} {
		if answer := answerTo(t, dial(), eu.endpoint.Token+text+"\n"); !strings.Contains(answer, why) {
			t.Errorf("want %q, have %s", why, answer)
		}
	}
	for _, text := range []string{string(noise) + "\n", strings.Repeat(" ", maxPeerLine)} {
		conn, err := us.mesh.Open(t.Context(), "eu", Kind, nil, &struct{}{})
		testbed.Must(t, err)
		same(t, answerTo(t, conn, text), "")
	}
	eu.publish("notes", 0, 1, 0)
	same(t, upTo(t, us.subscribe("eu/notes", Subscription{}), 1).Rows, "[[0]]")
}

func TestHalfMessagesAndSlowReadersAreGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		here, there := net.Pipe()
		half := func() { _, _ = io.WriteString(there, `{"ver`) }
		go half()
		new(Hub).serveConn(t.Context(), here, func() { t.Error("half a token was accepted") }, nil, rand.Text(), nil)
		go half()
		if l := newLineConn(here, maxLine); l.receive(new(request)) == nil || !errors.Is(l.send(reply{}), os.ErrDeadlineExceeded) {
			t.Error("no error")
		}
	})
}

func TestHostileOwner(t *testing.T) {
	eu, us := pair(t)
	opened := `{"schema":[{"name":"n","type":"int"}]}` + "\n"
	answers := map[string]string{
		"invalid character": "\xff", "too long": strings.Repeat(" ", maxLine), "a [2Jb": `{"error":"a\u001b[2Jb"}`, "of 0 fields": `{}`,
		"takes values": opened + `{"rows":[[{}]]}`, "more than were asked": opened + `{"rows":[[1],[2]]}`,
	}
	eu.answer = func(_ context.Context, c *sites.Call) error {
		var r request
		err := errors.Join(c.Answer(struct{}{}), newLineConn(c, maxLine).receive(&r))
		fmt.Fprintln(c, answers[r.Stream])
		_, _ = io.Copy(io.Discard, c)
		return err
	}
	eu.restart()
	for why := range answers {
		if _, err := us.subscribe("eu/"+why, Subscription{}).Next(t.Context(), 1); !strings.Contains(fmt.Sprint(err), why) {
			t.Errorf("want %q, have %v", why, err)
		}
	}
}

// script is a connection that reads prepared input and records its output.
type script struct {
	net.Conn
	in  io.Reader
	out bytes.Buffer
}

func (s *script) Read(b []byte) (int, error) { return s.in.Read(b) }

func (s *script) Write(b []byte) (int, error) { return s.out.Write(b) }

func FuzzPeer(f *testing.F) {
	h := NewHub(Config{Site: "eu", Dir: f.TempDir()}, nil, zap.NewNop())
	talk := func(ctx context.Context, site, text string) string {
		conn, _ := net.Pipe()
		s, r := &script{Conn: conn, in: strings.NewReader(text)}, request{}
		if l := newLineConn(s, maxPeerLine); l.receive(&r) == nil {
			l.end(h.serve(ctx, l, site, r))
		}
		return s.out.String()
	}
	err := errors.Join(h.load(f.Context()), h.create(f.Context(), "notes", notes()))
	talk(f.Context(), "eu", `{"version":1,"do":"publish","stream":"notes"}`+"\n"+`[[1,"hush"]]`)
	o := h.streams["notes"]
	if err != nil || o.grant(query.Grant{Site: "us", Fields: []string{"n"}}, "") != nil || o.rowLog.extent().end != 1 {
		f.Fatal("no stream", err)
	}
	f.Cleanup(func() { _ = o.close(f.Context()) })
	for _, more := range []string{`"site":"eu"`, `"from":{"id":"ID","row":-9}`, `"subscription":{"fields":["secret"]}`, `"do":"list"`} {
		f.Add(`{"version":1,"do":"subscribe","stream":"notes",` + more + "}\n" + `{"most":-1,"done":{"id":"ID","row":99}}` + "\n" + `{"most":9}`)
	}
	f.Fuzz(func(t *testing.T, text string) {
		ctx, cancel := context.WithTimeout(t.Context(), pollTimeout)
		defer cancel()
		if answer := talk(ctx, "us", strings.ReplaceAll(text, "ID", o.terms.ID)); strings.Contains(answer, `"hush"]`) {
			t.Error(answer)
		}
	})
}

func TestDamageOnDisk(t *testing.T) {
	eu, us := pair(t)
	ctx, dir := t.Context(), eu.hub.cfg.Dir
	faults := map[string]string{"flipped": "is damaged", "half": "is damaged", "newer": "is of version 2"}
	for name := range faults {
		testbed.Must(t, eu.Create(ctx, name, notes()), eu.Grant(ctx, name, query.Grant{Site: "ur"}))
	}
	for n := range 4 {
		eu.publish("notes", n, n+1, 0)
	}
	eu.stop()
	testbed.Must(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil && info.Mode()&0o077 != 0 {
			t.Errorf("%s is open to others", path)
		}
		return err
	}))
	change := func(name, file string, pairs ...string) error {
		text, err := os.ReadFile(filepath.Join(dir, name, file))
		return errors.Join(err, os.WriteFile(filepath.Join(dir, name, file), []byte(strings.NewReplacer(pairs...).Replace(string(text))), 0o600))
	}
	testbed.Must(t, change("flipped", termsFile, `"ur"`, `"us"`), change("notes", firstFile, "hush1", "hush0", "hush3", "hush2"),
		os.Truncate(filepath.Join(dir, "half", termsFile), 100), terms{Version: 2}.write(filepath.Join(dir, "newer")))
	eu.start()
	for name, why := range faults {
		awaitRefusal(t, eu.subscribe(name, Subscription{}), filepath.Join(dir, name, termsFile)+" "+why)
		awaitRefusal(t, us.subscribe("eu/"+name, Subscription{}), "is granted")
		testbed.Must(t, eu.Remove(ctx, name))
	}
	eu.publish("notes", 4, 5, 0)
	d := upTo(t, us.subscribe("eu/notes", Subscription{}), eu.status().Published)
	same(t, d.Rows, "[[0] [2] [4]]")
	if d.Missed < 2 {
		t.Errorf("%d missed: the number of a lost row was given again", d.Missed)
	}
}
