// SPDX-License-Identifier: Apache-2.0

package kafkaclient

// This file keeps clients from waiting for a broker that has fallen silent.
//
// Such a broker costs a client one timeout after another, and short timeouts would break slow networks. A link therefore follows Kafka's
// own verdict. It asks for the list of brokers, and closes and refuses all connections to one that has left the list.

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	// probeEvery is the pause between two requests for the brokers. A request goes to a further broker after each hedgeAfter, and ends
	// after probeLimit.
	probeEvery, hedgeAfter, probeLimit = time.Second, 250 * time.Millisecond, 10 * time.Second
	// probed is the number of brokers that are asked in turn. Asking only one would miss that it is cut off from the others.
	probed = 3
	// OutageAfter is the silence that counts as an outage. Kafka replaces a silent leader after 9 s by default.
	OutageAfter = 15 * time.Second
	// remindEvery is the time between two reports of an outage.
	remindEvery = time.Minute
)

// Link creates the clients of one task. It is safe for concurrent use.
type Link struct {
	cluster Cluster
	gates   *gates
	probe   *kgo.Client
	asking  sync.WaitGroup

	mu sync.Mutex
	// listed has the addresses in the last answer, sorted.
	listed  []string
	clients map[*kgo.Client]bool
	turn    int
}

// NewLink creates a link, which contacts nothing yet. Its caller must close it.
func NewLink(c Cluster) (_ *Link, err error) {
	l := &Link{cluster: c, clients: map[*kgo.Client]bool{}}
	if l.gates, err = newGates(c); err != nil {
		return nil, err
	}
	if l.probe, err = New(c); err != nil {
		return nil, err
	}
	return l, nil
}

// NewClient creates a client, which its caller must close.
func (l *Link) NewClient(more ...kgo.Opt) (*kgo.Client, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	options := []kgo.Opt{
		kgo.DialTLSConfig(nil), kgo.Dialer(l.gates.dial), kgo.WithHooks(closeHook{l}), kgo.RequestRetries(60),
		kgo.RetryBackoffFn(func(failures int) time.Duration {
			return backoff.Delay(50*time.Millisecond, 500*time.Millisecond, failures)
		}),
	}
	if l.listed != nil {
		options = append(options, kgo.SeedBrokers(l.listed...))
	}
	client, err := New(l.cluster, append(options, more...)...)
	if err == nil {
		l.clients[client] = true
	}
	return client, err
}

type closeHook struct{ link *Link }

func (h closeHook) OnClientClosed(client *kgo.Client) {
	h.link.mu.Lock()
	defer h.link.mu.Unlock()
	delete(h.link.clients, client)
}

// Probe finds the brokers that are alive. Call it before the first request of a client.
func (l *Link) Probe(ctx context.Context) error {
	listed, err := l.list(ctx)
	if err != nil {
		return fmt.Errorf("connect to Kafka at %s: %w", l.cluster.Brokers, err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if slices.Equal(listed, l.listed) {
		return nil
	}
	l.gates.follow(l.listed, listed)
	for client := range l.clients {
		if err = errors.Join(err, client.UpdateSeedBrokers(listed...)); l.listed != nil {
			client.ForceMetadataRefresh()
		}
	}
	l.listed = slices.Clone(listed)
	rand.Shuffle(len(listed), func(i, j int) { listed[i], listed[j] = listed[j], listed[i] })
	return errors.Join(err, l.probe.UpdateSeedBrokers(slices.Insert(listed, min(probed, len(listed)), List(l.cluster.Brokers)...)...))
}

// candidates returns the brokers in the order in which they are asked.
func (l *Link) candidates() []*kgo.Broker {
	l.mu.Lock()
	defer l.mu.Unlock()
	brokers := l.probe.SeedBrokers()
	l.turn = (l.turn + 1) % max(min(probed, len(l.listed), len(brokers)), 1)
	brokers[0], brokers[l.turn] = brokers[l.turn], brokers[0]
	return brokers
}

// list returns the first list that any broker gives. The slower requests are left to end, because a cancellation closes the connection.
func (l *Link) list(ctx context.Context) ([]string, error) {
	type answer struct {
		listed []string
		err    error
	}
	brokers, limit := l.candidates(), time.After(probeLimit)
	answers := make(chan answer, len(brokers))
	for asked, failed := 0, 0; ; {
		if asked < len(brokers) {
			broker := brokers[asked]
			asked++
			l.asking.Go(func() {
				listed, err := listBrokers(context.WithoutCancel(ctx), broker)
				answers <- answer{listed, err}
			})
		}
		select {
		case a := <-answers:
			if failed++; a.err == nil || Refused(a.err) || failed == len(brokers) {
				return a.listed, a.err
			}
		case <-time.After(hedgeAfter):
		case <-limit:
			return nil, errors.New("no broker answers")
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func listBrokers(ctx context.Context, broker *kgo.Broker) (listed []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, probeLimit+time.Second)
	defer cancel()
	response, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}}).RequestWith(ctx, broker)
	if err != nil {
		return nil, err
	}
	for _, b := range response.Brokers {
		listed = append(listed, net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port))))
	}
	if slices.Sort(listed); listed == nil {
		return nil, errors.New("the cluster has no active broker")
	}
	return listed, nil
}

// Run follows the brokers until ctx ends. It calls report while none of them answers.
func (l *Link) Run(ctx context.Context, report func(error)) {
	for due, pause := time.Now().Add(probeLimit), probeEvery; clock.Wait(ctx, pause) == nil; {
		err := l.Probe(ctx)
		if pause = probeEvery; Refused(err) {
			pause = remindEvery // a wrong password could lock the account
		}
		switch {
		case err == nil:
			due = time.Now().Add(probeLimit)
		case ctx.Err() == nil && time.Now().After(due):
			due = time.Now().Add(remindEvery)
			report(err)
		}
	}
}

// Close must follow the end of Run and of all calls of Probe.
func (l *Link) Close() {
	l.probe.Close()
	l.asking.Wait()
}

// Supports reports whether both a client and its brokers have a kind of request.
func Supports(ctx context.Context, client *kgo.Client, key kmsg.Key) (bool, error) {
	response, err := (&kmsg.ApiVersionsRequest{ClientSoftwareName: "gust", ClientSoftwareVersion: "1"}).RequestWith(ctx, client)
	if err == nil {
		err = kerr.ErrorForCode(response.ErrorCode)
	}
	if err != nil {
		return false, fmt.Errorf("ask for Kafka's version: %w", err)
	}
	own, _ := client.OptValue(kgo.MaxVersions).(*kversion.Versions)
	return own.HasKey(int16(key)) && kversion.FromApiVersionsResponse(response).HasKey(int16(key)), nil
}
