// SPDX-License-Identifier: Apache-2.0

// This file checks this machine's Storm home, Java, directories, shared memory and limits.

package doctor

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
	"github.com/gust-stream/gust/internal/sys/room"
)

// checkRuntime judges the Storm home and Java. needsJava says that a running topology has Java components.
func checkRuntime(in Input, java stormhome.Java, noJava error, needsJava bool) []Finding {
	if !in.runs(config.DaemonSupervisor) {
		return nil
	}
	dir, lacking := in.Sources.StormHome, Differs
	if needsJava || dir != "" {
		lacking = Blocks
	}
	home := Finding{Area: Local, Subject: "Storm home", Verdict: Works, Detail: fmt.Sprintf("Storm %s in %s", in.Sources.StormVersion, dir)}
	if in.DamagedHome != nil {
		home = fromError("Storm home", lacking, in.DamagedHome)
	} else if dir == "" {
		home.Verdict, home.Detail = lacking, "there is none, so only components in Python, Go and the like can run here"
		home.Action = "Run \"gust storm-home\", or name your Apache Storm installation with STORM_HOME."
	} else if err := stormhome.CheckFully(command.Libraries(in.Sources)); err != nil {
		home = fromError("Storm home", Blocks, err)
	}
	for _, warning := range in.Sources.Warnings {
		if dir != "" && strings.HasPrefix(warning, dir+" says") {
			home.note(Differs, warning, "Finish the upgrade of this installation.")
		}
	}
	if noJava != nil {
		return []Finding{home, fromError("Java", lacking, noJava)}
	}
	if java.Major == 0 {
		return []Finding{home, {Local, "Java", Unchecked, java.Path + " does not report its version", ""}}
	}
	runs := Finding{Area: Local, Subject: "Java", Verdict: Works, Detail: fmt.Sprintf("Java %d at %s", java.Major, java.Path)}
	if java.Major < 17 && in.Conf.String(config.TopologyStateProvider, "") == stormcli.GustProvider {
		runs.note(Blocks, "gust's state provider needs Java 17", "Install Java 17 or newer, or set JAVA_HOME to one.")
	}
	if dir != "" && !stormhome.CanCallNimbus(in.Sources.StormVersion, java.Major) {
		runs.note(Blocks, "on this Java, a Storm before 2.8.1 cannot call Nimbus, so it cannot submit a topology",
			"Use Storm 2.8.1 or newer, or set JAVA_HOME to Java 21.")
	}
	return []Finding{home, runs}
}

// fromError splits a message of package stormhome, which has the cause, a semicolon and the next step.
func fromError(subject string, verdict Verdict, err error) Finding {
	f := Finding{Area: Local, Subject: subject, Verdict: verdict, Detail: err.Error()}
	if at := strings.LastIndex(f.Detail, "; "); at >= 0 && at+3 < len(f.Detail) {
		f.Detail, f.Action = f.Detail[:at], strings.ToUpper(f.Detail[at+2:at+3])+f.Detail[at+3:]+"."
	}
	return f
}

// space describes the file system of a directory.
type space struct {
	size, free uint64
	inMemory   bool
}

// inspect reports whether this user can write into a directory, or else create it, without trying.
func inspect(dir string) (space, error) {
	info, err := os.Stat(dir)
	if parent := filepath.Dir(dir); parent != dir && (errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ENOTDIR)) {
		return inspect(parent)
	}
	if err != nil {
		return space{}, err
	}
	if !info.IsDir() {
		return space{}, fmt.Errorf("%s is not a directory", dir)
	}
	if err := unix.Access(dir, unix.W_OK|unix.X_OK); err != nil {
		return space{}, fmt.Errorf("user %d cannot write into %s: %w", os.Getuid(), dir, err)
	}
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return space{}, fmt.Errorf("read the size of %s: %w", dir, err)
	}
	const tmpfsMagic = 0x01021994
	block := uint64(s.Bsize)
	return space{size: s.Blocks * block, free: s.Bavail * block, inMemory: s.Type == tmpfsMagic}, nil
}

func checkDirectories(in Input) []Finding {
	home := in.Sources.StormHome
	var findings []Finding
	for _, d := range []struct {
		key, dir      string
		used, durable bool
	}{
		{config.StormLocalDir, config.LocalDir(in.Conf, home), in.runs(^(config.DaemonUI | config.DaemonLogviewer | config.DaemonDRPC)), true},
		{config.BlobstoreDir, config.BlobRoot(in.Conf, home), in.runs(config.DaemonNimbus) && in.isSet(config.BlobstoreDir), true},
		{config.StormLogDir, config.LogDir(in.Conf, home), true, false},
		{config.StormWorkersArtifactsDir, config.ArtifactsDir(in.Conf, home), in.runs(config.DaemonSupervisor) && in.isSet(config.StormWorkersArtifactsDir), false},
	} {
		if d.used {
			dir, _ := filepath.Abs(d.dir) // without a working directory, the check of "" fails
			s, err := inspect(dir)
			f := judgeDirectory(d.key, dir, d.durable, s, err)
			if d.durable && os.Getenv("GUST_CONTAINER") != "" && room.Ephemeral(dir) {
				f.note(Warning, "it ends with its pod or container, and so do the topologies and the keyed state in it", "Mount a persistent volume there.")
			}
			findings = append(findings, f)
		}
	}
	return findings
}

func judgeDirectory(key, dir string, durable bool, s space, err error) Finding {
	f := Finding{Area: Local, Subject: "directory " + key, Verdict: Works}
	if err != nil {
		f.note(Blocks, fmt.Sprintf("%s cannot be used: %v", dir, err),
			fmt.Sprintf("Run gust doctor as the daemons' user. If this is that user, create the directory for it, or set %s to another one.", key))
		return f
	}
	f.Detail = fmt.Sprintf("%s, %s free", dir, megabytes(s.free))
	switch action := "Free some space, or set " + key + " to a directory on a larger disk."; {
	case s.free < 16<<20:
		f.note(Blocks, "the disk is full", action)
	case s.free < 1<<30:
		f.note(Differs, "less than 1 GB is free for topologies, state and logs", action)
	}
	if durable && s.inMemory {
		f.note(Differs, "it is on a tmpfs, so topologies and keyed state are lost at a reboot", "Set "+key+" to a directory on a disk.")
	}
	return f
}

func megabytes(bytes uint64) string { return fmt.Sprintf("%d MB", bytes>>20) }

func checkSharedMemory(in Input) []Finding {
	if !in.runs(config.DaemonSupervisor) || !in.Conf.Bool(config.GustStateEnabled, true) {
		return nil
	}
	dir := in.Conf.String(config.GustStateDir, "")
	if dir == "" && runtime.GOOS != "linux" {
		return []Finding{{Local, "shared memory", Unchecked, "only Linux has /dev/shm", ""}}
	}
	dir = cmp.Or(dir, "/dev/shm")
	s, err := inspect(dir)
	return []Finding{judgeSharedMemory(in.Conf, dir, s, err)}
}

func judgeSharedMemory(conf config.Conf, dir string, s space, err error) Finding {
	f := Finding{Area: Local, Subject: "shared memory", Verdict: Works}
	if err != nil {
		verdict := Differs
		if conf.String(config.TopologyStateProvider, "") == stormcli.GustProvider {
			verdict = Blocks
		}
		f.note(verdict, fmt.Sprintf("keyed state cannot be kept in %s: %v", dir, err), "Mount a tmpfs there, or set "+config.GustStateDir+" to a directory on one.")
		return f
	}
	f.Detail = fmt.Sprintf("%s has %s, of which %s are free", dir, megabytes(s.size), megabytes(s.free))
	enlarge := "Enlarge it (Docker: --shm-size=1g; Kubernetes: an emptyDir with medium Memory), or set " + config.GustStateDir + " to a larger tmpfs or a disk."
	switch allowed := uint64(max(conf.Int(config.GustStateMemoryMaxMb, 0), 0)) << 20; {
	case s.size == 0: // a tmpfs without a limit
		f.Detail = dir + " has no size limit"
	case allowed > s.size:
		f.note(Differs, fmt.Sprintf("%s allows %s of keyed state, which do not fit", config.GustStateMemoryMaxMb, megabytes(allowed)), enlarge)
	case allowed == 0 && s.free <= 64<<20:
		f.note(Differs, "all keyed state of this machine must fit there, and Storm has no such limit", enlarge)
	}
	if !s.inMemory {
		f.Detail += "; it is on a disk, so keyed state may exceed memory, but is slower than on a tmpfs"
	}
	return f
}

// checkLimits reads the limits that a daemon would inherit from this shell.
func checkLimits() []Finding {
	var findings []Finding
	for _, l := range []struct {
		resource   int
		name, flag string
		unit       string
	}{{unix.RLIMIT_NOFILE, "open files", "-n", "LimitNOFILE"}, {unix.RLIMIT_NPROC, "processes and threads", "-u", "LimitNPROC"}} {
		f := Finding{Area: Local, Subject: "limit of " + l.name, Verdict: Works}
		var limit unix.Rlimit
		err := unix.Getrlimit(l.resource, &limit)
		if l.resource == unix.RLIMIT_NOFILE {
			limit.Cur = limit.Max // both gust and the JVM raise it themselves
		}
		switch action := fmt.Sprintf("Raise it to 65536 (ulimit %s, or %s in a systemd unit).", l.flag, l.unit); {
		case err != nil:
			f.note(Unchecked, err.Error(), "")
		case limit.Cur >= 1<<62:
			f.Detail = "unlimited"
		case limit.Cur < 256:
			f.note(Blocks, fmt.Sprintf("%d is too few for the daemons and a Java worker", limit.Cur), action)
		case limit.Cur < 4096:
			f.note(Differs, fmt.Sprintf("%d is enough for a few small topologies only", limit.Cur), action)
		default:
			f.Detail = strconv.FormatUint(limit.Cur, 10)
		}
		findings = append(findings, f)
	}
	return findings
}
