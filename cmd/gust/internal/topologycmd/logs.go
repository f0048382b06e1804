// SPDX-License-Identifier: Apache-2.0

// This file is "gust logs": what the workers of a topology have logged.

package topologycmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/logtail"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/thrift/leader"
)

// passwordVariable holds the password of the user that --ui names, which would be visible to others on a command line.
const passwordVariable = "GUST_PASSWORD"

// logsLine is the command line of "gust logs".
type logsLine struct {
	command.Settings

	follow bool
	lines  int
	file   string
	ui     string
}

// NewLogs returns the command "logs".
func NewLogs() *cobra.Command {
	var l logsLine
	cmd := &cobra.Command{
		Use:   "logs TOPOLOGY",
		Short: "Print or follow the logs of a topology's workers",
		Long: `Prints the last lines of each worker's log, prefixed with the worker's host and port. With --follow
it continues until you press Ctrl-C or the topology ends, and includes workers that start later.
With --json it prints one object per line.

The logs come from the logviewer on each worker's machine (logviewer.port). If the logviewers
require a password or are unreachable from here, give the UI's URL with --ui. If that URL names a user,
the password is read from ` + passwordVariable + `. A server that asks for Kerberos gets the login of the JAAS
section StormClient, or else your ticket from kinit.`,
		Example: "  gust logs words\n  gust logs words -f | grep ERROR\n  gust logs words --file worker.log.err -n 100\n" +
			"  gust logs words --ui https://ann@nimbus.example.com:8443",
		Args: command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error { return l.run(cmd, args[0]) },
	}
	l.RegisterWithJSON(cmd)
	cmd.Flags().BoolVarP(&l.follow, "follow", "f", false, "keep printing new lines")
	cmd.Flags().IntVarP(&l.lines, "lines", "n", 20, "number of earlier lines to print for each worker, from the last MiB of its log")
	cmd.Flags().StringVar(&l.file, "file", "worker.log", "log file to read from each worker; worker.log.err has the errors of a JVM that does not start")
	cmd.Flags().StringVar(&l.ui, "ui", "", "URL of the UI, to read the logs through it")
	return cmd
}

func (l *logsLine) run(cmd *cobra.Command, name string) error {
	if l.lines < 0 {
		return command.Usagef("--lines must not be below 0")
	}
	conf, _, err := l.Load()
	if err != nil {
		return err
	}
	route, err := l.routes(conf)
	if err != nil {
		return err
	}
	negotiator := httpd.UserNegotiator(conf, stormcli.JVMOptions(os.Getenv("STORM_JAR_JVM_OPTS")))
	transport, err := webTransport(conf)
	if err != nil {
		return err
	}
	defer transport.CloseIdleConnections()
	client := &http.Client{Timeout: 30 * time.Second, Transport: negotiator.Transport(transport, httpd.Caller{})}
	reader := logtail.Topology{
		Workers: func(ctx context.Context) ([]logtail.Worker, error) { return l.workers(ctx, name) },
		Open: func(w logtail.Worker) *logtail.Tail {
			return logtail.New(client, route(w.Host), w.Topology+"/"+strconv.Itoa(w.Port)+"/"+l.file, l.lines)
		},
		Print: func(w logtail.Worker, line string) error { return l.print(cmd.OutOrStdout(), w, line) },
		Warn:  func(err error) { fmt.Fprintln(cmd.ErrOrStderr(), termtext.Harmless(l.advise(err).Error())) },
	}
	if l.follow {
		return command.Quiet(reader.Follow(cmd.Context()))
	}
	err = reader.Once(cmd.Context())
	if errors.Is(err, logtail.ErrIncomplete) {
		return command.ExitError(1)
	}
	return err
}

// routes returns a function that gives the URL of the pages of a host's logs.
func (l *logsLine) routes(conf config.Conf) (func(host string) string, error) {
	if l.ui == "" {
		scheme, port := "http", conf.Int(config.LogviewerPort, 0)
		if secure := conf.Int(config.LogviewerHttpsPort, 0); secure > 0 {
			scheme, port = "https", secure
		}
		return func(host string) string {
			return (&url.URL{Scheme: scheme, Host: net.JoinHostPort(host, strconv.FormatInt(port, 10)), Path: "/api/v1/page"}).String()
		}, nil
	}
	ui, err := url.Parse(l.ui)
	if err != nil || ui.Host == "" || ui.Scheme != "http" && ui.Scheme != "https" {
		return nil, command.Usagef("--ui takes a URL such as http://nimbus.example.com:8080")
	}
	if password := os.Getenv(passwordVariable); password != "" && ui.User != nil {
		ui.User = url.UserPassword(ui.User.Username(), password)
	}
	return func(host string) string { return ui.JoinPath("api/v1/logs", url.PathEscape(host), "page").String() }, nil
}

// workers asks Nimbus where a topology runs. It connects each time, so that following outlasts a restart of Nimbus.
func (l *logsLine) workers(ctx context.Context, name string) (workers []logtail.Worker, err error) {
	var alive bool
	err = l.Ask(ctx, func(nimbus *leader.Nimbus) error {
		site, err := nimbus.GetTopologySummaries(ctx)
		if err != nil {
			return err
		}
		for _, t := range site {
			if t.Name != name && t.ID != name {
				continue
			}
			alive = true
			info, err := nimbus.GetTopologyInfo(ctx, t.ID)
			if err != nil {
				return err
			}
			for _, e := range info.Executors {
				if w := (logtail.Worker{Topology: t.ID, Host: e.Host, Port: int(e.Port)}); !slices.Contains(workers, w) {
					workers = append(workers, w)
				}
			}
		}
		return nil
	})
	if err == nil && !alive {
		err = fmt.Errorf("%w %q is running", logtail.ErrNotRunning, name)
	}
	return workers, err
}

func (l *logsLine) print(out io.Writer, w logtail.Worker, line string) error {
	if l.JSON {
		return json.NewEncoder(out).Encode(map[string]any{"topology_id": w.Topology, "host": w.Host, "port": w.Port, "line": line})
	}
	_, err := fmt.Fprintln(out, termtext.Harmless(w.String()+" | "+strings.ReplaceAll(line, "\t", "    ")))
	return err
}

// advise adds the next step to a worker's error.
func (l *logsLine) advise(err error) error {
	_, unreachable := errors.AsType[*net.OpError](err)
	switch {
	case errors.Is(err, logtail.ErrNoFile):
		return fmt.Errorf("%w as %s yet; the worker may still be starting, and gust topology says if it cannot; "+
			"a worker of another site has its logs only there", err, l.file)
	case errors.Is(err, logtail.ErrDenied):
		return fmt.Errorf("%w; log in with --ui https://USER@HOST:PORT and %s", err, passwordVariable)
	case unreachable && l.ui == "":
		return fmt.Errorf("%w; run gust logviewer on that machine, or set logviewer.port to the port of the one that runs there", err)
	}
	return err
}
