// SPDX-License-Identifier: Apache-2.0

// This file reads the command line and lays out the home.

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/gust-stream/gust/internal/runtimes/stormhome"
)

const usage = `usage: storm-home VERSION DIR [--server] [--plugin=JAR]

Lays out a Storm home of Apache Storm VERSION (for example 3.2.0) in DIR, as
"gust storm-home VERSION --dir DIR --workers-only" does.

  --server      also lay out storm-server in DIR/lib
  --plugin=JAR  put JAR into DIR/extlib, also where DIR is complete

Needs Go, Maven and Java. Running it again is safe: it only adds what is missing.

Exit status: 0 done, 1 could not be laid out, 2 wrong usage.
`

func main() {
	status, err := run(os.Args[1:])
	if status == 2 {
		fmt.Fprint(os.Stderr, usage)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "storm-home:", err)
	}
	os.Exit(status)
}

func run(args []string) (int, error) {
	request := stormhome.Request{WorkersOnly: true, AnyJava: true, Progress: stormhome.PrintProgress(os.Stderr, 10*time.Second)}
	var plugin string
	var words []string
	for _, arg := range args {
		switch jar, isPlugin := strings.CutPrefix(arg, "--plugin="); {
		case arg == "-h" || arg == "--help":
			_, err := fmt.Fprint(os.Stdout, usage)
			return 0, err
		case arg == "--server":
			request.WorkersOnly = false
		case isPlugin:
			plugin = jar
		case strings.HasPrefix(arg, "-"):
			return 2, fmt.Errorf("unknown option %s", arg)
		case len(words) == 2:
			return 2, fmt.Errorf("too many arguments: %s", arg)
		default:
			words = append(words, arg)
		}
	}
	if len(words) < 2 {
		return 2, errors.New("VERSION and DIR are needed")
	}
	request.Version, request.Dir = words[0], words[1]
	if err := stormhome.CheckVersion(request.Version); err != nil {
		return 2, err
	}
	if err := install(request, plugin); err != nil {
		return 1, err
	}
	return 0, nil
}

func install(request stormhome.Request, plugin string) error {
	if info, err := os.Stat(plugin); plugin != "" && (err != nil || info.IsDir()) {
		return fmt.Errorf("there is no plug-in %s", plugin)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	outcome, err := stormhome.Install(ctx, request)
	if err != nil {
		return err
	}
	fmt.Fprintf(os.Stdout, "storm-home: %s is complete (Storm %s, %s)\n", request.Dir, request.Version, outcome)
	if plugin == "" {
		return nil
	}
	added, err := stormhome.AddPlugin(request.Dir, plugin)
	if added && err == nil {
		fmt.Fprintf(os.Stdout, "storm-home: put %s into %s/extlib\n", filepath.Base(plugin), request.Dir)
	}
	return err
}
