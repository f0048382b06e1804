// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.offsets;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Map;
import org.apache.kafka.clients.consumer.Consumer;

/** Makes a consumer run the callbacks of its answered commits. It does so only during its calls, and a spout may not poll for a long time. */
final class Callbacks {
    private Callbacks() {}

    /**
     * Returns an action that runs them without waiting. With the classic protocol, that is an empty commit, which sends nothing. With
     * {@code group.protocol=consumer}, an empty commit would pass null to the interceptors, so the action calls the consumer's own invoker.
     */
    static Runnable of(Consumer<?, ?> consumer) {
        try {
            Object invoker = read(read(consumer, "delegate"), "offsetCommitCallbackInvoker");
            Method execute = invoker.getClass().getMethod("executeCallbacks");
            return () -> SpoutParts.call(execute, invoker);
        } catch (ReflectiveOperationException classic) {
            return () -> consumer.commitAsync(Map.of(), (offsets, failure) -> { });
        }
    }

    /** A subclass of Kafka's consumer has the field from its superclass. */
    private static Object read(Object target, String name) throws ReflectiveOperationException {
        for (Class<?> type = target.getClass(); type != null; type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                if (field.getName().equals(name)) {
                    field.setAccessible(true);
                    return field.get(target);
                }
            }
        }
        throw new NoSuchFieldException(name);
    }
}
