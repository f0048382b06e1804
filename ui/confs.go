// SPDX-License-Identifier: Apache-2.0

// This file reads the confs that Nimbus sends as text, and takes their secrets out, which Storm's Nimbus does not.

package ui

import (
	"encoding/json"
	"fmt"
	"sync"

	"github.com/gust-stream/gust/config"
)

// maxConfBytes bounds the texts that are remembered.
const maxConfBytes = 1 << 20

// shownConf has no secrets. It is shared, so nobody may change it.
type shownConf struct {
	values config.Conf
	text   json.RawMessage
}

// confs remembers what became of a text: the search for secrets takes longer than all else of a topology's page.
type confs struct {
	mu    sync.Mutex
	known map[string]shownConf // guarded by mu
	bytes int                  // of the keys of known; guarded by mu
}

func (c *confs) read(text string) (shownConf, error) {
	c.mu.Lock()
	shown, ok := c.known[text]
	c.mu.Unlock()
	if ok {
		return shown, nil
	}
	conf, err := config.ParseJSON([]byte(text))
	if err == nil {
		shown.values = config.Redact(conf)
		shown.text, err = shown.values.JSON()
	}
	if err != nil {
		return shownConf{}, fmt.Errorf("read the conf that Nimbus sent: %w", err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.bytes += len(text)
	if c.known == nil || c.bytes > maxConfBytes {
		c.known, c.bytes = map[string]shownConf{}, len(text)
	}
	c.known[text] = shown
	return shown, nil
}
