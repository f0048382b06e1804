// SPDX-License-Identifier: Apache-2.0

// This file reads the states of a dataflow in all its sites as of one moment.
//
// The sites share no checkpoint. An edge between two of them can continue only if its inbox has read nothing that its outbox has not yet
// committed, and the outbox has deleted nothing that the inbox has not yet committed. That holds at every moment, so the cut of cut.go is
// extended to all sites, and equals what a crash of all of them would have left:
//
//  1. The client asks each site whether a cut could begin (PrepareCut). A site that is unreachable therefore delays no other.
//  2. It has each site hold its changes (HoldCut).
//  3. When all have answered, it releases them (ReleaseCut). If no hold has expired, all were in force between the last answer and the first
//     release. Otherwise the client begins again with longer holds.
//
// Only checkpoints wait during a hold, for about one round trip. No clocks are compared. Holds and cuts expire by themselves, so the loss
// of the client, of a link or of any machine ends the export and nothing else.

package relay

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/extension"
)

const (
	// sitesTries is how often a cut of several sites is attempted. The pause in between is from one to two sitesPause, so that two exports
	// do not keep meeting.
	sitesTries = 8
	sitesPause = time.Second
)

// Spread says where the states of a scope are.
type Spread struct {
	Scope Scope `json:"scope"`
	// Here is the site that has answered.
	Here string `json:"here,omitempty"`
	// Sites is sorted. It is empty unless this site is the home of a topology that may be a dataflow with states in other sites.
	Sites []string `json:"sites,omitempty"`
	// Running is set if the topology runs, and was submitted in this site. Otherwise Sites has those that were last heard to have states.
	Running bool `json:"running,omitempty"`
}

// Held lists the states of a cut by their primary.
type Held struct {
	ID    string            `json:"id"`
	Tasks map[string][]Task `json:"tasks"`
}

// Held returns the states whose changes the cut delays.
func (c *CutInfo) Held() Held {
	held := Held{ID: c.ID, Tasks: map[string][]Task{}}
	for i := range c.States {
		s := &c.States[i]
		held.Tasks[s.Node] = append(held.Tasks[s.Node], TaskOf(s.Name))
	}
	return held
}

// FindSites returns the operation with which Nimbus says in which sites a dataflow has states.
func FindSites() Op[struct{}, Spread] { return Op[struct{}, Spread]{Name: "findSites"} }

// PrepareCut returns the operation that fails unless a cut could begin.
func PrepareCut() Op[struct{}, struct{}] { return Op[struct{}, struct{}]{Name: "prepareCut"} }

// HoldCut returns the operation with which Nimbus begins a cut, but does not release it. Its argument is HoldRequest.Longer.
func HoldCut() Op[time.Duration, CutInfo] {
	return Op[time.Duration, CutInfo]{Name: "holdCut", Changes: true}
}

// ReleaseCut returns the operation with which Nimbus releases such a cut. If it fails, it has ended the cut.
func ReleaseCut() Op[Held, struct{}] { return Op[Held, struct{}]{Name: "releaseCut"} }

// ErrNoDataflow means that the states in some site are not those of a dataflow.
var ErrNoDataflow = errors.New("only the states of a dataflow can be exported from another site")

// Cuts has the cuts of several sites, which show the same moment.
type Cuts []*Cut

// OpenCuts begins a cut in each of the sites, or in none. c leads to the home of the dataflow. The cuts last until Close or until ctx ends.
func OpenCuts(ctx context.Context, c Caller, scope Scope, sites []string) (Cuts, error) {
	var longer time.Duration
	for try := 1; ; try++ {
		err := inEach(sites, func(_ int, site string) error {
			_, err := PrepareCut().Ask(ctx, InSite(c, scope, site), scope, "", struct{}{})
			return err
		})
		var cuts Cuts
		if err == nil {
			cuts, err = holdAll(ctx, c, scope, sites, longer)
			if longer > 0 && errcode.LacksFieldLonger.InError(err) {
				return nil, fmt.Errorf("the sites did not all answer within %v, and supervisors of gust 0.3.0 cannot wait longer: %w", HoldTime, err)
			}
			longer = min(2*(HoldTime+longer), MaxHoldTime) - HoldTime
		}
		if extension.CodeOf(err) != extension.Unavailable || try == sitesTries {
			return cuts, err
		}
		if clock.Wait(ctx, sitesPause+rand.N(sitesPause)) != nil {
			return nil, err
		}
	}
}

// holdAll takes steps 2 and 3.
func holdAll(ctx context.Context, c Caller, scope Scope, sites []string, longer time.Duration) (Cuts, error) {
	cuts := make(Cuts, len(sites))
	err := inEach(sites, func(i int, site string) error {
		there := InSite(c, scope, site)
		info, err := HoldCut().Ask(ctx, there, scope, "", longer)
		if err != nil {
			return err
		}
		info.Site = site
		cuts[i] = newCut(ctx, there, info)
		return cuts[i].checkDataflow()
	})
	if err == nil {
		err = inEach(sites, func(i int, _ string) error {
			_, err := ReleaseCut().Ask(ctx, cuts[i].caller, scope, "", cuts[i].Held())
			return err
		})
	}
	if err != nil {
		cuts.Close(ctx)
		return nil, err
	}
	return cuts, nil
}

// checkDataflow checks what another site has said of its states.
func (c *Cut) checkDataflow() error {
	if !c.Checkpointed || len(c.States) == 0 {
		return fmt.Errorf("site %s: %w", c.Site, ErrNoDataflow)
	}
	for i := range c.States {
		if c.States[i].Encoder != stateapi.DataflowEncoder {
			return fmt.Errorf("site %s: %w", c.Site, ErrNoDataflow)
		}
		if err := CheckDefinition(c.States[i].Definition); err != nil {
			return fmt.Errorf("site %s: %w", c.Site, err)
		}
	}
	return nil
}

// Close ends the cuts, even if ctx has ended.
func (all Cuts) Close(ctx context.Context) {
	var closing sync.WaitGroup
	for _, cut := range all {
		if cut != nil {
			closing.Go(func() { cut.Close(ctx) })
		}
	}
	closing.Wait()
}

// inEach calls do for all sites at once, and joins the errors. If some will not pass with another try, it returns only those.
func inEach(sites []string, do func(i int, site string) error) error {
	errs := make([]error, len(sites))
	var all sync.WaitGroup
	for i, site := range sites {
		all.Go(func() { errs[i] = do(i, site) })
	}
	all.Wait()
	passing := func(err error) bool { return extension.CodeOf(err) == extension.Unavailable }
	if lasting := errors.Join(slices.DeleteFunc(slices.Clone(errs), passing)...); lasting != nil {
		return lasting
	}
	return errors.Join(errs...)
}
