// SPDX-License-Identifier: Apache-2.0

// This file holds what a submit does in addition when the cluster uses the resource-aware scheduler.

package topology

import (
	"maps"
	"math"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/javacompat"
	"github.com/gust-stream/gust/thrift/storm"
)

// defaultMaxHeap is topology.worker.max.heap.size.mb where a conf has none.
const defaultMaxHeap = 768

// ResourceAware reports whether Nimbus's conf names the resource-aware scheduler.
func ResourceAware(nimbus config.Conf) bool {
	name := nimbus.String(config.StormScheduler, "")
	return name == "org.apache.storm.scheduler.resource.ResourceAwareScheduler" || name == "backtype.storm.scheduler.resource.ResourceAwareScheduler"
}

// SetSystemExecutors writes the numbers of ackers and event loggers into a topology's whole conf. The resource-aware scheduler ignores
// topology.workers, so they follow from an estimate of the workers instead, unless the user has given them.
func SetSystemExecutors(conf config.Conf, submitted *storm.StormTopology) error {
	workers, err := estimateWorkers(conf, submitted)
	if err != nil {
		return err
	}
	perWorker := conf.Int(config.TopologyRasAckerExecutorsPerWorker, 1)
	ackers := conf.Int(config.TopologyAckerExecutors, workers*perWorker)
	if conf.Has(config.TopologyAckerExecutors) {
		perWorker = 0
		if workers > 0 {
			perWorker = (ackers + workers - 1) / workers
		}
	}
	conf[config.TopologyAckerExecutors], conf[config.TopologyRasAckerExecutorsPerWorker] = ackers, perWorker
	conf[config.TopologyEventloggerExecutors] = conf.Int(config.TopologyEventloggerExecutors, workers)
	return nil
}

// estimateWorkers divides the heap that the user's tasks request, and the ackers' memory, by the heap of a worker. Like Storm, it counts
// tasks and not executors.
func estimateWorkers(conf config.Conf, submitted *storm.StormTopology) (int64, error) {
	user, err := Normalize(conf, submitted)
	if err != nil {
		return 0, err
	}
	system, err := System(conf, user)
	if err != nil {
		return 0, err
	}
	tasks, err := TasksOf(system)
	if err != nil {
		return 0, err
	}
	requests, err := RequestsOf(conf, system)
	if err != nil {
		return 0, err
	}
	heap, ackers := 0.0, int64(0)
	for _, id := range tasks {
		if id == AckerID {
			ackers++
		} else if !isSystem(id) && !AtGateway(id) {
			heap += requests[id].OnHeap
		}
	}
	heap += requests[AckerID].Memory() * float64(min(ackers, conf.Int(config.TopologyMaxTaskParallelism, ackers)))
	if !(heap > 0) {
		return 0, nil
	}
	return int64(min(math.Ceil(heap/conf.Float(config.TopologyWorkerMaxHeapSizeMb, defaultMaxHeap)), maxTasks)), nil
}

// CheckRequests refuses resource requests that the resource-aware scheduler could never meet, however large the cluster: negative
// amounts, and an executor whose heap exceeds a worker's. Unlike CheckHeap, it counts defaults, shared memory and ackers. conf is the
// topology's whole conf.
func CheckRequests(conf config.Conf, user *storm.StormTopology) error {
	requests, err := RequestsOf(conf, user)
	if err != nil {
		return err
	}
	if conf.Int(config.TopologyAckerExecutors, conf.Int(config.TopologyRasAckerExecutorsPerWorker, 1)) > 0 {
		requests[AckerID] = toRequest(defaultRequest(conf, AckerID))
	}
	maps.DeleteFunc(requests, func(id string, _ Request) bool { return AtGateway(id) }) // Those never run.
	for _, name := range slices.Sorted(maps.Keys(user.SharedMemory)) {
		if m := user.SharedMemory[name]; m == nil || !isAmount(m.GetOnHeap()) || !isAmount(m.GetOffHeapWorker()) || !isAmount(m.GetOffHeapNode()) {
			return invalid("The sizes of shared memory %s must be numbers that are not negative", name)
		}
	}
	limit := conf.Float(config.TopologyWorkerMaxHeapSizeMb, defaultMaxHeap)
	for _, id := range slices.Sorted(maps.Keys(requests)) {
		r := requests[id]
		all := map[string]float64{onHeapResource: r.OnHeap, offHeapResource: r.OffHeap, cpuResource: r.CPU}
		maps.Copy(all, r.Other)
		for _, name := range slices.Sorted(maps.Keys(all)) {
			if !isAmount(all[name]) {
				return invalid("Resource %s of component %s must be a number that is not negative, it is %v", name, id, all[name])
			}
		}
		if sharedHeap, _ := shared(user, []string{id}); r.OnHeap+sharedHeap > limit {
			return invalid("An executor of component %s needs %s MB of heap, so it fits in no worker: %s is %s",
				id, javacompat.Double(r.OnHeap+sharedHeap), config.TopologyWorkerMaxHeapSizeMb, javacompat.Double(limit))
		}
	}
	return nil
}

func isAmount(v float64) bool { return v >= 0 && !math.IsInf(v, 0) }

// AssignedTo returns the resources of a worker in an assignment, which include the memory that its executors share.
func AssignedTo(w *storm.WorkerResources) Request {
	r := toRequest(w.GetResources())
	r.OnHeap, r.OffHeap, r.CPU = w.GetMemOnHeap(), w.GetMemOffHeap(), w.GetCPU()
	return r
}
