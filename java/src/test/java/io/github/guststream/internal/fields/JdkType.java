// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.net.URI;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A class of the JDK as a value of a generated bolt. The classes, and the calls of their methods, are found by reflection. */
record JdkType(String name, List<String> creations, List<String> calls) {
    private static final List<String> PACKAGES = List.of("java/util", "java/util/concurrent", "java/util/concurrent/atomic", "java/util/regex", "java/time",
            "java/math");
    /** These classes wait for other threads, start threads, or follow the clock or the garbage collector. */
    private static final Pattern NO_DATA = Pattern.compile(".*(Timer|Semaphore|Phaser|Latch|Barrier|Exchanger|Future|Executor|Pool|Publisher|Clock"
            + "|WeakHashMap|ThreadLocalRandom|Exception|Error|Permission)");
    private static final Pattern ENDLESS = Pattern.compile("now|system.*|setDefault|pow|shift.*|.*Prime|ints|longs|doubles|parallel.*");
    private static final Pattern HASH_ORDER = Pattern.compile("((Concurrent|Identity)?Hash(Map|Set|table)|Properties)\\.toString");
    private static final Map<Class<?>, String> ARGUMENTS = Map.of(int.class, "n", long.class, "(long) n", double.class, "n / 10.0", boolean.class, "n > 3",
            Object.class, "(Object) n", String.class, "\"\" + n");

    static List<JdkType> all() {
        return PACKAGES.stream().flatMap(JdkType::classesIn).filter(type -> Modifier.isPublic(type.getModifiers()))
                .filter(type -> !AutoCloseable.class.isAssignableFrom(type) && !NO_DATA.matcher(type.getName()).matches()).map(JdkType::of)
                .filter(type -> !type.creations.isEmpty() && !type.calls.isEmpty()).toList();
    }

    private static Stream<Class<?>> classesIn(String directory) {
        try (Stream<Path> files = Files.list(FileSystems.getFileSystem(URI.create("jrt:/")).getPath("/modules/java.base", directory))) {
            return files.map(file -> file.getFileName().toString()).filter(name -> name.matches("\\w+\\.class")).sorted().toList().stream()
                    .map(name -> Class.forName(Object.class.getModule(), (directory + "/" + name.replace(".class", "")).replace('/', '.')));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static JdkType of(Class<?> type) {
        Stream<String> constructors = Arrays.stream(type.getConstructors()).filter(made -> !Modifier.isAbstract(type.getModifiers()))
                .filter(made -> isCallable(made) && !readsClock(type, made)).map(made -> "new " + type.getName() + arguments(made));
        Stream<String> factories = Arrays.stream(type.getMethods()).filter(method -> Modifier.isStatic(method.getModifiers()))
                .filter(method -> method.getReturnType() == type && isCallable(method) && !readsClock(type, method))
                .map(method -> type.getName() + "." + method.getName() + arguments(method));
        Stream<String> calls = Arrays.stream(type.getMethods()).filter(method -> !Modifier.isStatic(method.getModifiers()) && !method.isBridge())
                .filter(method -> method.getDeclaringClass() != Object.class && isCallable(method) && fitsErasure(method))
                .filter(method -> !HASH_ORDER.matcher(type.getSimpleName() + "." + method.getName()).matches())
                .map(method -> statement(type, method)).filter(Objects::nonNull);
        return new JdkType(type.getName(), Stream.concat(constructors, factories).sorted().toList(), calls.sorted().toList());
    }

    private static boolean readsClock(Class<?> type, Executable creation) {
        return creation.getParameterCount() == 0 && type.getName().matches(".*(Date|Calendar|Random|UUID)");
    }

    private static boolean isCallable(Executable code) {
        boolean simple = Arrays.stream(code.getParameterTypes()).allMatch(ARGUMENTS::containsKey);
        return simple && code.getExceptionTypes().length == 0 && !ENDLESS.matcher(code.getName()).matches();
    }

    /** The compiler refuses an Object for the erased parameter of a method that a class has made specific. */
    private static boolean fitsErasure(Method method) {
        return method.getParameterCount() == 0 || !method.getName().startsWith("compare");
    }

    private static String arguments(Executable code) {
        return Arrays.stream(code.getParameterTypes()).map(ARGUMENTS::get).collect(Collectors.joining(", ", "(", ")"));
    }

    /** Returns code that calls a method of {@code v}, and says the result or makes it the new value. It is null if the result cannot be shown. */
    private static String statement(Class<?> type, Method method) {
        String call = "v." + method.getName() + arguments(method);
        Class<?> result = method.getReturnType();
        if (result == void.class) {
            return call + ";";
        } else if (result == type) {
            return "v = " + call + ";";
        }
        return result.isPrimitive() || ARGUMENTS.containsKey(result) ? "say(\"\" + " + call + ");" : null;
    }
}
