// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Flow.Edge;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Recognizes a spout that certainly reads a file or a fixed list once from its start, and so emits all of it again after a restart.
 * Any doubt, such as a second file that may hold a position, counts against that.
 *
 * @param position the spout's fields that change and may be its position
 * @param cursors the spout's fields whose type is a reader or an iterator
 */
record Replay(Flows flows, List<Member> position, List<Member> cursors) {
    private static final Pattern OPENS = Pattern.compile("java/io/File(Reader|InputStream)\\.<init>|java/lang/Class(Loader)?\\.getResourceAsStream"
            + "|java/nio/file/Files\\.(newBufferedReader|newInputStream|lines|readAllLines|readString|readAllBytes)");
    /** With these, a spout can begin elsewhere, consume its files, or get input from elsewhere. */
    private static final Pattern DOUBTS = Pattern.compile("java/(io|nio/(file|channels))/\\w+\\.(skip\\w*|seek|position|reset|delete\\w*|move|renameTo"
            + "|list\\w*|walk\\w*|newDirectoryStream|truncate|length|size)|java/(net/|sql/|io/RandomAccessFile|lang/(Process|Thread\\.start)|util/Timer"
            + "|util/concurrent/\\w*(Executor|Future)).*|java/util/stream/\\w*Stream\\.(generate|iterate)");
    private static final Pattern KNOWN = Pattern.compile("(java|org/apache/storm|org/slf4j|org/apache/log(4j|ging))/.*|\\[.*");
    private static final Pattern ITERATES = Pattern.compile("java/util/(\\w*List|Collection|\\w*Set)\\.iterator");

    /** Returns "a file", "a fixed list" or null. */
    String input() {
        List<Trace.Exit> exits = flows.trace.exits;
        List<Trace.Exit> opens = exits.stream().filter(Replay::opensFile).toList();
        boolean doubtful = exits.stream().anyMatch(exit -> exit.matches(DOUBTS) || readsConsole(exit) || !KNOWN.matcher(exit.owner()).matches());
        if (doubtful || opens.size() > 1 || !opens.stream().allMatch(open -> hasOneWay(open.site().caller(), new HashSet<>()))) {
            return null;
        }
        if (opens.isEmpty()) {
            boolean iterates = exits.stream().filter(exit -> exit.matches(ITERATES))
                    .anyMatch(exit -> isSetUpFor(exit, contentOf(exit).reach(Edge.DATA, Budget.unlimited())));
            return iterates || position.stream().anyMatch(field -> onlyAdvances(field, Set.of())) ? "a fixed list" : null;
        }
        Trace.Exit open = opens.get(0);
        Set<Flow> fromFile = contentOf(open).reach(Edge.DATA, Budget.unlimited());
        boolean once = isSetUpFor(open, fromFile) || position.stream().anyMatch(field -> onlyAdvances(field, fromFile) || locksAfterFirstUse(field, open));
        return once ? "a file" : null;
    }

    private static boolean opensFile(Trace.Exit exit) {
        boolean scans = exit.owner().equals("java/util/Scanner") && exit.site().target().isConstructor()
                && exit.site().target().parameters().get(0).matches("java/(io/File|nio/file/Path)");
        return scans || exit.matches(OPENS);
    }

    private static Flow contentOf(Trace.Exit exit) {
        return exit.site().target().isConstructor() ? exit.site().operands().get(0).content : exit.result().content;
    }

    /** A helper that is called in two places may open two files. */
    private boolean hasOneWay(Flows.Method method, Set<Flows.Method> seen) {
        List<FlowCalls.Site> calls = flows.trace.callers.getOrDefault(method, List.of());
        return calls.size() == 1 ? seen.add(method) && hasOneWay(calls.get(0).caller(), seen) : calls.isEmpty();
    }

    private static boolean readsConsole(Trace.Exit exit) {
        return exit.site().target().isConstructor() && exit.site().operands().stream().anyMatch(operand -> operand.console);
    }

    /** Reports whether a call in {@code open} serves a cursor that is never replaced. The flows do not show what a reader wraps. */
    private boolean isSetUpFor(Trace.Exit exit, Set<Flow> reached) {
        return !exit.site().caller().inExecute() && cursors.stream().filter(cursor -> flows.trace.storesInto(cursor).allMatch(Trace.Store::initializes))
                .anyMatch(cursor -> mayWrap(cursor, exit) || reached.contains(flows.writes(cursor)));
    }

    private static boolean mayWrap(Member cursor, Trace.Exit exit) {
        return opensFile(exit) && !cursor.type().endsWith("Iterator");
    }

    /** Recognizes an index into the emitted values that only grows, and does not begin at a place that the file has decided. */
    private boolean onlyAdvances(Member field, Set<Flow> fromFile) {
        Set<Flow> advanced = flows.reads(field).reach(Edge.DATA, flows.trace.remainders, Budget.unlimited());
        List<Trace.Store> stores = flows.trace.storesInto(field).toList();
        boolean grows = field.type().matches("[IJ]")
                && stores.stream().allMatch(store -> store.initializes() ? !fromFile.contains(store.stored()) : advanced.contains(store.stored()));
        return grows && flows.trace.keys.stream().anyMatch(key -> advanced.contains(key.key()) && isFixedInput(key.container()));
    }

    private boolean isFixedInput(Value container) {
        boolean changes = position.stream().anyMatch(field -> flows.reads(field).reach(Edge.QUANTITY, Budget.unlimited()).contains(container.content));
        return !changes && container.content.reach(Edge.DATA, Budget.unlimited()).contains(flows.emit);
    }

    /** Recognizes a flag that is set in one place, and then keeps the file from being opened again. */
    private boolean locksAfterFirstUse(Member field, Trace.Exit open) {
        long changes = flows.trace.storesInto(field).filter(store -> !store.initializes()).count();
        return field.type().equals("Z") && changes == 1 && flows.reads(field).reach(Edge.CONTROL, Budget.unlimited()).contains(open.site().control());
    }
}
