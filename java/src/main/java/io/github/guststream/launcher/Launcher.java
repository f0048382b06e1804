// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.launcher;

import java.lang.reflect.InvocationTargetException;
import java.util.Arrays;
import org.gust.launcher.Twin;

/**
 * Prepares a JVM and then runs the worker's own main class in it.
 *
 * <p>Usage: {@code Launcher [--standby] [--extend | --try-extend] [--detours | --guard-only] MAIN_CLASS ARGUMENT...}.
 * With {@code --standby}, the JVM loads a worker's classes and waits
 * until its supervisor releases it. With {@code --extend}, the worker gets the extensions that its topology's configuration asks for.
 * With {@code --try-extend}, it runs without them if its Java is too old. With {@code --detours}, it gets its {@link Detours}.
 * Every worker that starts here gets a {@link PortGuard}, and can be tapped unless it has {@code --guard-only}.
 */
public final class Launcher {
    private static final int OLDEST_JAVA = 17;

    private static boolean repaired;
    private static boolean sharesLogin;

    private Launcher() {}

    public static void main(String[] args) throws Throwable {
        String[] rest = Arrays.copyOfRange(args, 1, args.length);
        try {
            if (!repaired && Runtime.version().feature() >= OLDEST_JAVA && Arrays.asList(args).contains("--extend")) {
                repaired = true;
                Class.forName("io.github.guststream.internal.worker.OldZooKeeper").getMethod("repair").invoke(null);
            }
            if (!sharesLogin && Boolean.getBoolean("gust.worker.share.login")) {
                sharesLogin = true;
                shareLogin();
            }
            if (args[0].equals("--standby")) {
                String[] afterRelease = args.clone();
                afterRelease[0] = Launcher.class.getName();
                boolean extended = Runtime.version().feature() >= OLDEST_JAVA && args[1].endsWith("-extend");
                Twin.main(afterRelease, extended ? Launcher::rehearse : null);
            } else if (args[0].equals("--extend")) {
                extend();
                main(rest);
            } else if (args[0].equals("--try-extend")) {
                if (Runtime.version().feature() >= OLDEST_JAVA) {
                    extend();
                } else {
                    System.err.println("This worker runs without the fast path, which needs Java " + OLDEST_JAVA
                            + " or later. So does the exact drain in an update.");
                }
                main(rest);
            } else if (args[0].equals("--detours")) {
                allowTaps();
                GuardedTransport.install();
                Detours.install();
                run(rest);
            } else if (args[0].equals("--guard-only")) {
                GuardedTransport.install();
                run(rest);
            } else {
                allowTaps();
                GuardedTransport.install();
                run(args);
            }
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    private static void run(String[] command) throws ReflectiveOperationException {
        Class.forName(command[0]).getMethod("main", String[].class).invoke(null, (Object) Arrays.copyOfRange(command, 1, command.length));
    }

    private static void shareLogin() {
        try {
            Class.forName("io.github.guststream.internal.worker.WorkerLogin").getMethod("repair").invoke(null);
        } catch (ReflectiveOperationException | LinkageError e) {
            System.err.println("Only the main thread of this worker may have its tokens, because gust does not know its release of Storm: "
                    + (e.getCause() == null ? e : e.getCause()));
        }
    }

    private static void rehearse() {
        try {
            Class.forName("io.github.guststream.internal.worker.Rehearsal").getMethod("run").invoke(null);
        } catch (ReflectiveOperationException | LinkageError e) {
            System.err.println("The standby JVM could not rehearse, so the worker will start more slowly: " + (e.getCause() == null ? e : e.getCause()));
        }
    }

    private static void allowTaps() {
        try {
            TapHook.install();
        } catch (LinkageError e) {
            System.err.println("This worker cannot be tapped, because its release of Storm is too old: " + e);
        }
    }

    private static void extend() throws ReflectiveOperationException {
        if (Runtime.version().feature() < OLDEST_JAVA) {
            throw new IllegalStateException("gust.state.fields, gust.state.trident and gust.kafka.spouts need Java " + OLDEST_JAVA
                    + " or later, and this worker runs on Java " + Runtime.version().feature()
                    + ". Set JAVA_HOME or gust.worker.java.home.map for the supervisor.");
        }
        Class.forName("io.github.guststream.internal.worker.Extensions").getMethod("install").invoke(null);
    }
}
