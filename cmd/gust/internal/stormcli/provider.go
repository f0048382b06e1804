// SPDX-License-Identifier: Apache-2.0

// This file makes gust's state provider known to the JVMs of "storm jar" and "storm local".

package stormcli

import (
	"errors"
	"os"

	"github.com/gust-stream/gust/internal/runtimes/jars"
)

// The classes of gust's keyed state provider, and of the one that Storm keeps in a worker's heap.
const (
	GustProvider     = "io.github.guststream.state.KeyValueStateProvider"
	InMemoryProvider = "org.apache.storm.state.InMemoryKeyValueStateProvider"
)

// WriteProviderJar writes the JAR of GustProvider to a temporary file, which the caller removes.
func WriteProviderJar() (string, error) {
	file, err := os.CreateTemp("", "gust-state-*.jar")
	if err != nil {
		return "", err
	}
	_, err = file.Write(jars.State())
	if err = errors.Join(err, file.Close()); err != nil {
		return "", errors.Join(err, os.Remove(file.Name()))
	}
	return file.Name(), nil
}
