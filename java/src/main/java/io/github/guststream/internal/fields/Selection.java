// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import io.github.guststream.internal.analysis.Analysis;
import io.github.guststream.internal.analysis.AnalysisException;
import io.github.guststream.internal.analysis.Finding;
import io.github.guststream.internal.analysis.InputUse;
import io.github.guststream.internal.analysis.Traits;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.storm.topology.BasicBoltExecutor;
import org.apache.storm.topology.CheckpointTupleForwarder;
import org.apache.storm.topology.StatefulBoltExecutor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides which fields of a bolt are kept. */
final class Selection {
    private static final Logger LOG = LoggerFactory.getLogger(Selection.class);
    /** The tasks of a bolt share one analysis, and only its findings stay on the heap. */
    private static final Map<Question, List<Finding>> FINDINGS = new HashMap<>();
    private static final Map<List<String>, InputUse> INPUT_USES = new HashMap<>();
    /** The cache holds findings, so this fact about the whole bolt travels as one. */
    private static final Finding COMPARES_STRINGS = new Finding("", Finding.How.NOT_COVERED, "it compares strings with ==");

    /** Its settings are null for a spout. */
    record Question(String component, Class<?> type, Set<String> submittedClasses, FieldSettings settings) {
        Analysis analyse() {
            return Analysis.of(type.getClassLoader(), type.getName(), submittedClasses);
        }

        String text() {
            return component + " " + type.getName() + " " + new TreeSet<>(submittedClasses) + " " + settings;
        }
    }

    private Selection() {}

    /** Looks through the executors that Storm's client puts around the user's bolt. */
    static Object userBolt(Object bolt) {
        boolean wrapper = bolt instanceof BasicBoltExecutor || bolt instanceof CheckpointTupleForwarder || bolt instanceof StatefulBoltExecutor<?>;
        return wrapper ? userBolt(new FieldPath(bolt, "bolt").get()) : bolt;
    }

    /** Returns why no field of a bolt can be kept, or null. */
    static String refusal(Object bolt) {
        return Analysis.refusalOfExecutor(bolt.getClass().getName());
    }

    /** Returns the fields to keep of a bolt that has not been prepared. It throws a {@link FieldException} if the bolt or one of the fields is refused. */
    static List<FieldChoice> choose(Object bolt, String component, FieldSettings settings, FindingsCache cache, Receivers receivers) {
        String refusal = refusal(bolt);
        if (refusal != null) {
            throw new FieldException(String.join(", ", settings.paths()), refusal, "Remove the bolt from " + FieldSettings.KEY + ".");
        }
        SubmittedObjects submitted = new SubmittedObjects(bolt);
        List<FieldChoice> choices = new ArrayList<>();
        List<Finding> findings = findings(new Question(component, bolt.getClass(), submitted.classes(), settings), cache);
        boolean interns = findings.contains(COMPARES_STRINGS);
        // Releases up to 0.5.0 have kept the fields of such a bolt, and what they have stored stays kept.
        boolean unadvised = settings.auto() && findings.stream().anyMatch(finding -> finding.has(Traits.Flag.UNADVISED));
        if (unadvised) {
            LOG.warn("Bolt {} keeps only the fields that it has stored before, because it has a field that gust explain refuses", component);
        }
        for (Finding finding : findings) {
            boolean leftOut = finding.isLeftOut() || unadvised;
            if (finding.how() == Finding.How.REFUSED) {
                throw new FieldException(finding.path(), finding.reason(), "Remove the field from " + FieldSettings.KEY + "; gust explain lists the others.");
            } else if (finding.isMap() || finding.how() == Finding.How.MAP_LEFT_OUT) {
                String obstacle = submitted.isShared(finding.path()) ? "it was submitted with a second reference to it" : null;
                if (obstacle == null && finding.emitted()) {
                    obstacle = receivers.obstacle();
                }
                choices.add(new FieldChoice(finding.path(), obstacle, pin(finding), sharing(finding), leftOut, interns, finding.traits()));
            } else if (finding.canBeKept() || finding.isLeftOut()) {
                String obstacle = finding.isLeftOut() ? "it is not a map that can be replaced" : finding.reason();
                choices.add(new FieldChoice(finding.path(), obstacle, null, FieldChoice.Sharing.NONE, leftOut, interns, finding.traits()));
            }
        }
        return choices;
    }

    private static FieldChoice.Sharing sharing(Finding finding) {
        if (!finding.holders().isEmpty()) {
            return FieldChoice.Sharing.HELD;
        }
        return finding.isConditional() ? FieldChoice.Sharing.LENT : FieldChoice.Sharing.NONE;
    }

    private static String pin(Finding finding) {
        return switch (finding.how()) {
            case COMPACT_MAP, TRACKED_MAP, SHARED_MAP -> null;
            case PINNED_MAP -> causeIn(finding.reason());
            default -> "it is a statistic that was stored earlier; name it in " + FieldSettings.KEY;
        };
    }

    /** The cause follows a colon. Each remark after it begins with a semicolon. */
    private static String causeIn(String reason) {
        return reason.substring(reason.indexOf(": ") + 2).split("; ", 2)[0];
    }

    /** Must be called before the spout is opened. */
    static Question questionOf(Object spout, String component) {
        return new Question(component, spout.getClass(), new SubmittedObjects(spout).classes(), null);
    }

    /** Returns the fields in which a spout seems to have its only position. */
    static List<String> position(Question spout, FindingsCache cache) {
        return findings(spout, cache).stream().map(Finding::path).toList();
    }

    /** Returns what a bolt does with its input. It is given by the classes that it was serialized with. */
    static synchronized InputUse inputUse(List<String> serialized, FindingsCache cache) {
        return INPUT_USES.computeIfAbsent(serialized, unused -> {
            try {
                // The cache holds findings, so the answer travels as the reason of one.
                return InputUse.valueOf(cache.computeIfAbsent("the input of " + serialized, () -> {
                    Analysis analysis = Analysis.of(Thread.currentThread().getContextClassLoader(), Analysis.componentClass(serialized), serialized);
                    return List.of(new Finding("", Finding.How.NOT_COVERED, analysis.inputUse().name()));
                }).get(0).reason());
            } catch (AnalysisException | LinkageError e) {
                return InputUse.CHANGES;
            }
        });
    }

    /** One analysis runs at a time, which bounds the memory that a starting worker needs. */
    private static synchronized List<Finding> findings(Question question, FindingsCache cache) {
        return FINDINGS.computeIfAbsent(question, unused -> lookUp(question, cache));
    }

    private static List<Finding> analyse(Question question) {
        Analysis analysis = question.analyse();
        if (question.settings == null) {
            return analysis.position().stream().map(path -> new Finding(path, Finding.How.NOT_COVERED, "")).toList();
        }
        List<Finding> fields = question.settings.auto() ? selected(analysis) : named(analysis, question.settings.paths());
        return analysis.comparesStrings() ? Stream.concat(fields.stream(), Stream.of(COMPARES_STRINGS)).toList() : fields;
    }

    /** An unadvised field is judged like a named one, in case it has been stored before. */
    private static List<Finding> selected(Analysis analysis) {
        List<Finding> changed = analysis.changedFields();
        return changed.stream().map(finding -> !finding.has(Traits.Flag.UNADVISED) ? finding
                : analysis.field(finding.path()).among(changed).with(finding.traits())).map(Selection::unlessRefusedOnlyNow).toList();
    }

    private static Finding unlessRefusedOnlyNow(Finding finding) {
        boolean onlyNow = finding.has(Traits.Flag.UNADVISED) && finding.how() == Finding.How.REFUSED;
        return onlyNow ? new Finding(finding.path(), Finding.How.NOT_COVERED, finding.reason()).with(finding.traits()) : finding;
    }

    private static List<Finding> named(Analysis analysis, List<String> paths) {
        List<Finding> named = paths.stream().map(path -> judgeNamed(analysis, path)).toList();
        return named.stream().map(finding -> finding.among(named)).toList();
    }

    private static List<Finding> lookUp(Question question, FindingsCache cache) {
        boolean auto = question.settings != null && question.settings.auto();
        List<String> paths = question.settings == null ? List.of() : question.settings.paths();
        try {
            List<Finding> found = cache.computeIfAbsent(question.text(), () -> analyse(question));
            if (auto) {
                logChoice(question.component, found);
            }
            return found;
        } catch (AnalysisException | LinkageError e) {
            String reason = "the bolt could not be analysed: " + (e instanceof AnalysisException ? e.getMessage() : e);
            if (auto) {
                LOG.warn("Bolt {} keeps no field, because {}. Name its fields in {}.", question.component, reason, FieldSettings.KEY);
            }
            return paths.stream().map(path -> new Finding(path, Finding.How.SNAPSHOT, reason)).toList();
        }
    }

    /** A field that the user has named is refused here only for its type. What it really holds is checked at each commit. */
    private static Finding judgeNamed(Analysis analysis, String path) {
        String refusal = analysis.refusalOfType(path);
        if (refusal != null) {
            return new Finding(path, Finding.How.REFUSED, refusal);
        }
        Finding finding = analysis.field(path);
        return finding.canBeKept() ? finding : new Finding(path, Finding.How.SNAPSHOT, finding.reason()).with(finding.traits());
    }

    private static void logChoice(String component, List<Finding> found) {
        found.stream().filter(finding -> finding.how() == Finding.How.NOT_COVERED || finding.isLeftOut()).filter(finding -> !finding.equals(COMPARES_STRINGS))
                .forEach(finding -> LOG.info("Bolt {} does not keep its field {}, because {}", component, finding.path(), finding.reason()));
        LOG.info("For bolt {}, auto is the same as {}", component, asConfiguration(component, found));
    }

    static String asConfiguration(String component, List<Finding> found) {
        boolean refused = found.stream().anyMatch(finding -> finding.how() == Finding.How.REFUSED || finding.has(Traits.Flag.UNADVISED));
        return FieldSettings.KEY + ": {" + quote(component) + ": "
                + found.stream().filter(finding -> finding.canBeKept() && !refused).map(finding -> quote(finding.path())).toList() + "}";
    }

    private static String quote(String name) {
        return '"' + name.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }
}
