// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.plugins;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Map;
import javax.security.auth.Subject;
import org.apache.storm.security.auth.IAuthorizer;
import org.apache.storm.security.auth.ReqContext;
import org.apache.storm.security.auth.SingleUserPrincipal;
import org.apache.storm.utils.Utils;

/** Runs an authorizer. Each call has a new ReqContext, which is also the one of the thread while the authorizer runs. */
final class AuthorizerService implements Service {
    private final Plugin plugin;
    private final IAuthorizer authorizer;

    AuthorizerService(Plugin plugin, Map<String, Object> conf) throws Refusal {
        this.plugin = plugin;
        authorizer = plugin.create(IAuthorizer.class);
        plugin.run("prepare", () -> authorizer.prepare(conf));
    }

    @Override
    public Object call(String method, Map<String, Object> body) throws Refusal, UnknownHostException {
        Map<String, Object> conf = Utils.parseJson((String) body.get("conf"));
        ReqContext.reset();
        ReqContext context = ReqContext.context();
        Subject subject = new Subject();
        if (body.get("principal") != null) {
            subject.getPrincipals().add(new SingleUserPrincipal((String) body.get("principal")));
        }
        context.setSubject(subject);
        if (body.get("realPrincipal") != null) {
            context.setRealPrincipal(new SingleUserPrincipal((String) body.get("realPrincipal")));
        }
        if (body.get("address") != null) {
            // The daemon sends only literal addresses, so no name is resolved.
            context.setRemoteAddress(InetAddress.getByName((String) body.get("address")));
        }
        try {
            return authorizer.permit(context, (String) body.get("operation"), conf);
        } catch (Throwable e) {
            throw plugin.threw("permit", e);
        } finally {
            ReqContext.reset();
        }
    }
}
