// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntConsumer;

/**
 * Finds the constants and the instructions in the file of a loaded class. Its numbers are positions in that file.
 *
 * <p>A format has one letter for each byte of an instruction or a constant. The byte at {@code b} stands for itself, and one at {@code -} continues
 * a reference or is padding. The other letters begin a reference: {@code c} and {@code C} to a constant, {@code B} to a bootstrap method,
 * {@code j} and {@code J} to an instruction relative to this one, and {@code p} to an instruction relative to the first.
 */
final class ClassFile {
    /** The formats of the constants by their tags, and of the instructions by their opcodes. Those marked with ? have no fixed length. */
    private static final String[] CONSTANTS = "? ? ? bbbbb bbbbb bbbbbbbbb bbbbbbbbb bC- bC- bC-C- bC-C- bC-C- bC-C- ? ? bbC- bC- bB-C- bB-C-".split(" ");
    private static final String[] INSTRUCTIONS = ("b ".repeat(16) + "bb bbb -c -C- -C- " + "bb ".repeat(5) + "b ".repeat(28) + "bb ".repeat(5)
            + "b ".repeat(73) + "bbb " + "b ".repeat(20) + "bj- ".repeat(16) + "bb ? ? " + "b ".repeat(6) + "bC- ".repeat(7)
            + "bC-bb bC-bb bC- bb bC- b b bC- bC- b b ? bC-b bj- bj- bJ--- bJ---").split(" ");
    private static final int UTF8 = 1;
    private static final int LONG = 5;
    private static final int DOUBLE = 6;
    private static final int IINC = 132;
    private static final int TABLE_SWITCH = 170;
    private static final int LOOKUP_SWITCH = 171;
    private static final int WIDE = 196;

    final ByteBuffer bytes;
    final int[] constants;
    final List<Integer> bootstraps = new ArrayList<>();
    /** The code of each method, by its name and its descriptor. */
    final Map<String, Integer> bodies = new TreeMap<>();

    private ClassFile(byte[] content) {
        bytes = ByteBuffer.wrap(content).position(8);
        constants = new int[bytes.getChar()];
        for (int i = 1; i < constants.length; i++) {
            int at = bytes.position();
            constants[i] = at;
            bytes.position(at + formatOfConstant(at).length());
            i += bytes.get(at) == LONG || bytes.get(at) == DOUBLE ? 1 : 0;
        }
        bytes.position(bytes.position() + 8 + 2 * bytes.getChar(bytes.position() + 6));
        for (int fieldsThenMethods = 0; fieldsThenMethods < 2; fieldsThenMethods++) {
            for (int left = bytes.getChar(); left > 0; left--) {
                String member = member(bytes.position() + 2);
                bytes.position(bytes.position() + 6);
                readAttributes("Code", at -> bodies.put(member, at));
            }
        }
        readAttributes("BootstrapMethods", table -> {
            for (int at = table + 2; bootstraps.size() < bytes.getChar(table); at += formatOfBootstrap(at).length()) {
                bootstraps.add(at);
            }
        });
    }

    /** Returns null for a class without a readable file. */
    static ClassFile of(Class<?> type) {
        try (InputStream in = type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
            return in == null ? null : new ClassFile(in.readAllBytes());
        } catch (IOException | RuntimeException e) {
            return null;
        }
    }

    private void readAttributes(String wanted, IntConsumer atContent) {
        for (int left = bytes.getChar(); left > 0; left--) {
            int at = bytes.position();
            if (text(at).equals(wanted)) {
                atContent.accept(at + 6);
            }
            bytes.position(at + 6 + bytes.getInt(at + 2));
        }
    }

    /** Follows a reference to a constant. */
    int target(int reference) {
        return constants[bytes.getChar(reference)];
    }

    String text(int reference) {
        int at = target(reference);
        return new String(bytes.array(), at + 3, bytes.getChar(at + 1), StandardCharsets.UTF_8);
    }

    /** Joins a name and a descriptor. */
    String member(int references) {
        return text(references) + text(references + 2);
    }

    /** Returns the instructions of a method, and then the end of the last one. */
    List<Integer> instructions(String method) {
        int first = bodies.get(method) + 8;
        int end = first + bytes.getInt(first - 4);
        List<Integer> starts = new ArrayList<>();
        for (int at = first; at < end; at += formatOfInstruction(at, first).length()) {
            starts.add(at);
        }
        starts.add(end);
        return starts;
    }

    String formatOfConstant(int at) {
        return bytes.get(at) == UTF8 ? "b".repeat(3 + bytes.getChar(at + 1)) : CONSTANTS[bytes.get(at)];
    }

    String formatOfBootstrap(int at) {
        return "C-bb" + "C-".repeat(bytes.getChar(at + 2));
    }

    String formatOfInstruction(int at, int first) {
        int padding = 3 - (at - first) % 4;
        int table = at + padding + 5;
        return switch (bytes.get(at) & 0xFF) {
            case TABLE_SWITCH -> "b" + "-".repeat(padding) + "J---bbbbbbbb" + "J---".repeat(bytes.getInt(table + 4) - bytes.getInt(table) + 1);
            case LOOKUP_SWITCH -> "b" + "-".repeat(padding) + "J---bbbb" + "bbbbJ---".repeat(bytes.getInt(table));
            case WIDE -> (bytes.get(at + 1) & 0xFF) == IINC ? "bbbbbb" : "bbbb";
            default -> INSTRUCTIONS[bytes.get(at) & 0xFF];
        };
    }
}
