// SPDX-License-Identifier: Apache-2.0

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.storm.Config;
import org.apache.storm.cluster.ClusterStateContext;
import org.apache.storm.cluster.ClusterUtils;
import org.apache.storm.cluster.DaemonType;
import org.apache.storm.cluster.IStormClusterState;
import org.apache.storm.generated.WorkerToken;
import org.apache.storm.security.auth.ClientAuthUtils;
import org.apache.storm.security.auth.ThriftConnectionType;
import org.apache.storm.security.auth.workertoken.WorkerTokenAuthorizer;
import org.apache.storm.security.auth.workertoken.WorkerTokenManager;
import org.apache.storm.utils.Utils;

/** Issues and verifies worker tokens with Storm's classes. Each line of the input is: ZOOKEEPER_PORT LOGIN VERB CONNECTION_TYPE ARGUMENT. */
public final class StockTokens {
    private StockTokens() {
    }

    public static void main(String[] args) throws Exception {
        PrintStream answers = System.out;
        System.setOut(System.err);
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String[] words = line.split(" ");
            Map<String, Object> conf = Utils.readDefaultConfig();
            conf.put(Config.STORM_ZOOKEEPER_SERVERS, List.of("localhost"));
            conf.put(Config.STORM_ZOOKEEPER_PORT, Integer.valueOf(words[0]));
            conf.put(Config.STORM_ZOOKEEPER_AUTH_SCHEME, "digest");
            conf.put(Config.STORM_ZOOKEEPER_AUTH_PAYLOAD, words[1]);
            ThriftConnectionType type = ThriftConnectionType.valueOf(words[3]);
            answers.println(words[2].equals("issue") ? issue(conf, type, words[4]) : verify(conf, type, words[4]));
        }
        answers.flush();
        System.exit(0);
    }

    private static String issue(Map<String, Object> conf, ThriftConnectionType type, String topologyId) throws Exception {
        IStormClusterState state = ClusterUtils.mkStormClusterState(conf, new ClusterStateContext(DaemonType.NIMBUS, conf));
        Map<String, String> credentials = new HashMap<>();
        ClientAuthUtils.setWorkerToken(credentials, new WorkerTokenManager(conf, state).createOrUpdateTokenFor(type.getWtType(), "alice", topologyId));
        state.disconnect();
        return credentials.get(ClientAuthUtils.workerTokenCredentialsKey(type.getWtType()));
    }

    private static String verify(Map<String, Object> conf, ThriftConnectionType type, String credential) {
        WorkerToken token = ClientAuthUtils.readWorkerToken(Map.of(ClientAuthUtils.workerTokenCredentialsKey(type.getWtType()), credential), type.getWtType());
        String user = Base64.getEncoder().encodeToString(token.get_info());
        String password = Base64.getEncoder().encodeToString(token.get_signature());
        try (WorkerTokenAuthorizer authorizer = new WorkerTokenAuthorizer(conf, type)) {
            return authorizer.getPasswordFor(user).map(String::new).filter(password::equals).isPresent() ? authorizer.userName(user) : "refused";
        }
    }
}
