// SPDX-License-Identifier: Apache-2.0

// This file is "storm upload-credentials", and runs the plug-ins of topology.auto-credentials for it and for "gust submit".

package stormcmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/yamlfile"
	"github.com/gust-stream/gust/internal/runtimes/pluginhost"
	"github.com/gust-stream/gust/internal/security/autocreds"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

func newUploadCredentials() *cobra.Command {
	var s command.Settings
	var file, user string
	var needSome bool
	cmd := &cobra.Command{
		Use:     "upload-credentials TOPOLOGY [KEY VALUE ...]",
		Aliases: []string{"upload_credentials"},
		Short:   "Give a running topology new credentials",
		Long: `Uploads the given credentials, and those that the plug-ins in the topology's topology.auto-credentials
obtain with your login, such as a Kerberos ticket. The topology keeps its other credentials.`,
		Example: "  storm upload-credentials words --file credentials.properties\n  kinit -f -r 7d && storm upload-credentials words",
		Args:    command.Usage(cobra.MinimumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			given, err := readCredentials(file, args[1:])
			if err != nil {
				return err
			}
			upload := &storm.Credentials{Creds: map[string]string{}}
			if user != "" {
				upload.TopoOwner = &user
			}
			err = s.Ask(cmd.Context(), func(n *leader.Nimbus) error {
				collected, err := CollectCredentials(cmd.Context(), &s, runningConf(cmd.Context(), n, args[0]))
				maps.Copy(upload.Creds, collected)
				maps.Copy(upload.Creds, given)
				switch {
				case err != nil && (len(upload.Creds) == 0 || cmd.Context().Err() != nil):
					return err
				case err != nil:
					fmt.Fprintln(cmd.ErrOrStderr(), "warning:", err)
				case needSome && len(upload.Creds) == 0:
					return errors.New("there are no credentials to upload")
				}
				return n.UploadNewCredentials(cmd.Context(), args[0], upload)
			})
			if err != nil {
				return err
			}
			return s.Report(cmd, "Uploaded new credentials to topology "+args[0], outcome{Topology: args[0], Did: cmd.Name()})
		},
	}
	s.RegisterWithJSON(cmd)
	cmd.Flags().StringVarP(&file, "file", "f", "", "file of credentials: Java properties, or a JSON object")
	cmd.Flags().StringVarP(&user, "user", "u", "", "user that the topology must belong to (default yourself, if Nimbus authenticates you)")
	cmd.Flags().BoolVarP(&needSome, "exception-when-empty", "e", false, "fail when there is nothing to upload")
	return cmd
}

// runningConf returns the conf of a topology, or nil if Nimbus does not show it. The upload then reports the reason.
func runningConf(ctx context.Context, n *leader.Nimbus, name string) config.Conf {
	summary, err := n.GetTopologySummaryByName(ctx, name)
	if err != nil {
		return nil
	}
	conf, err := stormcli.TopologyConf(ctx, n, summary.ID)
	if err != nil {
		return nil
	}
	return conf
}

// CollectCredentials runs the plug-ins that a topology's conf or the option -c names. It may return some credentials with an error.
func CollectCredentials(ctx context.Context, s *command.Settings, topologyConf config.Conf) (map[string]string, error) {
	conf, sources, err := s.Load()
	if err != nil {
		return nil, err
	}
	overrides, _ := config.ParseOverrides(s.Options) // load has checked them
	host := pluginhost.Config{Conf: conf, Home: sources.StormHome, StormVersion: sources.StormVersion, ConfDir: sources.ConfDir}
	credentials, err := autocreds.Collect(ctx, host, config.Merge(topologyConf, overrides))
	if err != nil {
		err = fmt.Errorf("the credentials of %s are missing: %w", config.TopologyAutoCredentials, err)
	}
	return credentials, err
}

func readCredentials(file string, pairs []string) (map[string]string, error) {
	credentials := map[string]string{}
	if file != "" {
		data, err := os.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("read credentials: %w", err)
		}
		if credentials, err = stormcli.Credentials(yamlfile.Text(data)); err != nil {
			return nil, fmt.Errorf("read credentials from %s: %w", file, err)
		}
	}
	if len(pairs)%2 != 0 {
		return nil, command.Usagef("credentials on the command line come as pairs of key and value; %q has no value", pairs[len(pairs)-1])
	}
	for i := 0; i < len(pairs); i += 2 {
		credentials[pairs[i]] = pairs[i+1]
	}
	return credentials, nil
}
