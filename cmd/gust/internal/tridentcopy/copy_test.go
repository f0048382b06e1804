// SPDX-License-Identifier: Apache-2.0

package tridentcopy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/google/go-cmp/cmp"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/zookeeper/server"
)

func newStore(t *testing.T, root string, nodes map[string]string) Store {
	t.Helper()
	zkServer, err := server.New(server.Config{Addr: "127.0.0.1:0", Dir: t.TempDir()}, zap.NewNop())
	testbed.Must(t, err)
	addr, err := zkServer.Listen()
	testbed.Must(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- zkServer.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil && !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
	s := Store{Servers: []string{addr.String()}, Root: root}
	s.Conn = dial(t, s, "")
	for _, name := range slices.Sorted(maps.Keys(nodes)) {
		put(t, s, name, nodes[name])
	}
	return s
}

func dial(t *testing.T, s Store, login string) *zk.Conn {
	t.Helper()
	cfg := cluster.Config{Servers: s.Servers, SessionTimeout: time.Minute, ConnectTimeout: time.Minute}
	if login != "" {
		cfg.Scheme, cfg.Auth = "digest", []byte(login)
	}
	conn, err := cluster.Dial(t.Context(), cfg)
	testbed.Must(t, err)
	t.Cleanup(conn.Close)
	return conn
}

// put creates a node's parents as Curator does, with an address as their data.
func put(t *testing.T, s Store, name, data string) {
	t.Helper()
	at := ""
	for _, part := range strings.Split(path.Join(s.Root, name), "/")[1:] {
		at += "/" + part
		if _, err := s.Conn.Create(at, []byte(s.Servers[0]), 0, zk.WorldACL(zk.PermAll)); !errors.Is(err, zk.ErrNodeExists) {
			testbed.Must(t, err)
		}
	}
	_, err := s.Conn.Set(at, []byte(data), -1)
	testbed.Must(t, err)
}

func leaves(t *testing.T, s Store) map[string]string {
	t.Helper()
	all, err := read(t.Context(), s.Conn, s.Root)
	testbed.Must(t, err)
	found := map[string]string{}
	for name, n := range all {
		if name != "/" && !all.hasChildren(name) {
			found[name] = string(n.data)
		}
	}
	return found
}

func copyNow(t *testing.T, from, to Store, o Options) (string, error) {
	t.Helper()
	var actions []string
	o.Done = func(r Result) { actions = append(actions, r.ID+" "+r.Action) }
	if o.Wait == nil {
		o.Wait = func(context.Context) error { return nil }
	}
	err := Copy(t.Context(), from, to, o)
	return strings.Join(actions, ", "), err
}

func twoSpouts() map[string]string {
	return map[string]string{"/a/coordinator/currtx": "41", "/a/coordinator/meta/41": "null", "/a/user/p0/41": `{"offset":7}`, "/b ü/coordinator/currtx": "3"}
}

func TestCopy(t *testing.T) {
	t.Parallel()
	older := map[string]string{"/a/coordinator/currtx": "40", "/a/coordinator/meta/40": "null"}
	for name, c := range map[string]struct {
		target, want  map[string]string
		options       Options
		actions, fail string
	}{
		"empty target":     {want: twoSpouts(), actions: "a copied, b ü copied"},
		"interrupted copy": {target: map[string]string{"/a/coordinator/currtx": "41"}, want: twoSpouts(), actions: "a copied, b ü copied"},
		"one id":           {options: Options{IDs: []string{"b ü"}}, want: map[string]string{"/b ü/coordinator/currtx": "3"}, actions: "b ü copied"},
		"dry run":          {options: Options{DryRun: true}, want: map[string]string{}, actions: "a copied, b ü copied"},
		"unknown id":       {options: Options{IDs: []string{"a", "../x"}}, want: map[string]string{}, fail: `no state for "../x", only for: a, b ü`},
		"another state":    {target: older, want: older, fail: "differs at /coordinator/currtx"},
		"a later conflict": {target: map[string]string{"/b ü/coordinator/currtx": "9"}, want: map[string]string{"/b ü/coordinator/currtx": "9"}, fail: "--force"},
		"forced":           {target: older, options: Options{Force: true}, want: twoSpouts(), actions: "a replaced, b ü copied"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			from, to := newStore(t, "/transactional", twoSpouts()), newStore(t, "/new/root", c.target)
			actions, err := copyNow(t, from, to, c.options)
			if actions != c.actions || (err == nil) != (c.fail == "") || err != nil && !strings.Contains(err.Error(), c.fail) {
				t.Errorf("got %q and %v, want %q and %q", actions, err, c.actions, c.fail)
			}
			if diff := cmp.Diff(c.want, leaves(t, to)) + cmp.Diff(twoSpouts(), leaves(t, from)); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestAStateInUseIsNotCopied(t *testing.T) {
	t.Parallel()
	from, to := newStore(t, "/transactional", twoSpouts()), newStore(t, "/transactional", nil)
	_, err := copyNow(t, from, to, Options{Wait: func(context.Context) error {
		put(t, from, "/b ü/coordinator/currtx", "4")
		return nil
	}})
	if got := leaves(t, to); !errors.Is(err, errInUse) || len(got) > 0 {
		t.Errorf("got %v, and the target has %v", err, got)
	}
}

func TestAStateLargerThanARequest(t *testing.T) {
	t.Parallel()
	nodes := map[string]string{}
	for i := range 5 {
		nodes[fmt.Sprint("/a/user/", i)] = strings.Repeat(strconv.Itoa(i), 400<<10)
	}
	from, to := newStore(t, "/transactional", nodes), newStore(t, "/transactional", nil)
	for _, want := range []string{"a copied", "a unchanged"} {
		if got, err := copyNow(t, from, to, Options{}); got != want || err != nil || !maps.Equal(leaves(t, to), nodes) {
			t.Errorf("got %q and %v, want %q and the same nodes", got, err, want)
		}
	}
}

func TestACLsAreKept(t *testing.T) {
	t.Parallel()
	from, to := newStore(t, "/transactional", twoSpouts()), newStore(t, "/transactional", nil)
	stranger := to.Conn
	_, err := from.Conn.SetACL("/transactional/a/user", zk.DigestACL(zk.PermAll, "ann", "secret"), -1)
	testbed.Must(t, err)
	if _, err := copyNow(t, from, to, Options{}); err == nil || !strings.Contains(err.Error(), "/transactional/a/user needs a login") {
		t.Errorf("without a login: %v", err)
	}
	from.Conn, to.Conn = dial(t, from, "ann:secret"), dial(t, to, "ann:secret")
	_, err = copyNow(t, from, to, Options{})
	testbed.Must(t, err)
	if _, _, err := stranger.Get("/transactional/a/user"); !errors.Is(err, zk.ErrNoAuth) {
		t.Errorf("a client without the login reads the copy: %v", err)
	}
}

func TestLocations(t *testing.T) {
	t.Parallel()
	conf := config.Conf{config.StormZookeeperServers: []any{"a", "b"}, config.StormZookeeperPort: int64(2000)}
	own := LocationOf(conf)
	for text, want := range map[string]string{
		"x": "x:2181/transactional", "x:1, ::1,[::2]:3/t/": "x:1,[::1]:2181,[::2]:3/t", "/t": "a:2000,b:2000/t", "/": "", "x:y": "", "x,,y": "", "x:70000": "",
	} {
		if got, err := ParseLocation(text, own); (err != nil) != (want == "") || err == nil && got.String() != want {
			t.Errorf("%q: got %v and %v, want %q", text, got, err, want)
		}
	}
	conf[config.TransactionalZookeeperServers] = []any{"b", "c"}
	if got := LocationOf(conf); got.String() != "b:2000,c:2000/transactional" || !got.Same(own) {
		t.Errorf("with servers of its own: %v", got)
	}
}
