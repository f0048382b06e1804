// SPDX-License-Identifier: Apache-2.0

// This file brings a topology from its home's Nimbus to that of another site.
//
// On the stream the member asks with the id. It gets the share's JSON, and then each file for which it sends the index, a big-endian u16.
// Each comes as a big-endian i64 length and the bytes.

package gateway

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/span"
)

// A file goes into Nimbus's inbox in pieces of fileChunk bytes, of which each may take chunkTime.
const (
	fileChunk = 256 << 10
	chunkTime = time.Minute
)

// ship is the home's end.
func (g *Gateway) ship(ctx context.Context, c *sites.Call) error {
	to := span.Addressee{Site: c.From.Name}
	if err := c.Question(&to.ID); err != nil {
		return err
	}
	view, _, err := g.viewFor(to.Site)
	if _, offered := view.Offered[to.ID]; err != nil || !offered {
		return fmt.Errorf("site %s has no share of topology %s for site %s", g.cfg.Site.Name, to.ID, to.Site)
	}
	select { // each takes a connection to Nimbus; the one before may just be ending
	case g.shipping[to.Site] <- struct{}{}:
		defer func() { <-g.shipping[to.Site] }()
	case <-time.After(retryPause):
		return fmt.Errorf("site %s is fetching another share", to.Site)
	}
	return g.askNimbus(ctx, func(nimbus ownNimbus) error {
		parcel, err := span.ShareCall().Ask(ctx, nimbus.NimbusClient, span.Proved[span.Addressee]{Proof: nimbus.proof, Request: to})
		if err != nil {
			return err
		}
		if err := c.Answer(nil); err != nil {
			return err
		}
		for session, size := parcel.Session, parcel.Size; ; {
			if err := nimbus.shipFile(ctx, c, session, size); err != nil {
				return err
			}
			var index uint16
			if err := binary.Read(c, binary.BigEndian, &index); err != nil {
				return err
			}
			if int(index) >= len(parcel.Keys) {
				return fmt.Errorf("topology %s has no file %d", to.ID, index)
			}
			download, err := nimbus.BeginBlobDownload(ctx, parcel.Keys[index])
			if err != nil {
				return err
			}
			session, size = download.Session, download.GetDataSize()
		}
	})
}

func (n ownNimbus) shipFile(ctx context.Context, c *sites.Call, session string, size int64) (err error) {
	for chunk := binary.BigEndian.AppendUint64(nil, uint64(size)); len(chunk) > 0; chunk, err = n.DownloadBlobChunk(ctx, session) {
		_ = c.SetDeadline(time.Now().Add(chunkTime)) // a stream takes any
		if _, err := c.Write(chunk); err != nil {
			return err
		}
	}
	return err
}

// fetch is the member's end. It leaves nothing in the inbox, which a peer could fill by trying again and again.
func (g *Gateway) fetch(ctx context.Context, nimbus ownNimbus, step span.Step) (err error) {
	stream, err := g.mesh.Open(ctx, step.Peer, shareKind, step.ID, new(struct{}))
	if err != nil {
		return fmt.Errorf("fetch the share: %w", err)
	}
	defer stream.End()
	d := span.Delivery{Peer: step.Peer, ID: step.ID, Files: map[int]string{}}
	deliver := func() (map[int]int64, error) {
		return span.DeliveryCall().Ask(ctx, nimbus.NimbusClient, span.Proved[span.Delivery]{Proof: nimbus.proof, Request: d})
	}
	defer func() {
		d.Over = true
		_, _ = deliver() // else the inbox's cleaner takes them
	}()
	if d.Share, err = nimbus.fetchFile(ctx, stream, span.MaxText); err != nil {
		return fmt.Errorf("fetch the share: %w", err)
	}
	for {
		wanted, err := deliver()
		if err != nil || len(wanted) == 0 {
			return err
		}
		for index, size := range wanted {
			_ = stream.SetDeadline(time.Now().Add(chunkTime)) // a stream takes any
			if err = binary.Write(stream, binary.BigEndian, uint16(index)); err == nil {
				d.Files[index], err = nimbus.fetchFile(ctx, stream, size)
			}
			if err != nil {
				return fmt.Errorf("fetch file %d of the share: %w", index, err)
			}
		}
	}
}

// fetchFile takes one of at most so many bytes, and gives its place in the inbox, also where only a part has come.
func (n ownNimbus) fetchFile(ctx context.Context, stream *sites.Stream, most int64) (location string, err error) {
	_ = stream.SetDeadline(time.Now().Add(chunkTime)) // a stream takes any
	var left int64
	if err := binary.Read(stream, binary.BigEndian, &left); err != nil {
		return "", err
	}
	if left < 0 || left > most {
		return "", fmt.Errorf("%d bytes, at most %d are taken", left, most)
	}
	if location, err = n.BeginFileUpload(ctx); err != nil {
		return "", err
	}
	for chunk := make([]byte, min(left, fileChunk)); left > 0 && err == nil; left -= fileChunk {
		_ = stream.SetDeadline(time.Now().Add(chunkTime))
		piece := chunk[:min(left, fileChunk)]
		if _, err = io.ReadFull(stream, piece); err == nil {
			err = n.UploadChunk(ctx, location, piece)
		}
	}
	return location, errors.Join(err, n.FinishFileUpload(ctx, location))
}
