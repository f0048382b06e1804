// SPDX-License-Identifier: Apache-2.0

// This program checks the cookie in its second argument with Hadoop's classes, and prints its principal and a cookie for bob.

import java.util.Properties;
import org.apache.hadoop.security.authentication.server.AuthenticationToken;
import org.apache.hadoop.security.authentication.util.FileSignerSecretProvider;
import org.apache.hadoop.security.authentication.util.Signer;

public final class Cookie {
    private Cookie() {
    }

    public static void main(String[] args) throws Exception {
        Properties settings = new Properties();
        settings.setProperty("signature.secret.file", args[0]);
        FileSignerSecretProvider secrets = new FileSignerSecretProvider();
        secrets.init(settings, null, 0);
        Signer signer = new Signer(secrets);
        AuthenticationToken theirs = AuthenticationToken.parse(signer.verifyAndExtract(args[1]));
        AuthenticationToken own = new AuthenticationToken("bob", "bob@GUST.TEST", "kerberos");
        own.setExpires(theirs.getExpires());
        System.out.print(theirs.getName() + " " + signer.sign(own.toString()));
    }
}
