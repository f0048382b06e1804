// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file samples what the processes hold, and has the bounds for it.

package routine

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

// kind is something that must not grow.
type kind struct {
	name  string
	bound int64
	// isCount is false for a number of bytes.
	isCount bool
}

var (
	daemonMemory   = kind{name: "memory", bound: 100 << 20}
	goWorkerMemory = kind{name: "memory", bound: 100 << 20}
	// The default heap is 768 MiB.
	jvmMemory = kind{name: "memory", bound: 1 << 30}
	openFiles = kind{name: "open files", bound: 400, isCount: true}
	// Nimbus stores each blob twice. It deletes a build that it no longer needs once it has run for five minutes, which the soak's restarts
	// rarely allow. One turn of each application leaves about half of this bound.
	nimbusBlobs = kind{name: "blobs", bound: 2 << 30}
	// As in Storm, a supervisor keeps unused blobs until its cache has this size.
	blobCache = kind{name: "blob cache", bound: 10 << 30}
	// The rest of a local directory is mostly a supervisor's two journals, or the uploads of the last hour on Nimbus.
	localDisk  = kind{name: "disk", bound: 768 << 20}
	logDisk    = kind{name: "logs", bound: 256 << 20}
	checkpoint = kind{name: "checkpoint", bound: 1 << 20}
)

func (k kind) format(value int64) string {
	if k.isCount {
		return strconv.FormatInt(value, 10)
	}
	return fmt.Sprintf("%.1f MiB", float64(value)/(1<<20))
}

// size is one measurement. The owner is a daemon or a type of worker.
type size struct {
	kind  kind
	owner string
	value int64
}

// sizes measures all daemons and workers of both sites.
func (c *cluster) sizes() ([]size, error) {
	home, homeErr := sizesOf(c.home, homeName)
	region, regionErr := sizesOf(c.region, regionName)
	return slices.Concat(home, region), errors.Join(homeErr, regionErr)
}

func sizesOf(site *gustcluster.Site, siteName string) ([]size, error) {
	var all []size
	for _, daemon := range site.Daemons() {
		owner := siteName + "/" + daemon.Name
		held, err := sizesOfProcess(daemon.PID(), daemonMemory, owner)
		if err != nil {
			return nil, errors.Join(err, daemon.Ended())
		}
		all = slices.Concat(all, held, sizesOfLocalDir(site.LocalDir(daemon.Name), owner))
		all = append(all, size{logDisk, owner, bytesBelow(site.LogDir(daemon.Name), "")})
	}
	workers, err := site.Workers()
	for _, w := range workers {
		memory := goWorkerMemory
		owner := "Go worker"
		if slices.ContainsFunc(testbed.Argv(w.PID), func(arg string) bool { return strings.HasPrefix(arg, "-Xmx") }) {
			memory = jvmMemory
			owner = "Java worker"
		}
		// A worker that has just ended has nothing to measure.
		held, _ := sizesOfProcess(w.PID, memory, owner)
		all = append(all, held...)
	}
	return all, err
}

func sizesOfLocalDir(dir, owner string) []size {
	blobs := bytesBelow(filepath.Join(dir, "blobs"), "") + bytesBelow(filepath.Join(dir, "blobs.spare"), "")
	cache := bytesBelow(filepath.Join(dir, "supervisor", "usercache"), "")
	return []size{
		{nimbusBlobs, owner, blobs},
		{blobCache, owner, cache},
		{localDisk, owner, bytesBelow(dir, "") - blobs - cache},
		{checkpoint, owner, bytesBelow(dir, "checkpoint.json")},
	}
}

func sizesOfProcess(pid int, memory kind, owner string) ([]size, error) {
	bytes, memoryErr := testbed.DataMemory(pid)
	files, filesErr := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid))
	if err := errors.Join(memoryErr, filesErr); err != nil {
		return nil, err
	}
	return []size{{memory, owner, bytes}, {openFiles, owner, int64(len(files))}}, nil
}

// bytesBelow adds up the files whose names end in a suffix. It passes over the files that are deleted meanwhile.
func bytesBelow(dir, suffix string) (sum int64) {
	_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, _ error) error {
		if entry == nil || !strings.HasSuffix(path, suffix) {
			return nil
		}
		if info, err := entry.Info(); err == nil && info.Mode().IsRegular() {
			sum += info.Size()
		}
		return nil
	})
	return sum
}
