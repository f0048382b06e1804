// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/zookeeper/server"
)

// names is a name service that a test can change.
type names struct{ sync.Map }

func (n *names) lookup(_ context.Context, host string) ([]string, error) {
	if addresses, ok := n.Load(host); ok {
		return strings.Fields(fmt.Sprint(addresses)), nil
	}
	return nil, &net.DNSError{Name: host, Err: "no such host", IsNotFound: true}
}

// serve runs an embedded server until the test ends or the returned function is called.
func serve(t *testing.T, host string, port int, dir string) (stop func()) {
	t.Helper()
	s, err := server.New(server.Config{Addr: fmt.Sprint(host, ":", port), Dir: dir}, zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	var running sync.WaitGroup
	running.Go(func() {
		if err := s.Run(ctx); err != nil && ctx.Err() == nil {
			t.Error(err)
		}
	})
	stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(stop)
	return stop
}

// listen takes connections, greets them with a text and then says nothing.
func listen(t *testing.T, host string, port int, greeting string) {
	t.Helper()
	l, err := net.Listen("tcp", fmt.Sprint(host, ":", port))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			defer func() { _ = conn.Close() }()
			_, _ = conn.Write([]byte(greeting))
		}
	}()
}

// In Kubernetes a pod has no name while it is down, and another address when it is back.
func TestNamesAreResolvedForEachAttempt(t *testing.T) {
	t.Parallel()
	port, dir, dns := testbed.Port(t), t.TempDir(), &names{}
	stop := serve(t, "127.0.0.21", port, dir)
	dns.Store("zk-0", "127.0.0.21")
	cfg := Config{Servers: []string{fmt.Sprint("zk-0:", port), fmt.Sprint("zk-1:", port)}, ConnectTimeout: time.Minute}
	s, err := connect(t.Context(), cfg, dns.lookup, zap.NewNop())
	if err != nil {
		t.Fatalf("one name of two is unknown: %v", err)
	}
	defer s.Close()
	if err := s.set(t.Context(), "/node", []byte("data")); err != nil {
		t.Fatal(err)
	}
	stop()
	dns.Store("zk-0", "127.0.0.22")
	serve(t, "127.0.0.22", port, dir)
	if data, err := s.get(t.Context(), "/node"); string(data) != "data" {
		t.Errorf("after the server has moved, the node has %q, %v", data, err)
	}
}

func TestFrozenMembersGetTheirShareOfTheSessionTimeout(t *testing.T) {
	t.Parallel()
	port, dns := testbed.Port(t), &names{}
	listen(t, "127.0.0.21", port, "")
	listen(t, "127.0.0.22", port, "\x00\x00\x00\x24half") // it freezes within its answer
	serve(t, "127.0.0.23", port, t.TempDir())
	var cfg Config
	for _, host := range []string{"127.0.0.21", "127.0.0.22", "127.0.0.23"} {
		dns.Store(host, host)
		cfg.Servers = append(cfg.Servers, fmt.Sprint(host, ":", port))
	}
	cfg.SessionTimeout, cfg.ConnectTimeout = 6*time.Second, 35*time.Second // the library alone waits 40 s, or for ever
	var clients sync.WaitGroup
	for range 10 { // each tries the servers in another order
		clients.Go(func() {
			s, err := connect(t.Context(), cfg, dns.lookup, zap.NewNop())
			if err != nil {
				t.Error(err)
				return
			}
			s.Close()
		})
	}
	clients.Wait()
}

func TestConnectNamesWhatIsWrong(t *testing.T) {
	t.Parallel()
	port, dns := testbed.Port(t), &names{}
	listen(t, "127.0.0.21", port, "HTTP/1.1 400 Bad Request\r\n\r\n")
	listen(t, "127.0.0.22", port, "\x00\x00\x00\x14"+"\x00\x00\x00\x00"+"\x00\x00\x00\x00"+"session!"+"\x00\x00\x00\x00")
	dns.Store("web", "127.0.0.21")
	dns.Store("timeless", "127.0.0.22")
	for host, want := range map[string]string{"typo": "lookup typo: no such host", "web": "not a ZooKeeper server", "timeless": "not positive"} {
		t.Run(host, func(t *testing.T) {
			t.Parallel()
			cfg := Config{Servers: []string{fmt.Sprint(host, ":", port)}, ConnectTimeout: 500 * time.Millisecond}
			for ; cfg.ConnectTimeout < time.Minute; cfg.ConnectTimeout *= 2 { // on a busy machine, no attempt may have ended yet
				_, err := connect(t.Context(), cfg, dns.lookup, zap.NewNop())
				if !errors.Is(err, ErrUnreachable) {
					t.Fatalf("connect says %v", err)
				}
				if strings.Contains(err.Error(), want) {
					return
				}
			}
			t.Errorf("no error says %q", want)
		})
	}
}

func TestPauseBetweenRetries(t *testing.T) {
	t.Parallel()
	r := Retry{Interval: time.Second, Ceiling: 3 * time.Second}
	if first := r.pause(0); first <= time.Second || first > time.Second+2*time.Millisecond {
		t.Errorf("the first pause is %v", first)
	}
	if late := r.pause(100); late != r.Ceiling {
		t.Errorf("a late pause is %v", late)
	}
}
