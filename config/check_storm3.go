// SPDX-License-Identifier: Apache-2.0

// The validators that Storm 3 has added, with its texts.

package config

import (
	"fmt"
	"strconv"
	"strings"
)

func (r *refuser) zstdLevel(name string, v any) bool {
	if !r.simple(name, "java.lang.Integer", v) {
		return false
	}
	if level, _, _ := numberParts(v); v != nil && (level < 1 || level > 19) {
		return r.refuse("Field '%s' is invalid: %d. Zstd compression level must be between 1 and 19.", name, level)
	}
	return true
}

func (r *refuser) openUnitInterval(name string, v any) bool {
	_, number, isNumber := numberParts(v)
	switch text, isText := v.(string); {
	case v == nil:
		return true
	case isText && strings.TrimSpace(text) == "":
		return r.refuse("empty String")
	case isText:
		var err error
		if number, err = strconv.ParseFloat(strings.TrimSpace(text), 64); err != nil {
			return r.refuse(`For input string: "%s"`, text)
		}
	case !isNumber:
		return r.refuse("Don't know how to convert (%s) to double", r.shown(v))
	}
	if number > 0 && number < 1 {
		return true
	}
	return r.refuse("Field %s must be a number in the open interval (0, 1), got: %s", name, r.shown(v))
}

// checkUpstreamFeedback is Storm's UpstreamFeedbackValidator.
func checkUpstreamFeedback(conf Conf) error {
	if !conf.Bool(TopologyUpstreamFeedbackEnable, false) || conf.Bool(TopologyStatsEwmaEnable, false) {
		return nil
	}
	return &FaultError{Key: TopologyUpstreamFeedbackEnable, Text: fmt.Sprintf("%[1]s requires %[2]s=true: the feedback loop only carries EWMA jitter stats, "+
		"which are produced solely when EWMA is enabled. Enable %[2]s, or disable %[1]s (it is otherwise a no-op).",
		TopologyUpstreamFeedbackEnable, TopologyStatsEwmaEnable)}
}
