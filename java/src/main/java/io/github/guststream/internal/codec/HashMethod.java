// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * What the byte code shows of how one of the topology's classes computes its hash code.
 *
 * @param byIdentity whether the class inherits the hash code of Object
 * @param caches the fields that do nothing but remember a hash code, each with its value before that is computed
 * @param isFixed whether the hash code is a field that the constructor computes from the hash codes of other objects
 * @param usesIdentity whether the hash code includes that of a class, or of a constant that has only its identity
 */
record HashMethod(boolean byIdentity, Map<Field, Object> caches, boolean isFixed, boolean usesIdentity) {
    private static final String HASH_CODE = "hashCode:()I";
    /** The methods that return a hash code, and the helpers that compilers and authors give them. */
    private static final Pattern HASHING = Pattern.compile("(?i)\\w*hash[\\w$]*:\\(\\)[IJ]");
    private static final Pattern COMBINING = Pattern.compile("hash(Code)?:.*");
    private static final Map<Class<?>, Object> UNSET = Map.of(int.class, 0, long.class, 0L, byte.class, (byte) 0, boolean.class, false);
    private static final int MINUS_ONE = 2;
    private static final int LDC = 18;
    private static final int LDC_WIDE = 19;
    private static final int STORE_INTO_ARRAY = 83;
    private static final int GET_STATIC = 178;
    private static final int GET_FIELD = 180;
    private static final int PUT_FIELD = 181;
    private static final int CALL_VIRTUAL = 182;
    private static final int CALL_STATIC = 184;
    private static final int CALL_INTERFACE = 185;
    private static final int CLASS_CONSTANT = 7;
    private static final ClassValue<HashMethod> OF_CLASS = new ClassValue<>() {
        @Override
        protected HashMethod computeValue(Class<?> type) {
            boolean byIdentity = hashesByIdentity(type);
            return byIdentity || Layout.isJdk(type) ? new HashMethod(byIdentity, Map.of(), false, false) : new Code(type).examine();
        }
    };

    /** One instruction. The member is empty, or has a name, a colon and a descriptor. */
    private record Step(int opcode, String owner, String member) {
        boolean calls(Pattern methods) {
            return opcode >= CALL_VIRTUAL && methods.matcher(member).matches();
        }
    }

    static HashMethod of(Class<?> type) {
        return OF_CLASS.get(type);
    }

    private static boolean hashesByIdentity(Class<?> type) {
        try {
            return !type.isInterface() && type.getMethod("hashCode").getDeclaringClass() == Object.class;
        } catch (NoSuchMethodException | LinkageError e) {
            return false; // One of its methods names an optional dependency that the JAR lacks.
        }
    }

    /** Gives an object's caches their first values. */
    void forget(Object object) {
        caches.forEach((field, unset) -> Instances.set(field, object, unset));
    }

    /** The methods of a class and of its superclasses. Those with one signature count as one. */
    private static final class Code {
        private final Class<?> type;
        private final Map<String, List<Step>> methods = new HashMap<>();
        private final Set<String> owners = new HashSet<>();
        private final Set<String> hashing = new HashSet<>();

        Code(Class<?> type) {
            this.type = type;
            Layout.lineage(type).takeWhile(each -> !Layout.isJdk(each)).forEach(each -> {
                owners.add(each.getName().replace('.', '/'));
                ClassFile file = ClassFile.of(each);
                if (file != null) {
                    file.bodies.keySet().forEach(method -> read(file, method));
                }
            });
            methods.keySet().stream().filter(HASHING.asMatchPredicate()).forEach(hashing::add);
        }

        private void read(ClassFile file, String method) {
            List<Integer> starts = file.instructions(method);
            List<Step> steps = methods.computeIfAbsent(method.replace("(", ":("), unused -> new ArrayList<>());
            for (int at : starts.subList(0, starts.size() - 1)) {
                int opcode = file.bytes.get(at) & 0xFF;
                if (opcode >= GET_STATIC && opcode <= CALL_INTERFACE) {
                    int reference = file.target(at + 1);
                    int signature = file.target(reference + 3) + 1;
                    steps.add(new Step(opcode, file.text(file.target(reference + 1) + 1), file.text(signature) + ":" + file.text(signature + 2)));
                } else if (opcode == LDC || opcode == LDC_WIDE) {
                    int constant = opcode == LDC ? file.constants[file.bytes.get(at + 1) & 0xFF] : file.target(at + 1);
                    steps.add(new Step(LDC, "", file.bytes.get(constant) == CLASS_CONSTANT ? ":Ljava/lang/Class;" : ""));
                } else {
                    steps.add(new Step(opcode, "", ""));
                }
            }
        }

        HashMethod examine() {
            Map<Field, Object> caches = new HashMap<>();
            boolean isFixed = false;
            for (Field field : Instances.declaredFields(type).filter(each -> UNSET.containsKey(each.getType()) || each.getType() == Integer.class).toList()) {
                String member = field.getName() + ":" + field.getType().descriptorString();
                if (isCache(member) && !Modifier.isFinal(field.getModifiers()) && field.trySetAccessible()) {
                    caches.put(field, startsAtMinusOne(member) ? Integer.valueOf(-1) : UNSET.get(field.getType()));
                } else {
                    isFixed |= isFixed(member);
                }
            }
            return new HashMethod(false, caches, isFixed, hashing.stream().map(methods::get).anyMatch(this::hashesAnIdentity));
        }

        private boolean uses(String method, int opcode, String member) {
            return methods.get(method).stream().anyMatch(step -> step.opcode == opcode && step.member.equals(member) && owners.contains(step.owner));
        }

        /** Other methods may reset a cache, and {@code equals} may compare it first. */
        private boolean isCache(String member) {
            return hashing.stream().anyMatch(method -> uses(method, PUT_FIELD, member)) && methods.keySet().stream()
                    .filter(method -> uses(method, GET_FIELD, member)).allMatch(method -> hashing.contains(method) || method.startsWith("equals:"));
        }

        private boolean startsAtMinusOne(String member) {
            return member.endsWith("I") && methods.keySet().stream().filter(method -> method.startsWith("<init>")).map(methods::get)
                    .anyMatch(steps -> IntStream.range(1, steps.size()).anyMatch(i -> steps.get(i - 1).opcode == MINUS_ONE
                            && steps.get(i).opcode == PUT_FIELD && steps.get(i).member.equals(member)));
        }

        /** A constructor that asks an enum for its name or its ordinal is taken to hash that. */
        private boolean isFixed(String member) {
            boolean returned = methods.containsKey(HASH_CODE) && uses(HASH_CODE, GET_FIELD, member)
                    && methods.get(HASH_CODE).stream().allMatch(step -> step.member.isEmpty() || step.member.equals(member));
            if (!returned) {
                return false;
            }
            List<Step> steps = methods.keySet().stream().filter(method -> hashing.contains(method) || uses(method, PUT_FIELD, member))
                    .flatMap(method -> methods.get(method).stream()).toList();
            return steps.stream().anyMatch(step -> step.calls(COMBINING)) && steps.stream().noneMatch(step -> step.member.matches("(ordinal|name):\\(\\).*"));
        }

        private boolean hashesAnIdentity(List<Step> steps) {
            return IntStream.range(1, steps.size()).filter(i -> steps.get(i).member.equals(HASH_CODE) || steps.get(i).opcode == STORE_INTO_ARRAY)
                    .anyMatch(i -> yieldsAnIdentity(steps.get(i - 1)));
        }

        private boolean yieldsAnIdentity(Step step) {
            boolean isGetter = step.opcode == CALL_STATIC && step.member.contains("()");
            boolean isConstant = step.opcode == LDC || step.opcode == GET_STATIC || isGetter;
            if (!isConstant || !step.member.endsWith(";")) {
                return step.member.equals("getClass:()Ljava/lang/Class;");
            }
            String name = step.member.replaceFirst(".*[:)]L(.*);", "$1").replace('/', '.');
            try {
                Class<?> yielded = Class.forName(name, false, type.getClassLoader());
                boolean isPlainObject = yielded != Object.class && hashesByIdentity(yielded);
                return yielded.isEnum() || isPlainObject;
            } catch (ClassNotFoundException | LinkageError e) {
                return false;
            }
        }
    }
}
