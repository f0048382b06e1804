// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Hashes the byte code of the lambdas in a class file. A compiler numbers their methods, so a name may mean another lambda in the next build. The
 * hash does not depend on those numbers, or on anything else in the class. It is stored, and Go's package classfile computes the same.
 *
 * <p>It follows the formats of {@link ClassFile}. A reference is hashed as its target.
 */
final class LambdaCode {
    /** The names that the compilers of Java, Kotlin and Scala give to the methods of lambdas. */
    static final Pattern NUMBERED = Pattern.compile("lambda[$-]|\\$anonfun\\$");

    private static final int NAME_AND_TYPE = 12;
    private static final ClassValue<Map<String, Long>> OF_CLASS = new ClassValue<>() {
        @Override
        protected Map<String, Long> computeValue(Class<?> type) {
            ClassFile file = ClassFile.of(type);
            // Without a file, its lambdas are stored by their names, and those that were stored with a hash are refused.
            return file == null ? Map.of() : new LambdaCode(file).hashes;
        }
    };

    private final Map<String, Long> hashes = new TreeMap<>();
    private final ClassFile file;

    private LambdaCode(ClassFile file) {
        this.file = file;
        file.bodies.keySet().removeIf(method -> !NUMBERED.matcher(method).find());
        file.bodies.keySet().forEach(this::body);
    }

    /** Returns the hashes of a class's lambdas by the name and the descriptor of their methods. */
    static Map<String, Long> of(Class<?> type) {
        return OF_CLASS.get(type);
    }

    /** Hashes a method's descriptor, its instructions and its exception handlers. */
    private long body(String method) {
        if (hashes.putIfAbsent(method, 0L) == null) { // The 0 ends a recursion, which no lambda has.
            List<Integer> starts = file.instructions(method);
            int end = starts.remove(starts.size() - 1);
            long hash = ClassTable.hash(method.substring(method.indexOf('(')));
            for (int at : starts) {
                hash = hash(hash, at, file.formatOfInstruction(at, starts.get(0)), starts);
            }
            hashes.put(method, hash(hash, end + 2, "p-p-p-C-".repeat(file.bytes.getChar(end)), starts));
        }
        return hashes.get(method);
    }

    private long constant(int index) {
        int at = file.constants[index];
        boolean isLambda = file.bytes.get(at) == NAME_AND_TYPE && file.bodies.containsKey(file.member(at + 1));
        return isLambda ? body(file.member(at + 1)) : hash(0, at, index == 0 ? "" : file.formatOfConstant(at), List.of());
    }

    private long hash(long initial, int at, String format, List<Integer> starts) {
        ByteBuffer bytes = file.bytes;
        long hash = initial;
        for (int i = 0; i < format.length(); i++) {
            hash = format.charAt(i) == '-' ? hash : GraphWriter.below(hash, switch (format.charAt(i)) {
                case 'c' -> constant(bytes.get(at + i) & 0xFF);
                case 'C' -> constant(bytes.getChar(at + i));
                case 'B' -> bootstrap(file.bootstraps.get(bytes.getChar(at + i)), starts);
                case 'j' -> starts.indexOf(at + bytes.getShort(at + i));
                case 'J' -> starts.indexOf(at + bytes.getInt(at + i));
                case 'p' -> starts.indexOf(starts.get(0) + bytes.getChar(at + i));
                default -> bytes.get(at + i) & 0xFF;
            });
        }
        return hash;
    }

    private long bootstrap(int at, List<Integer> starts) {
        return hash(0, at, file.formatOfBootstrap(at), starts);
    }
}
