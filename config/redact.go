// SPDX-License-Identifier: Apache-2.0

// Which values of a conf are secrets, and a copy of a conf without them.

package config

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
)

// Redacted stands in place of a secret value. Storm masks passwords in its logs with the same text.
const Redacted = "*****"

// IsSecret reports whether the value of a key must not be shown: what Storm marks as a password, the ZooKeeper credentials of
// cluster and topologies, and any key (or map entry) whose name says so.
func IsSecret(key string) bool {
	if spec, ok := lookup(key); ok && spec.is("Password") {
		return true
	}
	lower := strings.ToLower(key)
	if strings.HasPrefix(lower, "storm.zookeeper.topology.auth.") {
		return true
	}
	if slices.Contains([]string{
		TopologyAutoCredentials, TaskCredentialsPollSecs, NimbusCredentialRenewersClasses,
		NimbusCredentialRenewersFreqSecs, NimbusAutocredentialPluginsClasses,
	}, key) {
		return false // class names and times
	}
	return secretWords.MatchString(lower)
}

// secretWords are the words that make a key, or the name of a variable or property, one of a secret.
var secretWords = regexp.MustCompile(optionWords + `|credential|auth\.payload`)

// optionWords are those of them that count inside a text too.
const optionWords = `passw|passphrase|secret|token|(?:api|access|private|signing|encryption)[._-]?key`

// Redact returns a copy of conf in which every secret value that is set has become [Redacted], in nested maps and lists as well.
// A missing, null or empty secret stays as it is, so that one still sees whether it was set.
func Redact(conf Conf) Conf {
	if conf == nil {
		return nil
	}
	return redactMap(conf)
}

// ForWorkers returns a daemon's conf without the keys that hold a secret, but for those that are set for workers' sake.
func ForWorkers(conf Conf) Conf {
	theirs := []string{"topology.", "worker.", "storm.messaging.", "storm.zookeeper.topology.", "storm.zookeeper.ssl.", "gust.kafka.spouts"}
	out := Conf{}
	for key, shown := range Redact(conf) {
		if reflect.DeepEqual(shown, conf[key]) || slices.ContainsFunc(theirs, func(prefix string) bool { return strings.HasPrefix(key, prefix) }) {
			out[key] = conf[key]
		}
	}
	// Workers also get the password of a store that they are given for ZooKeeper anyway.
	for _, store := range []string{"keystore", "truststore"} {
		nimbus, zookeeper := "nimbus.thrift.tls.client."+store, "storm.zookeeper.ssl."+store
		if password := conf.String(nimbus+".password", ""); password != "" && password == conf.String(zookeeper+".password", "") {
			out[nimbus+".password"] = password
		}
	}
	return out
}

func redactMap(m map[string]any) map[string]any {
	out := make(map[string]any, len(m))
	for k, v := range m {
		switch {
		case v == nil || v == "":
			out[k] = v
		case IsSecret(k):
			out[k] = Redacted
		default:
			out[k] = redactValue(v)
		}
	}
	return out
}

func redactValue(v any) any {
	switch v := v.(type) {
	case map[string]any:
		return redactMap(v)
	case []any:
		out := convertList(v, redactValue)
		for i := 1; i < len(v); i++ {
			flag, _ := v[i-1].(string)
			if word, ok := v[i].(string); ok && isSecretArgument(flag, word) {
				out[i] = Redacted
			}
		}
		return out
	case string:
		return redactText(v)
	default:
		return v
	}
}

// Secrets inside a text: a property or variable on a command line such as worker.childopts, and the password of a URL.
var (
	secretOption = regexp.MustCompile(`(?i)([\w.-]*(?:` + optionWords + `)[\w.-]*(?:=| += *))(` + quoted + `|[^\s"',;&]+)`)
	urlPassword  = regexp.MustCompile(`(://[^\s/:@]*:)[^\s/@]+@`)
	// secretFlag is a flag whose value is the next word, and flagAndSecret is both in one text.
	secretFlag    = regexp.MustCompile(`(?i)^` + flagName + `$`)
	flagAndSecret = regexp.MustCompile(`(?i)((?:^|\s)` + flagName + `\s+)(` + quoted + `|[^\s=-]\S*)`)
)

// quoted is a value in quotes. A backslash escapes a quote, as in JAAS, unless no other quote follows.
const quoted = `"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|"[^"]*"|'[^']*'`

const flagName = `-[\w.-]*(?:` + optionWords + `)[\w.-]*`

func isSecretArgument(flag, word string) bool {
	return secretFlag.MatchString(flag) && !strings.HasPrefix(word, "-")
}

// RedactCommand returns a copy of a command line in which the secrets have become [Redacted].
func RedactCommand(words []string) []string {
	out := slices.Clone(words)
	for i, word := range words {
		out[i] = redactText(word)
		if i > 0 && isSecretArgument(words[i-1], word) {
			out[i] = Redacted
		}
	}
	return out
}

// SecretKeys returns the keys of conf whose values [Redact] changes, in order.
func SecretKeys(conf Conf) []string {
	shown := Redact(conf)
	return slices.DeleteFunc(conf.Keys(), func(key string) bool { return reflect.DeepEqual(shown[key], conf[key]) })
}

func redactText(s string) string {
	s = secretOption.ReplaceAllString(s, "${1}"+Redacted)
	s = flagAndSecret.ReplaceAllString(s, "${1}"+Redacted)
	return urlPassword.ReplaceAllString(s, "${1}"+Redacted+"@")
}
