// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.time.LocalTime;
import java.time.format.DateTimeFormatter;
import java.util.Date;
import java.util.HashMap;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.storm.task.OutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.tuple.MessageId;
import org.apache.storm.tuple.Tuple;
import org.junit.jupiter.api.Test;

/** Bolts that could tell their objects from copies, in a task that has the real analysis and a cache of a few entries. */
class AnalysedBoltsTest {
    private static final int KEYS = 100;

    private static Task keeping(String... paths) {
        Task task = new Task();
        FieldSettings settings = new FieldSettings(false, List.of(paths), false);
        task.choices = user -> Selection.choose(user, "count", settings, FindingsCache.NONE, Receivers.UNKNOWN);
        task.conf = Map.of(FieldSettings.VERSION, FieldSettings.KEYS_VERSION);
        task.cacheBytes = 2000;
        return task;
    }

    /** Runs and commits a tuple that has one number. */
    private static void send(Task task, int number) {
        task.wrapper.execute(Task.fake(Tuple.class, (method, args) -> switch (method) {
            case "getMessageId" -> MessageId.makeRootId(1, 2);
            case "getSourceComponent" -> "spout";
            default -> number;
        }));
        task.idle();
    }

    private static void sendAllKeys(Task task) {
        IntStream.range(0, KEYS).forEach(key -> send(task, key));
    }

    static final class Job implements Comparable<Job> {
        int due;

        Job(int due) {
            this.due = due;
        }

        @Override
        public int compareTo(Job other) {
            return Integer.compare(due, other.due);
        }
    }

    /** It postpones the head of each queue in place, so that job stays the head. */
    static class Postponer extends Task.Bolt {
        final Map<Integer, Queue<Job>> jobs = new HashMap<>();
        long served;

        @Override
        public void execute(Tuple tuple) {
            Queue<Job> queue = jobs.computeIfAbsent(tuple.getInteger(0), key -> new PriorityQueue<>());
            if (queue.isEmpty()) {
                queue.add(new Job(1));
                queue.add(new Job(2));
                queue.element().due += 60;
            } else {
                served += queue.remove().due;
            }
            collector.ack(tuple);
        }
    }

    static final class SharingPostponer extends Postponer {
        Queue<Job> last;

        @Override
        public void execute(Tuple tuple) {
            super.execute(tuple);
            last = jobs.get(tuple.getInteger(0));
        }
    }

    private static void assertServesThePostponedJobs(Task task, Postponer bolt) {
        task.start(bolt);
        sendAllKeys(task);
        sendAllKeys(task);
        assertEquals(61L * KEYS, bolt.served);
        Task.assertMentions(task.how("jobs"), "map, whose values stay on the heap", "PriorityQueue");
    }

    @Test
    void aQueueWhoseHeadHasChangedKeepsItsOrder() {
        assertServesThePostponedJobs(keeping("jobs"), new Postponer());
        assertServesThePostponedJobs(keeping("jobs", "last"), new SharingPostponer());
    }

    static final class Offer {
        final int id;

        Offer(int id) {
            this.id = id;
        }
    }

    /** The second tuple with a number cancels the offer that the first has made. */
    static final class Book extends Task.Bolt {
        final Map<Integer, Offer> byId = new HashMap<>();
        final Queue<Offer> queue = new LinkedList<>();

        @Override
        public void execute(Tuple tuple) {
            int id = tuple.getInteger(0);
            if (byId.containsKey(id)) {
                queue.remove(byId.remove(id));
            } else {
                Offer offer = new Offer(id);
                byId.put(id, offer);
                queue.add(offer);
            }
            collector.ack(tuple);
        }
    }

    @Test
    void anImmutableObjectInTwoFieldsIsOneObjectAfterARestart() {
        Task task = keeping("byId", "queue");
        task.start(new Book());
        sendAllKeys(task);
        Book next = task.start(new Book());
        send(task, 0);
        assertEquals(KEYS - 1, next.queue.size());
        assertSame(next.byId.get(1), next.queue.element());
        Task.assertMentions(task.how("byId"), "map, whose values stay on the heap");
    }

    @Test
    void aHolderThatIsNotKeptCausesNoSnapshot() {
        Task task = keeping("byId");
        task.start(new Book());
        send(task, 0);
        Task.assertMentions(task.how("byId"), "map, whose values stay on the heap");
    }

    /** Its fields begin with a constant and with objects that exist after prepare. A positive number replaces them. */
    static final class Alarm extends Task.Bolt {
        static final Date NEVER = new Date(0);
        final List<Pattern> patterns = List.of(Pattern.compile("a"), Pattern.compile("b"));
        final List<Offer> offers = List.of(new Offer(1), new Offer(2));
        Date first = NEVER;
        Pattern pattern = patterns.get(0);
        Offer offer = offers.get(0);

        @Override
        public void execute(Tuple tuple) {
            int number = tuple.getInteger(0);
            if (number > 0) {
                first = new Date(0);
                pattern = patterns.get(1);
                offer = offers.get(1);
            }
            collector.ack(tuple);
        }
    }

    @Test
    void aFieldsFirstValueKeepsItsIdentity() {
        Task task = keeping("first", "pattern", "offer");
        task.start(new Alarm());
        send(task, 0);
        Alarm next = task.start(new Alarm());
        assertSame(Alarm.NEVER, next.first);
        assertSame(next.patterns.get(0), next.pattern);
        assertSame(next.offers.get(0), next.offer);
        send(task, 1);
        Alarm last = task.start(new Alarm());
        assertNotSame(Alarm.NEVER, last.first);
        assertSame(last.patterns.get(1), last.pattern);
        assertSame(last.offers.get(1), last.offer);
    }

    static final class Column {
        final DateTimeFormatter format;
        long rows;

        Column(String pattern) {
            format = DateTimeFormatter.ofPattern(pattern);
        }
    }

    /** Only its map refers to the formatters that prepare creates. */
    static final class Report extends Task.Bolt {
        final Map<Integer, Column> columns = new HashMap<>();

        @Override
        public void prepare(Map<String, Object> conf, TopologyContext context, OutputCollector given) {
            super.prepare(conf, context, given);
            columns.put(0, new Column("HH"));
            columns.put(1, new Column("mm"));
        }

        @Override
        public void execute(Tuple tuple) {
            columns.get(tuple.getInteger(0)).rows++;
            collector.ack(tuple);
        }
    }

    @Test
    void aFormatterThatPrepareHasPutIntoAMapIsStored() {
        Task task = keeping("columns");
        task.start(new Report());
        send(task, 1);
        Report next = task.start(new Report());
        send(task, 1);
        Task.assertMentions(task.how("columns"), "map, whose values stay on the heap");
        assertEquals(2, next.columns.get(1).rows);
        assertEquals("07", next.columns.get(0).format.format(LocalTime.of(7, 30)));
        assertEquals("30", next.columns.get(1).format.format(LocalTime.of(7, 30)));
    }

    static final class Account {
        long balance;
    }

    /** The first tuple with a number opens an account, and each further one pays into it. */
    static final class Bank extends Task.Bolt {
        static final Account UNUSED = new Account();
        final Map<Integer, Account> accounts = new HashMap<>();

        @Override
        public void execute(Tuple tuple) {
            Account account = accounts.putIfAbsent(tuple.getInteger(0), UNUSED);
            if (account == UNUSED) {
                account = new Account();
                accounts.put(tuple.getInteger(0), account);
            }
            if (account != null) {
                account.balance++;
            }
            collector.ack(tuple);
        }
    }

    @Test
    void aPlaceholderThatSeemsToChangeKeepsItsIdentity() {
        Task task = keeping("accounts");
        task.start(new Bank());
        sendAllKeys(task);
        Bank next = task.start(new Bank());
        send(task, 0);
        assertEquals(1, next.accounts.get(0).balance);
        assertSame(Bank.UNUSED, next.accounts.get(1));
        assertEquals(0, Bank.UNUSED.balance);
    }
}
