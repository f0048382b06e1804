// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fast;

import io.github.guststream.internal.inquiry.Greeting;
import io.github.guststream.internal.inquiry.Transcripts;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.storm.messaging.TaskMessage;
import org.apache.storm.messaging.netty.BackPressureStatus;
import org.apache.storm.shade.io.netty.channel.Channel;
import org.apache.storm.tuple.MessageId;
import org.apache.storm.tuple.Tuple;
import org.junit.jupiter.api.Test;

class LinkTranscriptsTest {
    private static final int ACKER = 1;
    private static final int ZSTD_MAGIC = 0x28b52ffd;

    private Link link;
    private Channel channel;
    private String worker;
    private long now;
    private long timeout;
    private boolean isPlanned;
    private int kept;
    private int dropped;

    private void begin(List<String> event) {
        link = new Link("host:6700", task -> task == ACKER, () -> now);
        timeout = TimeUnit.SECONDS.toNanos(Transcripts.setting(event, "timeout"));
        isPlanned = event.contains("planned");
        kept = 0;
        dropped = 0;
    }

    private void status(List<Integer> blocked, List<Integer> free) {
        link.takeStatus(channel, new BackPressureStatus(worker, blocked, free));
        link.review(0, now);
    }

    private Pressure pressure(int task) {
        return link.pressure(task, link.size() >= Links.BOUND, isPlanned);
    }

    /** A tuple begins with its task, its stream and the number of its trees, unless it is compressed. */
    private void send(List<String> event, int count, int task, int size) {
        boolean isTracked = event.contains("tracked");
        byte[] bytes = ByteBuffer.allocate(size).putInt(event.contains("compressed") ? ZSTD_MAGIC : isTracked ? 1 << Byte.SIZE : 0).array();
        Tuple tuple = Workers.fake(Tuple.class, (method, args) -> isTracked ? MessageId.makeRootId(1, 1) : MessageId.makeUnanchored());
        for (int i = 0; i < count; i++) {
            if (pressure(task) == Pressure.WAIT_OR_DROP) {
                dropped++;
            } else {
                offer(Outgoing.of(tuple, task, bytes));
            }
        }
    }

    private void offer(TaskMessage message) {
        if (link.offer(message)) {
            kept++;
        } else if (message.task() != ACKER) {
            dropped++;
        }
    }

    private void offerAgain() {
        kept = 0;
        link.drain().forEach(this::offer);
    }

    private void await(int seconds) {
        for (int i = 0; i < seconds; i++) {
            now += TimeUnit.SECONDS.toNanos(1);
            kept -= link.isUp() ? 0 : link.expire(now, timeout);
            if (link.givesUp(now)) {
                offerAgain();
            }
        }
    }

    private String write() {
        now += PacedBacklog.PAUSE;
        link.catchUp();
        Map<Integer, Integer> counts = new TreeMap<>();
        for (TaskMessage message : link.backlog.drain()) {
            counts.merge(message.task(), 1, Integer::sum);
            kept--;
        }
        return counts.entrySet().stream().map(count -> count.getKey() + ":" + count.getValue()).collect(Collectors.joining(" "));
    }

    private String handle(List<String> event) {
        int[] numbers = event.stream().filter(word -> word.matches("\\d+")).mapToInt(Integer::parseInt).toArray();
        switch (event.get(0)) {
            case "link" -> begin(event);
            case "connect" -> {
                channel = Workers.fake(Channel.class, (method, args) -> null);
                worker = new Greeting(1, 0, false).text() + (event.size() > 1 ? " awaited" : "");
                status(List.of(), List.of());
            }
            case "end" -> {
                link.takeEnd(channel);
                link.review(0, now);
                offerAgain();
            }
            case "send" -> send(event, numbers[0], numbers[1], numbers[2]);
            case "block" -> status(List.of(numbers[0]), List.of());
            case "free" -> status(List.of(), List.of(numbers[0]));
            case "wait" -> await(numbers[0]);
            case "write" -> {
                return write();
            }
            case "status" -> {
                Stream<Integer> waits = Stream.of(1, 2, 3).filter(task -> link.blocks(task) || pressure(task) != Pressure.NONE);
                return "kept=" + kept + " dropped=" + dropped + " waits=" + waits.map(String::valueOf).collect(Collectors.joining(","));
            }
            default -> throw new IllegalArgumentException(event.toString());
        }
        return "";
    }

    @Test
    void decidesAsTheTranscriptsSay() throws IOException {
        Transcripts.play("link", this::handle);
    }
}
