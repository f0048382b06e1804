// SPDX-License-Identifier: Apache-2.0

// Names and keys: how a topology's id is made, and the keys of its three blobs.

package nimbus

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"
)

// newTopologyID makes the id of the n-th topology that this process took in.
func newTopologyID(name string, n int64, now time.Time) string {
	return fmt.Sprintf("%s-%d-%d", name, n, now.Unix())
}

func jarKey(id string) string  { return id + "-stormjar.jar" }
func codeKey(id string) string { return id + "-stormcode.ser" }
func confKey(id string) string { return id + "-stormconf.ser" }

// topologyKeys are the keys of the blobs that every topology has.
func topologyKeys(id string) []string { return []string{jarKey(id), codeKey(id), confKey(id)} }

// shippedMark stands between the id of a share, which has no dot, and the key that one of its blobs has at home.
const shippedMark = ".shipped."

// shareID keeps a user's blob that happens to have the mark from being taken for a share's, and removed.
var shareID = regexp.MustCompile(`^[^.]+-[a-z][a-z0-9-]*-[0-9]+-[0-9]+$`)

func shippedKey(id, key string) string { return id + shippedMark + key }

// blobsOf are the keys of the blobs that there are of a topology.
func (n *Nimbus) blobsOf(id string) []string {
	return slices.DeleteFunc(n.blobs.Keys(), func(key string) bool {
		of, ok := topologyOfKey(key)
		return !ok || of != id
	})
}

// topologyOfKey returns the id of the topology that a blob belongs to by its key.
func topologyOfKey(key string) (id string, ok bool) {
	if id, _, ok = strings.Cut(key, shippedMark); ok && shareID.MatchString(id) {
		return id, true
	}
	for _, suffix := range topologyKeys("") {
		if id, ok = strings.CutSuffix(key, suffix); ok {
			return id, true
		}
	}
	return "", false
}

func blobField(key string) zap.Field { return zap.String("blob", key) }

func topologyField(id string) zap.Field { return zap.String("topology_id", id) }
