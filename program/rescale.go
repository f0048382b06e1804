// SPDX-License-Identifier: Apache-2.0

package program

// This file lets "gust state rescale" use a dataflow's binary to divide its state.

import (
	"bufio"
	"errors"
	"io"
	"os"

	"github.com/gust-stream/gust/internal/format/rescaleproto"
	"github.com/gust-stream/gust/multilang/component"
)

// rescaleStage answers one request of package regroup.
func rescaleStage(t *component.Topology) error {
	r, ok := t.Runtime().(interface {
		RescaleStage(in io.Reader, out io.Writer) error
	})
	if !ok {
		return errors.New("this topology is not a dataflow")
	}
	return r.RescaleStage(bufio.NewReader(os.Stdin), os.NewFile(rescaleproto.Descriptor, "rescaled entries"))
}
