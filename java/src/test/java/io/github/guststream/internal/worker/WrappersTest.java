// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.worker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.lang.invoke.MethodType;
import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.storm.ICredentialsListener;
import org.apache.storm.spout.ISpout;
import org.apache.storm.spout.ISpoutOutputCollector;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.task.IBolt;
import org.apache.storm.task.IOutputCollector;
import org.apache.storm.task.OutputCollector;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Checks that no method of Storm's collectors and components bypasses a wrapper, in all packages of the library. */
class WrappersTest {
    /** Storm's collectors, each with the type of its delegate. */
    private static final Map<Class<?>, Class<?>> COLLECTORS = Map.of(
            SpoutOutputCollector.class, ISpoutOutputCollector.class, OutputCollector.class, IOutputCollector.class);
    private static final List<Class<?>> COMPONENTS = List.of(ISpout.class, IBolt.class);
    /** This collector overrides one form of {@code emit} only to spare a list, and needs to see no emit. */
    private static final Set<String> SHORTCUTS = Set.of("io.github.guststream.internal.fields.HoldingCollector.emit");

    private static List<Class<?>> library;

    /**
     * The way of a call through one of Storm's collectors.
     *
     * @param passed the signatures of the collector's methods that the call passes, including the first
     * @param reached the method of the delegate
     */
    private record Route(Method called, List<String> passed, Method reached) {
        boolean isSeenBy(Class<?> wrapper) {
            for (Class<?> type = wrapper; type != called.getDeclaringClass(); type = type.getSuperclass()) {
                if (Arrays.stream(type.getDeclaredMethods()).map(WrappersTest::signatureOf).anyMatch(passed::contains)) {
                    return true;
                }
            }
            return false;
        }
    }

    @BeforeAll
    static void loadLibrary() throws Exception {
        Path root = Path.of(Extensions.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        library = new ArrayList<>();
        Class.forName("io.github.guststream.internal.analysis.Asm"); // It must define the parsers before anything loads them.
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.filter(path -> path.toString().endsWith(".class")).toList()) {
                String name = root.relativize(file).toString().replace(File.separatorChar, '.').replaceFirst("\\.class$", "");
                library.add(Class.forName(name, false, Extensions.class.getClassLoader()));
            }
        }
    }

    @Test
    void aCollectorThatOverridesOneFormOfACallSeesAllForms() throws Exception {
        List<String> bypasses = new ArrayList<>();
        List<Class<?>> wrappers = subtypesOf(COLLECTORS.keySet().stream().toList());
        for (Class<?> wrapper : wrappers) {
            bypasses.addAll(bypassesOf(wrapper));
        }
        assertFalse(wrappers.isEmpty(), "no collector was found");
        assertEquals(List.of(), bypasses);
    }

    @Test
    void theCheckFindsAFormThatCallsTheDelegateDirectly() throws Exception {
        SpoutOutputCollector naive = new SpoutOutputCollector(null) {
            @Override
            public List<Integer> emit(String stream, List<Object> values, Object messageId) {
                return List.of();
            }
        };
        List<String> bypasses = bypassesOf(naive.getClass());
        assertTrue(bypasses.stream().anyMatch(text -> text.endsWith("emit(java.util.List,java.lang.Object)")), bypasses::toString);
    }

    /** Such a method would do nothing, whatever the wrapped object does in it. */
    @Test
    void noWrapperInheritsADefaultMethodOfStorm() {
        List<Class<?>> wrapped = Stream.concat(COMPONENTS.stream(), COLLECTORS.values().stream()).toList();
        List<String> inherited = subtypesOf(wrapped).stream().filter(type -> wraps(type, wrapped))
                .flatMap(type -> Arrays.stream(type.getMethods()).filter(Method::isDefault).map(method -> type.getName() + " inherits " + method))
                .toList();
        assertEquals(List.of(), inherited);
    }

    /** Storm asks a component whether it has this interface. */
    @Test
    void eachWrapperOfAComponentTakesCredentials() {
        List<Class<?>> wrappers = subtypesOf(COMPONENTS).stream().filter(type -> wraps(type, COMPONENTS)).toList();
        assertTrue(wrappers.contains(ReplayingBolt.class), wrappers::toString);
        assertEquals(List.of(), wrappers.stream().filter(type -> !ICredentialsListener.class.isAssignableFrom(type)).toList());
    }

    private static List<Class<?>> subtypesOf(List<Class<?>> types) {
        return library.stream().filter(type -> isAnyOf(type, types)).toList();
    }

    private static boolean isAnyOf(Class<?> type, List<Class<?>> types) {
        return types.stream().anyMatch(base -> base.isAssignableFrom(type));
    }

    /** Reports whether a class has or inherits a field of one of the types. */
    private static boolean wraps(Class<?> wrapper, List<Class<?>> types) {
        if (wrapper == null) {
            return false;
        }
        return Arrays.stream(wrapper.getDeclaredFields()).anyMatch(field -> isAnyOf(field.getType(), types)) || wraps(wrapper.getSuperclass(), types);
    }

    /** Returns the methods that reach the delegate unseen, although the wrapper sees another way to the same method of the delegate. */
    private static List<String> bypassesOf(Class<?> wrapper) throws Exception {
        Class<?> collector = SpoutOutputCollector.class.isAssignableFrom(wrapper) ? SpoutOutputCollector.class : OutputCollector.class;
        List<Route> routes = routesOf(collector);
        List<Method> watched = routes.stream().filter(route -> route.isSeenBy(wrapper)).map(Route::reached)
                .filter(method -> !SHORTCUTS.contains(wrapper.getName() + "." + method.getName())).toList();
        return routes.stream().filter(route -> watched.contains(route.reached()) && !route.isSeenBy(wrapper))
                .map(route -> wrapper.getName() + " is bypassed by " + route.called()).toList();
    }

    /** Calls each public method of a collector, and reads its way from the stack. */
    private static List<Route> routesOf(Class<?> collector) throws Exception {
        Class<?> delegate = COLLECTORS.get(collector);
        List<Route> routes = new ArrayList<>();
        for (Method called : collector.getMethods()) {
            if (called.getDeclaringClass() != collector) {
                continue;
            }
            Object recorder = Proxy.newProxyInstance(delegate.getClassLoader(), new Class<?>[] {delegate}, (self, reached, args) -> {
                routes.add(new Route(called, framesOf(collector), reached));
                return zeroOf(reached.getReturnType());
            });
            Object[] arguments = Arrays.stream(called.getParameterTypes()).map(WrappersTest::zeroOf).toArray();
            called.invoke(collector.getConstructor(delegate).newInstance(recorder), arguments);
        }
        return routes;
    }

    private static List<String> framesOf(Class<?> type) {
        return StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE).walk(frames -> frames
                .filter(frame -> frame.getDeclaringClass() == type).map(frame -> frame.getMethodName() + frame.getDescriptor()).toList());
    }

    private static String signatureOf(Method method) {
        return method.getName() + MethodType.methodType(method.getReturnType(), method.getParameterTypes()).toMethodDescriptorString();
    }

    private static Object zeroOf(Class<?> type) {
        return type == void.class ? null : Array.get(Array.newInstance(type, 1), 0);
    }
}
