// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import io.github.guststream.internal.analysis.Analysis;
import io.github.guststream.internal.analysis.AnalysisException;
import io.github.guststream.internal.analysis.Finding;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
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

    private record Question(String component, Class<?> type, Set<String> submittedClasses, FieldSettings settings) {}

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
    static List<FieldChoice> choose(Object bolt, String component, FieldSettings settings) {
        String refusal = refusal(bolt);
        if (refusal != null) {
            throw new FieldException(String.join(", ", settings.paths()), refusal, "Remove the bolt from " + FieldSettings.KEY + ".");
        }
        SubmittedObjects submitted = new SubmittedObjects(bolt);
        List<FieldChoice> choices = new ArrayList<>();
        for (Finding finding : findings(new Question(component, bolt.getClass(), submitted.classes(), settings))) {
            if (finding.how() == Finding.How.REFUSED) {
                throw new FieldException(finding.path(), finding.reason(), "Remove the field from " + FieldSettings.KEY + "; gust explain lists the others.");
            } else if (finding.isMap()) {
                choices.add(new FieldChoice(finding.path(), submitted.isShared(finding.path()) ? "it was submitted with a second reference to it" : null));
            } else if (finding.canBeKept()) {
                choices.add(new FieldChoice(finding.path(), finding.reason()));
            }
        }
        return choices;
    }

    /** One analysis runs at a time, which bounds the memory that a starting worker needs. */
    private static synchronized List<Finding> findings(Question question) {
        return FINDINGS.computeIfAbsent(question, Selection::analyse);
    }

    private static List<Finding> analyse(Question question) {
        List<String> paths = question.settings.paths();
        try {
            Analysis analysis = Analysis.of(question.type.getClassLoader(), question.type.getName(), question.submittedClasses);
            if (!question.settings.auto()) {
                return paths.stream().map(path -> named(analysis, path)).toList();
            }
            List<Finding> found = analysis.changedFields();
            logChoice(question.component, found);
            return found;
        } catch (AnalysisException | LinkageError e) {
            String reason = "the bolt could not be analysed: " + (e instanceof AnalysisException ? e.getMessage() : e);
            if (question.settings.auto()) {
                LOG.warn("Bolt {} keeps no field, because {}. Name its fields in {}.", question.component, reason, FieldSettings.KEY);
            }
            return paths.stream().map(path -> new Finding(path, Finding.How.SNAPSHOT, reason)).toList();
        }
    }

    /** A field that the user has named is refused here only for its type. What it really holds is checked at each commit. */
    private static Finding named(Analysis analysis, String path) {
        String refusal = analysis.refusalOfType(path);
        if (refusal != null) {
            return new Finding(path, Finding.How.REFUSED, refusal);
        }
        Finding finding = analysis.field(path);
        return finding.canBeKept() ? finding : new Finding(path, Finding.How.SNAPSHOT, finding.reason());
    }

    private static void logChoice(String component, List<Finding> found) {
        found.stream().filter(finding -> finding.how() == Finding.How.NOT_COVERED)
                .forEach(finding -> LOG.info("Bolt {} does not keep its field {}, because {}", component, finding.path(), finding.reason()));
        LOG.info("For bolt {}, auto is the same as {}", component, asConfiguration(component, found));
    }

    static String asConfiguration(String component, List<Finding> found) {
        boolean refused = found.stream().anyMatch(finding -> finding.how() == Finding.How.REFUSED);
        return FieldSettings.KEY + ": {" + quote(component) + ": "
                + found.stream().filter(finding -> finding.canBeKept() && !refused).map(finding -> quote(finding.path())).toList() + "}";
    }

    private static String quote(String name) {
        return '"' + name.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }
}
