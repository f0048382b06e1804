// SPDX-License-Identifier: Apache-2.0

// This file reads a component's time to live from its configuration.

package statettl

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"
)

// The configuration keys. The Java and Python clients read them in the same way.
const (
	TTLKey    = "gust.state.ttl.secs"
	MaxGapKey = "gust.state.ttl.max.gap.secs"
)

const (
	// MaxSeconds is the limit of both settings: ten years.
	MaxSeconds = 10 * 365 * 24 * 60 * 60
	// DefaultMaxGap equals the default time for which an unused state is kept.
	DefaultMaxGap = 7 * 24 * time.Hour
)

// Settings returns a component's time to live and the longest gap that its state accepts. Each is 0 if it is not set. TTLKey is either a
// number, or a map from components to numbers.
func Settings(conf map[string]any, component string) (ttl, maxGap time.Duration, err error) {
	value := conf[TTLKey]
	if each, ok := value.(map[string]any); ok {
		value = each[component]
	}
	if ttl, err = seconds(TTLKey, value); err != nil {
		return 0, 0, err
	}
	maxGap, err = seconds(MaxGapKey, conf[MaxGapKey])
	return ttl, maxGap, err
}

func seconds(key string, value any) (time.Duration, error) {
	n := -1.0
	switch v := value.(type) {
	case nil:
		n = 0
	case int:
		n = float64(v)
	case int64:
		n = float64(v)
	case float64:
		n = v
	}
	if n < 0 || n > MaxSeconds || n != math.Trunc(n) {
		return 0, fmt.Errorf("%s must be a whole number of seconds from 0 to %d, not %#v", key, MaxSeconds, value)
	}
	return time.Duration(n) * time.Second, nil
}

// Check refuses a time to live in a topology's conf that is malformed, or that names a component for which has reports false.
func Check(conf map[string]any, has func(component string) bool) error {
	if _, _, err := Settings(conf, ""); err != nil {
		return err
	}
	each, _ := conf[TTLKey].(map[string]any)
	for _, component := range slices.Sorted(maps.Keys(each)) {
		if !has(component) {
			return fmt.Errorf("%s names the component %q, which the topology does not have", TTLKey, component)
		}
		if _, _, err := Settings(conf, component); err != nil {
			return fmt.Errorf("component %s: %w", component, err)
		}
	}
	return nil
}
