// SPDX-License-Identifier: Apache-2.0

// This file is "gust drpc" and "storm drpc-client".

package daemoncmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/drpc"
	"github.com/gust-stream/gust/internal/format/termtext"
)

// NewDRPC returns the command "drpc".
func NewDRPC() *cobra.Command {
	var d DaemonSettings
	cmd := &cobra.Command{
		Use:   "drpc",
		Short: "Run a DRPC server, through which clients call topologies",
		Long: `Accepts calls over Thrift on drpc.port and over HTTP on drpc.http.port or drpc.https.port, and passes
them to the topologies that poll drpc.invocations.port. List its host in drpc.servers, in the conf of
Nimbus and of the clients. It also serves Apache Storm's clusters, and needs ZooKeeper only to verify
worker tokens.

A port without a login serves only this machine and gust.trusted.networks, whose users can call any
function, and read and answer others' requests.`,
		Example: "  gust drpc --config /etc/storm/storm.yaml\n  curl localhost:3774/drpc/words/cat",
		Args:    command.Usage(cobra.NoArgs),
		RunE: d.RunE(config.GustMetricsDrpcPort, func(ctx context.Context, p Process) error {
			cfg, err := drpc.ConfigFrom(p.Conf)
			if err != nil {
				return err
			}
			if err := cfg.Protect(p.Conf, p.sources.ConfDir, p.audit, p.log); err != nil {
				return err
			}
			cfg.HTTP.Plugins.Locate(p.sources)
			listeners, err := cfg.Listen(ctx, p.bind, nil)
			if err != nil {
				return err
			}
			server := drpc.New(cfg, drpc.Deps{Listeners: listeners, Files: p.files.Share, Log: p.log.Named("drpc")})
			p.monitor.DRPC(server)
			return p.serve(ctx, server.Run)
		}),
	}
	d.Register(cmd, "")
	return cmd
}

// drpcCall is one call of "storm drpc-client", and one line of its JSON output.
type drpcCall struct {
	Function string `json:"function"`
	Args     string `json:"args"`
	Result   string `json:"result"`
}

// NewDRPCClient returns the command "drpc-client".
func NewDRPCClient() *cobra.Command {
	var s command.Settings
	var function string
	cmd := &cobra.Command{
		Use:   "drpc-client [-f FUNCTION] ARGUMENT...",
		Short: "Call DRPC functions and print their results",
		Long: "With -f, calls that function once for each argument. Without it, the arguments are pairs of a function and its argument.\n" +
			"The server is a random one of drpc.servers that accepts the connection. The first call that fails ends the command.\n" +
			"Put -- before arguments that begin with a dash.",
		Example: "  storm drpc-client -f words cat dog\n  storm drpc-client words cat reach example.com",
		Args:    cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if function == "" && len(args)%2 != 0 { // Storm exits with 1, not with the status of a usage error
				return fmt.Errorf("without -f, the arguments must be pairs of a function and its argument, but there are %d", len(args))
			}
			conf, _, err := s.Load()
			if err != nil {
				return err
			}
			client, err := drpc.Dial(cmd.Context(), conf)
			if err != nil {
				return err
			}
			defer func() { _ = client.Close() }() // no call is outstanding
			for ; len(args) > 0; args = args[1:] {
				call := drpcCall{Function: function}
				if function == "" {
					call.Function, args = args[0], args[1:]
				}
				call.Args = args[0]
				if call.Result, err = client.Execute(cmd.Context(), call.Function, call.Args); err != nil {
					return errors.New(termtext.Harmless(err.Error())) // a topology chooses the message
				}
				if err := call.print(cmd.OutOrStdout(), s.JSON); err != nil {
					return err
				}
			}
			return nil
		},
	}
	s.RegisterWithJSON(cmd)
	cmd.Flags().StringVarP(&function, "function", "f", "", "function to call with each argument")
	return cmd
}

// print writes Storm's line. Scripts get the result unchanged, but a terminal gets no control characters other than line ends.
func (c drpcCall) print(out io.Writer, asJSON bool) error {
	if asJSON {
		return json.NewEncoder(out).Encode(c)
	}
	text := c.Function + ` "` + c.Args + `" => "` + c.Result + `"`
	if file, ok := out.(*os.File); ok && term.IsTerminal(int(file.Fd())) {
		text = termtext.HarmlessLines(text)
	}
	_, err := fmt.Fprintln(out, text)
	return err
}
