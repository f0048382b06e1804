// SPDX-License-Identifier: Apache-2.0

import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.storm.Config;
import org.apache.storm.StormSubmitter;
import org.apache.storm.blobstore.BlobStoreAclHandler;
import org.apache.storm.generated.*;
import org.apache.storm.testing.TestWordSpout;
import org.apache.storm.thrift.TApplicationException;
import org.apache.storm.thrift.TBase;
import org.apache.storm.thrift.TException;
import org.apache.storm.thrift.transport.TTransportException;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.utils.NimbusClient;
import org.apache.storm.utils.SupervisorClient;
import org.apache.storm.utils.Utils;

/**
 * Makes every call of Nimbus and of the supervisor as each of several users, with Storm's client, and prints what became of it.
 *
 * <p>The arguments are the directory of the users' JAAS files, the id of a running topology, the name of a topology that may be
 * killed, the names of topologies to submit first (separated by commas), and the users. The first user is the owner of all those
 * topologies, and "a>b" is the user a who acts as b. The running topology is not changed.
 */
public final class Rights {
    private interface Call {
        void make() throws Exception;
    }

    private static final String HOST = "localhost";
    private static final int HOUR = 3600;

    private final Map<String, Object> conf = Utils.readStormConfig();
    private final Map<String, Call> calls = new LinkedHashMap<>();
    private final String logins;
    private final String running;
    private final String name;
    private final String ownerName;
    private final Nimbus.Iface owner;
    private final Nimbus.Iface admin;
    private final String id;

    // These belong to the user whose turn it is.
    private Nimbus.Iface nimbus;
    private Supervisor.Iface supervisor;
    private String blob;

    private Rights(String[] args) throws Exception {
        logins = args[0];
        running = args[1];
        name = args[2];
        ownerName = args[4];
        owner = connect(ownerName).getClient();
        admin = connect("admin").getClient();
        id = owner.getTopologySummaryByName(name).get_id();
    }

    public static void main(String[] args) throws Exception {
        for (String name : args[3].split(",")) {
            if (!name.isEmpty()) {
                StormSubmitter.submitTopology(name, Map.of(Config.TOPOLOGY_MESSAGE_TIMEOUT_SECS, HOUR), topology());
            }
        }
        new Rights(args).run(Arrays.asList(args).subList(4, args.length));
        System.exit(0); // Logins have threads of their own.
    }

    private static StormTopology topology() {
        TopologyBuilder builder = new TopologyBuilder();
        builder.setSpout("words", new TestWordSpout());
        return builder.createTopology();
    }

    private void run(List<String> users) throws Exception {
        addClusterCalls();
        addTopologyCalls();
        addBlobCalls();
        addDaemonCalls();
        Map<String, Call> harmless = new LinkedHashMap<>(calls);
        // Storm 3 cannot list the blobs while an upload is unfinished, and other calls leave such uploads.
        Map<String, Call> lists = new LinkedHashMap<>();
        for (String call : List.of("listBlobs", "listBlobs with the owner's key")) {
            lists.put(call, harmless.remove(call));
        }
        Map<String, Call> kills = new LinkedHashMap<>();
        kills.put("killTopology", () -> nimbus.killTopology(name));
        kills.put("killTopologyWithOpts", () -> nimbus.killTopologyWithOpts(name, killAfter(HOUR)));
        calls.putAll(kills);
        for (Class<?> service : List.of(Nimbus.Iface.class, Supervisor.Iface.class)) {
            for (Method method : service.getMethods()) {
                if (!calls.containsKey((service == Supervisor.Iface.class ? "supervisor." : "") + method.getName())) {
                    throw new AssertionError("no call of " + method);
                }
            }
        }
        for (Map<String, Call> round : List.of(lists, harmless, kills)) {
            for (String user : users) {
                play(user, round);
            }
        }
        admin.killTopologyWithOpts(name, killAfter(0));
    }

    @SuppressWarnings("deprecation") // The builder of SupervisorClient cannot impersonate.
    private void play(String user, Map<String, Call> round) throws Exception {
        blob = newKey();
        owner.finishBlobUpload(owner.beginCreateBlob(blob, shared()));
        String[] names = user.split(">");
        int port = ((Number) conf.get(Config.SUPERVISOR_THRIFT_PORT)).intValue();
        for (Map.Entry<String, Call> call : round.entrySet()) {
            // Each call has its own connection, because a server may close one after an error.
            if (call.getKey().startsWith("supervisor.")) {
                try (SupervisorClient client = new SupervisorClient(confOf(names[0]), HOST, port, null, names.length > 1 ? names[1] : null)) {
                    supervisor = client.getIface();
                    print(user, call);
                }
            } else {
                try (NimbusClient client = connect(user)) {
                    nimbus = client.getClient();
                    print(user, call);
                }
            }
        }
    }

    private static void print(String user, Map.Entry<String, Call> call) throws Exception {
        // These methods declare no exception, so a refusal arrives as an internal error.
        Set<String> undeclared = Set.of("setLogConfig", "getLogConfig", "setWorkerProfiler", "getComponentPendingProfileActions",
            "processWorkerMetrics", "listBlobs", "createStateInZookeeper");
        String verdict = "allowed";
        String detail = "";
        try {
            call.getValue().make();
        } catch (TException e) {
            detail = e.toString().replaceAll("\\s+", " ");
            if (e instanceof AuthorizationException || e instanceof TTransportException && user.contains(">")) {
                verdict = "refused"; // A supervisor refuses impersonation during the login.
            } else if (e instanceof TApplicationException && undeclared.contains(call.getKey().split(" ")[0])) {
                verdict = "refused";
            } else if (!(e instanceof TBase)) { // Declared exceptions, such as that for a taken name, come after the authorization.
                verdict = "failed";
            }
        }
        System.out.println(String.join("\t", "row", user, call.getKey(), verdict, detail));
    }

    private Map<String, Object> confOf(String user) {
        Map<String, Object> own = new HashMap<>(conf);
        own.put("java.security.auth.login.config", logins + "/" + user + ".jaas");
        return own;
    }

    private NimbusClient connect(String user) throws TTransportException {
        String[] names = user.split(">");
        return NimbusClient.Builder.withConf(confOf(names[0])).asUser(names.length > 1 ? names[1] : null).buildWithNimbusHostPort(HOST, null);
    }

    private static KillOptions killAfter(int seconds) {
        KillOptions options = new KillOptions();
        options.set_wait_secs(seconds);
        return options;
    }

    private static String newKey() {
        return "rights-" + UUID.randomUUID();
    }

    private static ByteBuffer chunk() {
        return ByteBuffer.wrap(new byte[] {1});
    }

    private SettableBlobMeta shared() {
        List<AccessControl> acl = new ArrayList<>();
        for (String entry : List.of("u:" + ownerName + ":rwa", "u:listed:rw-", "u:reader:r--")) {
            acl.add(BlobStoreAclHandler.parseAccessControl(entry));
        }
        return new SettableBlobMeta(acl);
    }

    private void addClusterCalls() {
        calls.put("getLeader", () -> nimbus.getLeader());
        calls.put("getNimbusConf", () -> nimbus.getNimbusConf());
        calls.put("getClusterInfo", () -> nimbus.getClusterInfo());
        calls.put("getTopologySummaries", () -> nimbus.getTopologySummaries());
        calls.put("getTopologySummary", () -> nimbus.getTopologySummary(id));
        calls.put("getTopologySummaryByName", () -> nimbus.getTopologySummaryByName(name));
        calls.put("isTopologyNameAllowed", () -> nimbus.isTopologyNameAllowed("free"));
        calls.put("getSupervisorPageInfo", () -> nimbus.getSupervisorPageInfo(null, HOST, false));
        calls.put("getOwnerResourceSummaries", () -> nimbus.getOwnerResourceSummaries(ownerName));
        calls.put("getTopologyHistory", () -> nimbus.getTopologyHistory(ownerName));
        calls.put("beginFileUpload", () -> nimbus.beginFileUpload());
        calls.put("uploadChunk", () -> nimbus.uploadChunk(nimbus.beginFileUpload(), chunk()));
        calls.put("uploadChunk in the owner's session", () -> nimbus.uploadChunk(owner.beginFileUpload(), chunk()));
        calls.put("finishFileUpload", () -> nimbus.finishFileUpload(nimbus.beginFileUpload()));
        // The name is taken, so nothing is submitted.
        calls.put("submitTopology", () -> nimbus.submitTopology(name, upload(), "{}", topology()));
        calls.put("submitTopologyWithOpts",
            () -> nimbus.submitTopologyWithOpts(name, upload(), "{}", topology(), new SubmitOptions(TopologyInitialStatus.ACTIVE)));
    }

    /** Uploads a JAR. A user who may not do that gets a name with which to try the submit all the same. */
    private String upload() throws TException {
        try {
            String location = nimbus.beginFileUpload();
            nimbus.uploadChunk(location, chunk());
            nimbus.finishFileUpload(location);
            return location;
        } catch (AuthorizationException e) {
            return "none.jar";
        }
    }

    private void addTopologyCalls() {
        calls.put("getTopology", () -> nimbus.getTopology(id));
        calls.put("getUserTopology", () -> nimbus.getUserTopology(id));
        calls.put("getTopologyConf", () -> nimbus.getTopologyConf(id));
        calls.put("getTopologyInfo", () -> nimbus.getTopologyInfo(id));
        calls.put("getTopologyInfoWithOpts", () -> nimbus.getTopologyInfoWithOpts(id, new GetInfoOptions()));
        calls.put("getTopologyInfoByName", () -> nimbus.getTopologyInfoByName(name));
        calls.put("getTopologyInfoByNameWithOpts", () -> nimbus.getTopologyInfoByNameWithOpts(name, new GetInfoOptions()));
        calls.put("getTopologyPageInfo", () -> nimbus.getTopologyPageInfo(running, ":all-time", false));
        calls.put("getComponentPageInfo", () -> nimbus.getComponentPageInfo(running, "numbers", ":all-time", false));
        calls.put("getComponentPendingProfileActions", () -> nimbus.getComponentPendingProfileActions(running, "numbers", ProfileAction.JSTACK_DUMP));
        calls.put("setWorkerProfiler",
            () -> nimbus.setWorkerProfiler(id, new ProfileRequest(new NodeInfo("nowhere", Set.of(1L)), ProfileAction.JSTACK_DUMP)));
        calls.put("getLogConfig", () -> nimbus.getLogConfig(id));
        calls.put("setLogConfig", () -> nimbus.setLogConfig(id, new LogConfig()));
        calls.put("debug", () -> nimbus.debug(name, "", false, 0));
        calls.put("deactivate", () -> nimbus.deactivate(name));
        calls.put("activate", () -> nimbus.activate(name));
        calls.put("rebalance", () -> {
            RebalanceOptions invalid = new RebalanceOptions();
            invalid.put_to_num_executors("words", 0);
            nimbus.rebalance(name, invalid);
        });
        calls.put("uploadNewCredentials", () -> nimbus.uploadNewCredentials(name, new Credentials(Map.of("a", "b"))));
        calls.put("uploadNewCredentials for the owner", () -> {
            Credentials credentials = new Credentials(Map.of("a", "b"));
            credentials.set_topoOwner(ownerName);
            nimbus.uploadNewCredentials(name, credentials);
        });
    }

    private void addBlobCalls() {
        calls.put("beginCreateBlob", () -> nimbus.cancelBlobUpload(nimbus.beginCreateBlob(newKey(), shared())));
        calls.put("beginUpdateBlob", () -> nimbus.finishBlobUpload(nimbus.beginUpdateBlob(blob)));
        calls.put("uploadBlobChunk", () -> nimbus.uploadBlobChunk(nimbus.beginCreateBlob(newKey(), shared()), chunk()));
        calls.put("uploadBlobChunk in the owner's session", () -> nimbus.uploadBlobChunk(owner.beginCreateBlob(newKey(), shared()), chunk()));
        calls.put("finishBlobUpload", () -> nimbus.finishBlobUpload(nimbus.beginCreateBlob(newKey(), shared())));
        calls.put("cancelBlobUpload", () -> nimbus.cancelBlobUpload(nimbus.beginCreateBlob(newKey(), shared())));
        calls.put("getBlobMeta", () -> nimbus.getBlobMeta(blob));
        calls.put("isRemoteBlobExists", () -> nimbus.isRemoteBlobExists(blob));
        calls.put("setBlobMeta", () -> nimbus.setBlobMeta(blob, shared()));
        calls.put("beginBlobDownload", () -> nimbus.beginBlobDownload(blob));
        calls.put("beginBlobDownload of a topology's conf", () -> nimbus.beginBlobDownload(id + "-stormconf.ser"));
        calls.put("downloadBlobChunk", () -> nimbus.downloadBlobChunk(nimbus.beginBlobDownload(blob).get_session()));
        calls.put("getBlobReplication", () -> nimbus.getBlobReplication(blob));
        calls.put("updateBlobReplication", () -> nimbus.updateBlobReplication(blob, 1));
        calls.put("createStateInZookeeper", () -> nimbus.createStateInZookeeper(blob));
        calls.put("listBlobs", () -> nimbus.listBlobs(""));
        calls.put("listBlobs with the owner's key", () -> {
            for (ListBlobsResult page = nimbus.listBlobs(""); !page.get_keys().contains(blob); page = nimbus.listBlobs(page.get_session())) {
                if (page.get_keys().isEmpty()) {
                    throw new AuthorizationException("the key is not listed");
                }
            }
        });
        calls.put("deleteBlob", () -> nimbus.deleteBlob(blob));
    }

    private void addDaemonCalls() throws TException {
        String node = admin.getClusterInfo().get_supervisors().get(0).get_supervisor_id();
        int now = (int) (System.currentTimeMillis() / 1000);
        calls.put("downloadChunk", () -> nimbus.downloadChunk("no session")); // No call begins such a session any more.
        calls.put("getSupervisorAssignments", () -> nimbus.getSupervisorAssignments(node));
        calls.put("sendSupervisorWorkerHeartbeats", () -> nimbus.sendSupervisorWorkerHeartbeats(new SupervisorWorkerHeartbeats(node, List.of())));
        calls.put("sendSupervisorWorkerHeartbeat", () -> nimbus.sendSupervisorWorkerHeartbeat(new SupervisorWorkerHeartbeat(id, List.of(), now)));
        calls.put("processWorkerMetrics", () -> {
            WorkerMetricList none = new WorkerMetricList();
            none.set_metrics(List.of());
            nimbus.processWorkerMetrics(new WorkerMetrics(id, 1, HOST, none));
        });
        calls.put("supervisor.sendSupervisorAssignments", () -> supervisor.sendSupervisorAssignments(admin.getSupervisorAssignments(node)));
        calls.put("supervisor.getLocalAssignmentForStorm", () -> supervisor.getLocalAssignmentForStorm(running));
        calls.put("supervisor.sendSupervisorWorkerHeartbeat",
            () -> supervisor.sendSupervisorWorkerHeartbeat(new SupervisorWorkerHeartbeat(running, List.of(), now)));
    }
}
