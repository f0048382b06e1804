// SPDX-License-Identifier: Apache-2.0

// This program is one side of a GSSAPI exchange. It reads and writes messages as lines in Base64, and logs in with the JAAS section Peer.

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.security.PrivilegedExceptionAction;
import java.util.Base64;
import java.util.Map;
import javax.security.auth.Subject;
import javax.security.auth.login.LoginContext;
import javax.security.sasl.AuthorizeCallback;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslServer;

public final class Peer {
    private static final BufferedReader IN = new BufferedReader(new InputStreamReader(System.in));

    private Peer() {
    }

    /** Runs one exchange for each line "client SERVICE MUTUAL" or "server SERVICE". */
    @SuppressWarnings("removal")
    public static void main(String[] args) throws Exception {
        LoginContext login = new LoginContext("Peer");
        login.login();
        Subject.doAs(login.getSubject(), (PrivilegedExceptionAction<Void>) () -> {
            for (String line = IN.readLine(); line != null; line = IN.readLine()) {
                String[] words = line.split(" ");
                if (words[0].equals("client")) {
                    client(words[1], words[2]);
                } else {
                    server(words[1]);
                }
            }
            return null;
        });
    }

    private static void client(String service, String mutual) throws Exception {
        SaslClient client = Sasl.createSaslClient(
            new String[] {"GSSAPI"}, "bob", service, "localhost", Map.of(Sasl.SERVER_AUTH, mutual), null);
        send(client.evaluateChallenge(new byte[0]));
        while (!client.isComplete()) {
            send(client.evaluateChallenge(receive()));
        }
    }

    private static void server(String service) throws Exception {
        String[] names = new String[1];
        SaslServer server = Sasl.createSaslServer("GSSAPI", service, "localhost", Map.of(), callbacks -> {
            AuthorizeCallback callback = (AuthorizeCallback) callbacks[0];
            names[0] = callback.getAuthenticationID() + " " + callback.getAuthorizationID();
            callback.setAuthorized(true);
        });
        send(server.evaluateResponse(receive()));
        server.evaluateResponse(receive());
        send(names[0].getBytes());
    }

    private static byte[] receive() throws Exception {
        return Base64.getDecoder().decode(IN.readLine());
    }

    private static void send(byte[] message) {
        System.out.println(message == null ? "" : Base64.getEncoder().encodeToString(message));
    }
}
