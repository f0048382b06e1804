// SPDX-License-Identifier: Apache-2.0

//go:build live

// Tests of real archives for the JVM options that change the layout of objects.

package container

import (
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestArchivesOfOtherLayouts(t *testing.T) {
	testbed.Long(t)
	layouts := []string{"-XX:+UseZGC", "-Xmx40g"}
	if testbed.Version != testbed.Storm2 { // That runs on Java 17.
		layouts = append(layouts, "-XX:+UseCompactObjectHeaders")
	}
	for _, options := range layouts {
		t.Run(options, func(t *testing.T) { expectSharedClasses(t, options) })
	}
}
