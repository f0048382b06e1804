// SPDX-License-Identifier: Apache-2.0

// Keys that nobody knows: most often a slip of the pen.

package config

import (
	"fmt"
	"strings"

	"github.com/gust-stream/gust/internal/format/spelling"
)

// UnknownKeys returns one warning for each key of conf that looks like Storm's or gust's but is in no table, sorted. The warning
// names the key that was probably meant, if there is one. Such keys are kept: a later release or a plug-in may know them.
func UnknownKeys(conf Conf) []string { return unknownKeys(conf, true) }

// TopologyWarnings returns the warnings about a conf that is submitted with a topology: misspelt keys, and keys without effect.
// Applications define keys of their own, so an unknown key is reported only if it resembles a known one.
func TopologyWarnings(conf Conf) []string {
	own := Conf{}
	for key, value := range conf {
		if strings.HasPrefix(key, "topology.") { // many clients submit their whole storm.yaml, with the daemons' keys
			own[key] = value
		}
	}
	return append(unknownKeys(conf, false), warnIdle(own, nil)...)
}

// unknownKeys reports keys for which it has a suggestion, and with all also the others whose first word is Storm's or gust's.
func unknownKeys(conf Conf, all bool) []string {
	first := make(map[string]bool)
	for i := range keyTable {
		word, _, _ := strings.Cut(keyTable[i].key, ".")
		first[word] = true
	}
	var out []string
	for _, key := range conf.Keys() {
		if KnownKey(key) {
			continue
		}
		word, _, dotted := strings.Cut(key, ".")
		near := nearest(strings.ReplaceAll(strings.ToLower(key), "_", "."))
		if nearWord, _, _ := strings.Cut(near, "."); !first[word] && len(nearWord) < minMisspeltWord {
			near = ""
		}
		switch flat := nestedKey(key, conf[key]); {
		case renamed(key) != "":
			out = append(out, fmt.Sprintf("unknown key %s: Storm replaced it with %s", key, renamed(key)))
		case flat != "":
			out = append(out, fmt.Sprintf("unknown key %s: keys cannot be nested, write %s as one key", key, flat))
		case near != "":
			out = append(out, fmt.Sprintf("unknown key %s: did you mean %s?", key, near))
		case all && dotted && first[word]:
			out = append(out, "unknown key "+key)
		}
	}
	return out
}

// minMisspeltWord is the length from which a misspelling of a key's first word is recognized: db.port is not a slip for ui.port.
const minMisspeltWord = 5

// renamed returns today's name for a key of an old Storm release, or "".
func renamed(key string) string {
	switch key {
	case "nimbus.host":
		return NimbusSeeds
	case "pacemaker.host":
		return PacemakerServers
	case "topology.ackers":
		return TopologyAckerExecutors
	}
	return ""
}

// nestedKey returns a known key that is written as nested maps below prefix, or "".
func nestedKey(prefix string, value any) string {
	inner, _ := value.(map[string]any)
	for _, name := range Conf(inner).Keys() {
		key := prefix + "." + name
		if _, known := lookup(key); known {
			return key
		}
		if found := nestedKey(key, inner[name]); found != "" {
			return found
		}
	}
	return ""
}

// maxSlips is how many letters may differ between a key and the one that is proposed for it.
const maxSlips = 2

// nearest finds the key with the fewest slips, "" if none is near.
func nearest(key string) string {
	best, slips := "", maxSlips+1
	for i := range keyTable {
		k := keyTable[i].key
		if d := len(k) - len(key); d > maxSlips || d < -maxSlips {
			continue
		}
		if n := spelling.Distance(key, strings.ToLower(k)); n < slips {
			best, slips = k, n
		}
	}
	return best
}
