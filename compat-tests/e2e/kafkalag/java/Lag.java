// SPDX-License-Identifier: Apache-2.0

// Fills a broker's topics, and submits a topology that reads one and a topology that waits. Arguments: the folder with the test's
// certificate, the password, the addresses of the listeners PLAINTEXT, SASL_SSL and SSL, and the workers' class path.

import java.nio.file.*;
import java.util.*;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.storm.StormSubmitter;
import org.apache.storm.kafka.spout.*;
import org.apache.storm.topology.TopologyBuilder;

public class Lag {
    public static void main(String[] args) throws Exception {
        String dir = args[0], password = args[1], plain = args[2], sasl = args[3], ssl = args[4];
        fill(plain, password);
        Map<String, Object> conf = Map.of("topology.classpath", args[5]);

        TopologyBuilder running = new TopologyBuilder();
        running.setSpout("reader", new KafkaSpout<>(KafkaSpoutConfig.builder(plain, "orders").setProp("group.id", "running").setOffsetCommitPeriodMs(200).build()));
        StormSubmitter.submitTopology("running", conf, running.createTopology());

        String pem = Files.readString(Path.of(dir, "trust.pem"));
        String jaas = "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"ann\" password=\"" + password + "\";";
        TopologyBuilder waiting = new TopologyBuilder();
        add(waiting, "plain", plain);
        add(waiting, "transactions", plain, "isolation.level", "read_committed");
        for (String mechanism : List.of("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "GSSAPI")) {
            add(waiting, mechanism, sasl, "security.protocol", "SASL_SSL", "sasl.mechanism", mechanism, "sasl.jaas.config", jaas, "ssl.truststore.certificates", pem);
        }
        add(waiting, "wrong password", sasl, "security.protocol", "SASL_SSL", "sasl.mechanism", "PLAIN", "sasl.jaas.config", jaas.replace("ann", "bob"),
            "ssl.truststore.certificates", pem);
        String[] stores = {"security.protocol", "SSL", "ssl.truststore.location", dir + "/trust.pem", "ssl.keystore.location", dir + "/key.p12", "ssl.keystore.password", password};
        add(waiting, "certificate", ssl, stores);
        String byName = ssl.replace("127.0.0.1", "localhost");
        add(waiting, "other name", byName, stores);
        List<String> anyName = new ArrayList<>(List.of(stores));
        Collections.addAll(anyName, "ssl.endpoint.identification.algorithm", "");
        add(waiting, "any name", byName, anyName.toArray(new String[0]));
        add(waiting, "untrusted", ssl, "security.protocol", "SSL", "ssl.endpoint.identification.algorithm", "");
        add(waiting, "no TLS", ssl);
        waiting.setSpout("pattern", new KafkaSpout<>(KafkaSpoutConfig.builder(plain, Pattern.compile("o.*")).setProp("group.id", "waiting").build()));
        StormSubmitter.submitTopology("waiting", conf, waiting.createTopology());
    }

    static void add(TopologyBuilder to, String id, String seeds, String... properties) {
        KafkaSpoutConfig.Builder<String, String> spout = KafkaSpoutConfig.builder(seeds, "orders", "payments", "missing").setProp("group.id", "waiting");
        for (int i = 0; i < properties.length; i += 2) {
            spout.setProp(properties[i], properties[i + 1]);
        }
        to.setSpout(id, new KafkaSpout<>(spout.build()));
    }

    /** Writes 10 and 20 orders, and 5 payments in a transaction that stays open. The group "waiting" has read 4 and 20 orders. */
    static void fill(String seed, String password) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", seed))) {
            admin.createTopics(List.of(new NewTopic("orders", 2, (short) 1), new NewTopic("payments", 1, (short) 1))).all().get();
            for (ScramMechanism mechanism : List.of(ScramMechanism.SCRAM_SHA_256, ScramMechanism.SCRAM_SHA_512)) {
                admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion("ann", new ScramCredentialInfo(mechanism, 4096), password))).all().get();
            }
            Producer<String, String> orders = new KafkaProducer<>(Map.of("bootstrap.servers", seed), new StringSerializer(), new StringSerializer());
            for (int i = 0; i < 30; i++) {
                orders.send(new ProducerRecord<>("orders", i < 10 ? 0 : 1, "key", "order " + i)).get();
            }
            Producer<String, String> payments = new KafkaProducer<>(
                Map.of("bootstrap.servers", seed, "transactional.id", "open", "transaction.timeout.ms", 600_000), new StringSerializer(), new StringSerializer());
            payments.initTransactions();
            payments.beginTransaction();
            for (int i = 0; i < 5; i++) {
                payments.send(new ProducerRecord<>("payments", "payment " + i)).get();
            }
            admin.alterConsumerGroupOffsets("waiting", Map.of(
                new TopicPartition("orders", 0), new OffsetAndMetadata(4), new TopicPartition("orders", 1), new OffsetAndMetadata(20))).all().get();
        }
    }
}
