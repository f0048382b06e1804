// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.worker;

import io.github.guststream.internal.analysis.ConstantPool;
import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Method;

/**
 * Lets all threads of a worker log in with its tokens. Storm keeps them in the subject of the main thread, which other threads no longer
 * inherit from Java 23 on. Only the first heartbeat would succeed.
 */
public final class WorkerLogin {
    private static final String STORMS = "org/apache/storm/security/auth/SubjectCompat";
    private static final String OURS = "io/github/guststream/internal/worker/SharedSubject";

    private WorkerLogin() {}

    /**
     * Replaces Storm's class that finds the subject, and fails if that has a method which the replacement lacks. The launcher calls this
     * before anything has loaded the class. A Storm before 2.8.6 does not have it.
     */
    public static void repair() throws IOException, ReflectiveOperationException {
        if (ClassLoader.getSystemResource(STORMS + ".class") == null) {
            return;
        }
        Class<?> original = MethodHandles.lookup().defineClass(renamed(STORMS, OURS + "OfStorm"));
        for (Method method : original.getMethods()) {
            SharedSubject.class.getMethod(method.getName(), method.getParameterTypes());
        }
        Class<?> neighbour = Class.forName("org.apache.storm.security.auth.ITransportPlugin");
        MethodHandles.privateLookupIn(neighbour, MethodHandles.lookup()).defineClass(renamed(OURS, STORMS));
    }

    private static byte[] renamed(String name, String newName) throws IOException {
        try (InputStream in = ClassLoader.getSystemResourceAsStream(name + ".class")) {
            return ConstantPool.rewrite(in.readAllBytes(), text -> text.replace(name, newName));
        }
    }
}
