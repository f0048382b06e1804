// SPDX-License-Identifier: Apache-2.0

// This file compares Java workers. Each side warms up alone and is then frozen, so that the samples can alternate.

package measure

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/gust-stream/gust/bench/rig"
)

const (
	fastPathOn = "gust.worker.java.fast=true"
	// fastThaw lets a worker's timers catch up after it was frozen.
	fastThaw   = 500 * time.Millisecond
	fastSample = 4 * time.Second
)

// workerSide is one topology of a comparison.
type workerSide struct {
	name    string
	conf    []string
	cluster *rig.Cluster
	pids    []int
}

func (s *workerSide) signal(signal syscall.Signal) (err error) {
	for _, pid := range s.pids {
		err = errors.Join(err, syscall.Kill(pid, signal))
	}
	return err
}

// fastDuration returns how long a side runs at most.
func (r *Run) fastDuration() time.Duration {
	return r.shortestWarmUp() + maxExtraWarmUp + time.Duration(r.Reps)*(fastThaw+fastSample)
}

func (r *Run) sidesOf(job fastJob) (sides []*workerSide) {
	if r.Side != "gust" {
		sides = append(sides, &workerSide{name: "stock"})
	}
	if r.Side != "gust" && r.Wanted[job.id+"-tuned"] {
		sides = append(sides, &workerSide{name: "tuned", conf: []string{
			"topology.producer.batch.size=100", "topology.transfer.batch.size=100", "topology.bolt.wait.park.microsec=500",
			"topology.bolt.wait.strategy=org.apache.storm.policy.WaitStrategyPark",
		}})
	}
	if !r.skips(rig.Gust) {
		sides = append(sides, &workerSide{name: "fast", conf: []string{fastPathOn}})
	}
	if !r.skips(rig.Gust) && r.Wanted[job.id+"-kept"] {
		sides = append(sides, &workerSide{name: replicatedSide, conf: keptConf()})
	}
	return sides
}

// freezable returns a cluster that does not replace a frozen worker.
func freezable(slots int) rig.Shape {
	return rig.Shape{Slots: slots, Conf: []string{
		"supervisor.worker.timeout.secs: 600", "nimbus.task.timeout.secs: 600", "storm.zookeeper.session.timeout: 600000", "gust.worker.cds.enabled: false",
	}}
}

func (r *Run) compareWorkers(ctx context.Context, job fastJob) error {
	return r.compareSides(ctx, job, r.sidesOf(job))
}

func (r *Run) compareSides(ctx context.Context, job fastJob, sides []*workerSide) error {
	shape := freezable(2 * len(sides))
	if slices.ContainsFunc(sides, func(side *workerSide) bool { return side.name == replicatedSide }) {
		shape.Hosts = twoHosts()
	}
	return r.with(ctx, rig.Three, shape, func(c *rig.Cluster) error {
		if _, err := c.Start(ctx); err != nil {
			return err
		}
		for _, side := range sides {
			side.cluster = c
		}
		return r.takeTurns(ctx, job, sides)
	})
}

// twoHosts returns the hosts of a cluster in which a state has a replica.
func twoHosts() []string { return []string{"localhost", "127.0.0.2"} }

// takeTurns warms up each side on its running cluster, and then samples the sides alternately.
func (r *Run) takeTurns(ctx context.Context, job fastJob, sides []*workerSide) error {
	for _, side := range sides {
		if err := r.warmUpSide(ctx, job, side); err != nil {
			return err
		}
	}
	for i := range r.Reps * len(sides) {
		if err := r.sampleSide(ctx, job, sides[i%len(sides)]); err != nil {
			return err
		}
	}
	for i := 0; i < len(sides) && r.Profile > 0; i++ {
		if err := r.profileSide(ctx, job, sides[i]); err != nil {
			return err
		}
	}
	return nil
}

// profileSide records a side's workers after all samples, and reports how the CPU is divided between them and the daemons with the state server.
func (r *Run) profileSide(ctx context.Context, job fastJob, side *workerSide) error {
	c := side.cluster
	failed := side.signal(syscall.SIGCONT)
	for _, pid := range side.pids {
		failed = errors.Join(failed, r.Site.StartRecording(ctx, pid))
	}
	workersBefore, workersErr := rig.CPU(side.pids...)
	daemonsBefore, daemonsErr := rig.CPU(c.Daemons()...)
	if err := errors.Join(failed, workersErr, daemonsErr, pause(ctx, r.Profile)); err != nil {
		return err
	}
	workers, workersErr := rig.CPU(side.pids...)
	daemons, daemonsErr := rig.CPU(c.Daemons()...)
	if err := errors.Join(workersErr, daemonsErr); err != nil {
		return err
	}
	r.Say("%s, %s: %.2f cores in the workers and %.2f in the daemons", job.id, side.name,
		(workers-workersBefore).Seconds()/r.Profile.Seconds(), (daemons-daemonsBefore).Seconds()/r.Profile.Seconds())
	for i, pid := range side.pids {
		file := filepath.Join(r.Site.Dir, fmt.Sprintf("%s-%s-%d.jfr", job.id, side.name, i+1))
		failed = errors.Join(failed, r.Site.StopRecording(ctx, pid, file))
	}
	return errors.Join(failed, side.signal(syscall.SIGSTOP))
}

func (r *Run) warmUpSide(ctx context.Context, job fastJob, side *workerSide) error {
	c := side.cluster
	others, err := c.Workers()
	if err != nil {
		return err
	}
	conf := []string{"compat.out=" + filepath.Join(c.Out(), side.name), "topology.max.spout.pending=2000", "topology.message.timeout.secs=600"}
	if err := c.SubmitByJar(ctx, job.main, side.name, slices.Concat(conf, side.conf, job.conf)...); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, max(stepLimit, job.startLimit))
	defer cancel()
	if _, err := c.AwaitAck(limited, side.name+"/"+job.ledger, time.Time{}); err != nil {
		return err
	}
	all, err := c.Workers()
	if err != nil {
		return err
	}
	side.pids = slices.DeleteFunc(all, func(pid int) bool { return slices.Contains(others, pid) })
	if job.id == idleJob {
		err = pause(ctx, r.shortestWarmUp())
	} else {
		err = r.warmUp(ctx, c, side.name, job.ledger, job.id, side.name)
	}
	return errors.Join(err, side.signal(syscall.SIGSTOP))
}

func (r *Run) sampleSide(ctx context.Context, job fastJob, side *workerSide) error {
	if err := errors.Join(side.signal(syscall.SIGCONT), pause(ctx, fastThaw)); err != nil {
		return err
	}
	before, failed := rig.CPU(side.pids...)
	from := time.Now()
	failed = errors.Join(failed, pause(ctx, fastSample))
	after, err := rig.CPU(side.pids...)
	to := time.Now()
	if err := errors.Join(failed, err, side.signal(syscall.SIGSTOP)); err != nil {
		return err
	}
	cores := (after - before).Seconds() / to.Sub(from).Seconds()
	r.Samples.Add(job.id+"-cpu "+side.name, cores)
	if job.id == idleJob {
		return nil
	}
	rate, took, err := rateOfTasks(side.cluster, side.name, job.ledger, from, to)
	if err != nil {
		return err
	}
	r.Samples.Add(job.id+" "+side.name, rate)
	if slices.Sort(took); len(took) > 0 {
		r.Samples.AddTime(job.id+"-median "+side.name, took[len(took)/2])
		r.Samples.AddTime(job.id+"-p99 "+side.name, took[len(took)*99/100])
	}
	r.Say("%s, %s: %.0f a second on %.2f cores", job.id, side.name, rate, cores)
	return nil
}

// rateOfTasks returns the rate and the latencies of all of a component's tasks.
func rateOfTasks(c *rig.Cluster, topology, component string, from, to time.Time) (sum float64, took []time.Duration, _ error) {
	ledgers, err := c.Ledgers(topology, component)
	for _, l := range ledgers {
		rate, err := l.Rate(from, to)
		if err != nil || l.Failed > 0 {
			return 0, nil, errors.Join(err, fmt.Errorf("%s has %d failed tuples", l.File, l.Failed))
		}
		sum, took = sum+rate, append(took, l.TookIn(from, to)...)
	}
	return sum, took, err
}
