// SPDX-License-Identifier: Apache-2.0

// This file uploads, downloads and lists blobs.

package blobs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// chunkBytes is the size in which Storm's own client uploads by default.
	chunkBytes = 64 << 10
	// progressEvery is the time between two progress lines, and before the first.
	progressEvery = 2 * time.Second
)

// Client talks to the blob store of one Nimbus. Pass the errors of its methods through Explain.
type Client struct {
	Nimbus storm.Nimbus
	// Progress gets a line now and then during a long transfer.
	Progress io.Writer
}

// Explain replaces the exceptions of the blob store by errors that name the key and the cause.
func Explain(key string, err error) error {
	if _, ok := errors.AsType[*storm.KeyNotFoundException](err); ok {
		return fmt.Errorf("blob %q does not exist", key)
	}
	if _, ok := errors.AsType[*storm.KeyAlreadyExistsException](err); ok {
		return fmt.Errorf(`blob %q already exists; "storm blobstore update" replaces its content`, key)
	}
	if inUse, ok := errors.AsType[*storm.IllegalStateException](err); ok {
		return errors.New(inUse.Msg)
	}
	return err
}

// Create stores a new blob.
func (c Client) Create(ctx context.Context, key string, meta *storm.SettableBlobMeta, content io.Reader) error {
	if err := blobstore.CheckKey(key); err != nil { // Storm's Nimbus would only answer "Internal error"
		return fmt.Errorf("%w; a key consists of letters, digits, spaces, '.', '_' and '-'", err)
	}
	session, err := c.Nimbus.BeginCreateBlob(ctx, key, meta)
	if err != nil {
		return err
	}
	return c.upload(ctx, key, session, content)
}

// Update replaces the content of a blob. If it fails, the blob keeps its old content.
func (c Client) Update(ctx context.Context, key string, content io.Reader) error {
	session, err := c.Nimbus.BeginUpdateBlob(ctx, key)
	if err != nil {
		return err
	}
	return c.upload(ctx, key, session, content)
}

func (c Client) upload(ctx context.Context, key, session string, content io.Reader) error {
	if err := c.send(ctx, session, content); err != nil {
		// Nimbus reserves a new key until the session ends. If the cancellation does not arrive, the session expires.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
		defer cancel()
		_ = c.Nimbus.CancelBlobUpload(ctx, session)
		return fmt.Errorf("upload blob %q: %w", key, err)
	}
	if err := c.Nimbus.FinishBlobUpload(ctx, session); err != nil {
		return err
	}
	return c.Nimbus.CreateStateInZookeeper(ctx, key)
}

func (c Client) send(ctx context.Context, session string, content io.Reader) error {
	report := c.reporter("uploaded")
	chunk := make([]byte, chunkBytes)
	for sent := int64(0); ; {
		n, err := content.Read(chunk)
		if ctx.Err() != nil { // Ctrl-C also ends the writer of a pipe, which must not count as the end of the content
			return ctx.Err()
		}
		if n > 0 {
			if err := c.Nimbus.UploadBlobChunk(ctx, session, chunk[:n]); err != nil {
				return err
			}
			sent += int64(n)
			report(sent)
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// Download writes the content of a blob to the writer that open returns. It calls open only when Nimbus has agreed to send the blob.
func (c Client) Download(ctx context.Context, key string, open func() (io.Writer, error)) error {
	begun, err := c.Nimbus.BeginBlobDownload(ctx, key)
	if err != nil {
		return err
	}
	out, err := open()
	if err != nil {
		return err
	}
	report := c.reporter("downloaded")
	for received := int64(0); ; {
		chunk, err := c.Nimbus.DownloadBlobChunk(ctx, begun.Session)
		switch {
		case err != nil:
			return fmt.Errorf("the download of blob %q stopped after %d bytes: %w", key, received, err)
		case len(chunk) == 0 && begun.IsSetDataSize() && received != begun.GetDataSize():
			return fmt.Errorf("blob %q has %d bytes, but Nimbus sent %d", key, begun.GetDataSize(), received)
		case len(chunk) == 0:
			return nil
		}
		if _, err := out.Write(chunk); err != nil {
			return err
		}
		received += int64(len(chunk))
		report(received)
	}
}

func (c Client) reporter(verb string) func(bytes int64) {
	last := time.Now()
	return func(bytes int64) {
		if time.Since(last) >= progressEvery {
			last = time.Now()
			fmt.Fprintf(c.Progress, "%s %d kB\n", verb, bytes>>10)
		}
	}
}

// Info describes one blob.
type Info struct {
	Key     string   `json:"key"`
	Version int64    `json:"version"`
	ACL     []string `json:"acl"`
}

// List describes the named blobs, or all blobs if keys is empty. For each named blob that is missing or not readable, it returns a
// message instead.
func (c Client) List(ctx context.Context, keys []string) (infos []Info, messages []string, err error) {
	named := len(keys) > 0
	if !named {
		if keys, err = c.keys(ctx); err != nil {
			return nil, nil, err
		}
	}
	infos = []Info{}
	for _, key := range keys {
		meta, err := c.Nimbus.GetBlobMeta(ctx, key)
		_, missing := errors.AsType[*storm.KeyNotFoundException](err)
		_, denied := errors.AsType[*storm.AuthorizationException](err)
		switch {
		case err == nil:
			infos = append(infos, Info{Key: key, Version: meta.Version, ACL: FormatACL(meta.Settable.Acl)})
		case !missing && !denied:
			return nil, nil, err
		case named && missing:
			messages = append(messages, key+" NOT FOUND")
		case named:
			messages = append(messages, "ACCESS DENIED to key: "+key)
		}
	}
	return infos, messages, nil
}

func (c Client) keys(ctx context.Context) ([]string, error) {
	var keys []string
	for session := ""; ; {
		page, err := c.Nimbus.ListBlobs(ctx, session)
		if err != nil {
			return nil, err
		}
		if len(page.Keys) == 0 {
			slices.Sort(keys)
			return keys, nil
		}
		keys, session = append(keys, page.Keys...), page.Session
	}
}
