// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.security;

import java.io.IOException;
import java.security.PrivilegedActionException;
import java.security.PrivilegedExceptionAction;
import javax.security.auth.Subject;
import org.apache.storm.thrift.transport.TTransport;
import org.apache.storm.thrift.transport.TTransportException;

/**
 * Gives a worker's tokens to all its threads. Storm keeps them in the subject of the main thread, which other threads no longer inherit
 * from Java 23 on. The main thread makes the first call, and Storm renews the tokens inside the same subject.
 */
final class WorkerSubject {
    private static final int FIRST_WITHOUT_INHERITANCE = 23;

    private static volatile Subject remembered;

    /** Opens a connection. */
    interface Login extends PrivilegedExceptionAction<TTransport> {
        @Override
        TTransport run() throws IOException, TTransportException;
    }

    private WorkerSubject() {}

    /** Keeps the subject of this thread, which must have a token. */
    static void remember() throws IOException {
        if (Runtime.version().feature() >= FIRST_WITHOUT_INHERITANCE) {
            remembered = current();
        }
    }

    /** Runs a login with this thread's subject, or with the remembered one if it has none. */
    static TTransport call(Login login) throws IOException, TTransportException {
        Subject subject = remembered;
        if (subject == null || current() != null) {
            return login.run();
        }
        try {
            return Subject.doAs(subject, login);
        } catch (PrivilegedActionException e) {
            if (e.getException() instanceof TTransportException failure) {
                throw failure;
            }
            throw (IOException) e.getException();
        }
    }

    private static Subject current() throws IOException {
        try {
            return (Subject) Subject.class.getMethod("current").invoke(null); // Java 17 lacks this method.
        } catch (ReflectiveOperationException e) {
            throw new IOException("read the subject of this thread", e);
        }
    }
}
