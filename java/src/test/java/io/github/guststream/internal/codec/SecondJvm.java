// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.Timestamp;
import io.github.guststream.internal.store.MemoryStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import kotlin.Lazy;
import kotlin.LazyKt;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs random programs on one kind of state with several tasks. Each goes on in a JVM with other identity hash codes, and must see what plain maps give. */
public abstract class SecondJvm {
    private static final int SEEDS = 12;
    private static final int TASKS = 3;
    private static final int STEPS = 150;

    /** One task's state. Its commit leaves everything in the store on which it was opened. */
    public record State(Function<Object, Object> get, BiConsumer<Object, Object> put, Consumer<Runnable> commit) {}

    enum Channel { WEB, SHOP, PHONE, MAIL }

    record Sale(String town, Channel channel) {}

    static final class Outlet {
        private final Channel channel;
        private final int number;
        private int hash;

        Outlet(Channel channel, int number) {
            this.channel = channel;
            this.number = number;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Outlet outlet && hashCode() == outlet.hashCode() && channel == outlet.channel && number == outlet.number;
        }

        @Override
        public int hashCode() {
            if (hash == 0) {
                hash = Objects.hash(channel, number);
            }
            return hash;
        }
    }

    static final class Cell {
        final Set<Object> seen = new HashSet<>();
        final Lazy<Long> third = LazyKt.lazy(() -> this.visits);
        long visits;
        long[] shared = {0};
        Cell partner;
    }

    protected abstract State open(MemoryStore store);

    private static Object key(Random random) {
        Channel channel = Channel.values()[random.nextInt(Channel.values().length)];
        int n = random.nextInt(2);
        Object[] keys = {channel, DayOfWeek.of(n + 1), new Sale("t" + n, channel), new Outlet(channel, n), List.of(channel, n), Optional.of(channel),
            Set.of(new Sale("t", channel)), "k" + n, Timestamp.newBuilder().setSeconds(n).build()};
        return keys[random.nextInt(keys.length)];
    }

    private static int taskOf(Object key) {
        return key instanceof Timestamp ? 0 : Math.floorMod(StableHash.standIn(key).hashCode(), TASKS);
    }

    private static Cell cellOf(State state, Object key) {
        Cell cell = (Cell) state.get.apply(key);
        if (cell == null) {
            cell = new Cell();
            state.put.accept(key, cell);
        }
        return cell;
    }

    private List<String> run(long seed, List<State> tasks) {
        Random random = new Random(seed);
        List<String> seen = new ArrayList<>();
        for (int step = 0; step < STEPS; step++) {
            Object key = key(random);
            Object other = key(random);
            int action = random.nextInt(8);
            State state = tasks.get(taskOf(key));
            state.commit.accept(() -> {
                Cell cell = cellOf(state, key);
                if (taskOf(other) == taskOf(key) && action < 3) {
                    share(action, state, cell, other);
                }
                long visits = ++cell.visits;
                seen.add(Arrays.toString(new Object[] {visits, ++cell.shared[0], cell.seen.add(other), visits < 3 ? 0 : cell.third.getValue(),
                    cell.partner == null ? 0 : ++cell.partner.visits}));
            });
        }
        return seen;
    }

    private static void share(int how, State state, Cell cell, Object other) {
        switch (how) {
            case 0 -> cell.shared = cellOf(state, other).shared;
            case 1 -> cell.partner = cellOf(state, other);
            default -> state.put.accept(other, cell);
        }
    }

    private static State plain() {
        Map<Object, Object> map = new HashMap<>();
        return new State(map::get, map::put, Runnable::run);
    }

    @Test
    @Tag("long")
    void aSecondJvmGoesOnWhereTheFirstHasStopped(@TempDir Path dir) throws IOException, InterruptedException {
        StringBuilder wanted = new StringBuilder();
        for (int seed = 0; seed < SEEDS; seed++) {
            List<State> model = IntStream.range(0, TASKS).mapToObj(task -> plain()).toList();
            List<MemoryStore> stores = IntStream.range(0, TASKS).mapToObj(task -> new MemoryStore()).toList();
            assertEquals(run(seed, model), run(seed, stores.stream().map(this::open).toList()), "seed " + seed);
            for (int task = 0; task < TASKS; task++) {
                List<String> lines = new ArrayList<>();
                stores.get(task).reopen().entries()
                        .forEachRemaining(e -> lines.add(HexFormat.of().formatHex(e.getKey()) + " " + HexFormat.of().formatHex(e.getValue())));
                Files.write(dir.resolve(seed + "-" + task), lines);
            }
            run(seed + SEEDS, model).forEach(line -> wanted.append(line).append('\n'));
        }
        Path results = dir.resolve("results");
        Process second = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC", "-XX:+UnlockExperimentalVMOptions", "-XX:hashCode=0", "-cp", System.getProperty("java.class.path"),
                SecondJvm.class.getName(), getClass().getName(), dir.toString()).redirectErrorStream(true).start();
        String said = new String(second.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, second.waitFor(), said);
        assertEquals(wanted.toString().lines().toList(), Files.readAllLines(results));
    }

    /** It takes the name of a subclass, and the directory of the stores. */
    public static void main(String[] args) throws IOException, ReflectiveOperationException {
        SecondJvm kind = (SecondJvm) Class.forName(args[0]).getConstructor().newInstance();
        List<String> seen = new ArrayList<>();
        for (int seed = 0; seed < SEEDS; seed++) {
            List<State> tasks = new ArrayList<>();
            for (int task = 0; task < TASKS; task++) {
                MemoryStore store = new MemoryStore();
                Files.readAllLines(Path.of(args[1], seed + "-" + task)).stream().map(line -> line.split(" ", 2))
                        .forEach(entry -> store.put(HexFormat.of().parseHex(entry[0]), HexFormat.of().parseHex(entry[1])));
                store.commit();
                tasks.add(kind.open(store));
            }
            seen.addAll(kind.run(seed + SEEDS, tasks));
        }
        Files.write(Path.of(args[1], "results"), seen);
    }
}
