// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.inquiry;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class AskerTest {
    private Scripted scripted;

    /** A spout, and a mesh whose members answer at once. */
    private static final class Scripted implements Mesh, Asker.Spout {
        private final Eligibility settings;
        private final Asker asker;
        private final Set<Long> pending = new TreeSet<>();
        private final List<String> failed = new ArrayList<>();
        private long[] members;
        private long[] holds = {};
        private long now;
        private boolean isAsked;

        Scripted(List<String> event, boolean isCoordinator) {
            settings = new Eligibility(!event.contains("timeouts=off"), !event.contains("replay=off"), !event.contains("rebalance=off"), isCoordinator);
            asker = new Asker(this, this, 1, isCoordinator ? 0 : TimeUnit.SECONDS.toNanos(Transcripts.setting(event, "timeout")), () -> 7);
        }

        String await(long length) {
            StringJoiner decisions = new StringJoiner(" ");
            long began = now;
            while (now <= began + length) {
                long due = asker.advance(now);
                while (isAsked) {
                    isAsked = false;
                    LongStream.of(members).forEach(member -> asker.report(new Note(Note.Kind.REPORT, member, 1, 7, Note.NONE, holds)));
                    asker.answer(-1, now);
                    due = asker.advance(now);
                }
                if (!failed.isEmpty()) {
                    decisions.add(TimeUnit.NANOSECONDS.toMillis(now - began) + ":" + String.join(",", failed));
                }
                failed.clear();
                now = due;
            }
            now = began + length;
            return decisions.toString();
        }

        @Override
        public long self() {
            return 1;
        }

        @Override
        public long[] members() {
            return members;
        }

        @Override
        public void send(long to, Note note) {
            isAsked = true;
        }

        @Override
        public Collection<Long> pending() {
            return pending;
        }

        @Override
        public boolean isPending(long root) {
            return pending.contains(root);
        }

        @Override
        public Collection<Long> probe() {
            return List.of(-1L);
        }

        @Override
        public void fail(long root) {
            pending.remove(root);
            failed.add(String.valueOf(root));
        }

        @Override
        public boolean isDoomed(long root) {
            return settings.isCoordinator();
        }

        @Override
        public boolean awaitsRound() {
            return false;
        }

        @Override
        public void resume() {}
    }

    private String handle(List<String> event, boolean isCoordinator) {
        long[] numbers = event.stream().filter(word -> word.matches("\\d+")).mapToLong(Long::parseLong).toArray();
        switch (event.get(0)) {
            case "spout" -> scripted = new Scripted(event, isCoordinator);
            case "members" -> scripted.members = numbers.length == 0 ? null : numbers;
            case "holds" -> scripted.holds = numbers;
            case "emit" -> LongStream.rangeClosed(numbers[0], numbers[1]).forEach(scripted.pending::add);
            case "ack" -> scripted.pending.remove(numbers[0]);
            case "loss" -> {
                if (scripted.settings.mayFail(event.contains("rebalance"))) {
                    scripted.asker.suspect(scripted.now, event.size() > 1);
                }
            }
            case "wait" -> {
                return scripted.await(TimeUnit.MILLISECONDS.toNanos(numbers[0]));
            }
            case "status" -> {
                return "delaying=" + scripted.asker.isDelaying(scripted.now) + " held=" + scripted.asker.held();
            }
            default -> throw new IllegalArgumentException(event.toString());
        }
        return "";
    }

    @Test
    void decidesAsTheTranscriptsSay() throws IOException {
        Transcripts.play("inquiry", event -> handle(event, false));
    }

    @Test
    void aCoordinatorDecidesAsItsTranscriptsSay() throws IOException {
        Transcripts.play("coordinator", event -> handle(event, true));
    }
}
