// SPDX-License-Identifier: Apache-2.0

// This file recognizes a build that has been submitted before, for --if-changed. A submit's gust.update.client begins with the digest of
// its build and configuration, and Nimbus keeps that in the topology's history.

package versions

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/extension"
)

// Build is the SHA-256 digest of a build and its configuration.
type Build []byte

func (b Build) prefix() string { return fmt.Sprintf("build-%.16x-", []byte(b)) }

// Mark returns a new value for gust.update.client.
func (b Build) Mark() string { return b.prefix() + rand.Text()[:16] }

// made reports whether the version at an index has this build. Rollbacks and autoscaling copy an earlier version.
func (b Build) made(list []update.Version, at int) bool {
	for at >= 0 {
		x := list[at]
		switch {
		case x.Restores > 0:
			at = slices.IndexFunc(list[:at], func(earlier update.Version) bool { return earlier.Number == x.Restores })
		case x.By == update.ByAutoscaling:
			at--
		default:
			return strings.HasPrefix(x.Client, b.prefix())
		}
	}
	return false
}

// find returns the newest version if it has this build, and an error if this build was the last to be submitted and has not lasted.
// Neither is set if the build is to be submitted.
func (b Build) find(h update.History) (*update.Version, error) {
	list := slices.DeleteFunc(slices.Clone(h.Versions), func(x update.Version) bool { return x.Status == update.Abandoned })
	last := len(list) - 1
	if b.made(list, last) && list[last].Status != update.Failed {
		return &list[last], nil
	}
	for _, x := range slices.Backward(list) {
		if x.Restores > 0 || x.By == update.ByAutoscaling {
			continue
		}
		if !strings.HasPrefix(x.Client, b.prefix()) {
			break
		}
		outcome := "was rolled back"
		if x.Status == update.Failed {
			outcome = "has failed (" + termtext.Harmless(x.Why) + ")"
		}
		return nil, fmt.Errorf("version %d of %s had this build and configuration, and %s; change either, or submit without --if-changed to try again",
			x.Number, h.Topology, outcome)
	}
	return nil, nil //nolint:nilnil // The comment explains it.
}

// Runs reports whether the topology with a name has this build. Without a name, it searches all topologies. It waits for an update to
// this build that is in progress.
func (b Build) Runs(ctx context.Context, dial Dialer, name string, progress io.Writer) (bool, error) {
	histories, err := historiesOf(ctx, dial, name)
	if err != nil {
		return false, fmt.Errorf("find out which builds are running: %w", err)
	}
	runs := false
	var failures []error
	for _, h := range histories {
		x, err := b.find(h)
		if x != nil && !x.Status.Settled() {
			var o Outcome
			if o, err = Follow(ctx, dial, h.Topology, x.ID, progress); err == nil {
				err = o.Err()
			}
		}
		failures = append(failures, err)
		if x != nil && err == nil {
			runs = true
			fmt.Fprintf(progress, "Version %d of %s already has this build and configuration.\n", x.Number, h.Topology)
		}
	}
	return runs, errors.Join(failures...)
}

func historiesOf(ctx context.Context, dial Dialer, name string) (histories []update.History, _ error) {
	nimbus, err := dial(ctx)
	if err != nil {
		return nil, err
	}
	defer nimbus.Close() //nolint:errcheck // the answers have been read
	summary, err := nimbus.GetClusterInfo(ctx)
	if err != nil {
		return nil, err
	}
	for _, t := range summary.Topologies {
		wanted := name == "" || name == t.Name
		if !wanted || t.Status == "KILLED" {
			continue
		}
		h, err := update.HistoryCall().Ask(ctx, nimbus.NimbusClient, update.Query{Topology: t.Name})
		switch code := extension.CodeOf(err); {
		case err == nil:
			histories = append(histories, h)
		case code != extension.Denied && code != extension.NotFound:
			return nil, err
		}
	}
	return histories, nil
}
