// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.plugins;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InvalidClassException;
import java.io.ObjectInputStream;
import java.io.ObjectStreamClass;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.storm.security.auth.ICredentialsRenewer;
import org.apache.storm.security.auth.kerberos.AutoTGT;

/** Runs credential renewers. */
final class RenewerService extends CredentialService<ICredentialsRenewer> {
    RenewerService(List<Plugin> plugins, Map<String, Object> conf) throws Refusal {
        super(plugins, conf, ICredentialsRenewer.class, ICredentialsRenewer::prepare, "renew");
    }

    @Override
    void change(ICredentialsRenewer renewer, Map<String, String> credentials, Map<String, Object> topologyConf, String principal)
        throws IOException, ClassNotFoundException {
        String ticket = credentials.get("TGT");
        if (ticket != null && renewer instanceof AutoTGT) {
            // Older releases of AutoTGT deserialize whatever the submitter has sent, which could run code as Nimbus's user. The renewer
            // gets exactly the bytes that were checked.
            byte[] bytes = Base64.getMimeDecoder().decode(ticket);
            try (ObjectInputStream in = new TicketInput(bytes)) {
                in.readObject();
            }
            credentials.put("TGT", Base64.getEncoder().encodeToString(bytes));
        }
        renewer.renew(credentials, topologyConf, principal);
    }

    /** Deserializes only the classes of which a Kerberos ticket consists. */
    private static final class TicketInput extends ObjectInputStream {
        private static final Pattern ALLOWED =
            Pattern.compile("javax\\.security\\.auth\\.kerberos\\.\\w+|(\\[L)?java\\.net\\.Inet[46]?Address;?|java\\.util\\.Date|\\[[BZ]");

        TicketInput(byte[] bytes) throws IOException {
            super(new ByteArrayInputStream(bytes));
        }

        @Override
        protected Class<?> resolveClass(ObjectStreamClass description) throws IOException, ClassNotFoundException {
            if (!ALLOWED.matcher(description.getName()).matches()) {
                throw new InvalidClassException(description.getName(), "the credential TGT is not a Kerberos ticket");
            }
            return super.resolveClass(description);
        }

        @Override
        protected Class<?> resolveProxyClass(String[] interfaces) throws IOException {
            throw new InvalidClassException("the credential TGT is not a Kerberos ticket");
        }
    }
}
