// SPDX-License-Identifier: Apache-2.0

// Removing the dependencies that were uploaded for a submit that never succeeded.

package cleanup

import (
	"cmp"
	"context"
	"regexp"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// singleUpload matches the key of a dependency that a client has uploaded for one submit. No later submit names it.
var singleUpload = regexp.MustCompile(`^` + dependencyPrefix + `.*-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\.jar$`)

// expireUploads removes such dependencies once they have been unused for as long as the inbox keeps the JAR of a submit. It does nothing
// while the dependencies of any topology are unknown.
func (cl *Cleaner) expireUploads(ctx context.Context) error {
	used := cl.Model.KeptDependencies()
	known := map[string]bool{}
	for _, t := range cl.Model.All() {
		if !t.Readable() {
			return nil
		}
		known[t.ID] = true
		for _, key := range model.NamedBlobs(t.Code.Conf, t.Code.User) {
			used[key] = true
		}
	}
	now, unused := cl.Now(), map[string]time.Time{}
	for _, key := range cl.Blobs.Keys() {
		if id, ok := model.TopologyOfKey(key); ok && !known[id] && !cl.Model.KeepsBlobs(id) {
			return nil // That topology is being submitted or removed, or is retained after a loss of the cluster state.
		}
		if !used[key] && singleUpload.MatchString(key) {
			unused[key] = cmp.Or(cl.unused[key], now)
		}
	}
	cl.unused = unused
	for key, since := range unused {
		if now.Sub(since) <= cl.cfg.InboxKeep || cl.Catalog.UserOf(key) != "" {
			continue
		}
		if err := cl.Catalog.Remove(ctx, key); err != nil && !apierr.IsKeyNotFound(err) {
			return err
		}
		cl.Log.Info("unused dependency removed", zap.String("blob", key))
	}
	return nil
}
