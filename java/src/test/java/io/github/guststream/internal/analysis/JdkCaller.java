// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The source of a bolt that calls one method of the JDK. The receiver, each argument and each of their parts is in a field of its own. */
final class JdkCaller {
    /**
     * A probe or a function records in its fields what happens to it. The bits of {@code variant} choose numbers, and whether probes are equal.
     * A search visits only the first elements, because a skip list of probes, which have no consistent order, may have no end.
     */
    static final String COMMON = """
            class Probe implements Comparable<Object> {
                boolean examined, given, inResult, inOperand;
                public String toString() { examined = true; return getClass().getName(); }
                public int hashCode() { examined = true; return 0; }
                public boolean equals(Object other) { examined = true; return Caller.bit(3) == 1; }
                public int compareTo(Object other) { examined = true; return 1 - Caller.bit(3); }
            }
            class Fn { boolean called; Object returns; }
            abstract class Search {
                int depth;
                Object input;
                abstract void mark(Probe probe);
                void in(Object o) {
                    if (o instanceof Probe) mark((Probe) o);
                    if (o instanceof Fn || depth > 3) return;
                    depth++;
                    try { within(o); } catch (RuntimeException e) { }
                    depth--;
                }
                void within(Object o) {
                    if (o instanceof Object[]) for (Object part : (Object[]) o) in(part);
                    if (o instanceof Map) within(((Map) o).entrySet());
                    if (o instanceof Map.Entry) { in(((Map.Entry) o).getKey()); in(((Map.Entry) o).getValue()); }
                    if (o instanceof Iterable) { Iterator all = ((Iterable) o).iterator(); for (int i = 0; i < 9 && all.hasNext(); i++) in(all.next()); }
                    if (o instanceof Iterator) in(((Iterator) o).next());
                    if (o instanceof Enumeration) in(((Enumeration) o).nextElement());
                    if (o instanceof Spliterator) ((Spliterator) o).tryAdvance(this::in);
                    if (o instanceof BaseStream) { Iterator all = ((BaseStream) o).iterator(); in(all.next()); in(all.next()); }
                    if (o instanceof Optional) in(((Optional) o).get());
                    if (o instanceof AtomicReference) in(((AtomicReference) o).get());
                    if (o instanceof AtomicReferenceArray) in(((AtomicReferenceArray) o).get(0));
                    if (o instanceof java.lang.ref.Reference) in(((java.lang.ref.Reference) o).get());
                    if (o instanceof ThreadLocal) in(((ThreadLocal) o).get());
                    if (o instanceof CompletableFuture) in(((CompletableFuture) o).getNow(null));
                    if (input == null) return;
                    if (o instanceof Collector) in(Stream.of(input, input).collect((Collector) o));
                    if (o instanceof Function) in(((Function) o).apply(input));
                    if (o instanceof BiFunction) in(((BiFunction) o).apply(input, input));
                    if (o instanceof Predicate) ((Predicate) o).test(input);
                    if (o instanceof Consumer) ((Consumer) o).accept(input);
                    if (o instanceof Comparator) ((Comparator) o).compare(input, input);
                }
            }
            class Given extends Search { void mark(Probe probe) { probe.given = true; } }
            class InResult extends Search { void mark(Probe probe) { probe.inResult = true; } }
            class InOperand extends Search { void mark(Probe probe) { probe.inOperand = true; } }
            abstract class Caller implements IRichBolt {
                static int variant;
                Object result;
                Object input = new Probe();
                static int bit(int position) { return variant >> position & 1; }
                static Collection with(Collection all, Object element) { all.add(element); return all; }
                static Map with(Map map, Object key, Object value) { map.put(key, value); return map; }
                public void declareOutputFields(OutputFieldsDeclarer declarer) { }
                public void cleanup() { Search search = new InResult(); search.input = input; search.in(result); searchOperands(new InOperand()); }
                abstract void searchOperands(Search search);
                public Map<String, Object> getComponentConfiguration() {
                    if (result instanceof Collection) ((Collection) result).clear();
                    if (result instanceof Map) ((Map) result).clear();
                    if (result instanceof Map.Entry) ((Map.Entry) result).setValue(null);
                    // No contract says that the Enumeration of a ConcurrentHashMap is an Iterator too.
                    if (result instanceof Iterator && !(result instanceof Enumeration)) ((Iterator) result).remove();
                    if (result instanceof Object[]) ((Object[]) result)[0] = null;
                    if (result instanceof byte[]) ((byte[]) result)[0] = 9;
                    if (result instanceof java.nio.ByteBuffer) ((java.nio.ByteBuffer) result).put(0, (byte) 9);
                    if (result instanceof java.nio.IntBuffer) ((java.nio.IntBuffer) result).put(0, 9);
                    if (result instanceof Appendable) try { ((Appendable) result).append('9'); } catch (java.io.IOException e) { }
                    return null;
                }
            }
            """;

    /** How to make an object of a class. Each # stands for a new probe. A parameter gets the first object that fits. */
    static final Map<Class<?>, String> OBJECTS = objects("""
            java.util.ArrayList with(new ArrayList(), #)
            java.util.HashSet with(new HashSet(), #)
            java.util.HashMap with(new HashMap(), #, #)
            java.util.LinkedHashMap with(with(new LinkedHashMap(4, 1, true), #, #), "last", "")
            java.util.TreeSet with(new TreeSet(@), #)
            java.util.TreeMap with(new TreeMap(@), #, #)
            java.util.PriorityQueue with(new PriorityQueue(@), #)
            java.util.concurrent.ArrayBlockingQueue with(new ArrayBlockingQueue(9), #)
            java.util.Map$Entry new AbstractMap.SimpleEntry(#, #)
            java.util.ListIterator ((List) with(new ArrayList(), #)).listIterator()
            java.util.Enumeration Collections.enumeration(Arrays.asList(#))
            java.util.Spliterator Arrays.asList(#, #).spliterator()
            java.util.Optional bit(2) == 0 ? Optional.of(#) : Optional.empty()
            java.util.OptionalInt bit(2) == 0 ? OptionalInt.of(1) : OptionalInt.empty()
            java.util.stream.Stream Stream.of(#, #)
            java.util.stream.IntStream IntStream.of(1, 2)
            java.util.stream.Stream$Builder Stream.builder().add(#)
            java.util.stream.Collector Collectors.toList()
            java.util.concurrent.atomic.AtomicReference new AtomicReference(#)
            java.util.concurrent.atomic.AtomicReferenceArray new AtomicReferenceArray(new Object[] {#})
            java.util.concurrent.atomic.AtomicMarkableReference new AtomicMarkableReference(#, true)
            java.util.concurrent.atomic.AtomicLongArray new AtomicLongArray(2)
            java.util.concurrent.CompletableFuture CompletableFuture.completedFuture(#)
            java.util.concurrent.ConcurrentHashMap$KeySetView with(ConcurrentHashMap.newKeySet(), #)
            java.lang.String "ab"
            java.lang.StringBuilder new StringBuilder("ab")
            java.lang.StringBuffer new StringBuffer("ab")
            java.lang.ref.WeakReference new java.lang.ref.WeakReference(#)
            java.nio.ByteBuffer java.nio.ByteBuffer.wrap("abcdefghijklmnop".getBytes())
            java.nio.CharBuffer java.nio.CharBuffer.wrap("abcd".toCharArray())
            java.nio.IntBuffer java.nio.IntBuffer.wrap(new int[] {1, 2})
            java.nio.charset.Charset java.nio.charset.StandardCharsets.UTF_8
            java.util.BitSet BitSet.valueOf(new long[] {5})
            java.util.Date new Date(5)
            java.util.GregorianCalendar new GregorianCalendar(2000, 1, 1)
            java.util.StringJoiner new StringJoiner(",").add("a")
            java.util.Base64$Encoder Base64.getEncoder()
            java.util.HexFormat HexFormat.of()
            java.util.Locale Locale.ROOT
            java.util.Random new Random(1)
            java.util.regex.Pattern java.util.regex.Pattern.compile("a")
            java.util.regex.Matcher java.util.regex.Pattern.compile("a").matcher("ab")
            java.text.DecimalFormat new java.text.DecimalFormat()
            java.text.FieldPosition new java.text.FieldPosition(0)
            java.util.concurrent.TimeUnit TimeUnit.NANOSECONDS
            """);

    private static final Pattern PLACEHOLDER = Pattern.compile("[#@]");

    final String name;
    final Executable called;
    private final Map<Class<?>, String> functions;
    private final List<String> fields = new ArrayList<>();
    private final StringBuilder setUp = new StringBuilder();
    private final List<String> operands = new ArrayList<>();
    private int numbers;
    private String call;

    /** The sources of the classes that implement functional interfaces are added to {@code functions}. */
    JdkCaller(String name, Class<?> owner, Executable called, Map<Class<?>, String> functions) {
        this.name = name;
        this.called = called;
        this.functions = functions;
        try {
            call = call(owner);
        } catch (UnsupportedOperationException e) {
            call = null;
        }
    }

    private static Map<Class<?>, String> objects(String table) {
        Map<Class<?>, String> objects = new LinkedHashMap<>();
        for (String line : table.lines().toList()) {
            String[] parts = line.split(" ", 2);
            try {
                objects.put(Class.forName(parts[0]), parts[1]);
            } catch (ClassNotFoundException e) {
                throw new IllegalStateException(e);
            }
        }
        return objects;
    }

    /** Reports whether there is an object for the receiver and for each parameter. */
    boolean isPossible() {
        return call != null;
    }

    private String call(Class<?> owner) {
        String target = owner.getCanonicalName();
        if (called instanceof Constructor) {
            target = "new " + target;
        } else if (Modifier.isStatic(called.getModifiers())) {
            target += "." + called.getName();
        } else {
            target = operand("receiver", owner, exactly(owner)) + "." + called.getName();
        }
        List<String> arguments = new ArrayList<>();
        for (int i = 0; i < called.getParameterCount(); i++) {
            Class<?> type = called.getParameterTypes()[i];
            arguments.add(type.isPrimitive() ? number(type) : operand("argument" + i, type, object(called.getGenericParameterTypes()[i])));
        }
        boolean returnsObject = !(called instanceof Method method) || !method.getReturnType().isPrimitive();
        return (returnsObject ? "result = " : "") + target + "(" + String.join(", ", arguments) + ");";
    }

    private String operand(String field, Class<?> type, String value) {
        operands.add(field(field, value));
        return "((" + type.getCanonicalName() + ") " + field + ")";
    }

    private String field(String field, String value) {
        fields.add(field);
        setUp.append(field).append(" = ").append(value).append("; ");
        return field;
    }

    private String number(Class<?> type) {
        return type == boolean.class ? "bit(3) == 1" : "(" + type + ") bit(" + numbers++ % 3 + ")";
    }

    private String object(Type generic) {
        Class<?> type = erasure(generic);
        if (type == Object.class || type == Comparable.class) {
            return field("probe" + fields.size(), "new Probe()");
        } else if (type.isArray()) {
            Class<?> part = type.getComponentType();
            String parts = part == boolean.class ? "true, false" : part.isPrimitive() ? "98, 97, 99, 100" : "(" + part.getCanonicalName() + ") " + object(part);
            return "new " + type.getCanonicalName() + " {" + parts + "}";
        } else if (methodOf(type) != null) {
            return function(generic);
        }
        return exactly(OBJECTS.keySet().stream().filter(type::isAssignableFrom).findFirst().orElse(type));
    }

    private String exactly(Class<?> type) {
        if (methodOf(type) != null) {
            return function(type);
        }
        String template = OBJECTS.get(type);
        if (template == null) {
            if (Modifier.isAbstract(type.getModifiers()) || Arrays.stream(type.getConstructors()).noneMatch(c -> c.getParameterCount() == 0)) {
                throw new UnsupportedOperationException();
            }
            String created = "new " + type.getCanonicalName() + "()";
            template = Map.class.isAssignableFrom(type) ? "with(%s, #, #)" : Collection.class.isAssignableFrom(type) ? "with(%s, #)" : "%s";
            template = template.formatted(created);
        }
        return PLACEHOLDER.matcher(template).replaceAll(match -> match.group().equals("#") ? object(Object.class)
                : "(Comparator) " + function(Comparator.class));
    }

    /** Returns the method of a functional interface, or null. */
    private static Method methodOf(Class<?> type) {
        return !type.isAnnotationPresent(FunctionalInterface.class) ? null : Arrays.stream(type.getMethods())
                .filter(method -> Modifier.isAbstract(method.getModifiers()) && !method.getName().equals("equals")).findFirst().orElseThrow();
    }

    private String function(Type generic) {
        Class<?> type = erasure(generic);
        Method method = methodOf(type);
        String implementation = "F" + type.getName().replaceAll("\\W", "");
        functions.computeIfAbsent(type, unused -> implement(implementation, type, method));
        String returned = method.getReturnType().isPrimitive() ? "null" : object(resultOf(generic, method));
        String field = field("function" + fields.size(), "new " + implementation + "()");
        setUp.append("((Fn) ").append(field).append(").returns = ").append(returned).append("; ");
        return field;
    }

    private static Type resultOf(Type function, Method method) {
        int position = List.<Type>of(erasure(function).getTypeParameters()).indexOf(method.getGenericReturnType());
        return position >= 0 && function instanceof ParameterizedType given ? given.getActualTypeArguments()[position] : method.getReturnType();
    }

    private static String implement(String name, Class<?> type, Method method) {
        Class<?>[] types = method.getParameterTypes();
        String parameters = IntStream.range(0, types.length).mapToObj(i -> types[i].getCanonicalName() + " a" + i).collect(Collectors.joining(", "));
        String searches = IntStream.range(0, types.length).filter(i -> !types[i].isPrimitive()).mapToObj(i -> "new Given().in(a" + i + ");")
                .collect(Collectors.joining());
        Class<?> result = method.getReturnType();
        String cast = "return (" + result.getCanonicalName() + ") ";
        String end = result == void.class ? "" : result == boolean.class ? "return Caller.bit(1) == 0;"
                : cast + (result.isPrimitive() ? "(1 - Caller.bit(3));" : "returns;");
        return "class %s extends Fn implements %s { public %s %s(%s) { called = true; %s %s } }\n"
                .formatted(name, type.getCanonicalName(), result.getCanonicalName(), method.getName(), parameters, searches, end);
    }

    private static Class<?> erasure(Type type) {
        if (type instanceof ParameterizedType parameterized) {
            return erasure(parameterized.getRawType());
        } else if (type instanceof WildcardType wildcard) {
            return erasure(wildcard.getUpperBounds()[0]);
        } else if (type instanceof TypeVariable<?> variable) {
            return erasure(variable.getBounds()[0]);
        }
        return type instanceof GenericArrayType array ? erasure(array.getGenericComponentType()).arrayType() : (Class<?>) type;
    }

    String source() {
        return """
                class %s extends Caller { %s
                    public void prepare(Map conf, TopologyContext context, OutputCollector out) { %s }
                    public void execute(Tuple t) { try { %s } catch (Throwable e) { throw new IllegalStateException(); } }
                    void searchOperands(Search search) { %s } }
                """.formatted(name, fields.stream().map(field -> "Object " + field + ";").collect(Collectors.joining()), setUp, call,
                operands.stream().map(field -> "search.in(" + field + ");").collect(Collectors.joining()));
    }
}
