// SPDX-License-Identifier: Apache-2.0

// This file puts the directory of a host or a user in place on the machine that uses it.

package secure

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/disk/atomicfile"
	"github.com/gust-stream/gust/internal/disk/regularfile"
)

// storesDir is the directory of the stores, in a conf directory.
const storesDir = "secure"

// Installed says what Install has done.
type Installed struct {
	Kind    Kind   `json:"kind"`
	ConfDir string `json:"confDir"`
	Stores  string `json:"stores"`
	// ConfChanged is false if only stores have changed, which running daemons read again.
	ConfChanged bool `json:"confChanged"`
	// Replaced are the keys that had another value, and Kept are those whose value was left in place of the usual one.
	Replaced []string `json:"replaced"`
	Kept     []string `json:"kept"`
	// Backups are the copies of the files as they were before the first installation.
	Backups []string `json:"backups"`
}

// KindOf tells a host's directory from a user's.
func KindOf(dir string) (Kind, error) {
	for kind, name := range map[Kind]string{Host: hostStore, User: userStore} {
		if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
			return kind, nil
		} else if !errors.Is(err, fs.ErrNotExist) {
			return "", err
		}
	}
	return "", fmt.Errorf("%s has neither %s nor %s; name one of the directories that \"gust secure init\" has written below hosts or users", dir, hostStore, userStore)
}

// installation is an Install in progress.
type installation struct {
	Installed
	from  string
	owner *user.User
	conf  config.Conf // the settings of all files, as they will be
	// writes are made in order after everything has been read and checked. The stores come before the conf that names them, and the
	// daemons' secrets before storm.yaml turns the protections on. After a crash, Install can be run again.
	writes []fileWrite
}

type fileWrite struct {
	path    string
	content []byte
	mode    fs.FileMode
}

// Install copies the stores in from to a conf directory, and merges the settings into its files. If owner is not nil, it gives the files
// to that account. It changes nothing if the settings conflict with those that are there.
func Install(from, confDir string, owner *user.User) (Installed, error) {
	kind, err := KindOf(from)
	if err != nil {
		return Installed{}, err
	}
	if confDir, err = filepath.Abs(confDir); err != nil {
		return Installed{}, err
	}
	in := &installation{
		from: from, owner: owner,
		Kind: kind, ConfDir: confDir, Stores: filepath.Join(confDir, storesDir), Replaced: []string{}, Kept: []string{}, Backups: []string{},
	}
	for _, step := range []func() error{in.checkTarget, in.planConf, in.planStores, in.write} {
		if err := step(); err != nil {
			return Installed{}, err
		}
	}
	return in.Installed, nil
}

// checkTarget refuses a conf directory that is in use for something else.
func (in *installation) checkTarget() error {
	if _, err := KindOf(in.ConfDir); err == nil {
		return fmt.Errorf("%s is itself the directory of a host or a user; install it into another directory", in.ConfDir)
	}
	if kind, err := KindOf(in.Stores); err == nil && kind != in.Kind {
		return fmt.Errorf("%s has the configuration of a %s; choose another --conf-dir for that of a %s", in.ConfDir, kind, in.Kind)
	}
	ours, err := regularfile.ReadFile(filepath.Join(in.from, caCertificate))
	if err != nil {
		return err
	}
	if theirs, err := regularfile.ReadFile(filepath.Join(in.Stores, caCertificate)); err == nil && !bytes.Equal(ours, theirs) {
		return fmt.Errorf("%s has the certificates of another cluster; choose another --conf-dir, or remove that directory to replace them", in.Stores)
	}
	return nil
}

func (in *installation) planConf() error {
	names := []string{stormYAML}
	if in.Kind == Host {
		names = []string{authYAML, stormYAML}
	}
	existing, own := map[string]confFile{}, config.Conf{}
	contents := map[string][]byte{}
	for _, name := range slices.Backward(names) {
		path := filepath.Join(in.ConfDir, name)
		content, err := regularfile.ReadFile(path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if existing[name], err = parseConfFile(content); err != nil {
			return fmt.Errorf("read %s: %w", path, err)
		}
		contents[name], own = content, config.Merge(own, existing[name].own)
	}
	in.conf = own
	for _, name := range names {
		settings, err := in.settings(name, own)
		if err != nil {
			return err
		}
		text, replaced, err := existing[name].merge(settings)
		if err != nil {
			return err
		}
		path, old := filepath.Join(in.ConfDir, name), contents[name]
		if backup := path + ".before-secure"; len(old) > 0 && !exists(backup) && !bytes.Contains(old, []byte(strings.TrimSpace(blockBegin))) {
			in.writes, in.Backups = append(in.writes, fileWrite{backup, old, 0o600}), append(in.Backups, backup)
		}
		in.writes, in.Replaced = append(in.writes, fileWrite{path, text, 0o600}), append(in.Replaced, replaced...)
		in.ConfChanged = in.ConfChanged || !reflect.DeepEqual(existing[name].all, config.Merge(existing[name].own, settings))
	}
	return nil
}

// settings reads one of the files to install, and adapts it to this machine, whose own settings are in own.
func (in *installation) settings(name string, own config.Conf) (config.Conf, error) {
	content, err := regularfile.ReadFile(filepath.Join(in.from, name))
	if err != nil {
		return nil, err
	}
	settings, err := config.ParseYAML(content)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", filepath.Join(in.from, name), err)
	}
	for _, key := range settings.Keys() {
		if file, ok := strings.CutPrefix(settings.String(key, ""), storesPlaceholder+"/"); ok {
			settings[key] = filepath.Join(in.Stores, file)
		}
		switch {
		case slices.Contains(own.Strings(config.GustUnenforcedKeys), key):
			return nil, fmt.Errorf("%s in %s turns off %s; remove it from that list", config.GustUnenforcedKeys, in.ConfDir, key)
		case key == config.GustWorkerActsAsOwner && own.Bool(config.SupervisorRunWorkerAsUser, false):
			delete(settings, key) // Such workers can read neither the supervisor's keys nor each other's tokens.
		case !own.Has(key) || reflect.DeepEqual(own[key], settings[key]):
		case mayDiffer(key, own):
			delete(settings, key)
			in.Kept = append(in.Kept, key)
		case mustAgree(key, own):
			shown := func(conf config.Conf) any { return config.Redact(conf)[key] }
			return nil, fmt.Errorf("%s is %v in %s, but %v in %s; remove the key there if it is to change, or else give \"gust secure init\" the same hosts",
				key, shown(own), in.ConfDir, shown(settings), in.from)
		}
	}
	return settings, nil
}

func (in *installation) planStores() error {
	names := []string{caCertificate, trustStore, userStore, userPEM, userPassword}
	if in.Kind == Host {
		names = []string{caCertificate, trustStore, hostStore, peersStore, workerStore, workerTrust, metricsToken}
	}
	var stores []fileWrite
	for _, name := range names {
		content, err := regularfile.ReadFile(filepath.Join(in.from, name))
		if err != nil {
			return err
		}
		mode := fs.FileMode(0o600)
		if in.Kind == Host && in.conf.Bool(config.SupervisorRunWorkerAsUser, false) && slices.Contains([]string{trustStore, workerStore, workerTrust}, name) {
			mode = 0o644 // the workers of all users read them
		}
		stores = append(stores, fileWrite{filepath.Join(in.Stores, name), content, mode})
	}
	if acl := filepath.Join(in.ConfDir, drpcACLFile); in.Kind == Host && !exists(acl) {
		stores = append(stores, fileWrite{acl, []byte(drpcACL), 0o600})
	}
	in.writes = append(stores, in.writes...)
	return nil
}

func (in *installation) write() error {
	for _, dir := range []string{in.ConfDir, in.Stores} {
		if exists(dir) {
			continue
		}
		// The umask must not keep the daemons' account out of a directory that root creates.
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return err
		}
		if err := os.Chmod(dir, 0o755); err != nil {
			return err
		}
	}
	for _, w := range in.writes {
		if target, err := filepath.EvalSymlinks(w.path); err == nil && filepath.Dir(w.path) == in.ConfDir {
			w.path = target // a storm.yaml that is a link stays one
		}
		err := atomicfile.Replace(w.path, w.path+".new", 0o600, func(f *os.File) error {
			_, err := f.Write(w.content)
			return errors.Join(err, f.Chmod(w.mode), in.giveAway(f))
		})
		if err == nil { // Storm's Java workers notice a change of a store's times, but not a rename.
			err = os.Chtimes(w.path, time.Now(), time.Now())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// InstalledFor returns the account that owns the certificates in a conf directory, or nil if there are none or the account is unknown.
func InstalledFor(confDir string) *user.User {
	var s unix.Stat_t
	if unix.Stat(filepath.Join(confDir, storesDir, caCertificate), &s) != nil {
		return nil
	}
	owner, _ := user.LookupId(strconv.FormatUint(uint64(s.Uid), 10)) // it is nil with an error
	return owner
}

func (in *installation) giveAway(f *os.File) error {
	if in.owner == nil {
		return nil
	}
	uid, errUser := strconv.Atoi(in.owner.Uid)
	gid, errGroup := strconv.Atoi(in.owner.Gid)
	if err := errors.Join(errUser, errGroup); err != nil {
		return err
	}
	return f.Chown(uid, gid)
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
