// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.worker;

import java.security.PrivilegedActionException;
import java.security.PrivilegedExceptionAction;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import javax.security.auth.Subject;

/**
 * Is Storm's {@code SubjectCompat}, except that a thread without a subject gets the worker's. {@link WorkerLogin} defines it under that name,
 * so it must have no nested classes.
 */
public final class SharedSubject {
    /** The first action that Storm runs as a subject is the worker's start. Storm renews the tokens inside that same subject. */
    private static final AtomicReference<Subject> OF_WORKER = new AtomicReference<>();

    private SharedSubject() {}

    public static Subject currentSubject() {
        try {
            Subject own = (Subject) Subject.class.getMethod("current").invoke(null); // This library is compiled for a Java without it.
            return own == null ? OF_WORKER.get() : own;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    public static <T> T doAs(Subject subject, Callable<T> action) throws Exception {
        OF_WORKER.compareAndSet(null, subject);
        try {
            return Subject.doAs(subject, (PrivilegedExceptionAction<T>) action::call);
        } catch (PrivilegedActionException e) {
            throw e.getException();
        }
    }
}
