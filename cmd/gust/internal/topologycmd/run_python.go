// SPDX-License-Identifier: Apache-2.0

// This file gives "gust run" the Python dependencies of its topology.

package topologycmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/submit"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/runtimes/pyenv"
)

// activatePython installs the topology's dependencies into the user's cache, and makes this process's children use them.
func activatePython(cmd *cobra.Command, d *submit.Topology) error {
	if d.Python == nil {
		return nil
	}
	dir, err := os.UserCacheDir()
	if err != nil {
		return fmt.Errorf("find a directory for the Python dependencies: %w", err)
	}
	cache := pyenv.Cache{Dir: filepath.Join(dir, "gust", "python")}
	env, err := cache.Ensure(cmd.Context(), pyenv.Request{
		Bundle: d.Python, Holder: strconv.Itoa(os.Getpid()), Interpreter: d.Conf.String(config.GustPythonInterpreter, "python3"), Retry: true,
		Environ: os.Environ(), Variables: pyenv.Variables(d.Conf.Map(config.TopologyEnvironment)),
		Building: func() { fmt.Fprintln(cmd.ErrOrStderr(), "Installing the Python dependencies into", cache.Dir) },
	})
	if failed, ok := errors.AsType[*pyenv.CommandError](err); ok {
		fmt.Fprintln(cmd.ErrOrStderr(), failed.Output)
	}
	if err != nil {
		return fmt.Errorf("install the Python dependencies: %w", err)
	}
	if err := cache.Sweep(time.Now(), processExists); err != nil {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning:", err)
	}
	return errors.Join(os.Setenv("PATH", pyenv.Path(env, os.Getenv("PATH"))), os.Setenv("VIRTUAL_ENV", env))
}

func processExists(pid string) bool {
	n, err := strconv.Atoi(pid)
	return err == nil && !errors.Is(syscall.Kill(n, 0), syscall.ESRCH)
}
