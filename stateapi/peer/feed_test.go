// SPDX-License-Identifier: Apache-2.0

package peer

// This file has heirs and owners that know the site's key and talk nonsense.

import (
	"context"
	"errors"
	"net"
	"testing"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
)

func linkTo(addr string) *link {
	return &link{key: siteKey, addr: func(context.Context) (string, error) { return addr, nil }, hello: head{Kind: kindHello, From: "heir"}}
}

func TestHeirsWithNonsense(t *testing.T) {
	t.Parallel()
	_, addr := listening(t)
	l := linkTo(addr)
	defer l.close()
	for _, kind := range []string{kindTail, kindFollow} {
		if _, err := askOwner(t.Context(), l, head{Kind: kind, Task: task1()}, nil); !errors.Is(err, errRefused) {
			t.Errorf("%s: %v", kind, err)
		}
	}
	works(t, addr)
	p := New(Config{Self: "owner"}, zap.NewNop())
	owned := p.task(task1())
	owned.owner = replica.NewOwner(nil, 0, replica.Record{})
	owned.config = replica.Config{Epoch: 5, Owner: "owner", Heir: replica.Heir{Peer: "heir", Since: 5, Stage: replica.Copying}}
	for _, h := range []head{{Fed: fed{Since: 5}}, {Task: task1(), Fed: fed{Since: 4}}} {
		if err := new(feeding).begin(t.Context(), p, h, nil); !errors.Is(err, errNoHeir) {
			t.Errorf("%+v: %v", h, err)
		}
	}
}

// scripted is an owner that answers requests with the next of these frames, up to a last one. Each has three bytes of noise as its body.
func scripted(l net.Listener, frames []head) error {
	c, err := l.Accept()
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	if err := Greet(c, siteKey, false); err != nil {
		return err
	}
	for {
		request, _, err := ReadFrame[head](c, nil)
		for last := request.Kind == kindHello; err == nil && !last && len(frames) > 0; frames = frames[1:] {
			frames[0].ID, last = request.ID, frames[0].Last
			err = WriteFrame(c, frames[0], []byte{9, 9, 9})
		}
		if err != nil {
			return nil // the heir hangs up
		}
	}
}

func TestOwnersWithNonsense(t *testing.T) {
	t.Parallel()
	ctx, stop := context.WithCancel(t.Context())
	var group errgroup.Group
	store := shard.New(shard.Config{Dir: t.TempDir(), ArenaDir: t.TempDir(), Capacity: 1 << 30}, zap.NewNop())
	group.Go(func() error { return store.Run(ctx) })
	<-store.Ready()
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	heir := New(Config{Store: store}, zap.NewNop()).task(task1())
	base, end := head{Fed: fed{Base: &shard.Finish{}}, Last: true}, head{Last: true}
	change := func(kind shard.Kind) head { return head{Fed: fed{Change: &shard.Change{Kind: kind}}} }
	for name, frames := range map[string][]head{
		"no such shard":       {{Fed: fed{Shard: 8}}},
		"noise as an image":   {{Fed: fed{Whole: true}}},
		"half an image":       {{}, base},
		"no base":             {end},
		"noise as prepared":   {{Fed: fed{Base: &shard.Finish{Prepared: true}}, Last: true}, end},
		"an image in a tail":  {base, {}},
		"noise as a batch":    {base, change(shard.KindWrite), end},
		"commit of nothing":   {base, change(shard.KindCommit), end},
		"no client's change":  {base, change(shard.KindDrop + 2), end},
		"mark before changes": {base, {Fed: fed{Unmarked: 1}, Last: true}},
	} {
		group.Go(func() error { return scripted(listener, frames) })
		l := linkTo(listener.Addr().String())
		mirror, err := heir.mirror(ctx, l, 1)
		if err == nil {
			_, err = takeTail(ctx, l, mirror)
		}
		if l.close(); !errors.Is(err, stateapi.ErrCorrupt) {
			t.Errorf("%s: %v", name, err)
		}
	}
	stop()
	if err := errors.Join(group.Wait(), listener.Close()); err != nil {
		t.Error(err)
	}
}
