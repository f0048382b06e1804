// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.zip.ZipFile;

/**
 * The program behind {@code gust explain} and {@code gust doctor}. Its arguments are a topology's JARs, which must not be on its class path.
 *
 * <p>Each line of its input has the class names in one serialized component, in their order and separated by spaces. After a tab, it may have the
 * paths that the configuration names, and after another the settings that have changed. It answers each with one line of JSON.
 */
public final class Survey {
    private Survey() {}

    public static void main(String[] args) throws IOException {
        List<ZipFile> jars = new ArrayList<>();
        for (String path : args) {
            jars.add(new ZipFile(path));
        }
        ClassLoader files = resourcesOf(jars);
        PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
        new String(System.in.readAllBytes(), StandardCharsets.UTF_8).lines().map(line -> line.split("\t")).forEach(parts ->
                out.println(describe(files, words(parts, 0), words(parts, 1), words(parts, 2))));
    }

    private static List<String> words(String[] parts, int index) {
        return index < parts.length && !parts[index].isEmpty() ? List.of(parts[index].split(" ")) : List.of();
    }

    /** Unlike a URLClassLoader, the result cannot load the JARs' classes, and does not follow their manifests and indexes to other places. */
    private static ClassLoader resourcesOf(List<ZipFile> jars) {
        return new ClassLoader() {
            @Override
            public InputStream getResourceAsStream(String name) {
                InputStream provided = super.getResourceAsStream(name);
                ZipFile jar = jars.stream().filter(candidate -> candidate.getEntry(name) != null).findFirst().orElse(null);
                try {
                    return provided != null || jar == null ? provided : jar.getInputStream(jar.getEntry(name));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        };
    }

    static String describe(ClassLoader files, List<String> serialized, List<String> named, List<String> settings) {
        String type = Analysis.componentClass(serialized);
        String start = "{\"class\":" + quote(type);
        String refusal = Analysis.refusalOfExecutor(type);
        if (refusal != null) {
            return start + ",\"refusal\":" + quote(refusal) + bufferingOfWindow(files, serialized) + "}";
        }
        try {
            Analysis analysis = Analysis.of(files, type, serialized);
            String position = analysis.isSpout() ? ",\"position\":" + analysis.position().stream().map(Survey::quote).toList() : "";
            Continuity continuity = new Continuity(analysis);
            String continues = analysis.isSpout() ? optional("replays", continuity.replayed())
                    : ",\"shaping\":" + continuity.shaping(named, settings).stream().map(Survey::quote).toList()
                            + ",\"lacking\":" + continuity.lacking(named).stream().map(Survey::quote).toList() + buffering(continuity);
            return start + ",\"fields\":" + analysis.changedFields().stream().map(Survey::toJson).toList() + position + continues
                    + ",\"results\":" + analysis.results().stream().map(Survey::quote).toList()
                    + ",\"input\":" + quote(analysis.inputUse().name().toLowerCase(Locale.ROOT)) + ",\"unknown\":" + unknown(analysis, named) + "}";
        } catch (AnalysisException e) {
            return start + ",\"error\":" + quote(e.getMessage()) + "}";
        }
    }

    private static String buffering(Continuity continuity) {
        return ",\"holders\":" + continuity.inputHolders().stream().map(Survey::quote).toList() + optional("defers", continuity.deferredCall());
    }

    /** Storm acks a window's tuples only after the user's bolt has seen them, so only what that bolt holds itself counts. */
    private static String bufferingOfWindow(ClassLoader files, List<String> serialized) {
        List<String> inner = serialized.stream().filter(name -> !name.startsWith("org.apache.storm.topology.")).toList();
        try {
            boolean isWindowed = Analysis.componentClass(serialized).endsWith("WindowedBoltExecutor");
            return isWindowed ? buffering(new Continuity(Analysis.of(files, Analysis.componentClass(inner), serialized))) : "";
        } catch (AnalysisException e) {
            return "";
        }
    }

    private static String optional(String name, String text) {
        return text == null ? "" : "," + quote(name) + ":" + quote(text);
    }

    private static String unknown(Analysis analysis, List<String> named) {
        StringJoiner object = new StringJoiner(",", "{", "}");
        for (String path : named) {
            List<String> alternatives = analysis.alternativesTo(path);
            if (alternatives != null) {
                object.add(quote(path) + ":" + alternatives.stream().map(Survey::quote).toList());
            }
        }
        return object.toString();
    }

    static String toJson(Finding finding) {
        String stored = switch (finding.form()) {
            case COMPACT_MAP -> "compact map";
            case TRACKED_MAP, SHARED_MAP, PINNED_MAP -> "tracked map";
            case SNAPSHOT, NONE -> "snapshot";
        };
        String unselected = finding.isRefused() ? "refused" : "not covered";
        String how = finding.isSelected() ? stored : unselected;
        String needs = finding.traits().needs().isEmpty() ? "" : ",\"needs\":" + finding.traits().needs().stream().map(Survey::quote).toList();
        return "{\"path\":" + quote(finding.path()) + ",\"how\":" + quote(how) + ",\"reason\":" + quote(finding.reason())
                + ",\"emitted\":" + finding.storage().emitted() + needs + "}";
    }

    private static String quote(String text) {
        return text.codePoints().mapToObj(c -> c < ' ' || c == '"' || c == '\\' ? String.format("\\u%04x", c) : Character.toString(c))
                .collect(Collectors.joining("", "\"", "\""));
    }
}
