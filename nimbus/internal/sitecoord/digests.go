// SPDX-License-Identifier: Apache-2.0

// The digests of blobs, by which a member finds the files of a site part that it already has.

package sitecoord

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"sync"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// maxDigests limits the digests in memory. The cache starts again when it is full.
const maxDigests = 4096

// digests caches the digests of blobs, because a member that refuses a site part asks for it every few seconds. It is safe for concurrent
// use.
type digests struct {
	mu    sync.Mutex
	known map[blobVersion]string
}

type blobVersion struct {
	key string
	multisite.File
}

// describe returns the size and the version of a blob, its digest, and the path of its file.
func (co *Coordinator) describe(key string) (f multisite.File, digest, path string, err error) {
	if f.Size, f.Version, err = co.Blobs.Stat(key); err != nil {
		return f, "", "", err
	}
	blob, err := co.Blobs.Open(key)
	if err != nil {
		return f, "", "", err
	}
	defer func() { _ = blob.Close() }() // It is only read.
	digest, err = co.digests.of(blobVersion{key, f}, blob.File)
	return f, digest, blob.Name(), err
}

func (d *digests) of(blob blobVersion, content io.Reader) (string, error) {
	d.mu.Lock()
	digest := d.known[blob]
	d.mu.Unlock()
	if digest != "" {
		return digest, nil
	}
	hash := sha256.New()
	if _, err := io.Copy(hash, content); err != nil {
		return "", fmt.Errorf("read blob %s: %w", blob.key, err)
	}
	digest = hex.EncodeToString(hash.Sum(nil))
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.known == nil || len(d.known) >= maxDigests {
		d.known = map[blobVersion]string{}
	}
	d.known[blob] = digest
	return digest, nil
}

// addLocalFiles completes a delivery with the files that this site has staged, or has of other versions of the same topology.
func (co *Coordinator) addLocalFiles(d *delivery) {
	for i := multisite.JarFile; i < len(d.part.Digests); i++ {
		if d.Files[i] == "" {
			d.Files[i] = co.staged.find(d.Peer, d.ID, d.part.Digests[i])
		}
		if d.Files[i] == "" {
			d.Files[i] = co.findBlob(d.ID, d.part.Files[i], d.part.Digests[i])
		}
	}
}

// findBlob returns the path of a blob with some content that belongs to another version of the topology with an id, or "".
func (co *Coordinator) findBlob(id string, wanted multisite.File, digest string) string {
	for _, key := range co.Blobs.Keys() {
		owner, _ := model.TopologyOfKey(key)
		if owner == id || update.NameOf(owner) != update.NameOf(id) {
			continue
		}
		if size, version, err := co.Blobs.Stat(key); err != nil || wanted != (multisite.File{Size: size, Version: version}) {
			continue
		}
		if _, own, path, err := co.describe(key); err == nil && own == digest {
			return path
		}
	}
	return ""
}
