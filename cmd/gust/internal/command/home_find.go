// SPDX-License-Identifier: Apache-2.0

// This file chooses the Storm home of a command, checks it and Java, and places the daemons' data for a home that was found.

package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
)

// FindHome chooses the Storm home: the flag, storm.home on the command line, the environment, storm.home in the conf's file, or
// else the first one on this machine. None is no error here, since not every command needs one.
func (s *Settings) FindHome(overrides config.Conf) (stormhome.Home, error) {
	named := cmp.Or(s.StormHome, overrides.String(config.StormHome, ""), os.Getenv("STORM_HOME"))
	var unread error
	if named == "" {
		// A file outside of any home: the one that is named, or the one in the directory that is named.
		var conf config.Conf
		conf, _, unread = config.Load(config.Options{ConfFile: s.ConfFile, Env: os.Getenv})
		named = conf.String(config.StormHome, "")
	}
	if named == "" {
		home := stormhome.ThisMachine().Find()
		// A relative --config may name a file in the conf directory of the home beside the binary.
		if unread != nil && (!home.Chosen() || !errors.Is(unread, os.ErrNotExist)) {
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

// unreadConf returns the storm.yaml of a home that was only found, if no other conf is named and that file would make a difference.
func unreadConf(conf config.Conf, sources config.Sources) string {
	if sources.StormHome == "" || sources.ConfDir != "" || len(sources.Files) > 0 {
		return ""
	}
	file := filepath.Join(sources.StormHome, "conf", "storm.yaml")
	text, err := regularfile.ReadAtMost(file, 1<<20)
	if err != nil {
		return ""
	}
	theirs, err := config.ParseYAML(text)
	if err != nil {
		return file
	}
	for key, value := range theirs {
		if sources.Of[key] != "override" && fmt.Sprint(value) != fmt.Sprint(conf[key]) {
			return file
		}
	}
	return ""
}

// PassedOver describes the damage of a home that is found on this machine but was not taken by load, or returns nil.
func PassedOver(sources config.Sources) error {
	if sources.StormHome != "" {
		return nil
	}
	if found := stormhome.ThisMachine().Find(); found.Dir != "" {
		return stormhome.CheckFully(found.Dir)
	}
	return nil
}

// NeedHome refuses to go on without a complete Storm home, and says how to get one.
func NeedHome(sources config.Sources) error {
	if err := PassedOver(sources); err != nil {
		return err
	}
	if sources.StormHome == "" {
		return errors.New("no Storm home: run \"gust storm-home\" to download one, or name an unpacked Apache Storm release with --storm-home or STORM_HOME")
	}
	return stormhome.Check(Libraries(sources))
}

// Libraries returns the directory with the lib and lib-worker of the release that a conf was loaded with.
func Libraries(sources config.Sources) string {
	return stormhome.Libraries(sources.StormHome, sources.StormVersion)
}

// NeedJava refuses to go on without a Storm home and a Java that can run it.
func NeedJava(ctx context.Context, sources config.Sources) error {
	if err := NeedHome(sources); err != nil {
		return err
	}
	_, err := stormhome.FindJava(ctx, sources.StormVersion)
	return err
}

// CheckJava says what keeps Java workers from starting here, "" if nothing does; Go workers need none of it. A Storm home that was
// chosen has to be complete.
func CheckJava(conf config.Conf, sources config.Sources) (obstacle string, err error) {
	err = NeedHome(sources)
	switch {
	case err != nil && sources.StormHome != "":
		return "", err
	case err == nil:
		_, err = stormhome.JavaIn(context.Background(), javaHomeOf(conf, sources.StormVersion), sources.StormVersion)
	}
	if err != nil {
		return "only components that run on Go workers can run here: " + err.Error(), nil //nolint:nilerr // a warning is made of it
	}
	return "", nil
}

// PlaceData decides where relative directories lie when nobody named the home: in the home beside the binary, as in Storm, or else
// in the working directory. A directory that is not there and cannot be made there goes into the user's data directory.
// With onlyGiven, directories that are left at their defaults are the caller's to place.
func PlaceData(conf config.Conf, sources config.Sources, home stormhome.Home, onlyGiven bool) {
	wd, err := os.Getwd()
	if err != nil || home.Origin == stormhome.Named || home.Chosen() && onlyGiven {
		return
	}
	local, base := conf.String(config.StormLocalDir, "storm-local"), wd
	// A daemon that ran before the binary had a home beside it keeps its data.
	if home.Chosen() && (filepath.IsAbs(local) || hasDaemonData(filepath.Join(home.Dir, local)) || !hasDaemonData(filepath.Join(wd, local))) {
		base = home.Dir
	}
	dirs := map[string]string{config.StormLocalDir: local, config.BlobstoreDir: conf.String(config.BlobstoreDir, "")}
	if conf.String(config.StormLogDir, "") == "" {
		dirs[config.StormLogDir] = "logs"
	}
	for key, dir := range dirs {
		if dir == "" || filepath.IsAbs(dir) || onlyGiven && cmp.Or(sources.Of[key], "defaults") == "defaults" {
			continue
		}
		path := filepath.Join(base, dir)
		if data, err := stormhome.DataDir(); err == nil && !existsOrCanBeMade(path) {
			path = filepath.Join(data, dir)
		}
		if path == filepath.Join(cmp.Or(home.Dir, wd), dir) {
			continue
		}
		conf[key] = path
		if !onlyGiven { // as an override it reaches Java workers too, which would resolve the relative path against the home
			sources.Of[key] = "override"
		}
	}
	if dir := conf.String(config.StormHealthCheckDir, ""); home.Dir != "" && !home.Chosen() && dir != "" && !filepath.IsAbs(dir) {
		conf[config.StormHealthCheckDir] = filepath.Join(wd, dir)
	}
}

// existsOrCanBeMade is false only for an absolute path that is missing, below a directory that this user may not write to.
func existsOrCanBeMade(path string) bool {
	if _, err := os.Lstat(path); !errors.Is(err, os.ErrNotExist) {
		return true
	}
	for {
		path = filepath.Dir(path)
		if err := unix.Access(path, unix.W_OK); !errors.Is(err, os.ErrNotExist) {
			return err == nil
		}
	}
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

// SameFile reports whether two paths lead to one file.
func SameFile(a, b string) bool {
	x, errX := os.Stat(a)
	y, errY := os.Stat(b)
	return errX == nil && errY == nil && os.SameFile(x, y)
}

// JavaVersions returns supervisor.Config.JavaVersions. A Java that cannot be used has version 0, and its workers report why.
func JavaVersions(conf config.Conf) map[string]int {
	homes := config.Merge(conf.Map(config.GustWorkerJavaHomeMap), config.Conf{"": os.Getenv("JAVA_HOME")})
	versions := map[string]int{}
	for release := range homes {
		java, _ := stormhome.JavaIn(context.Background(), homes.String(release, ""), release)
		versions[release] = java.Major
	}
	return versions
}
