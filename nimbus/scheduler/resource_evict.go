// SPDX-License-Identifier: Apache-2.0

// This file places one topology, and evicts less important topologies if that makes room for it.

package scheduler

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/internal/format/javacompat"
)

// notEnough is the prefix of the status of a topology for which the cluster lacks resources.
const notEnough = "Not enough resources to schedule after evicting lower priority topologies. "

// schedule places either all unplaced executors of a topology or none of them. lower lists the topologies that may be evicted for it, the
// least important last. Evictions are undone unless they lead to a placement.
func (l *ledger) schedule(j *job, lower []*job) {
	if j.status = l.refusal(j); j.status != "" {
		j.hopeless = true
		return
	}
	// A topology whose slot is withheld evicts nothing yet, because that slot is free again in the next pass and may suffice.
	if l.cfg.NoEviction || j.slotHeldBack {
		lower = nil
	}
	if j.flow != nil {
		l.scheduleDataflow(j, lower)
		return
	}
	var evicted []*job
	if l.attempt(j, lower, &evicted) {
		for _, victim := range evicted {
			victim.evictedBy = j.id
		}
		return
	}
	for _, victim := range evicted {
		l.markEvicted(victim.before, false)
		l.assignAll(victim, victim.before)
		victim.before = nil
	}
}

// refusal returns a failure status if the topology's strategy is not allowed or not built in, and otherwise "".
func (l *ledger) refusal(j *job) string {
	name := class(j.demand.Conf, config.TopologySchedulerStrategy, strategyPackage+defaultStrategy)
	if l.cfg.Allowed != nil && !slices.Contains(l.cfg.Allowed, name) {
		return fmt.Sprintf("Unsuccessful in scheduling - %s is not an allowed strategy. Please make sure your %s config is one of the allowed strategies: [%s]",
			name, config.TopologySchedulerStrategy, strings.Join(l.cfg.Allowed, ", "))
	}
	if err := NeedsJava(nil, j.demand.Conf); err != nil {
		return fmt.Sprintf("Unsuccessful in scheduling - failed to create instance of topology strategy %s. %v", name, err)
	}
	return ""
}

// attempt alternates between searching for a placement of topology j and evicting less important topologies from the end of lower, up to
// the configured number of attempts. It appends the evicted topologies to evicted, sets j's status, and reports whether j is placed.
func (l *ledger) attempt(j *job, lower []*job, evicted *[]*job) bool {
	b := l.newBudget(j)
	runs := func(other *job) bool { return len(other.used) > 0 }
	attempts := cmp.Or(l.cfg.Attempts, defaultAttempts)
	j.lack = errcode.NoResources
	for range attempts {
		failure, mayEvict := "", slices.ContainsFunc(lower, runs)
		if !b.covered() {
			b.noteProgress()
		} else if obstacle := l.obstacle(j, mayEvict); obstacle != "" {
			b.noteProgress()
			j.status, j.hopeless = notEnough+b.text()+j.cannotSchedule(effort(0, 0, 0), 0, j.unplaced)+": "+obstacle, true
			j.lack = j.lackAfterSearch()
			return false
		} else {
			s, ok := l.bestSearch(j)
			if ok {
				j.status = s.success()
				return true
			}
			failure = s.failure()
			b.noteProgress()
			s.undo()
		}
		if !mayEvict {
			j.status = notEnough + b.text() + failure
			if failure != "" {
				j.lack = j.lackAfterSearch()
			}
			return false
		}
		for enough := false; !enough && len(lower) > 0; lower = lower[:len(lower)-1] {
			if victim := lower[len(lower)-1]; runs(victim) {
				b.gain(victim)
				victim.before = l.unassignAll(victim)
				l.markEvicted(victim.before, true)
				*evicted = append(*evicted, victim)
				enough = b.covered() && b.freedEnough()
			}
		}
	}
	j.status = fmt.Sprintf("Failed to make enough resources for %s by evicting lower priority topologies within %d attempts. %s", j.id, attempts, b.text())
	return false
}

// lackAfterSearch returns the error code for a failed search: NoReleaseSlot if some supervisors lack the topology's release of Storm, and
// otherwise NoResources.
func (j *job) lackAfterSearch() errcode.Code {
	if len(j.noRelease) > 0 {
		return errcode.NoReleaseSlot
	}
	return errcode.NoResources
}

func (l *ledger) markEvicted(slots []slotRef, evicted bool) {
	for _, s := range slots {
		if s != none {
			l.workers[s].evicted = evicted
		}
	}
}

// budget estimates from the cluster's totals whether a topology can fit, and how much must be evicted for it. It follows Storm's
// arithmetic, so that the same topologies are evicted. Memory is tracked twice: the fields of type amounts leave out the memory that
// components share, and the fields whose names end in Memory include it.
type budget struct {
	job     *job
	generic []string
	// available is the cluster's free resources, including those that evictions have freed. placed is the part of the topology's request
	// that the last search could place. lacking is the rest of the request, minus what evictions have freed since; evictions go on until
	// nothing is lacking.
	available, placed, lacking                   amounts
	availableMemory, placedMemory, lackingMemory float64
	// unoffered sums, by name, the unplaced executors' requests for resources that no supervisor offers. Any entry means that the topology
	// cannot fit.
	unoffered map[string]float64
}

func (l *ledger) newBudget(j *job) *budget {
	b := &budget{
		job: j, generic: l.generic, available: slices.Clone(l.root.free), availableMemory: l.root.free[memory],
		placed: l.newAmounts(), lacking: l.newAmounts(), unoffered: map[string]float64{},
	}
	for k, s := range j.place {
		if s == none {
			for name, amount := range j.items[k].unoffered {
				b.unoffered[name] += amount
			}
		}
	}
	b.noteProgress()
	return b
}

// noteProgress records how much of the topology's request is placed now and how much is lacking, which decides how much is evicted next.
func (b *budget) noteProgress() {
	copy(b.placed, b.job.placed)
	copy(b.lacking, b.job.wanted)
	b.lacking.add(b.placed, -1)
	b.placedMemory, b.lackingMemory = b.job.memory, b.job.total(memory)-b.job.memory
}

// gain counts the resources of a topology that is about to be evicted as available.
func (b *budget) gain(victim *job) {
	b.available.add(victim.placed, 1)
	b.lacking.add(victim.placed, -1)
	b.availableMemory += victim.memory
	b.lackingMemory -= victim.memory
}

// covered reports whether the cluster as a whole has enough of each resource for the topology. A search may still fail, because the
// resources are divided among supervisors.
func (b *budget) covered() bool {
	for r, wanted := range b.job.wanted {
		if b.available[r]+b.placed[r] < wanted {
			return false
		}
	}
	return len(b.unoffered) == 0 && b.availableMemory+b.placedMemory >= b.job.total(memory)
}

// freedEnough reports whether the evictions have freed as many resources as the last search left unplaced, so that another search is
// worthwhile.
func (b *budget) freedEnough() bool { return slices.Max(b.lacking) <= 0 && b.lackingMemory <= 0 }

// text describes the resources that the topology lacks, in the words of Storm's status.
func (b *budget) text() string {
	var text strings.Builder
	left := func(r int) float64 { return max(b.available[r]-b.placed[r], 0) }
	if b.lackingMemory > 0 {
		fmt.Fprintf(&text, "Additional Memory Required: %s MB (Available: %s MB). ", amountText(b.lackingMemory), amountText(left(memory)))
	}
	if b.lacking[cpu] > 0 {
		fmt.Fprintf(&text, "Additional CPU Required: %s%% CPU (Available: %s %% CPU).", amountText(b.lacking[cpu]), amountText(left(cpu)))
	}
	if len(b.unoffered) == 0 && !slices.ContainsFunc(b.lacking[firstGeneric:], func(amount float64) bool { return amount > 0 }) {
		return text.String()
	}
	required, available := map[string]float64{"cpu.pcore.percent": max(b.lacking[cpu], 0)}, map[string]float64{"cpu.pcore.percent": left(cpu)}
	for k, name := range b.generic {
		required[name], available[name] = max(b.lacking[firstGeneric+k], 0), left(firstGeneric+k)
	}
	for name, amount := range b.unoffered {
		required[name], available[name] = amount, 0
	}
	fmt.Fprintf(&text, " Additional Topology Required Resources: %s Cluster Available Resources: %s.  ", amountsText(required), amountsText(available))
	return text.String()
}

// amountText formats an amount of a resource for a status, as Java formats a double. It first rounds to three decimals, to hide that the
// ledger stores amounts in tiny binary steps.
func amountText(amount float64) string { return javacompat.Double(math.Round(amount*1000) / 1000) }

// maxNamedResources limits the resources that a status lists, because a topology may request any number of them.
const maxNamedResources = 20

func amountsText(byName map[string]float64) string {
	names := slices.Collect(maps.Keys(byName))
	inHashMapOrder(names, len(names), func(name string) string { return name })
	names = names[:min(len(names), maxNamedResources)]
	for i, name := range names {
		names[i] = name + "=" + amountText(byName[name])
	}
	return "Normalized resources: {" + strings.Join(names, ", ") + "}"
}
