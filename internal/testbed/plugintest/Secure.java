// SPDX-License-Identifier: Apache-2.0

package example;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.Principal;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import javax.security.auth.Subject;
import org.apache.storm.security.INimbusCredentialPlugin;
import org.apache.storm.security.auth.IAuthorizer;
import org.apache.storm.security.auth.IAutoCredentials;
import org.apache.storm.security.auth.ICredentialsRenewer;
import org.apache.storm.security.auth.IGroupMappingServiceProvider;
import org.apache.storm.security.auth.IPrincipalToLocal;
import org.apache.storm.security.auth.ReqContext;

/** Plug-ins for tests. Each records its calls, and fails if the user or a conf value is "throws", "hangs" or "exits". */
public final class Secure {
    private Secure() {
    }

    private static synchronized void record(String call) {
        try {
            Files.writeString(Path.of(System.getProperty("example.calls")), call + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void misbehave(Object name, String message) {
        if ("throws".equals(name)) {
            throw new IllegalStateException(message);
        }
        if ("exits".equals(name)) {
            Runtime.getRuntime().halt(3);
        }
        while ("hangs".equals(name)) {
            LockSupport.park();
        }
    }

    private static String name(Principal principal) {
        return principal == null ? "nobody" : principal.getName();
    }

    /** Permits everything, except to anonymous callers and to mallory. It reads the thread's context, not its argument. */
    public static final class Authorizer implements IAuthorizer {
        @Override
        public void prepare(Map<String, Object> conf) {
        }

        @Override
        public boolean permit(ReqContext given, String operation, Map<String, Object> conf) {
            ReqContext context = ReqContext.context();
            String user = name(context.principal());
            record("permit " + user + " " + operation + " " + conf.getOrDefault("function.name", conf.get("topology.name"))
                + (context.isImpersonating() ? " by " + name(context.realPrincipal()) : "") + " from " + context.remoteAddress());
            misbehave(user, "the authorizer gives up");
            return given == context && !user.equals("nobody") && !user.equals("mallory");
        }
    }

    /** Maps a principal to its lower-case form. */
    public static final class Principals implements IPrincipalToLocal {
        @Override
        public void prepare(Map<String, Object> conf) {
        }

        @Override
        public String toLocal(String principal) {
            record("toLocal " + principal);
            misbehave(principal, "the mapping gives up");
            return principal.equals("unknown") ? null : principal.toLowerCase(Locale.ROOT);
        }
    }

    /** Puts each user into the group "team-" and their name. */
    public static final class Groups implements IGroupMappingServiceProvider {
        @Override
        public void prepare(Map<String, Object> conf) {
        }

        @Override
        public Set<String> getGroups(String user) {
            record("getGroups " + user);
            misbehave(user, "the directory is down");
            return Set.of("team-" + user);
        }
    }

    /** Obtains and renews credentials. Its exceptions quote them, as careless plug-ins do. */
    public static final class Vault implements INimbusCredentialPlugin, ICredentialsRenewer, IAutoCredentials {
        private Map<String, Object> prepared;

        @Override
        public void prepare(Map<String, Object> conf) {
            prepared = conf;
        }

        @Override
        public void populateCredentials(Map<String, String> credentials, Map<String, Object> conf, String principal) {
            credentials.put("lease", "secret-of-" + principal);
            misbehave(conf.get("example.obtain"), "cannot store " + credentials);
        }

        @Override
        public void populateCredentials(Map<String, String> credentials) {
            credentials.put("client", "for-" + prepared.get("topology.name"));
            misbehave(prepared.get("example.collect"), "cannot collect " + credentials);
        }

        @Override
        public void renew(Map<String, String> credentials, Map<String, Object> conf, String principal) {
            credentials.put("renewed", "renewal-of-" + credentials.get("lease"));
            misbehave(conf.get("example.renew"), "cannot renew " + credentials);
        }

        @Override
        public void populateSubject(Subject subject, Map<String, String> credentials) {
        }

        @Override
        public void updateSubject(Subject subject, Map<String, String> credentials) {
        }

        @Override
        public void shutdown() {
            record("vault shut down");
        }
    }
}
