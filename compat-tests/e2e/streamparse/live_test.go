// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs streamparse's quickstart in its slower variants.

package streamparse_test

// Tests of streamparse's commands and of its components.

import (
	"testing"
)

func TestQuickstartOnJavaWorkers(t *testing.T) {
	quickstartRuns(t, "", "-o", "gust.topology.worker.engine=java")
}

func TestQuickstartWithMsgpackAndLogFiles(t *testing.T) { quickstartRuns(t, "msgpack") }
