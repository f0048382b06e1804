// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import org.apache.storm.drpc.DRPCSpout;
import org.apache.storm.drpc.ReturnResults;
import org.apache.storm.topology.TopologyBuilder;

/** Serves the DRPC function that has the topology's name, and returns the arguments unchanged. */
public final class DrpcEcho {
    private DrpcEcho() {
    }

    public static void main(String[] args) throws Exception {
        Job job = Job.of(args);
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("requests", new DRPCSpout(args[0]));
        builder.setBolt("results", new ReturnResults()).shuffleGrouping("requests");
        job.submit(builder.createTopology());
    }
}
