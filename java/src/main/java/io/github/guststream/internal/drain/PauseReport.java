// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.drain;

import java.util.List;
import java.util.concurrent.TimeUnit;

/** Describes the spouts of a worker during a pause, as a member of the JSON object that Go's package thrift/monitor defines. */
final class PauseReport {
    /** Each change of the report is a write to the cluster state, so the number of pending tuples is renewed only this often. */
    private static final long COUNT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private long pending;
    private long counted;

    String ofUpdate(List<PausingSpout> spouts) {
        return ",\"pause\":{" + progressOf(spouts) + "}";
    }

    String ofMigration(Migration migration, List<PausingSpout> spouts, Activity worker) {
        List<PausingSpout> paused = spouts.stream().filter(PausingSpout::pausesForMigrations).toList();
        boolean allOpen = spouts.size() >= worker.spoutTasks();
        return ",\"pause\":{" + progressOf(paused) + ",\"migration\":\"" + migration.id() + "\""
                + flag("paused", !paused.isEmpty()) + flag("running", paused.size() < worker.spoutTasks())
                + flag("done", allOpen && paused.stream().allMatch(PausingSpout::isDone))
                + flag("connected", migration.hasSwitched() && worker.hasFollowed(migration)) + "}";
    }

    private String progressOf(List<PausingSpout> spouts) {
        long now = System.nanoTime();
        long present = spouts.stream().mapToLong(PausingSpout::pending).sum();
        if (present == 0 || pending == 0 || now - counted > COUNT_NANOS) {
            pending = present;
            counted = now;
        }
        return "\"pending\":" + pending + flag("unstored", spouts.stream().anyMatch(PausingSpout::isUnstored));
    }

    private static String flag(String name, boolean set) {
        return set ? ",\"" + name + "\":true" : "";
    }
}
