// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Flow.Edge;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Answers what Nimbus asks about a component before it lets a topology continue kept state. Code that cannot be followed gets the safe answer. */
final class Continuity {
    /** This begins the name of a setting that is a key of the configuration. Go's package basis has the same. */
    private static final String KEY_PREFIX = "conf:";

    private final Analysis analysis;
    private final List<Finding> changed;
    /** It is null if the code cannot be followed. */
    private final Flows flows;

    Continuity(Analysis analysis) {
        this.analysis = analysis;
        changed = analysis.changedFields();
        flows = analysis.uses().flows();
    }

    /** Returns those of some settings that shape the kept fields, which are the named ones or else those that {@code auto} selects. */
    List<String> shaping(List<String> named, List<String> settings) {
        if (flows == null || settings.isEmpty()) {
            return settings;
        }
        List<String> kept = named.isEmpty() ? changed.stream().filter(Finding::isStorable).filter(Finding::isSelected).map(Finding::path).toList() : named;
        Shaping shaping = new Shaping(flows, kept.stream().flatMap(path -> analysis.declarationsOf(path).stream()).toList());
        return settings.stream().filter(setting -> shapes(shaping, kept, setting)).toList();
    }

    private boolean shapes(Shaping shaping, List<String> kept, String setting) {
        if (setting.startsWith(KEY_PREFIX)) {
            return shaping.isShapedByKey(setting.substring(KEY_PREFIX.length()));
        }
        List<Member> fields = analysis.declarationsOf(setting);
        if (kept.stream().anyMatch(path -> (setting + ".").startsWith(path + "."))) {
            return fields.stream().noneMatch(shaping::isAccidental);
        }
        return fields.isEmpty() || fields.stream().anyMatch(shaping::isShapedBy);
    }

    /** Returns the fields on which the named ones depend, and that are not named. One that only an emit depends on is not among them. */
    List<String> lacking(List<String> named) {
        if (flows == null) {
            return List.of();
        }
        return named.stream().flatMap(path -> analysis.field(path).traits().needs().stream()).distinct()
                .filter(need -> named.stream().noneMatch(path -> (need + ".").startsWith(path + ".") || path.startsWith(need + ".")))
                .filter(need -> named.stream().anyMatch(path -> dependsOn(path, need))).toList();
    }

    private boolean dependsOn(String path, String need) {
        Member needed = analysis.declarationOfChanged(need);
        Set<Flow> influence = flows.influenceOf(needed, outerOf(need), true);
        Set<Flow> holders = Stream.of(path, need).flatMap(each -> flows.placesOf(outerOf(each))).collect(Collectors.toSet());
        Set<Flow> direct = flows.reads(needed).reach(Edge.CONTROL, holders, Budget.unlimited());
        return analysis.declarationsOf(path).stream().anyMatch(field -> influence.contains(flows.writes(field)) && changesWithin(field, direct));
    }

    private static String outerOf(String path) {
        return path.split("\\.")[0];
    }

    /** The flows take it for a change of an object if it is put into a new one, as a report or an emit does. A refusal needs a real change. */
    private boolean changesWithin(Member field, Set<Flow> influence) {
        Trace trace = flows.trace;
        if (field.type().startsWith("[") || trace.storesInto(field).anyMatch(store -> !store.initializes())) {
            return true;
        }
        Set<Flow> copies = trace.exits.stream().filter(exit -> exit.site().target().isConstructor()).map(exit -> exit.site().operands().get(0).changes)
                .collect(Collectors.toSet());
        Set<Flow> parts = flows.reads(field).reach(Edge.DATA, copies, Budget.unlimited());
        boolean assigns = trace.stores.stream().filter(store -> !store.initializes() && parts.contains(store.holder().content))
                .anyMatch(store -> influence.contains(flows.writes(store.field())));
        return assigns || trace.exits.stream().map(Trace.Exit::site)
                .filter(site -> Containers.changes(site.target()) && !site.operands().isEmpty() && parts.contains(site.operands().get(0).content))
                .filter(site -> !KnownMethods.isFlat(site.target()) || site.target().owner().equals(field.type()))
                .anyMatch(site -> influence.contains(site.control()) || site.operands().stream().anyMatch(operand -> influence.contains(operand.content)));
    }

    /** Returns what a spout certainly emits again after a restart, or null. */
    String replayed() {
        boolean sharesInput = changed.stream().anyMatch(finding -> finding.cause() == Cause.OTHER_THREAD || analysis.declarationsOf(finding.path()).isEmpty());
        if (flows == null || sharesInput) {
            return null;
        }
        List<Member> position = analysis.position().stream().flatMap(path -> analysis.declarationsOf(path).stream()).toList();
        return new Replay(flows, position, analysis.cursorFields()).input();
    }

    /** Returns the fields in which a bolt may hold the content of tuples that it has acked. */
    List<String> inputHolders() {
        if (acksLater()) {
            return List.of();
        }
        return changed.stream().filter(finding -> finding.cause().mayHoldResults() && holdsInput(finding)).map(Finding::path).distinct().toList();
    }

    private boolean holdsInput(Finding finding) {
        Member field = analysis.declarationOfChanged(finding.path());
        return flows == null || flows.followsInput(field, finding.cause() == Cause.UNSEEN_CHANGE ? Edge.CONTROL : Edge.DATA);
    }

    /** Returns a method to which a bolt gives the content of tuples without waiting for it, or null. */
    String deferredCall() {
        return flows == null || acksLater() ? null : new Buffering(flows).deferredCall();
    }

    private boolean acksLater() {
        return flows != null && new Buffering(flows).acksLater();
    }
}
