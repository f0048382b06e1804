// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.Map;
import org.apache.storm.Config;
import org.apache.storm.cluster.ClusterUtils;
import org.junit.jupiter.api.Test;

class FastPathNoticeTest {
    @Test
    void aFailedSelfTestIsReportedOnceWithItsReason() {
        Map<String, Object> conf = new HashMap<>(Map.of(Config.STORM_MESSAGING_TRANSPORT, MemoryTransport.class.getName()));
        FastTransport transport = new FastTransport();
        transport.prepare(FastTransport.configure(conf), null);
        transport.bind("notice", 0, batch -> {}, () -> null); // This callback leads to no worker.
        transport.term();

        String reported = ClusterUtils.stringifyError(FastPathNotice.take().orElseThrow());
        assertTrue(reported.startsWith("gust fast path: its self-test has failed on this Storm: java.lang."), reported);
        assertTrue(FastPathNotice.take().isEmpty());
    }
}
