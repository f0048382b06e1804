// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import io.github.guststream.internal.analysis.Finding;
import io.github.guststream.internal.codec.Codec;
import io.github.guststream.internal.notice.Notice;
import io.github.guststream.internal.notice.Notices;
import io.github.guststream.internal.offsets.UnanchoredTuples;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.storm.Config;
import org.apache.storm.task.IErrorReporter;

/**
 * Tells the user what weakens or endangers one task's field state.
 * Each warning is given once, as one of the component's errors or as a {@link Notice}.
 */
final class Warnings {
    private static final String OTHER_THREAD = "Such changes are not covered by acks. Change the field only in execute, or remove it from "
            + FieldSettings.KEY + ".";
    /** An ack may wait for five times a snapshot's duration, so this warns at half of the message timeout. */
    private static final int SLOW_FRACTION = 10;
    /** A snapshot of this size has room to grow fourfold. */
    private static final int LARGE_SNAPSHOT = Codec.MAX_BYTES / 4;

    private final String component;
    private final IErrorReporter reporter;
    private final long timeoutSeconds;
    private final Set<String> given = new HashSet<>();
    private long lastEncoding;

    Warnings(String component, Map<String, Object> conf, IErrorReporter reporter) {
        this.component = component;
        this.reporter = reporter;
        timeoutSeconds = conf.get(Config.TOPOLOGY_MESSAGE_TIMEOUT_SECS) instanceof Number seconds ? seconds.longValue() : 30;
    }

    private void once(String kind, Collection<String> paths, String reason, String remedy) {
        if (given.add(kind)) {
            reporter.reportError(new FieldStateError(new FieldException(String.join(", ", paths), reason, remedy).describe(component)));
        }
    }

    private void noticeOnce(String path, Function<String, Notice> kind, String reason, String remedy) {
        if (given.add(path + remedy)) {
            send(kind.apply(new FieldException(path, reason, remedy).describe(component)));
        }
    }

    private void send(Notice notice) {
        Notices.send(component, notice, reporter);
    }

    void unanchored(Collection<String> paths, String source) {
        UnanchoredTuples.report(source);
        send(Notice.ofWeakness(new FieldException(String.join(", ", paths),
                "it is kept, but the tuples from " + source + " are not anchored, so a crash loses those that came after the last commit",
                "To lose none, give the spout's tuples message ids, anchor them in every bolt, and run ackers.").describe(component)));
    }

    void positionInFields(Collection<String> paths) {
        send(Notice.ofWeakness("Spout \"" + component + "\" seems to have its position only in \"" + String.join("\", \"", paths)
                + "\", so it begins again after a restart, while the bolts go on with their kept fields and get its tuples twice."
                + " Let the spout store its position, unless its input never repeats."));
    }

    /** Storm deletes a worker's errors when its session ends, except the last. The notice therefore also travels in that of the crash. */
    void crashedWithRestoredState(Throwable crash, Collection<String> paths, int task) {
        Notice notice = Notice.ofRestoredState("task " + task + " has failed after it restored " + String.join(", ", paths));
        send(notice);
        crash.addSuppressed(notice);
    }

    void otherThread(String path, String thread) {
        once("thread " + path, List.of(path), (thread == null ? "another thread" : "the thread " + thread) + " changes it", OTHER_THREAD);
    }

    /** Looks for another thread that has changed a map. */
    private void checkMap(KeptField kept) {
        String path = kept.field.path;
        if (kept.table().otherWriter() != null) {
            otherThread(path, kept.table().otherWriter());
        }
    }

    /** Says which objects from {@code prepare} the state cannot keep apart from their copies. That is known once the fields have been restored. */
    private void identities(FieldState state) {
        state.prepared().namedObjects.gaps.forEach((source, reason) -> send(Notice.ofWeakness(new FieldException(String.join(", ", state.paths()),
                "it may refer to the objects that \"" + source + "\" holds after prepare, and " + reason + ", so some become copies in a restart",
                "Store the ids of such objects in place of the objects, or give the worker more heap.").describe(component))));
        String stale = state.prepared().duplicates.takeStale();
        if (stale != null) {
            send(Notice.ofWeakness(new FieldException(String.join(", ", state.snapshotFields().keySet()), "a restored instance of " + stale
                    + " has replaced the one from prepare, to which something that is not kept, such as a gauge, seems to refer still",
                    "Let that code get the object from the bolt's field at each use.").describe(component)));
        }
    }

    void leftBehind() {
        once("left behind", List.of(), "it starts from zero beside its stored field state, because auto keeps no field of this version",
                "The stored state is untouched. Run gust explain for the reason, and name the fields in " + FieldSettings.KEY + ".");
    }

    void skipped(FieldException cause) {
        reporter.reportError(new FieldStateError(cause.withRemedy("The bolt runs as on Storm, and auto keeps none of its fields. Run gust explain, and"
                + " name in " + FieldSettings.KEY + " those that can be kept.").describe(component)));
    }

    void abandoned(FieldException cause) {
        reporter.reportError(new FieldStateError(cause.withRemedy("The bolt goes on as on Storm, and none of its fields is stored from now on. List"
                + " its other fields in " + FieldSettings.KEY + " in place of auto.").describe(component)));
    }

    void takesMuchHeap(KeptField kept) {
        if (kept.table() == null) {
            return; // Its entries are just being moved into its table, and the commit that follows comes here again.
        }
        boolean stays = kept.table().cache.pin() != null || kept.table().whyNumbered() != null;
        String why = stays ? "it is kept as a " + kept.how() : "a call holds all values that it has fetched";
        noticeOnce(kept.field.path, Notice::ofGrowth, "its " + kept.table().size() + " entries will take much of the worker's heap, since " + why,
                "Give the worker the heap that it would need on Storm, or give the bolt more tasks and workers.");
    }

    /** Says which fields the kept ones need and lack, or why the newest version of {@code auto} would not keep them. */
    void checkSelection(Map<String, KeptField> fields) {
        String paths = String.join(", ", fields.keySet());
        Finding objection = fields.values().stream().map(kept -> kept.choice.history().objection()).filter(Objects::nonNull).findFirst().orElse(null);
        List<String> missing = fields.values().stream().flatMap(kept -> kept.choice.traits().needs().stream()).distinct()
                .filter(path -> !FieldPath.overlapsAny(path, fields.keySet())).toList();
        if (objection != null) {
            String without = missing.isEmpty() ? "" : " without " + String.join(", ", missing);
            noticeOnce(paths, Notice::ofWeakness, "it stays kept" + without + ", which auto would not choose today because of " + objection.path() + ": "
                    + objection.reason(), "Change the bolt's code, or name its fields in " + FieldSettings.KEY + ".");
        } else if (!missing.isEmpty()) {
            noticeOnce(paths, Notice::ofWeakness, "it is kept without " + String.join(", ", missing) + ", on which it or an emit may depend, so a restore"
                    + " may be inexact", "Name those fields too if gust explain advises them. With auto, upgrade all daemons and update the topology.");
        }
    }

    void afterCommit(FieldState state) {
        if (given.add("identities")) {
            identities(state);
        }
        state.maps().forEach(this::checkMap);
        if (state.snapshot().length() > Codec.MAX_BYTES / 2) {
            once("large", state.snapshotFields().keySet(), "its snapshot takes " + (state.snapshot().length() >> 20) + " of at most " + (Codec.MAX_BYTES >> 20)
                    + " MiB", FieldException.SHRINK);
        }
        // The first encoding of a snapshot also reads it back and divides it, and any one may include a pause of the JVM.
        long usual = Math.min(state.encodingNanos(), lastEncoding);
        lastEncoding = state.encodingNanos();
        if (usual > TimeUnit.SECONDS.toNanos(timeoutSeconds) / SLOW_FRACTION) {
            once("slow", state.paths(), "encoding it takes " + TimeUnit.NANOSECONDS.toMillis(usual) + " ms, and acks wait up to five times as"
                    + " long, which approaches the message timeout of " + timeoutSeconds + " s", FieldException.SHRINK);
        }
        noticesAfterCommit(state);
    }

    private void noticesAfterCommit(FieldState state) {
        int length = state.snapshot().length();
        if (length > LARGE_SNAPSHOT) {
            noticeOnce(String.join(", ", state.snapshotFields().keySet()), Notice::ofGrowth, "its snapshot takes " + (length >> 20)
                    + " MiB, and the worker ends when it reaches " + (Codec.MAX_BYTES >> 20) + " MiB", FieldException.SHRINK);
        }
        String missed = state.prepared().namedObjects.missed();
        if (missed != null) {
            noticeOnce("", Notice::ofWeakness, "its state refers to an instance of " + missed + " from an earlier prepare or constant,"
                    + " which this worker does not have with the same content, so the bolt gets a copy",
                    "Remove the entries that belong to such objects, if they are obsolete.");
        }
        if (state.prepared().ownerOfUncheckedLambda() != null) {
            noticeOnce("", Notice::ofWeakness, "its state holds a lambda of " + state.prepared().ownerOfUncheckedLambda() + " that an earlier release has"
                    + " stored by its number, so it is now another lambda if the JAR has since added, removed or reordered lambdas in that class",
                    "In that case, submit the JAR that stored it, or remove its entries.");
        }
    }
}
