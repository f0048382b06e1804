// SPDX-License-Identifier: Apache-2.0

import java.nio.charset.StandardCharsets;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Stat;

/** Creates a znode for its creator with ZooKeeper's own client, and prints its ACL or the error. The arguments are a server and digest logins. */
public final class Login {
    private Login() {}

    public static void main(String[] args) throws Exception {
        ZooKeeper zk = new ZooKeeper(args[0], 40_000, event -> {});
        try {
            for (int i = 1; i < args.length; i++) {
                zk.addAuthInfo("digest", args[i].getBytes(StandardCharsets.UTF_8));
            }
            String path = zk.create("/java", new byte[0], ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.EPHEMERAL_SEQUENTIAL);
            for (ACL entry : zk.getACL(path, new Stat())) {
                System.out.println("created as " + entry.getId().getScheme() + ":" + entry.getId().getId());
            }
        } catch (KeeperException e) {
            System.out.println("refused with " + e.code());
        } finally {
            zk.close();
        }
    }
}
