// SPDX-License-Identifier: Apache-2.0

package nimbus_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/zktest"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/move"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/zookeeper/jute"
)

// pair is a leader behind a proxy, and a standby.
type pair struct {
	*cutSite
	standby *nimbustest.Site
}

// startPair also makes the test fail if the leader sends a write that is not fenced.
func startPair(t *testing.T, servers []string, tune func(*cluster.Config)) pair {
	t.Helper()
	s := startCutSite(t, servers, tune)
	s.proxy.Observe(func(op jute.Op, request []byte) {
		if path := unfencedWrite(op, request); path != "" {
			t.Errorf("the write %v of %s is not fenced", op, path)
		}
	})
	t.Cleanup(func() { s.proxy.Observe(nil) })
	return pair{s, addStandby(t, s.Site)}
}

// leader waits until exactly one of the two leads, and returns it.
func (p pair) leader(t *testing.T) (leader *nimbustest.Site) {
	t.Helper()
	nimbustest.Until(t, "one Nimbus leads", func() bool {
		former := p.Ready()
		if leader = p.standby; former {
			leader = p.Site
		}
		return former != p.standby.Ready()
	})
	return leader
}

// unfencedWrite returns the first path of a request if that is a write which is neither fenced nor one that a standby may make.
func unfencedWrite(op jute.Op, request []byte) string {
	const multiHeader = 9
	first := op
	switch op {
	case jute.OpMulti:
		first, request = jute.Op(binary.BigEndian.Uint32(request)), request[multiHeader:]
	case jute.OpCreate, jute.OpSetData, jute.OpDelete:
	default:
		return ""
	}
	path := request[4 : 4+binary.BigEndian.Uint32(request)]
	_, blob, _ := bytes.Cut(path, []byte("/blobstore/"))
	switch {
	case bytes.Contains(path, []byte("/leader-lock/")), bytes.Contains(path, []byte("/nimbuses/")): // the fence, or its own entries
	case bytes.Contains(path, []byte("/gust-claims/Nimbus-")): // the claim on its own identity
	case first == jute.OpCheck && len(blob) > 0, op == jute.OpDelete && bytes.Contains(blob, []byte("/")): // its own replicas
	default:
		return string(path)
	}
	return ""
}

// operation is something that a client asks of the leader.
type operation struct {
	// prepare runs before the fault is armed, and returns the call, which runs in another goroutine.
	prepare func(t *testing.T, p pair) func() error
	// check runs when the standby leads. It must find the effect if the call was accepted, and a consistent state if not.
	check func(t *testing.T, p pair, accepted bool)
	// mayHandBack is set if the former leader can return as the only holder of a running topology's blob. The standby may then let it lead.
	mayHandBack bool
}

func submitOperation() operation {
	return operation{
		prepare: func(t *testing.T, p pair) func() error {
			t.Helper()
			c := p.Client(t)
			jar := nimbustest.Upload(t, c)
			return func() error {
				return c.SubmitTopology(t.Context(), "wc", jar, `{"topology.min.replication.count": 2}`, nimbustest.WordCount(1, 1, 1))
			}
		},
		check: func(t *testing.T, p pair, accepted bool) {
			t.Helper()
			c := p.standby.Client(t)
			if free, _ := c.IsTopologyNameAllowed(t.Context(), "wc"); free && !accepted {
				nimbustest.Submit(t, c, "wc", nil, nimbustest.WordCount(1, 1, 1))
			}
			awaitScheduled(t, p.standby, "wc")
		},
	}
}

func updateOperation() operation {
	return operation{
		prepare: func(t *testing.T, p pair) func() error {
			t.Helper()
			c := p.Client(t)
			putBlob(t, c, "words", "old")
			if err := c.SetBlobMeta(t.Context(), "words", &storm.SettableBlobMeta{ReplicationFactor: new(int32(2))}); err != nil {
				t.Fatal(err)
			}
			return func() error { return updateWords(t, c, "new") }
		},
		check: func(t *testing.T, p pair, accepted bool) {
			t.Helper()
			former, leader := p.Client(t), p.standby.Client(t)
			nimbustest.Until(t, "both Nimbuses have the same content", func() bool {
				got := words(t, leader)
				return got == words(t, former) && (got == "new" || got == "old" && !accepted)
			})
		},
	}
}

func rebalanceOperation() operation {
	return operation{
		mayHandBack: true,
		prepare: func(t *testing.T, p pair) func() error {
			t.Helper()
			c := p.Client(t)
			p.submit(t, "wc")
			nimbustest.Until(t, "it is replicated", func() bool {
				summary, err := c.GetTopologySummaryByName(t.Context(), "wc")
				return err == nil && summary.GetReplicationCount() == 2 && onDisk(p.standby, "wc-*-stormcode.ser")
			})
			return func() error {
				err := c.Rebalance(t.Context(), "wc", &storm.RebalanceOptions{
					WaitSecs: new(int32), NumWorkers: new(int32(2)), TopologyConfOverrides: new(`{"colour": "green"}`),
				})
				for err == nil && p.Ready() { // Most of the writes come after the answer.
					if s, err := c.GetTopologySummaryByName(t.Context(), "wc"); err != nil || s.Status == "ACTIVE" {
						break
					}
				}
				return err
			}
		},
		check: func(t *testing.T, p pair, accepted bool) {
			t.Helper()
			clients := map[*nimbustest.Site]*storm.NimbusClient{p.Site: p.Client(t), p.standby: p.standby.Client(t)}
			nimbustest.Until(t, "it is rebalanced completely or not at all", func() bool {
				c := clients[p.leader(t)]
				summary, err := c.GetTopologySummaryByName(t.Context(), "wc")
				if err != nil || summary.Status != "ACTIVE" {
					return false
				}
				conf, _ := c.GetTopologyConf(t.Context(), summary.ID)
				green := strings.Contains(conf, "green")
				return summary.NumWorkers == 2 && green || summary.NumWorkers == 1 && !green && !accepted
			})
		},
	}
}

func moveOperation() operation {
	request := move.Request{Topology: "wc", Task: 1, To: "sup-2"}
	var id string
	var target *nimbustest.Supervisor
	return operation{
		prepare: func(t *testing.T, p pair) func() error {
			t.Helper()
			c := p.Client(t)
			id = p.submit(t, "wc")
			target = p.Supervisor(t, "sup-2", 6700)
			return func() error {
				_, err := move.Ask(t.Context(), c, request)
				return err
			}
		},
		check: func(t *testing.T, p pair, accepted bool) {
			t.Helper()
			c := p.standby.Client(t)
			nimbustest.Until(t, "the worker is only on the target, and nothing is announced", func() bool {
				if !accepted {
					_, _ = move.Ask(t.Context(), c, request) // a refusal is tried again
				}
				announced, err := p.standby.State.PendingMigration(t.Context())
				return err == nil && announced.ID == "" && target.Executors(id) == 4 && p.sup.Executors(id) == 0
			})
		},
	}
}

// fault takes the leadership away at a write.
type fault struct {
	// applied lets that write take effect. With hold, it is instead delayed until the standby leads, as by a pause of the leader.
	applied, hold bool
	// strike runs when the write is reached, and heal, which may be nil, when the standby leads.
	strike, heal func(t *testing.T, p pair)
	tune         func(*cluster.Config)
}

func pauseFault() fault {
	return fault{hold: true, strike: func(t *testing.T, p pair) { t.Helper(); depose(t, p.standby) }}
}

// failAtEveryWrite runs each operation once for each of its writes.
func failAtEveryWrite(t *testing.T, servers []string, f fault) {
	t.Helper()
	var all sync.WaitGroup // the cases mostly wait, so they do not take slots from parallel tests
	defer all.Wait()
	for name, op := range map[string]operation{
		"submit": submitOperation(), "update": updateOperation(), "rebalance": rebalanceOperation(), "move": moveOperation(),
	} {
		all.Go(func() {
			step := 0
			for struck := true; struck; step++ {
				struck = false
				t.Run(fmt.Sprint(name, "-", step), func(t *testing.T) { struck = failAt(t, startPair(t, servers, f.tune), op, f, step) })
			}
			if step < 3 {
				t.Errorf("%s was disturbed at only %d writes", name, step-1)
			}
		})
	}
}

// failAt reports whether the operation had that many writes.
func failAt(t *testing.T, p pair, op operation, f fault, step int) bool {
	t.Helper()
	call, answer := op.prepare(t, p), make(chan error, 1)
	reached, held := make(chan struct{}), make(chan struct{})
	release := sync.OnceFunc(func() { close(held) })
	defer release()
	cut := zktest.Cut{Only: jute.OpMulti, Skip: step, Applied: f.applied, Block: !f.hold, Reached: reached}
	if f.hold {
		cut.Instead = func() { <-held }
	}
	p.proxy.Arm(cut)
	go func() { answer <- call() }()
	select {
	case <-reached:
	case err := <-answer:
		if answer <- err; !p.proxy.Disarm() {
			if err != nil {
				t.Error(err)
			}
			return false
		}
	}
	f.strike(t, p)
	nimbustest.Until(t, "the standby leads", p.standby.Ready)
	release()
	if p.proxy.Block(false); f.heal != nil {
		f.heal(t, p)
	}
	err := <-answer
	t.Log("the client is told:", err)
	nimbustest.Until(t, "the former leader stands by", func() bool { return p.BlobMetrics().Complete && (p.leader(t) == p.standby || op.mayHandBack) })
	op.check(t, p, err == nil)
	p.unharmedOn(t, p.leader(t))
	return true
}

func TestTheLeaderIsPausedAtEveryWrite(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	failAtEveryWrite(t, nil, pauseFault())
}

func TestALeaderThatWakesUpChangesNothing(t *testing.T) {
	t.Parallel()
	for name, call := range map[string]func(*storm.NimbusClient) error{
		"kill":   func(c *storm.NimbusClient) error { return c.KillTopology(t.Context(), "steady") },
		"delete": func(c *storm.NimbusClient) error { return c.DeleteBlob(t.Context(), "words") },
		"update": func(c *storm.NimbusClient) error { return updateWords(t, c, "new") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var told error
			failAt(t, startPair(t, nil, nil), operation{
				prepare: func(t *testing.T, p pair) func() error {
					t.Helper()
					c := p.Client(t)
					putBlob(t, c, "words", "old")
					awaitWords(t, p.standby, "old")
					return func() error { told = call(c); return told }
				},
				check: func(t *testing.T, p pair, _ bool) {
					t.Helper()
					base, err := p.State.Storm(t.Context(), p.id)
					if err != nil || base.Status != storm.TopologyStatus_ACTIVE || !onDisk(p.Site, "words") {
						t.Errorf("the topology is %v, %v, or the blob is gone", base, err)
					}
					awaitWords(t, p.Site, "old")
					awaitWords(t, p.standby, "old")
				},
			}, pauseFault(), 0)
			if told == nil || !strings.Contains(told.Error(), "not the leader") && !strings.Contains(told.Error(), "not loaded") {
				t.Errorf("the client is told %v", told)
			}
		})
	}
}
