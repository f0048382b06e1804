// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Flow.Edge;
import java.util.List;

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
        List<Flow> writes = named.stream().flatMap(path -> analysis.declarationsOf(path).stream()).map(flows::writes).toList();
        return named.stream().flatMap(path -> analysis.field(path).traits().needs().stream()).distinct()
                .filter(need -> named.stream().noneMatch(path -> (need + ".").startsWith(path + ".") || path.startsWith(need + ".")))
                .filter(need -> writes.stream().anyMatch(flows.influenceOf(analysis.declarationOfChanged(need), need.split("\\.")[0], true)::contains)).toList();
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
