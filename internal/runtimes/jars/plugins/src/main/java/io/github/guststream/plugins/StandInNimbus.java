// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.plugins;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.storm.scheduler.INimbus;
import org.apache.storm.scheduler.IScheduler;
import org.apache.storm.scheduler.SupervisorDetails;
import org.apache.storm.scheduler.Topologies;
import org.apache.storm.scheduler.WorkerSlot;

/** The INimbus that a Cluster needs to find the host of a supervisor. Storm's own would load the whole Nimbus class. */
final class StandInNimbus implements INimbus {
    @Override
    public void prepare(Map<String, Object> conf, String localDir) {
    }

    @Override
    public Collection<WorkerSlot> allSlotsAvailableForScheduling(
        Collection<SupervisorDetails> supervisors, Topologies topologies, Set<String> unassigned) {
        List<WorkerSlot> slots = new ArrayList<>();
        supervisors.forEach(supervisor -> supervisor.getAllPorts().forEach(port -> slots.add(new WorkerSlot(supervisor.getId(), port))));
        return slots;
    }

    @Override
    public void assignSlots(Topologies topologies, Map<String, Collection<WorkerSlot>> slots) {
    }

    @Override
    public String getHostName(Map<String, SupervisorDetails> supervisors, String id) {
        return supervisors.containsKey(id) ? supervisors.get(id).getHost() : null;
    }

    @Override
    public IScheduler getForcedScheduler() {
        return null;
    }
}
