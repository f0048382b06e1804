// SPDX-License-Identifier: Apache-2.0

// This file provides the Python environments of topologies that name their dependencies.

package supervisor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/runtimes/pyenv"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/supervisor/container"
	"github.com/gust-stream/gust/supervisor/localizer"
	"github.com/gust-stream/gust/thrift/storm"
)

// sweepEvery is how often a port looks for unused environments.
const sweepEvery = time.Hour

func (c Config) pythonCache() pyenv.Cache {
	return pyenv.Cache{Dir: filepath.Join(c.Layout.Supervisor(), "python")}
}

// fetch downloads a topology's files and installs its Python dependencies. It runs as a job, so it may take long.
func (p *port) fetch(ctx context.Context, a *storm.LocalAssignment) (*localizer.Topology, error) {
	t, err := p.blobs.Localize(ctx, p.request(a))
	if err != nil || t.Conf.String(config.GustPythonDependencies, "") == "" {
		return t, err
	}
	defer p.board.markPreparing(p.number, t.ID)()
	if err := p.installWithinLimits(ctx, t, a.Resources); err != nil {
		if failed, ok := errors.AsType[*pyenv.CommandError](err); ok && ctx.Err() == nil {
			p.log.Warn("Python dependencies could not be installed", zap.String("topology_id", t.ID), zap.String("output", failed.Output))
		}
		return nil, fmt.Errorf("its Python dependencies cannot be installed: %w", err)
	}
	return t, nil
}

// installWithinLimits runs the installation in a control group, because it runs programs that the topology has chosen.
func (p *port) installWithinLimits(ctx context.Context, t *localizer.Topology, resources *storm.WorkerResources) error {
	worker := container.Command{Topology: container.Topology(*t), Resources: resources}
	group := p.groups.Create(fmt.Sprintf("python-%d-%s", p.number, t.ID), worker.InstallationRequest())
	err := p.installPython(ctx, t, group.Join)
	if killed := group.Killed(); err != nil && killed != "" {
		err = fmt.Errorf("the installation %s: %w", killed, err)
	}
	for pid := range group.Pids() {
		_ = syscall.Kill(pid, syscall.SIGKILL) // Remove reports what is left.
	}
	if err := group.Remove(); err != nil {
		p.log.Warn("cannot remove the control group of an installation", zap.String("topology_id", t.ID), zap.Error(err))
	}
	return err
}

func (p *port) installPython(ctx context.Context, t *localizer.Topology, confine func(pid int)) error {
	name := t.Conf.String(config.GustPythonDependencies, "")
	if !filepath.IsLocal(name) || pyenv.IsTOML(name) {
		return fmt.Errorf("%s is %q, but in a JAR it must name a requirements file below resources/", config.GustPythonDependencies, name)
	}
	user, err := p.cfg.Users.Of(t.Owner)
	if err != nil {
		return err
	}
	r := pyenv.Request{
		Holder: t.ID, Owner: t.Owner, User: user, Environ: p.cfg.inherited(), Variables: pyenv.Variables(t.Conf.Map(config.TopologyEnvironment)),
		Interpreter: t.Conf.String(config.GustPythonInterpreter, p.cfg.Conf.String(config.GustPythonInterpreter, "python3")),
		Building:    func() { p.log.Info("installing Python dependencies", zap.String("topology_id", t.ID)) },
		Confine:     confine,
	}
	err = user.Do(func() (err error) { // the file can name any path, so it is read with its owner's rights
		r.Bundle, err = pyenv.Read(filepath.Join(t.Dir, localstate.Resources, name))
		return err
	})
	if err == nil {
		_, err = p.cfg.pythonCache().Ensure(ctx, r)
	}
	return err
}

func (c Config) inherited() []string {
	if c.Environ == nil {
		return os.Environ()
	}
	return c.Environ
}

// withPython returns the topology with its Python environment at the front of its workers' PATH, where both kinds of workers look for
// the commands of components.
func (c Config) withPython(t *localizer.Topology) (*localizer.Topology, error) {
	if t.Conf.String(config.GustPythonDependencies, "") == "" {
		return t, nil
	}
	env, err := c.pythonCache().Of(t.ID)
	if err != nil { // a failed launch fetches the topology again, which rebuilds the environment
		return nil, fmt.Errorf("find the Python environment: %w", err)
	}
	variables := map[string]any{}
	for _, entry := range c.inherited() {
		if path, ok := strings.CutPrefix(entry, "PATH="); ok {
			variables["PATH"] = path
		}
	}
	for name, value := range pyenv.Variables(t.Conf.Map(config.TopologyEnvironment)) {
		variables[name] = value
	}
	path, _ := variables["PATH"].(string)
	variables["PATH"], variables["VIRTUAL_ENV"] = pyenv.Path(env, path), env
	changed := *t
	changed.Conf = config.Merge(t.Conf, nil)
	changed.Conf[config.TopologyEnvironment] = variables
	return &changed, nil
}

// sweepPython removes unused environments once an hour. A topology holds its environment for as long as its files are on this machine.
func (p *port) sweepPython() {
	if time.Since(p.swept) < sweepEvery {
		return
	}
	p.swept = time.Now()
	cache := p.cfg.pythonCache()
	if _, err := os.Stat(cache.Dir); err != nil {
		return
	}
	p.jobs.run(func(context.Context) {
		err := cache.Sweep(time.Now(), func(topologyID string) bool {
			_, err := os.Stat(p.cfg.Layout.Topology(topologyID))
			return !errors.Is(err, fs.ErrNotExist)
		})
		if err != nil {
			p.log.Warn("unused Python environments could not be removed", zap.Error(err))
		}
	})
}
