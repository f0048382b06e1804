// SPDX-License-Identifier: Apache-2.0

// This file moves named streams from the disk of a standby gateway, which was active before, to the active gateway.
//
//  1. The standby offers a stream by its name and id.
//  2. If the active gateway lacks it, it asks for the files, and syncs them in a temporary directory.
//  3. It renames the directory, records in the ledger that the stream is on its own disk, and only then serves the stream.
//  4. It answers that the standby may delete its files.
//
// The files are copied as they are, so the stream keeps its id, row numbers, grants and subscribers. A crash before the write of
// the ledger leaves the standby's files in force. After it, they are outdated, and are deleted at the next offer or set aside
// if their gateway becomes active (ledger.go).

package stream

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/internal/mirror"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/disk/regularfile"
)

const (
	// incomingPrefix begins the name of the temporary directory of a stream that is being handed over.
	incomingPrefix = ".incoming-"
	pieceBytes     = 1 << 20
)

// These are the answers to an offer.
const (
	verdictSend  = "send"  // the active gateway wants the files
	verdictDrop  = "drop"  // it has the stream, so the standby deletes its files
	verdictAside = "aside" // the stream has been removed or replaced, so the standby sets its files aside
	verdictKeep  = "keep"  // the standby offers the stream again later
)

var errHubStopped = errors.New("the gateway does not serve named streams at the moment")

// offer is the first message for each stream.
type offer struct {
	Name string `json:"name"`
	ID   string `json:"id"`
	// Mirror is the id under which the files were last mirrored.
	Mirror string `json:"mirror,omitempty"`
	// Promoted is set if they are a mirror, which may lack rows.
	Promoted bool `json:"promoted,omitempty"`
}

// piece is the next part of a file. A piece without a name ends the stream's files.
type piece struct {
	File string `json:"file,omitempty"`
	Data []byte `json:"data,omitempty"`
}

// ruling is the answer to an offer, and to the last piece.
type ruling struct {
	Verdict string `json:"verdict,omitempty"`
	Error   string `json:"error,omitempty"`
}

// HandOver offers all streams in dir, the Config.Dir of a Hub that is not running, to the active gateway. dial connects to its
// TakeOver. HandOver returns the number of streams that remain on this disk.
func HandOver(dir string, log *zap.Logger, dial func() (net.Conn, error)) (kept int, _ error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, err
	}
	var faults []error
	for _, e := range entries {
		if query.CheckName(e.Name()) != nil {
			continue
		}
		gone, err := handOver(filepath.Join(dir, e.Name()), log, dial)
		if err != nil {
			faults = append(faults, fmt.Errorf("hand over stream %s: %w", e.Name(), err))
		}
		if !gone {
			kept++
		}
	}
	return kept, errors.Join(faults...)
}

// handOver offers one stream over a connection of its own, and reports whether it has left its directory.
func handOver(dir string, log *zap.Logger, dial func() (net.Conn, error)) (gone bool, _ error) {
	t, err := readTerms(dir)
	if err != nil {
		return false, err
	}
	conn, err := dial()
	if err != nil {
		return false, err
	}
	l := newLineConn(conn, maxLine)
	defer l.close()
	var answer ruling
	err = l.roundTrip(offer{filepath.Base(dir), t.ID, mirror.LogID(dir), mirror.Promoted(dir)}, &answer)
	if err == nil && answer.Verdict == verdictSend {
		if err = sendFiles(l, dir); err == nil {
			err = l.roundTrip(piece{}, &answer)
		}
	}
	switch rest := filepath.Join(filepath.Dir(dir), scratchDir); {
	case err != nil:
		return false, err
	case answer.Error != "":
		return false, errors.New(answer.Error)
	case answer.Verdict == verdictAside:
		return true, setAside(dir, log)
	case answer.Verdict == verdictDrop:
		return true, errors.Join(os.RemoveAll(rest), os.Rename(dir, rest), regularfile.SyncDir(filepath.Dir(dir)), os.RemoveAll(rest))
	}
	return false, nil
}

func sendFiles(l *lineConn, dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	data := make([]byte, pieceBytes)
	for _, e := range entries {
		file, err := regularfile.OpenFile(filepath.Join(dir, e.Name()), os.O_RDONLY, 0)
		if err != nil {
			return err
		}
		for n := len(data); n == len(data) && err == nil; {
			if n, err = io.ReadFull(file, data); err == nil || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
				err = l.send(piece{e.Name(), data[:n]})
			}
		}
		if err := errors.Join(err, file.Close()); err != nil {
			return err
		}
	}
	return nil
}

// TakeOver answers one offer of the standby from. It returns the name of the stream if it has stored one.
func (h *Hub) TakeOver(ctx context.Context, from sitestore.GatewayID, conn net.Conn) (stored string, err error) {
	l := newLineConn(conn, maxLine)
	var o offer
	if err := l.receive(&o); err != nil {
		return "", err
	}
	h.mu.Lock()
	verdict, err := h.answerTo(ctx, o, from)
	h.mu.Unlock()
	if verdict == verdictSend {
		if verdict, err = h.storeOffered(ctx, l, o, from); verdict == verdictDrop {
			stored = o.Name
		}
	}
	if err != nil {
		_ = l.send(ruling{Error: err.Error()}) // The standby may have gone.
		return "", err
	}
	return stored, l.send(ruling{Verdict: verdict})
}

// answerTo returns the answer to an offer. The caller holds mu.
func (h *Hub) answerTo(ctx context.Context, o offer, from sitestore.GatewayID) (string, error) {
	if err := query.CheckName(o.Name); err != nil {
		return "", err
	}
	switch own := h.streams[o.Name]; {
	case h.streams == nil:
		return "", errHubStopped
	case slices.Contains(h.removed, o.ID), own == nil && o.Promoted:
		return verdictAside, nil
	case own == nil && len(h.streams) < maxStreams:
		return verdictSend, nil
	case own == nil, own.elsewhere == nil && own.fault != nil:
		return verdictKeep, nil //nolint:nilerr // a damaged stream here is no error of the offer
	case own.terms.ID != o.ID:
		return verdictAside, nil
	case own.elsewhere == nil:
		return verdictDrop, h.writeLedger(ctx)
	case own.elsewhere.Gateway.Disk == from.Disk, own.elsewhere.Mirrors.Has(o.Mirror, from.Disk):
		return verdictSend, nil
	}
	return verdictKeep, nil
}

// storeOffered asks for the files of an offered stream and begins to serve it. It returns the answer for the standby.
func (h *Hub) storeOffered(ctx context.Context, l *lineConn, o offer, from sitestore.GatewayID) (string, error) {
	if err := os.MkdirAll(h.cfg.Dir, 0o700); err != nil {
		return "", err
	}
	incoming, err := os.MkdirTemp(h.cfg.Dir, incomingPrefix)
	if err != nil {
		return "", err
	}
	defer func() { _ = os.RemoveAll(incoming) }() // The next start deletes what is left.
	if err := l.send(ruling{Verdict: verdictSend}); err != nil {
		return "", err
	}
	if err := receiveFiles(l, incoming); err != nil {
		return "", err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if verdict, err := h.answerTo(ctx, o, from); verdict != verdictSend {
		return verdict, err
	}
	dir, before := filepath.Join(h.cfg.Dir, o.Name), h.streams[o.Name]
	if err := setAside(dir, h.log); err != nil { // An earlier attempt may have left files there.
		return "", err
	}
	if err := errors.Join(os.Rename(incoming, dir), regularfile.SyncDir(h.cfg.Dir), regularfile.SyncDir(filepath.Dir(h.cfg.Dir))); err != nil {
		return "", err
	}
	owned := h.open(ctx, dir)
	if owned.fault != nil {
		return "", errors.Join(owned.fault, os.RemoveAll(dir)) // The ledger has never named these files.
	}
	h.streams[o.Name] = owned
	if err := h.writeLedger(ctx); err != nil { // The write may have been applied, so the files stay.
		if h.streams[o.Name] = before; before == nil {
			delete(h.streams, o.Name)
		}
		return "", errors.Join(err, owned.close(context.WithoutCancel(ctx)))
	}
	return verdictDrop, nil
}

// receiveFiles writes the pieces into dir, and returns when all files are durable.
func receiveFiles(l *lineConn, dir string) error {
	for {
		var p piece
		if err := l.receive(&p); err != nil {
			return err
		}
		if p.File == "" {
			return regularfile.SyncDir(dir)
		}
		if !filepath.IsLocal(p.File) || filepath.Base(p.File) != p.File {
			return fmt.Errorf("%.100q is not a plain file name", p.File)
		}
		file, err := regularfile.OpenFile(filepath.Join(dir, p.File), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
		if err != nil {
			return err
		}
		if _, err = file.Write(p.Data); err == nil && len(p.Data) < pieceBytes { // Only a file's last piece is short.
			err = file.Sync()
		}
		if err := errors.Join(err, file.Close()); err != nil {
			return err
		}
	}
}
