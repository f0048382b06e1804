// SPDX-License-Identifier: Apache-2.0

// This file is the part of "gust explain" about the fields that a crash would erase.

package topologycmd

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/doctor"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli/blobs"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/state/discovery"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

// NoFieldsUsage is the help for --no-fields.
const NoFieldsUsage = "do not download and analyse JARs to find the fields that a crash would erase"

// AllFieldsUsage is the help for --all-fields.
const AllFieldsUsage = "also list each field that cannot be kept, with the reason"

// explainedState is the state of one Java component. The JSON is an array of components, so each repeats the topology's configuration.
type explainedState struct {
	*discovery.Component
	Configuration map[string]any `json:"configuration,omitempty"`
}

// discoverFields completes the input with what this machine and Nimbus say about themselves.
func discoverFields(s *command.Settings, cmd *cobra.Command, nimbus *leader.Nimbus, in discovery.Input) (_ discovery.Report, err error) {
	if _, in.Sources, err = s.Load(); err != nil {
		return discovery.Report{}, err
	}
	if text, err := nimbus.GetNimbusConf(cmd.Context()); err == nil { // Not every user may read it.
		conf, err := config.ParseJSON([]byte(text))
		in.OnStorm = err == nil && !doctor.IsGust(conf)
	}
	in.Download = blobs.Client{Nimbus: nimbus, Progress: cmd.ErrOrStderr()}.SaveJar
	report := discovery.Discover(cmd.Context(), in)
	if in.Conf[config.GustStateFields] != nil && !in.OnStorm {
		report.AddCosts(cmd.Context(), relay.Over(nimbus.Client_()), relay.Scope{Topology: in.Conf.String(config.TopologyName, "")})
	}
	return report, cmd.Context().Err()
}

// withUserClass names the user's bolt in a reason that names only the executor around it. The JSON has that class in the component's state.
func withUserClass(reason string, bolt *storm.Bolt) string {
	class := discovery.WrappedClass(bolt)
	if class != "" && errcode.NamesOnlyAClass(reason) {
		return errcode.JavaClass + class
	}
	return reason
}

func printFields(out io.Writer, report discovery.Report, all bool) error {
	title := "\nState in fields\n"
	for _, line := range report.Lines(all) {
		if _, err := fmt.Fprintf(out, "%s  %s\n", title, termtext.Harmless(line)); err != nil {
			return err
		}
		title = ""
	}
	return nil
}
