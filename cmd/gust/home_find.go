// SPDX-License-Identifier: Apache-2.0

// This file chooses the Storm home of a command, checks it and Java, and places the daemons' data for a home that was found.

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/stormhome"
)

// home is the directory of findHome.
func (s *settings) home(overrides config.Conf) (string, error) {
	home, err := s.findHome(overrides)
	return home.Dir, err
}

// findHome chooses the Storm home: the flag, storm.home on the command line, the environment, storm.home in the conf's file, or
// else the first one on this machine. None is no error here, since not every command needs one.
func (s *settings) findHome(overrides config.Conf) (stormhome.Home, error) {
	named := cmp.Or(s.stormHome, overrides.String(config.StormHome, ""), os.Getenv("STORM_HOME"))
	var unread error
	if named == "" {
		// A file outside of any home: the one that is named, or the one in the directory that is named.
		var conf config.Conf
		conf, _, unread = config.Load(config.Options{ConfFile: s.confFile, Env: os.Getenv})
		named = conf.String(config.StormHome, "")
	}
	if named == "" {
		home := stormhome.ThisMachine().Find()
		// A relative --config may name a file in the conf directory of the home that was found.
		if unread != nil && (home.Dir == "" || !errors.Is(unread, os.ErrNotExist)) {
			return stormhome.Home{}, fmt.Errorf("read the conf: %w", unread)
		}
		return home, nil
	}
	if info, err := os.Stat(named); err != nil || !info.IsDir() {
		return stormhome.Home{}, fmt.Errorf("the Storm home %s is not a directory; correct --storm-home, STORM_HOME or storm.home, or lay it out with "+
			"\"gust storm-home --dir %[1]s\"", named)
	}
	dir, err := filepath.Abs(named)
	return stormhome.Home{Dir: dir, Origin: stormhome.Named}, err
}

// needHome refuses to go on without a complete Storm home, and says how to get one.
func needHome(sources config.Sources) error {
	if sources.StormHome == "" {
		return errors.New("no Storm home: run \"gust storm-home\" to download one, or name an unpacked Apache Storm release with --storm-home or STORM_HOME")
	}
	return stormhome.Check(sources.StormHome)
}

// needJava refuses to go on without a Storm home and a Java that can run it.
func needJava(ctx context.Context, sources config.Sources) error {
	if err := needHome(sources); err != nil {
		return err
	}
	_, err := stormhome.FindJava(ctx, sources.StormVersion)
	return err
}

// lookForJava says what keeps Java workers from starting here, "" if nothing does; Go workers need none of it. A Storm home that is
// there has to be complete.
func lookForJava(sources config.Sources) (obstacle string, err error) {
	err = needHome(sources)
	switch {
	case err != nil && sources.StormHome != "":
		return "", err
	case err == nil:
		_, err = stormhome.FindJava(context.Background(), sources.StormVersion)
	}
	if err != nil {
		return "only components that run on Go workers can run here: " + err.Error(), nil //nolint:nilerr // a warning is made of it
	}
	return "", nil
}

// placeData decides where relative data directories lie when nobody named the home. Storm puts them into the home, and gust
// without a home into the working directory. Finding a home, or another version of it, must not make a daemon leave its data.
func placeData(conf config.Conf, sources config.Sources, home stormhome.Home) {
	local := conf.String(config.StormLocalDir, "storm-local")
	if home.Dir == "" || home.Origin == stormhome.Named {
		return
	}
	base := dataBase(home, local)
	if base == home.Dir {
		return
	}
	// As overrides they reach Java workers too, which would resolve the relative paths against the home.
	for key, dir := range map[string]string{config.StormLocalDir: local, config.BlobstoreDir: conf.String(config.BlobstoreDir, "")} {
		if dir != "" && !filepath.IsAbs(dir) {
			conf[key], sources.Of[key] = filepath.Join(base, dir), "override"
		}
	}
	if conf.String(config.StormLogDir, "") == "" {
		conf[config.StormLogDir], sources.Of[config.StormLogDir] = filepath.Join(base, "logs"), "override"
	}
}

// dataBase is the directory that relative data directories are resolved against.
func dataBase(home stormhome.Home, local string) string {
	if !filepath.IsAbs(local) {
		if hasDaemonData(filepath.Join(home.Dir, local)) {
			return home.Dir
		}
		if wd, err := os.Getwd(); err == nil && hasDaemonData(filepath.Join(wd, local)) {
			return wd
		}
	}
	shared := home.Origin == stormhome.UserData || home.Origin == stormhome.Package || unix.Access(home.Dir, unix.W_OK) != nil
	if data, err := stormhome.DataDir(); err == nil && shared {
		return data
	}
	return home.Dir
}

// hasDaemonData reports whether a daemon has used a directory as its storm.local.dir.
func hasDaemonData(dir string) bool {
	for _, name := range []string{"nimbus", "blobs", "supervisor", "zookeeper", "state", "gateway", "streams"} {
		if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
			return true
		}
	}
	return false
}

func sameFile(a, b string) bool {
	x, errX := os.Stat(a)
	y, errY := os.Stat(b)
	return errX == nil && errY == nil && os.SameFile(x, y)
}
