// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.guststream.internal.inquiry.Greeting;
import io.github.guststream.internal.inquiry.Note;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.storm.messaging.TaskMessage;
import org.apache.storm.messaging.netty.BackPressureStatus;
import org.apache.storm.shade.io.netty.channel.Channel;
import org.junit.jupiter.api.Test;

class LinkTest {
    private static final long TOPOLOGY = 7;
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private final Link link = new Link("host:6700", task -> task == 1, () -> 0);

    private static Channel channel() {
        return Workers.fake(Channel.class, (method, args) -> null);
    }

    private void greet(Channel channel, Greeting greeting, List<Integer> blocked, List<Integer> free) {
        link.takeStatus(channel, new BackPressureStatus("worker" + greeting.text(), blocked, free));
        link.review(TOPOLOGY, 0);
    }

    @Test
    void anEarlierWorkerOnThePortGetsNothing() {
        link.tasks = Set.of(3, 4);
        greet(channel(), new Greeting(1, TOPOLOGY, true), List.of(), List.of(3));
        assertFalse(link.isUp(), "that worker lacks a task");
        greet(channel(), new Greeting(2, TOPOLOGY + 1, true), List.of(), List.of(3, 4));
        assertFalse(link.isUp(), "that worker has another topology");
        greet(channel(), new Greeting(3, TOPOLOGY, true), List.of(4), List.of(3));
        assertEquals(3, link.member());
    }

    @Test
    void backPressureEndsWithTheWorkerThatHasReportedIt() {
        Channel first = channel();
        greet(first, new Greeting(1, TOPOLOGY, false), List.of(3), List.of());
        assertTrue(link.blocks(3));
        link.takeEnd(first);
        link.review(TOPOLOGY, 0);
        assertFalse(link.blocks(3));
        greet(channel(), new Greeting(2, TOPOLOGY, false), List.of(), List.of());
        assertFalse(link.blocks(3));
    }

    @Test
    void onlyTheTuplesThatAGatewayMayShedAreGivenUp() {
        Channel channel = channel();
        link.takeStatus(channel, new BackPressureStatus("site:us" + new Greeting(1, 0, false).text() + " awaited shed=4,5", List.of(), List.of(3)));
        link.review(TOPOLOGY, 0);
        link.takeEnd(channel);
        link.review(TOPOLOGY, 0);
        assertTrue(link.isHopeless(3600 * SECOND));
        link.drops = true;
        assertFalse(link.offer(new TaskMessage(4, new byte[3])));
        assertTrue(link.offer(new TaskMessage(3, new byte[Backlog.FULL])));
        assertEquals(Pressure.PAUSE, link.pressure(3, false, false));
        assertEquals(Pressure.NONE, link.pressure(4, false, false));
    }

    @Test
    void aLeavingGatewayGetsNothingAndIsAwaitedWithoutALimit() {
        Channel channel = channel();
        String gateway = "site:us" + new Greeting(1, 0, false).text() + " awaited";
        link.takeStatus(channel, new BackPressureStatus(gateway, List.of(), List.of(3)));
        link.review(TOPOLOGY, 0);
        assertTrue(link.isUp());
        link.takeStatus(channel, new BackPressureStatus(gateway + " leaving", List.of(3), List.of()));
        link.review(TOPOLOGY, 0);
        assertFalse(link.isUp());
        assertFalse(link.isHopeless(3600 * SECOND));

        Link standby = new Link("other:6700", task -> task == 1, () -> 0);
        standby.isGateway = true;
        assertTrue(standby.isHopeless(3600 * SECOND));
        standby.continueOutageOf(link);
        assertFalse(standby.isHopeless(3600 * SECOND));
    }

    @Test
    void aNoteIsNotKeptForAnotherConnection() {
        link.backlog.add(new TaskMessage(Note.FRAME_CODE, new byte[1]));
        assertEquals(List.of(), link.drain());
    }

    @Test
    void aNoteCannotOvertakeKeptTuples() {
        link.offer(new TaskMessage(3, new byte[1]));
        greet(channel(), new Greeting(1, TOPOLOGY, false), List.of(), List.of());
        assertEquals(0, link.member());
        link.catchUp();
        assertEquals(1, link.member());
    }

    @Test
    void crashingSuccessorsDoNotRenewThePatience() {
        Outage crashing = Outage.since(0).afterConnect(50 * SECOND).afterEnd(52 * SECOND);
        assertTrue(crashing.isHopeless(60 * SECOND));
        assertTrue(Outage.since(55 * SECOND).continuing(crashing).isHopeless(60 * SECOND), "nor does another slot");
        assertFalse(Outage.since(0).afterConnect(50 * SECOND).afterEnd(70 * SECOND).isHopeless(120 * SECOND));
    }
}
