// SPDX-License-Identifier: Apache-2.0

// The users' guaranteed resources, which operators may change in a file while Nimbus runs.

package scheduling

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"path/filepath"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/nimbus/scheduler"
)

const (
	// poolsFile is the file in the conf directory from which Storm reads the pools.
	poolsFile = "user-resource-pools.yaml"
	// maxPoolsBytes limits the size of such a file.
	maxPoolsBytes = 8 << 20
	// defaultPoolsSecs is scheduler.config.cache.expiration.secs where the conf has none.
	defaultPoolsSecs = 60
)

// poolCache holds the pools that were last read without an error.
type poolCache struct {
	mu    sync.Mutex
	pools scheduler.Pools
	// known is true once a read has succeeded. readAt is the time of the last read, and fault is its error or "".
	known  bool
	readAt time.Time
	fault  string
}

// Pools returns the users' guarantees under the resource-aware scheduler, and reads them again if they have expired. A file that cannot
// be read is reported once, and the previous pools stay in force. known is false if there are no previous ones.
func (sl *Loop) Pools() (pools scheduler.Pools, known bool) {
	if sl.cfg.Scheduler != scheduler.ResourceAware {
		return nil, true
	}
	c, now := &sl.pools, sl.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	life := time.Duration(sl.cfg.Conf.Int(config.SchedulerConfigCacheExpirationSecs, defaultPoolsSecs)) * time.Second
	if !c.readAt.IsZero() && now.Sub(c.readAt) < life {
		return c.pools, c.known
	}
	c.readAt = now
	pools, err := readPools(sl.cfg.Conf, sl.cfg.ConfDir)
	switch {
	case err == nil:
		c.pools, c.known, c.fault = pools, true, ""
	case err.Error() != c.fault:
		c.fault = err.Error()
		effect := "the previous pools stay in force"
		if !c.known {
			effect = "no topology is evicted until it is corrected"
		}
		sl.Log.Error("cannot read the users' resource pools", zap.String("effect", effect), zap.Error(err))
		sl.Events.Add(cluster.Event{Kind: cluster.ConfWarning, Why: c.fault + "; " + effect})
	}
	return c.pools, c.known
}

// readPools takes the pools from the first source that has the key: the file of scheduler.config.loader.uri, the file in the conf
// directory, or the conf itself.
func readPools(conf config.Conf, confDir string) (scheduler.Pools, error) {
	if text := conf.String(config.SchedulerConfigLoaderUri, ""); text != "" {
		uri, err := url.Parse(text)
		if err == nil && uri.Scheme != "file" {
			return nil, nil //nolint:nilnil // Storm's scheduler loads these pools, in the plug-in host
		}
		if err != nil || uri.Path == "" {
			return nil, fmt.Errorf("%s must have the form file:///path", config.SchedulerConfigLoaderUri)
		}
		if pools, err := readPoolsFile(uri.Path); pools != nil || err != nil {
			return pools, err
		}
	}
	if confDir != "" {
		if pools, err := readPoolsFile(filepath.Join(confDir, poolsFile)); pools != nil || err != nil && !errors.Is(err, fs.ErrNotExist) {
			return pools, err
		}
	}
	return scheduler.PoolsFrom(conf)
}

// readPoolsFile returns nil for a file that is empty or has only comments. A file that has other keys instead of the pools is an error.
func readPoolsFile(path string) (scheduler.Pools, error) {
	data, err := regularfile.ReadAtMost(path, maxPoolsBytes)
	if err != nil {
		return nil, fmt.Errorf("read resource pools: %w", err)
	}
	conf, err := config.ParseYAML(data)
	if _, has := conf[config.ResourceAwareSchedulerUserPools]; err == nil && !has && len(conf) > 0 {
		err = fmt.Errorf("it lacks the key %s", config.ResourceAwareSchedulerUserPools)
	}
	var pools scheduler.Pools
	if err == nil {
		pools, err = scheduler.PoolsFrom(conf)
	}
	if err != nil {
		return nil, fmt.Errorf("read resource pools from %s: %w", path, err)
	}
	return pools, nil
}
