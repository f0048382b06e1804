// SPDX-License-Identifier: Apache-2.0

// This file makes mirrored journals the standby's own, and remembers how much of each it has taken over.

package mirror

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/journal"
)

const (
	takenFile = "taken"
	// maxTaken limits the entries of that file. A gateway that returns after its entries have left it repeats their records.
	maxTaken = 4096
)

// Taken says that this disk has taken over the records before End of the journal with an id.
type Taken struct {
	ID  string `json:"id"`
	End uint64 `json:"end"`
}

// Taken lists what Promote has taken over at elections, the oldest first. Other gateways need not hand that over.
func (l *Logs) Taken() []Taken {
	taken, _ := readFile[[]Taken](filepath.Join(l.dir, takenFile)) // Without the list, records are only repeated.
	return taken
}

// Redundant returns the entries of the active gateway's Taken whose records this disk may delete. It leaves out those that this
// disk lists too, because others may have deleted their records for that reason.
func (l *Logs) Redundant(theirs []Taken) []Taken {
	own := l.Taken()
	return slices.DeleteFunc(theirs, func(t Taken) bool {
		return slices.ContainsFunc(own, func(o Taken) bool { return o.ID == t.ID })
	})
}

// Elected is the argument of Promote on the gateway that has been elected.
const Elected = ""

// Promote installs all mirrors except those from the active gateway's disk. Nothing else may use the mirrors or the gateway's own
// items meanwhile. After a crash, the next call installs the rest.
func (l *Logs) Promote(ctx context.Context, active string) error {
	labels, err := l.all()
	if err != nil {
		return err
	}
	var taken []Taken
	for dir, found := range labels {
		if found.Source == active {
			continue
		}
		if err := os.Remove(filepath.Join(l.dir, reserveFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		end, err := l.endOf(ctx, dir)
		if errors.Is(err, stateapi.ErrCorrupt) {
			l.cfg.Log.Error("cannot take over a damaged mirror; it stays where it is", zap.String("dir", dir), zap.Error(err))
			continue
		}
		if err := l.cfg.Install(dir, found.Ref.Name); err != nil {
			return fmt.Errorf("take over the mirror of %s %s: %w", l.cfg.Kind, found.Ref.Name, err)
		}
		l.forget(dir)
		taken = append(taken, Taken{found.Ref.ID, end})
	}
	if taken == nil || active != Elected { // A standby hands over what it has installed.
		return nil
	}
	taken = append(l.Taken(), taken...)
	if err := writeFile(filepath.Join(l.dir, takenFile), taken[max(len(taken)-maxTaken, 0):]); err != nil {
		l.cfg.Log.Warn("cannot record what this gateway has taken over; it may be delivered twice", zap.Error(err))
	}
	return nil
}

// endOf returns the end position of a mirror, or 0 with an error.
func (l *Logs) endOf(ctx context.Context, dir string) (uint64, error) {
	j, err := journal.Open(dir, journal.Options{}, l.cfg.Log)
	if err != nil {
		return 0, err
	}
	return j.End(), j.Close(ctx)
}
