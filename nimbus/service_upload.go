// SPDX-License-Identifier: Apache-2.0

// The calls that upload a JAR to the inbox, and the obsolete downloadChunk.

package nimbus

import (
	"context"
	"fmt"
	"os"

	"github.com/gust-stream/gust/nimbus/internal/apierr"
)

// BeginFileUpload creates a file in the inbox and returns its path, which also identifies the transfer.
func (n *Nimbus) BeginFileUpload(ctx context.Context) (string, error) {
	if err := n.election.AssertLeader(); err != nil {
		return "", err
	}
	file, err := n.inbox.create(n.guard.User(ctx))
	if err != nil {
		return "", err
	}
	n.transfers.uploads.open(n.guard.Session(ctx, file.Name()), file, n.now())
	return file.Name(), nil
}

// UploadChunk adds bytes to a file in the inbox.
func (n *Nimbus) UploadChunk(ctx context.Context, location string, chunk []byte) error {
	return n.transfers.uploads.use(n.guard.Session(ctx, location), n.now(), func(file **os.File) error {
		if _, err := (*file).Write(chunk); err != nil {
			return fmt.Errorf("write uploaded jar: %w", err)
		}
		return nil
	})
}

// FinishFileUpload closes a file in the inbox. It need not survive a crash: the submit that follows makes the durable copy.
func (n *Nimbus) FinishFileUpload(ctx context.Context, location string) error {
	file, err := n.transfers.uploads.end(n.guard.Session(ctx, location))
	if err != nil {
		return err
	}
	if err := file.Close(); err != nil {
		return fmt.Errorf("finish upload of %s: %w", location, err)
	}
	return nil
}

// DownloadChunk always fails, because Storm's interface no longer has a call that starts such a download.
func (n *Nimbus) DownloadChunk(_ context.Context, id string) ([]byte, error) {
	return nil, apierr.Refuse("download session %q: %w", id, errNoSession)
}

// dropUpload closes and deletes an unfinished upload.
func dropUpload(file *os.File) {
	name := file.Name()
	_ = file.Close()    // the file is deleted next
	_ = os.Remove(name) // the inbox cleaner removes it if this fails
}
