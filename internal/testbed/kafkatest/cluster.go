// SPDX-License-Identifier: Apache-2.0

package kafkatest

// This file starts a cluster of three brokers.

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/kafkaclient"
	"github.com/gust-stream/gust/internal/testbed"
)

// StartCluster starts three brokers, which are also the controllers. The result has all their addresses in Plain, and the process of the
// first. Its topics have three replicas.
func StartCluster(ctx context.Context, o Options) (*Broker, error) {
	nodes := make([]*Broker, 3)
	ports, err := testbed.Ports(len(nodes) * portsPerBroker)
	if err != nil {
		return nil, err
	}
	var voters []string
	for i := range nodes {
		voters = append(voters, fmt.Sprintf("%d@%s:%d", i+1, cmp.Or(o.Host, "127.0.0.1"), ports[(i+1)*portsPerBroker-1]))
	}
	group, starting := errgroup.WithContext(ctx)
	for i := range nodes {
		own := o
		own.Dir, own.Properties = filepath.Join(o.Dir, strconv.Itoa(i+1)), append([]string{
			"node.id=" + strconv.Itoa(i+1), "controller.quorum.voters=" + strings.Join(voters, ","), "min.insync.replicas=2",
			"offsets.topic.replication.factor=3", "offsets.topic.num.partitions=3", "initial.broker.registration.timeout.ms=300000",
			"transaction.state.log.replication.factor=3", "transaction.state.log.min.isr=2", "transaction.state.log.num.partitions=3",
		}, o.Properties...)
		group.Go(func() (err error) {
			nodes[i], err = start(starting, own, ports[i*portsPerBroker:])
			return err
		})
	}
	b := &Broker{Nodes: nodes, Dir: o.Dir}
	if err = group.Wait(); err == nil {
		err = b.connect(ctx)
	}
	if err != nil {
		closeAll(nodes)
		return nil, err
	}
	return b, nil
}

func (b *Broker) connect(ctx context.Context) (err error) {
	var addresses []string
	for _, node := range b.Nodes {
		if err := node.AwaitBrokers(ctx, len(b.Nodes)); err != nil {
			return err
		}
		addresses = append(addresses, node.Plain)
	}
	b.Process, b.Plain = b.Nodes[0].Process, strings.Join(addresses, ",")
	if b.link, err = kafkaclient.NewLink(kafkaclient.Cluster{Brokers: b.Plain}); err != nil {
		return err
	}
	if b.Client, err = b.newClient(); err != nil {
		b.link.Close()
		return err
	}
	var wg sync.WaitGroup
	running, cancel := context.WithCancel(context.WithoutCancel(ctx))
	wg.Go(func() { b.link.Run(running, func(error) {}) })
	b.unlink = func() {
		cancel()
		wg.Wait()
		b.link.Close()
	}
	return nil
}

// AwaitBrokers waits until this node of a cluster lists so many active brokers.
func (b *Broker) AwaitBrokers(ctx context.Context, count int) error {
	return testbed.Await(ctx, fmt.Sprint(count, " brokers"), 100*time.Millisecond, func() (bool, error) {
		response, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}}).RequestWith(ctx, b.Client.SeedBrokers()[0])
		return err == nil && len(response.Brokers) == count, b.Ended()
	})
}

func closeAll(nodes []*Broker) {
	for _, node := range nodes {
		if node != nil {
			node.Close()
		}
	}
}
