// SPDX-License-Identifier: Apache-2.0

// This file makes the conf of a "gust dev": what the user says, completed for one machine, written down for workers.

package daemoncmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"

	"go.yaml.in/yaml/v3"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/doctor"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/disk/atomicfile"
	"github.com/gust-stream/gust/internal/disk/dirlock"
)

// PrepareDev reads the conf and fills in what one machine implies. All that is not a default will be in dir/conf/storm.yaml:
// workers read it there, and so does "storm" when STORM_CONF_DIR names that directory.
func PrepareDev(ctx context.Context, d *DaemonSettings, dir string) (config.Conf, config.Sources, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, config.Sources{}, err
	}
	d.OwnDirs = true
	conf, sources, err := d.Load()
	if err != nil {
		return nil, sources, err
	}
	obstacle, err := command.CheckJava(conf, sources)
	if err != nil {
		return nil, sources, err
	}
	if obstacle != "" {
		sources.Warnings = append(sources.Warnings, obstacle)
	}
	if d.Older != "" {
		sources.Warnings = append(sources.Warnings, fmt.Sprintf("%s, which runs Storm %s", d.Older, sources.StormVersion))
	}
	read := sources
	if !d.HomeChosen { // then a file in the home was read only because the user named it
		read.StormHome = ""
	}
	completeDev(conf, read, dir, d.ConfFile != "")
	if err := validate(conf, &sources, config.AllDaemons); err != nil {
		return nil, sources, err
	}
	if err := onlyHere(conf.Strings(config.StormZookeeperServers)); err != nil {
		return nil, sources, err
	}
	if access := doctor.DecideAccess(conf, sources, config.AllDaemons, cmp.Or(d.Bind, "0.0.0.0")); access.IsRefused() {
		return nil, sources, access.Refusal(doctor.TrustedLine(ctx, config.NamedHosts(conf)))
	}
	sources.ConfDir = filepath.Join(dir, "conf")
	return conf, sources, nil
}

// lockDir makes dir the caller's alone until the returned lock is released: a second gust dev must not change the conf of one
// that runs.
func lockDir(dir string) (*dirlock.Lock, error) {
	if dir == "" {
		return nil, command.Usagef("gust dev needs --dir, the directory for all its files")
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("create the directory of gust dev: %w", err)
	}
	l, err := dirlock.Try(dir)
	if busy, ok := errors.AsType[*dirlock.BusyError](err); ok {
		return nil, fmt.Errorf("%s is in use by another gust dev, process %d", dir, busy.PID)
	}
	return l, err
}

// completeDev sets, where the user has not, what all daemons on this one machine imply. The directories of the daemons are below
// dir unless the command line or the file of --config names others: a storm.yaml that was merely found (of another gust dev,
// by STORM_CONF_DIR) must not lead into somebody else's directories.
func completeDev(conf config.Conf, sources config.Sources, dir string, fileNamed bool) {
	for _, key := range []string{config.StormLocalDir, config.StormLogDir} {
		if !fileNamed && sources.Of[key] != "override" {
			sources.Of[key] = ""
		}
	}
	for key, value := range map[string]any{
		config.StormLocalDir:         filepath.Join(dir, "local"),
		config.StormLogDir:           filepath.Join(dir, "logs"),
		config.StormLocalHostname:    "localhost",
		config.NimbusSeeds:           []any{"localhost"},
		config.StormZookeeperServers: []any{"localhost"},
	} {
		if ofHome(sources, key) {
			conf[key] = value
			sources.Of[key] = "dev"
		}
	}
}

// ofHome tells whether a value is the release's own: from the defaults or from the storm.yaml inside the Storm home.
func ofHome(sources config.Sources, key string) bool {
	from := sources.Of[key]
	return from == "" || from == "defaults" || from == filepath.Join(sources.StormHome, "conf", "storm.yaml")
}

// onlyHere refuses a cluster state on other machines, since dev brings its own.
func onlyHere(servers []string) error {
	for _, server := range servers {
		if ip := net.ParseIP(server); server != "localhost" && (ip == nil || !ip.IsLoopback()) {
			return fmt.Errorf("storm.zookeeper.servers names %s, but gust dev runs the cluster state itself; use gust nimbus and gust supervisor "+
				"with servers of your own", server)
		}
	}
	return nil
}

// devConfHeader is the first line of the storm.yaml that "gust dev" writes.
const devConfHeader = "# Written by gust dev at each start.\n"

// writeConf writes what differs from the defaults. It may hold passwords, so it is the owner's alone.
func writeConf(dir string, conf config.Conf, sources config.Sources) error {
	chosen := map[string]any{}
	for key, value := range conf {
		if from := sources.Of[key]; from != "" && from != "defaults" {
			chosen[key] = value
		}
	}
	chosen["storm.home"] = sources.StormHome
	text, err := yaml.Marshal(chosen)
	if err != nil {
		return fmt.Errorf("write the conf: %w", err)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("write the conf: %w", err)
	}
	fresh := filepath.Join(dir, "storm.yaml.new")
	err = atomicfile.Stage(fresh, 0o600, func(file *os.File) error {
		_, err := fmt.Fprintf(file, "%s%s", devConfHeader, text)
		return errors.Join(err, file.Sync())
	})
	if err != nil {
		return fmt.Errorf("write the conf: %w", err)
	}
	if err := atomicfile.Rename(fresh, filepath.Join(dir, "storm.yaml")); err != nil {
		return fmt.Errorf("write the conf: %w", err)
	}
	return nil
}
