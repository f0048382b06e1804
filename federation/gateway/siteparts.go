// SPDX-License-Identifier: Apache-2.0

// This file transfers a site part, which is what a member stores of a multi-site topology, from the home's Nimbus to the
// member's Nimbus.
//
// The member starts the transfer when the home's view offers a topology that it lacks, a newer revision of its files, or an upcoming
// version (staging.go):
//
//  1. The member opens a stream and sends the topology id. The home checks that it offers the topology to that site.
//  2. The home sends the site part's description (multisite.SitePart) as JSON. The member's gateway uploads it to its Nimbus's inbox.
//  3. The member's Nimbus checks the description, and answers with the indexes and sizes of the files that it needs.
//  4. The member sends each index as a big-endian uint16, and uploads the file that it gets in reply. It repeats steps 3 and 4
//     until Nimbus needs nothing more and has stored the topology.
//
// The description and each file are sent as a big-endian int64 length followed by the bytes.
//
// The description comes first so that Nimbus can refuse a topology before its JAR and blobs are transferred, and so that no
// file can exceed its announced size. Neither gateway stores anything. After a crash at any step, the views still differ, and
// the transfer starts again from step 1. Nimbus's inbox cleaner removes the uploads that a crash leaves behind.

package gateway

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/format/errcode"
)

// A file is uploaded to Nimbus's inbox in chunks of fileChunk bytes. Each chunk has chunkTimeout to cross between the sites.
const (
	fileChunk    = 256 << 10
	chunkTimeout = time.Minute
)

// serveSitePart is the home's end of a transfer.
func (g *Gateway) serveSitePart(ctx context.Context, c *sites.Call) error {
	to := multisite.Addressee{Site: c.From.Name}
	if err := c.Question(&to.ID); err != nil {
		return err
	}
	view, _, err := g.viewFor(to.Site)
	_, running := view.Offered[to.ID]
	offered := running || slices.Contains(view.Upcoming, to.ID)
	if err != nil || !offered {
		return fmt.Errorf("site %s does not offer topology %s to site %s", g.cfg.Site.Name, to.ID, to.Site)
	}
	// Each transfer takes a connection to Nimbus, so a peer gets one at a time. Its previous one may be just about to end.
	stored, _ := g.transfers.LoadOrStore(to.Site, make(chan struct{}, 1))
	turn, _ := stored.(chan struct{})
	select {
	case turn <- struct{}{}:
		defer func() { <-turn }()
	case <-time.After(retryPause):
		return errcode.With(errcode.Busy, fmt.Errorf("site %s is already fetching another topology", to.Site)) // Older releases compare the text.
	}
	return g.withNimbus(ctx, func(nimbus localNimbus) error {
		parcel, err := multisite.SitePartCall().Ask(ctx, nimbus.NimbusClient, multisite.Proved[multisite.Addressee]{Proof: nimbus.proof, Request: to})
		if err != nil {
			return err
		}
		if err := c.Answer(nil); err != nil {
			return err
		}
		for session, size := parcel.Session, parcel.Size; ; {
			if err := nimbus.sendFile(ctx, c, session, size); err != nil {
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

// sendFile sends the size of a file, and then the content of a download session of Nimbus.
func (n localNimbus) sendFile(ctx context.Context, c *sites.Call, session string, size int64) (err error) {
	chunk := binary.BigEndian.AppendUint64(nil, uint64(size))
	for len(chunk) > 0 {
		_ = c.SetDeadline(time.Now().Add(chunkTimeout)) // a stream accepts any deadline
		if _, err := c.Write(chunk); err != nil {
			return err
		}
		chunk, err = n.DownloadBlobChunk(ctx, session)
	}
	return err
}

// fetchSitePart is the member's end of a transfer. It has Nimbus delete the uploads at the end, also after a failure, because a
// peer could otherwise fill the inbox by repeating a failing transfer.
func (g *Gateway) fetchSitePart(ctx context.Context, nimbus localNimbus, step multisite.Step) (err error) {
	stream, err := g.mesh.Open(ctx, step.Peer, sitePartKind, step.ID, new(struct{}))
	if err != nil {
		return fmt.Errorf("fetch the topology from its home site: %w", err)
	}
	defer stream.End()
	d := multisite.Delivery{Peer: step.Peer, ID: step.ID, Files: map[int]string{}}
	deliver := func() (map[int]int64, error) {
		return multisite.DeliveryCall().Ask(ctx, nimbus.NimbusClient, multisite.Proved[multisite.Delivery]{Proof: nimbus.proof, Request: d})
	}
	defer func() {
		d.Over = true
		_, _ = deliver() // if this fails, the inbox cleaner deletes the uploads later
	}()
	description := &d.Share
	if step.Do == multisite.Stage {
		description = &d.Staged
	}
	if *description, err = nimbus.fetchFile(ctx, stream, multisite.MaxText); err != nil {
		return fmt.Errorf("fetch the topology from its home site: %w", err)
	}
	for {
		wanted, err := deliver()
		if err != nil || len(wanted) == 0 {
			return err
		}
		for index, size := range wanted {
			_ = stream.SetDeadline(time.Now().Add(chunkTimeout)) // a stream accepts any deadline
			err = binary.Write(stream, binary.BigEndian, uint16(index))
			if err == nil {
				d.Files[index], err = nimbus.fetchFile(ctx, stream, size)
			}
			if err != nil {
				return fmt.Errorf("fetch file %d of the topology from its home site: %w", index, err)
			}
		}
	}
}

// fetchFile copies one file of at most limit bytes from the stream to Nimbus's inbox. It returns the file's location there even
// if only a part has arrived, so that the part can be deleted.
func (n localNimbus) fetchFile(ctx context.Context, stream *sites.Stream, limit int64) (location string, err error) {
	_ = stream.SetDeadline(time.Now().Add(chunkTimeout)) // a stream accepts any deadline
	var left int64
	if err := binary.Read(stream, binary.BigEndian, &left); err != nil {
		return "", err
	}
	if left < 0 || left > limit {
		return "", fmt.Errorf("the home site announces %d bytes, but the limit is %d", left, limit)
	}
	if location, err = n.BeginFileUpload(ctx); err != nil {
		return "", err
	}
	for chunk := make([]byte, min(left, fileChunk)); left > 0 && err == nil; left -= fileChunk {
		_ = stream.SetDeadline(time.Now().Add(chunkTimeout))
		piece := chunk[:min(left, fileChunk)]
		if _, err = io.ReadFull(stream, piece); err == nil {
			err = n.UploadChunk(ctx, location, piece)
		}
	}
	return location, errors.Join(err, n.FinishFileUpload(ctx, location))
}
