// SPDX-License-Identifier: Apache-2.0

// This file brings a topology from its home's Nimbus to that of another site.
//
// On the stream the member asks with the id and is answered the share. If its Nimbus would admit that it sends one byte, and gets the JAR: a
// big-endian i64 length and the bytes. So a refusal costs no transfer, however often it is tried again.

package gateway

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"time"

	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/span"
)

const (
	// maxJar bounds what a peer may put into Nimbus's inbox at once, jarChunk a piece of it, in bytes.
	maxJar   = 2 << 30
	jarChunk = 256 << 10
	// chunkTime is how long a piece may take.
	chunkTime = time.Minute
)

// ship is the home's end.
func (g *Gateway) ship(ctx context.Context, c *sites.Call) error {
	var id string
	if err := c.Question(&id); err != nil {
		return err
	}
	view, _, err := g.viewFor(c.From.Name)
	if _, offered := view.Offered[id]; err != nil || !offered {
		return fmt.Errorf("site %s has no share of topology %s for site %s", g.cfg.Site.Name, id, c.From.Name)
	}
	if _, busy := g.shipping.LoadOrStore(c.From.Name, true); busy { // each takes a connection to Nimbus
		return fmt.Errorf("site %s is fetching another share", c.From.Name)
	}
	defer g.shipping.Delete(c.From.Name)
	return g.askNimbus(ctx, func(nimbus ownNimbus) error {
		share, err := span.ShareCall().Ask(ctx, nimbus.NimbusClient, span.Proved[string]{Proof: nimbus.proof, Request: id})
		if err != nil {
			return err
		}
		if err := c.Answer(share); err != nil {
			return err
		}
		_ = c.SetDeadline(time.Now().Add(chunkTime)) // a stream takes any
		if _, err := c.Read(make([]byte, 1)); err != nil {
			return err
		}
		download, err := nimbus.BeginBlobDownload(ctx, share.JarKey)
		if err != nil {
			return err
		}
		chunk := binary.BigEndian.AppendUint64(nil, uint64(download.GetDataSize()))
		for ; len(chunk) > 0; chunk, err = nimbus.DownloadBlobChunk(ctx, download.Session) {
			_ = c.SetDeadline(time.Now().Add(chunkTime))
			if _, err := c.Write(chunk); err != nil {
				return err
			}
		}
		return err
	})
}

// fetch is the member's end.
func (g *Gateway) fetch(ctx context.Context, nimbus ownNimbus, step span.Step) error {
	stream, err := g.mesh.Open(ctx, step.Peer, shareKind, step.ID, &step.Share)
	if err != nil {
		return fmt.Errorf("fetch the share: %w", err)
	}
	defer stream.End()
	if err := nimbus.take(ctx, step); err != nil {
		return err
	}
	if step.Jar, err = fetchJar(ctx, nimbus, stream); err != nil {
		return fmt.Errorf("fetch the JAR: %w", err)
	}
	return nimbus.take(ctx, step)
}

// fetchJar gives the place in Nimbus's inbox.
func fetchJar(ctx context.Context, nimbus ownNimbus, stream *sites.Stream) (string, error) {
	_ = stream.SetDeadline(time.Now().Add(chunkTime)) // a stream takes any
	if _, err := stream.Write([]byte{1}); err != nil {
		return "", err
	}
	var left int64
	if err := binary.Read(stream, binary.BigEndian, &left); err != nil {
		return "", err
	}
	if left < 0 || left > maxJar {
		return "", fmt.Errorf("%d bytes, at most %d are taken", left, int64(maxJar))
	}
	location, err := nimbus.BeginFileUpload(ctx)
	if err != nil {
		return "", err
	}
	for chunk := make([]byte, jarChunk); left > 0; left -= jarChunk {
		_ = stream.SetDeadline(time.Now().Add(chunkTime))
		n, err := io.ReadFull(stream, chunk[:min(left, jarChunk)])
		if err != nil {
			return "", err
		}
		if err := nimbus.UploadChunk(ctx, location, chunk[:n]); err != nil {
			return "", err
		}
	}
	return location, nimbus.FinishFileUpload(ctx, location)
}
