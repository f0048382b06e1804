// SPDX-License-Identifier: Apache-2.0

package org.gust.compat;

import org.apache.storm.drpc.LinearDRPCTopologyBuilder;
import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.FailedException;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;

/**
 * Serves the DRPC function that has the topology's name, and appends an exclamation mark to the arguments. The
 * argument {@code fail} fails the tuple, and {@code halt} ends the worker.
 */
public final class DrpcLinear {
    private DrpcLinear() {
    }

    public static void main(String[] args) throws Exception {
        Job job = Job.of(args);
        LinearDRPCTopologyBuilder builder = new LinearDRPCTopologyBuilder(args[0]);
        builder.addBolt(new Exclaim(), 2);
        job.submit(builder.createRemoteTopology());
    }

    private static final class Exclaim extends BaseBasicBolt {
        private static final long serialVersionUID = 1L;

        @Override
        public void execute(Tuple request, BasicOutputCollector collector) {
            String text = request.getString(1);
            if (text.equals("fail")) {
                throw new FailedException("the caller asked for it");
            }
            if (text.equals("halt")) {
                Runtime.getRuntime().halt(1);
            }
            collector.emit(new Values(request.getValue(0), text + "!"));
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("id", "result"));
        }
    }
}
