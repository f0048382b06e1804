# SPDX-License-Identifier: Apache-2.0

# gust's own keys, and one sentence for each Storm key that gust's daemons read. "go run ./config/gen" makes
# keys_gen.go and docs/reference/config.md of this file and keys.yaml. A key is listed with its checks (the names Storm uses), its default,
# and whether a running daemon takes a change of it without a restart.
keys:
  - key: gust.unenforced.keys
    checks: [{is: IsStringOrStringList}]
    default: []
    doc: Storm keys that request a protection without which the daemons should run, usually because gust lacks it. Each is logged as a warning. See docs/start/migrate-from-storm.md.
  - key: gust.trusted.networks
    checks: [{is: IsStringOrStringList}]
    default: []
    doc: Addresses and CIDR ranges whose hosts may use the ports that have no login. The daemon's own machine always may. A topology cannot set it. See docs/operate/trusted-networks.md.
  - key: gust.http.hostnames
    checks: [{is: IsStringOrStringList}]
    default: []
    doc: Further host names under which browsers may use an HTTP port that has no login, such as the name of a proxy. See docs/operate/trusted-networks.md.
  - key: gust.worker.twin.enabled
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: false
    doc: Whether each Java worker has a warm standby JVM that replaces it when it dies. A topology may set it too. See docs/operate/warm-standby-jvm.md.
  - key: gust.worker.cgroup.cpu.cap
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: false
    doc: Whether a worker in a cgroup is throttled at its CPU share even while the machine has idle cores. See docs/operate/resource-limits.md.
  - key: gust.rebalance.replay.early
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: true
    doc: Whether the tuples that a rebalance has lost fail as soon as the new workers are up, instead of at their timeout. A topology may set it. See docs/operate/lost-workers.md.
  - key: gust.topology.update
    checks: [{is: IsBoolean}]
    doc: Whether a submit replaces the running topology of the same name. Give it to storm jar with -c. See docs/operate/updating.md.
  - key: gust.update.removed
    checks: [{is: IsStringOrStringList}]
    doc: Components whose keyed state a submit or an update does not continue. A state that no task opens stays stored, unless it is a dataflow's, and one that no longer fits starts empty. An entry BOLT/FIELD deletes a kept field if it no longer fits.
  - key: gust.update.accepted
    checks: [{is: IsStringOrStringList}]
    doc: Differences from the stored keyed state with which a submit or an update goes on all the same. Its refusal gives their names.
  - key: gust.update.renamed
    checks: [{is: IsStringOrStringList}]
    doc: Components that a submit or an update renames, each as OLD=NEW. Their keyed states move to the new names.
  - key: gust.update.keys
    checks: [{is: IsString}]
    doc: The format of the keys of the states that an update rescales, if it cannot be inferred. See docs/operate/rescaling-state.md.
  - key: gust.update.keys.trusted
    checks: [{is: IsBoolean}]
    doc: Whether an update may move the entries of a bolt whose tasks are too few to check its keys.
  - key: gust.update.keys.integer.bits
    checks: [{is: IsInteger}]
    doc: 32 or 64, the size of the grouped integers of the states that an update rescales, if it cannot be inferred.
  - key: gust.update.drain.secs
    checks: [{is: IsInteger}, {is: IsPositiveNumber}]
    doc: Longest time for which an update waits for the tuples of the old version. If it is not set, that is the old version's message timeout.
  - key: gust.update.healthy.secs
    checks: [{is: IsInteger}, {is: IsPositiveNumber}]
    doc: Seconds for which a new version must run without trouble to count as healthy, or 10 if it is not set.
  - key: gust.update.deadline.secs
    checks: [{is: IsInteger}, {is: IsPositiveNumber}]
    doc: Seconds after its start at which a new version that still has trouble has failed, or 120 if it is not set.
  - key: gust.update.rollback
    checks: [{is: IsBoolean}]
    doc: Whether Nimbus rolls back a new version that has failed. It does unless this is false.
  - key: gust.storm.version
    checks: [{is: IsString}]
    doc: The release of Storm, such as 3.2.0, among those of gust's packages. On Nimbus it changes the cluster's default. With storm jar or gust submit, it applies to that topology. See docs/start/storm-home.md.
  - key: gust.update.client
    checks: [{is: IsString}]
    doc: The mark by which storm jar recognizes the updates that its main class has submitted. Do not set it.
  - key: gust.window.backlog
    checks: [{is: IsBoolean}]
    doc: Nimbus sets this after an update and in a topology over several sites, whose event-time windows then expect a backlog. Do not set it.
  - key: gust.worker.java.fast
    checks: [{is: IsBoolean}]
    doc: Whether Java workers use gust's queues, acking and waiting in place of Storm's. Nimbus turns it on at a submit. Set it to false for a topology, or on Nimbus for all that are submitted afterwards. See docs/operate/fast-path.md.
  - key: gust.worker.java.tap
    checks: [{is: IsBoolean}]
    doc: Whether gust tap works on Java workers that have none of gust's other extensions, such as the fast path. It is off unless it is set. Set it for a topology, or on a supervisor for all of its workers. See docs/operate/tap.md.
  - key: gust.worker.java.fast.obstacles
    checks: [{is: IsStringList}]
    doc: Nimbus lists in a topology's conf why some of its workers would run without the fast path, and gust explain prints it. Do not set it.
  - key: gust.worker.java.home.map
    checks: [{is: IsMapEntryType, keyType: java.lang.String, valueType: java.lang.String}]
    doc: The Java home for the workers of each Storm release, by version, where it is not JAVA_HOME. An entry counts for all releases with its first two numbers. See docs/start/storm-home.md.
  - key: gust.worker.local.stores
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: false
    doc: Whether Nimbus leaves its own key stores and trust stores out of a topology's conf, so that workers use those in their machine's storm.yaml. See docs/operate/encryption.md.
  - key: gust.worker.acts.as.owner
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: true
    doc: Whether Nimbus gives a worker's token the rights of its topology's owner, as Storm does. Turn it off if workers can read each other's files.
  - key: gust.worker.cds.enabled
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: true
    doc: Whether workers start from an archive of loaded classes (class data sharing), made once per Storm home and JDK.
  - key: gust.nimbus.detection.timeout.secs
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 5
    doc: Seconds without contact after which Nimbus declares a supervisor lost, and replaces those of its workers that would lose no results.
  - key: gust.topology.replace.early
    checks: [{is: IsBoolean}]
    doc: Set it to true if a topology's memory holds only caches. Its workers on a silent machine are then replaced after the detection timeout. Nimbus's own value is the default. See docs/operate/high-availability.md.
  - key: gust.nimbus.history.secs
    checks: [{is: IsInteger}, {is: IsPositiveNumber, includeZero: true}, {is: NotNull}]
    default: 3600
    doc: Seconds covered by Nimbus's history of rates, which always has 360 points. With 0, Nimbus keeps no history and polls rates only while a client asks for them. See docs/operate/monitoring.md.
  - key: gust.plugins.childopts
    checks: [{is: IsStringOrStringList}]
    default: -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1
    doc: Options of the JVM in which Nimbus runs Java plug-ins. See docs/operate/plugins.md.
  - key: gust.plugins.timeout.secs
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 30
    doc: Seconds that one call of a Java plug-in may take before Nimbus restarts the plug-ins' JVM. See docs/operate/plugins.md.
  - key: gust.straggler.policy
    type: string
    checks: [{is: NotNull}]
    default: report
    doc: "What Nimbus does about executors that are slower than the others of their component: report, move or off. A topology may set it too. See docs/operate/moving-tasks.md."
  - key: gust.ui.jsonp
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: false
    doc: Whether Storm's REST routes honour the callback parameter (JSONP). Any web page that a user opens can then read whatever that user may read. See docs/reference/rest.md.
  - key: gust.ui.lag.stores
    checks: [{is: IsListEntryType, type: java.lang.String}]
    doc: The key stores and trust stores on this machine that lag monitoring may open when a Kafka spout names them. Every topology may use them. See docs/reference/rest.md.
  - key: gust.logviewer.secret
    checks: [{is: IsString}]
    doc: A secret of at least 16 characters that the UI and all logviewers share. If logins are required, the UI needs it to fetch logs on behalf of its caller. See docs/operate/logs.md.
  - key: gust.audit.enabled
    checks: [{is: IsBoolean}]
    doc: Whether daemons write an audit log. If unset, they do when the conf authenticates or authorizes callers. See docs/operate/authorization.md.
  - key: gust.audit.dir
    checks: [{is: IsString}]
    doc: Directory of the audit logs. If unset, it is audit in storm.log.dir.
  - key: gust.audit.max.bytes
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 104857600
    doc: Size in bytes at which an audit log is rotated.
  - key: gust.audit.max.files
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 9
    doc: Number of rotated files that are kept of each audit log, in addition to the current one.
  - key: gust.daemon.log.files
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: true
    doc: Whether daemons write their logs to storm.log.dir too, where the logviewer finds them, and not only to standard error.
  - key: gust.supervisor.worker.users
    checks: [{is: IsStringList}]
    doc: The users that workers may run as under supervisor.run.worker.as.user, see docs/operate/security.md. Topologies of other owners get no worker here.
  - key: gust.supervisor.log.max.bytes
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 104857600
    doc: Size in bytes at which the file with the captured output of a worker is rotated.
  - key: gust.supervisor.log.max.files
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 9
    doc: Number of rotated files of captured output that are kept for each worker, in addition to the current one.
  - key: gust.site.name
    checks: [{is: IsString}]
    doc: Name of this cluster as a site, made of a-z, 0-9 and -. If unset, the cluster cannot have peers. See docs/multi-site/setup.md.
  - key: gust.site.certificate
    checks: [{is: IsString}]
    doc: PEM file with the site's certificate, followed by its chain. The certificate must have the site's name as a DNS name. gust site init creates one.
  - key: gust.site.key
    checks: [{is: IsString}]
    doc: PEM file with the private key of gust.site.certificate. Only the gateway reads it.
  - key: gust.federation.peers
    checks: [{is: IsListEntryType, type: java.util.Map}]
    doc: "The peer sites. Each is a map of name, address (host:port) or addresses (a list, for a peer with several gateways), certificate (PEM file of the peer or its authority), may (its grants: run, steer, relay), workers (its maximum number of workers here), mb (maximum MB of its JARs and blobs here), user (the owner of its topologies here) and compress (zstd compresses the data sent to it). A change needs no restart."
  - key: gust.federation.introducers
    checks: [{is: IsStringList}]
    doc: The peers from which this site accepts introductions of sites that have joined; unset means all, and an empty list means none. An introduced site gets nothing until gust site accept. A change needs no restart.
  - key: gust.federation.port
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 6629
    doc: Port on which the gateway accepts connections from other sites.
  - key: gust.gateway.host
    checks: [{is: IsString}]
    doc: Host at which this site's workers reach its gateway; unset means the host of Nimbus or, with several nimbus.seeds, the gateway's own host name. A topology keeps the value that applied when it was submitted.
  - key: gust.gateway.hosts
    checks: [{is: IsStringList}]
    doc: Hosts that each run a gateway of this site, instead of gust.gateway.host. They elect the active gateway, and the others are its standbys. See docs/multi-site/setup.md.
  - key: gust.gateway.failover.secs
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 6
    doc: Seconds, from 4 to 40, for which the active gateway may be silent before a standby replaces it. With gust.gateway.hosts, this is the timeout of each gateway's ZooKeeper session.
  - key: gust.gateway.standby.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 0
    doc: Port on which the active gateway accepts the site's standby gateways, which look it up in the cluster state. It opens only with gust.gateway.hosts; 0 picks a free port.
  - key: gust.gateway.streams.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 0
    doc: Port on which the gateway serves named streams to this site's workers and commands, which look it up in the cluster state; 0 picks a free port. See docs/multi-site/named-streams.md.
  - key: gust.gateway.streams.tls
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: false
    doc: Whether the gateway encrypts the connections to its port for named streams. Clients find the hash of its certificate in the cluster state, and need no setting.
  - key: gust.gateway.states.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 0
    doc: Port on which the gateway relays keyed state between this site's supervisors and other sites. It opens when a topology first needs it; 0 picks a free port.
  - key: gust.gateway.states.max.mb
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 16384
    doc: Maximum size in MB of all tables in the gateway's remote replica store, which holds other sites' keyed state. The store needs up to three times as much disk space.
  - key: gust.metrics.host
    type: string
    checks: [{is: NotNull}]
    default: 127.0.0.1
    doc: Address on which a daemon without --bind serves /metrics and /health; 0.0.0.0 means all interfaces. See docs/reference/metrics.md.
  - key: gust.metrics.bearer.file
    checks: [{is: IsString}]
    doc: File with the bearer token that /metrics requires. It is read at each scrape.
  - key: gust.metrics.open
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: false
    doc: Whether /metrics is served without a token even though the UI requires a login. It shows the names and statistics of all users' topologies.
  - key: gust.metrics.tls
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: false
    doc: Whether the ports for metrics and health speak HTTPS instead of HTTP, with the certificate in gust.tls.keystore.path.
  - key: gust.metrics.dev.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 6680
    doc: Port of /metrics and /health of gust dev; 0 picks a free port, and -1 turns it off.
  - key: gust.zookeeper.login.required
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: false
    doc: Whether gust's ZooKeeper server admits only the daemons, the workers of existing topologies and gust.zookeeper.users.
  - key: gust.zookeeper.users
    checks: [{is: IsStringList}]
    doc: Further identities, as scheme:id, that gust's ZooKeeper server admits when it requires a login.
  - key: gust.zookeeper.supervisorACL
    checks: [{is: IsString}]
    doc: The identity, as digest:USER:HASH, of supervisors that have a ZooKeeper login of their own. They get only what a supervisor needs, and name the daemons' identity in storm.zookeeper.superACL.
  - key: gust.zookeeper.jaas.path
    checks: [{is: IsString}]
    doc: JAAS file whose section Server lets clients of gust's ZooKeeper server log in with Kerberos or DIGEST-MD5.
  - key: gust.zookeeper.short.names
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: false
    doc: Whether gust's ZooKeeper server removes the host and the realm from the Kerberos principals of its own realm.
  - key: gust.metrics.zookeeper.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 6681
    doc: Port of /metrics and /health of gust zookeeper; 0 picks a free port, and -1 turns it off.
  - key: gust.metrics.nimbus.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 6682
    doc: Port of /metrics and /health of gust nimbus; 0 picks a free port, and -1 turns it off.
  - key: gust.metrics.supervisor.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 6683
    doc: Port of /metrics and /health of gust supervisor; 0 picks a free port, and -1 turns it off.
  - key: gust.metrics.gateway.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 6684
    doc: Port of /metrics and /health of gust gateway; 0 picks a free port, and -1 turns it off.
  - key: gust.metrics.ui.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 6685
    doc: Port of /metrics and /health of gust ui; 0 picks a free port, and -1 turns it off.
  - key: gust.metrics.logviewer.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 6686
    doc: Port of /metrics and /health of gust logviewer; 0 picks a free port, and -1 turns it off.
  - key: gust.metrics.drpc.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 6687
    doc: Port of /metrics and /health of gust drpc; 0 picks a free port, and -1 turns it off.
  - key: gust.tls.keystore.path
    checks: [{is: IsString}]
    doc: Key store (JKS, PKCS12 or PEM) with this machine's private key and certificate, which only daemons may be able to read. See docs/operate/authentication.md.
  - key: gust.tls.keystore.password
    checks: [{is: IsString}]
    doc: Password of gust.tls.keystore.path.
  - key: gust.tls.truststore.path
    checks: [{is: IsString}]
    doc: Trust store (JKS, PKCS12 or PEM) with the authorities whose certificates this machine's daemons accept.
  - key: gust.tls.truststore.password
    checks: [{is: IsString}]
    doc: Password of gust.tls.truststore.path.
  - key: gust.nimbus.tls.hostname.verification
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: true
    doc: Whether a client of Nimbus's TLS port requires a certificate that names the host that it has dialled. See docs/operate/authentication.md.
  - key: gust.supervisor.thrift.tls
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: false
    doc: Whether supervisor.thrift.port requires mutual TLS with the stores of gust.tls.*, except from workers on the same machine, which log in with SASL.
  - key: gust.drpc.thrift.tls
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: false
    doc: Whether drpc.port requires mutual TLS with the stores of gust.tls.*. See docs/operate/authentication.md.
  - key: gust.drpc.invocations.thrift.tls
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: false
    doc: Whether drpc.invocations.port requires mutual TLS with the stores of gust.tls.*. See docs/operate/authentication.md.
  - key: gust.drpc.max.functions
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 1024
    doc: Number of functions for which a DRPC server keeps requests or spouts. See docs/operate/drpc.md.
  - key: gust.drpc.buffer.mb
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 64
    doc: MiB that a DRPC server may use for requests in progress, and again for unread results and for what each port is receiving. It is raised to four times drpc.max_buffer_size.
  - key: gust.drpc.lost.worker.secs
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 30
    doc: Seconds after which a DRPC request fails if the connection that fetched it has closed.
  - key: gust.drpc.fetch.hold.ms
    checks: [{is: IsInteger}, {is: IsPositiveNumber, includeZero: true}, {is: NotNull}]
    default: 10
    doc: Milliseconds for which a DRPC server may hold the poll of an idle spout until a request arrives, at most 1000. It holds none with 0, or unless drpc.servers lists exactly one host.
  - key: gust.gateway.ports
    checks: [{is: IsListEntryType, type: java.lang.Number}, {is: NotNull}]
    default: [6900, 6999]
    doc: First and last of the gateway's ports for this site's workers. A multi-site topology uses one port for each other member site that is a peer of this site, and one shared port for all members that are not.
  - key: gust.gateway.buffer.mb
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 1024
    doc: Size in MB of the gateway's disk buffer for the undelivered tuples of each bolt and remote site. A full buffer applies back-pressure to the senders.
  - key: gust.topology.sites
    checks: [{is: IsType, type: java.util.Map}]
    doc: Where components run, as a map from a component id, or "*" for all others, to a site or a list of sites. Components that are not listed run in the home site.
  - key: gust.topology.regional
    checks: [{is: IsListEntryType, type: java.lang.String}]
    doc: The components that run all their tasks in each of their sites, instead of dividing them. See docs/multi-site/regions.md.
  - key: gust.topology.site.conf
    checks: [{is: IsMapEntryType, keyType: java.lang.String, valueType: java.util.Map}]
    doc: Conf keys that differ between the sites of a topology, as a map from a site to its keys. Each site gets only its own. See docs/multi-site/regions.md.
  - key: gust.topology.site.conf.replaced
    checks: [{is: IsType, type: java.util.Map}]
    doc: Nimbus keeps here the submitted values that its own site has replaced, which the other sites get. Do not set it.
  - key: gust.kafka.spouts
    checks: [{is: IsMapEntryType, keyType: java.lang.String, valueType: java.util.Map}]
    doc: Consumer properties that replace those of Storm's Kafka spout, as a map from a spout's id, or "*" for all, to properties. A topology's properties add to those in storm.yaml. See docs/multi-site/regions.md.
  - key: gust.kafka.position
    checks: [{is: IsBoolean}]
    doc: Set it to false, for a topology or a spout, to leave the offsets and the first-poll strategy of Storm's Kafka spout as they are on Storm. See docs/develop/kafka-spout.md.
  - key: gust.kafka.position.continued
    checks: [{is: IsMapEntryType, keyType: java.lang.String, valueType: java.util.Map}]
    doc: Nimbus lists in a topology's conf the first-poll strategies with which each Kafka spout continues from its committed offsets. Do not set it.
  - key: gust.state.stable.hash
    checks: [{is: IsStringOrStringList}]
    doc: Nimbus lists in a topology's conf the bolts whose fields groupings use a hash that is the same in every JVM. Do not set it.
  - key: gust.state.stable.hash.unproven
    checks: [{is: IsStringOrStringList}]
    doc: Nimbus lists in a topology's conf those of these bolts whose state was divided by Storm's hash, and must move if they are grouped by an enum. Do not set it.
  - key: gust.kafka.position.prompt
    checks: [{is: IsMapEntryType, keyType: java.lang.String, valueType: java.lang.Object}]
    doc: Nimbus notes in a topology's conf whether each Kafka spout commits its offsets promptly, or why not. Do not set it.
  - key: gust.topology.site.workers
    checks: [{is: IsMapEntryType, keyType: java.lang.String, valueType: java.lang.Number}]
    doc: Number of workers of a topology in each site; a site that is not listed gets topology.workers.
  - key: gust.topology.border.pending
    checks: [{is: IsInteger}, {is: IsPositiveNumber}]
    doc: Maximum number of unacked tuples from other sites for each task. If unset, the limit starts at 256 and adapts to the bolt.
  - key: gust.topology.border.failures
    checks: [{is: IsInteger}, {is: IsPositiveNumber}]
    doc: Number of times (up to 65535) that bolts may fail a tuple from another site before it is discarded and counted. If unset, it is redelivered indefinitely.
  - key: gust.topology.border.wait.secs
    checks: [{is: IsInteger}, {is: IsPositiveNumber}]
    doc: Seconds for which an event-time window waits for a site from which nothing arrives. It then goes on, and that site's tuples become late. If unset, there is no limit. See docs/multi-site/event-time.md.
  - key: gust.topology.border.ordered
    checks: [{is: IsListEntryType, type: java.lang.String}]
    doc: Further bolts that get their input from other sites in order, as event-time windows do. List the bolts that keep windows by their tuples' timestamps themselves. See docs/multi-site/event-time.md.
  - key: gust.gateway.detours
    checks: [{is: IsString}]
    doc: Nimbus lists in a topology's conf the streams within its site that pass through the gateway, because they lead to an event-time window. Do not set it.
  - key: gust.topology.trusted.sites
    checks: [{is: IsListEntryType, type: java.lang.String}]
    doc: The other sites that receive a topology's credentials. A multi-site topology with credentials is refused if this is unset.
  - key: gust.topology.lease.secs
    checks: [{is: IsInteger}, {is: IsPositiveNumber}]
    doc: Seconds for which the home site may be unreachable before a site stops its part of a topology, until the home site returns. If unset, the part keeps running.
  - key: gust.topology.split.headroom
    checks: [{is: IsInteger}, {is: IsPositiveNumber}]
    doc: Factor by which each bolt's number of tasks is multiplied at submission, so that gust slide --tasks has tasks to split. Each bolt keeps its number of executors.
  - key: gust.topology.copies
    checks: [{is: IsMapEntryType, keyType: java.lang.String, valueType: java.util.Map}]
    doc: "Bolts on Go workers that may scale out to helper instances, as in {count: {merge: sum, key: [word], value: total, most: 3, auto: true}}. See docs/develop/hot-keys.md."
  - key: gust.shed
    checks: [{is: IsMapEntryType, keyType: java.lang.String, valueType: java.lang.String}]
    doc: Streams that drop tuples instead of applying back-pressure when a gateway's buffer is full, as a map from component or component/stream to newest, oldest, random or window.
  - key: gust.federation.labels
    checks: [{is: IsType, type: java.util.Map}]
    doc: Lists of sites by label, such as the sites that have a data source. In gust.topology.sites, "@label" refers to such a list.
  - key: gust.site.standby
    checks: [{is: IsString}]
    doc: The peer that takes over this site's tasks of multi-site topologies when two other sites find this site unreachable. If unset, an operator has to fail over.
  - key: gust.site.failover.secs
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 5
    doc: Seconds for which another site must be unreachable or suspect before this site reassigns that site's tasks to its standby site.
  - key: gust.balance.cores
    checks: [{is: IsPositiveNumber}]
    doc: Bolt load, in cores, above which this site offers work to its peers. It accepts their work up to four fifths of this load. See docs/multi-site/slides-and-failover.md.
  - key: gust.balance.contracts
    checks: [{is: IsType, type: java.util.Map}]
    doc: For each peer, a map of cores and price (how much of its work this site accepts, and at what price), pay (the highest price that this site pays it) and mbits (the maximum traffic that a slide may add to the link).
  - key: gust.balance.auto
    checks: [{is: IsBoolean}]
    default: false
    doc: Whether the gateway slides work to other sites automatically. Otherwise, run gust site balance.
  - key: gust.topology.engines
    checks: [{is: IsMapEntryType, keyType: java.lang.String, valueType: java.lang.String}]
    doc: The components that run on Go workers, as a map from component id to "go". Nimbus sets it when a topology is submitted, and ignores the submitter's value.
  - key: gust.topology.worker.engine
    checks: [{is: IsString}]
    default: auto
    doc: "Which workers run a topology: auto, java or go. With auto, components that need no Java run on Go workers. A component's configuration may set it too. A dataflow sets it to dataflow, which cannot be changed. See docs/develop/worker-engines.md."
  - key: gust.topology.go.secure
    checks: [{is: IsBoolean}]
    doc: Whether the program in gust.topology.go.binary supports authentication and TLS between workers. Programs that do so set it themselves.
  - key: gust.topology.go.binary
    checks: [{is: IsString}]
    doc: Program in the JAR's resources directory, with Go components linked in, that runs as the topology's Go worker; unset means gust itself.
  - key: gust.python.dependencies
    checks: [{is: IsString}]
    doc: A topology's requirements.txt, pyproject.toml or lock file, relative to its file, whose packages are installed for its components. In a JAR it is a requirements file below resources. See docs/develop/projects.md.
  - key: gust.python.interpreter
    checks: [{is: IsString}, {is: NotNull}]
    default: python3
    doc: The Python, by name or path, from which the environment for gust.python.dependencies is built. A topology may set it.
  - key: gust.multilang.serializer
    checks: [{is: IsString, acceptedValues: [json, msgpack]}]
    doc: Message format of the child processes of Go workers, json or msgpack. If unset, it is json, and a custom class in topology.multilang.serializer keeps the component on Java. A serializer named in streamparse's command takes precedence.
  - key: gust.multilang.task.ids
    checks: [{is: IsString, acceptedValues: [auto, exact, ignored]}]
    default: auto
    doc: When Go workers send child processes the target tasks of their emits. With exact, after each emit, as in Storm. With auto, storm.py and pystorm get them in advance if the tuple's values do not affect the choice. With ignored, for components that do not use task ids, those two get empty lists in advance.
  - key: gust.multilang.stray.output
    checks: [{is: IsString, acceptedValues: [fail, log]}]
    default: fail
    doc: "What a Go worker does when a child process writes output that is not a message, such as from a print statement: fail stops the process, as in Storm, and log logs the output."
  - key: gust.multilang.log.handler
    checks: [{is: IsListEntryType, type: java.lang.String}]
    doc: Command that Go workers start alongside each child process. It reads that process's log messages as lines of JSON, and its output goes to the worker's log.
  - key: gust.multilang.log.level
    checks: [{is: IsString, acceptedValues: [trace, debug, info, warn, error]}]
    default: trace
    doc: "Lowest level at which Go workers take the log messages of child processes: trace, debug, info, warn or error. The levels of storm set_log_level apply too."
  - key: gust.multilang.child.memory.mb
    checks: [{is: IsInteger}, {is: IsPositiveNumber}]
    doc: Memory in MB that a child process of a Go worker and its descendants may use together before they are killed; unset means no limit.
  - key: gust.multilang.message.max.bytes
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 67108864
    doc: Maximum size in bytes of a message between a Go worker and a child process, in either direction.
  - key: gust.multilang.start.timeout.secs
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 300
    doc: Seconds that a child process of a Go worker may take to send its first answer. After that, topology.subprocess.timeout.secs applies.
  - key: gust.state.enabled
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: true
    doc: Whether a supervisor keeps keyed state for the tasks of its workers, see docs/develop/keyed-state.md.
  - key: gust.state.dir
    checks: [{is: IsString}]
    doc: Directory for the tables of keyed state and the state server's socket, on a tmpfs or, for state larger than memory, on a disk; unset means a directory in /dev/shm that is specific to storm.local.dir.
  - key: gust.state.memory.max.mb
    checks: [{is: IsInteger}, {is: IsPositiveNumber}]
    doc: Memory in MB that all keyed states of a machine may take together; unset means as much as the file system and the control group allow.
  - key: gust.state.compress.min.bytes
    checks: [{is: IsInteger}, {is: IsPositiveNumber}]
    doc: Minimum size in bytes of the keyed-state values that a supervisor compresses, provided that this saves at least an eighth; unset means no compression.
  - key: gust.state.retain.secs
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 604800
    doc: Seconds after which a keyed state is deleted if no task has had it open.
  - key: gust.state.shards
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 32
    doc: Number of shards of a task's keyed state, a power of two up to 64. It is fixed when the state is created. A topology may set it.
  - key: gust.state.copies
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 1
    doc: Number of replicas of each keyed state on other machines, in addition to the primary. With 0, losing a machine loses its states. A topology may set it.
  - key: gust.state.standby
    checks: [{is: IsString}]
    default: none
    doc: "Whether multi-site topologies replicate keyed state to gust.site.standby: none; wait, in which every commit waits for that replica; or lag, in which commits continue when it falls behind. A topology may set it."
  - key: gust.state.standby.submitted
    checks: [{is: IsBoolean}]
    doc: Nimbus sets this in a topology's conf if its submitter has set gust.state.standby to lag or wait, which then applies in all sites. Do not set it.
  - key: gust.state.erasure
    type: string
    checks: [{is: NotNull}]
    default: none
    doc: An erasure code to use instead of full replicas. With 4-of-6, six other machines each store a quarter of each snapshot, and any four can restore it. A topology may set it. See docs/develop/keyed-state.md.
  - key: gust.state.copy.mb.per.sec
    checks: [{is: IsInteger}, {is: IsPositiveNumber, includeZero: true}]
    default: 60
    doc: Maximum rate in MB/s at which a supervisor sends data to rebuild replicas, so that tuple traffic is not slowed. The default is half of a 1 Gbit/s link, and 0 means no limit. Recovery of a lost state is not limited.
  - key: gust.state.spread.mb
    checks: [{is: IsInteger}, {is: IsPositiveNumber, includeZero: true}]
    default: 256
    doc: Maximum MB of a lost machine's keyed state that one new worker fetches. Above it, the tasks are spread over more workers than topology.workers; 0 turns this off.
  - key: gust.state.failure.domain
    checks: [{is: IsString}]
    doc: The supervisor's failure domain, such as the name of its rack. Replicas of keyed state are placed in other domains. Unset means its host.
  - key: gust.state.peers.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 0
    doc: Port on which a supervisor receives replicas of other supervisors' keyed state; 0 picks a free port.
  - key: gust.state.tls
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: false
    doc: Whether keyed state is encrypted between supervisors, between supervisors and the gateway, and between a site's gateways, with the stores in gust.tls.*. See docs/operate/encryption.md.
  - key: gust.state.tls.optional
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: false
    doc: Whether a daemon with gust.state.tls also exchanges unencrypted state with daemons that lack it. Set it only while a running cluster turns TLS on or off.
  - key: gust.state.replay.early
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: true
    doc: Whether the tuples and the checkpoint that were lost with a worker fail as soon as it has been replaced, instead of at their timeout. It applies with and without kept state. A topology may set it. See docs/operate/lost-workers.md.
  - key: gust.state.ttl.secs
    checks: [{is: IsType, type: java.lang.Object}] # a number or a map, which Nimbus checks at a submit
    doc: "The time to live of the entries in a bolt's keyed state, from their last put. It is a number, or a map from components to numbers. Set it for a topology or a component. Without it, or with 0, entries never expire. See docs/develop/keyed-state.md."
  - key: gust.state.ttl.max.gap.secs
    checks: [{is: IsInteger}]
    doc: "How long a keyed state with a time to live may have been unused, according to the clock of the machine that opens it. After a longer gap the task refuses to start, because a wrong clock would expire its entries. Without it, the limit is one week. Set it for a topology or a component."
  - key: gust.state.fields
    checks: [{is: IsType, type: java.lang.Object}] # auto or a map, which Nimbus checks at a submit
    doc: "The ordinary fields of Java bolts that are kept in keyed state: a map from components to lists of fields, or auto for all that a bolt's execute can change. Set it for a topology. See docs/develop/field-state.md."
  - key: gust.state.fields.max.waiting
    checks: [{is: IsInteger}, {is: IsPositiveNumber, includeZero: true}]
    doc: "How many tuples of a spout's task may wait for a commit of kept fields without counting against topology.max.spout.pending. The spout must be able to keep that many more in memory. It needs the fast path. Set it for a topology."
  - key: gust.state.trident
    checks: [{is: IsBoolean}]
    doc: Whether Trident's MemoryMapState is kept in keyed state. Set it for a topology. See docs/develop/trident-state.md.
  - key: gust.state.fields.stored
    checks: [{is: IsStringList}]
    doc: Nimbus lists in a topology's conf the bolts that have field state from an earlier submit, so that their workers can report if they no longer use it. Do not set it.
  - key: gust.state.fields.version
    checks: [{is: IsInteger}]
    doc: Nimbus records in a topology's conf the newest version of field state that all supervisors knew at the submit. Do not set it.
  - key: gust.state.warnings
    checks: [{is: IsStringList}]
    doc: Nimbus sets this in a topology's conf if the submit leaves keyed state of an earlier one behind, and gust's commands print it. Do not set it.
  - key: gust.state.on.change
    checks: [{is: IsString}]
    default: refuse
    doc: "What happens when a component with keyed state is submitted with a different number of tasks, or with classes that do not fit its stored values: refuse rejects the topology, and drop starts it with empty state."
  - key: gust.state.regrouped
    checks: [{is: IsStringOrStringList}]
    doc: Bolts whose keyed state stays on its tasks although the grouping of their input has changed.
  - key: gust.state.take.stale
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: false
    doc: Whether a topology may start from stale or empty keyed state even though an earlier topology of the same name left newer state in another site.
  - key: gust.state.provider.override
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: false
    doc: Whether Nimbus's topology.state.provider overrides the provider that a topology with stateful bolts names itself. A provider in a component's own conf still applies.
  - key: gust.state.drop
    checks: [{is: IsStringList}]
    doc: Components that start with empty keyed state, each with its number of tasks, as in component=4. Nimbus sets it when a topology is submitted, and ignores the submitter's value.
# Keys that Storm reads but does not declare.
also:
  - {key: storm.worker.cgroup.cpu.limit, checks: [{is: IsPositiveNumber}]}
  - {key: storm.worker.cgroup.memory.mb.limit, checks: [{is: IsPositiveNumber}]}
  - key: topology.tuple.serializer.blowfish.key
    type: string
  - key: x509.cert.principal.to.local.regex
    type: string
  - key: java.security.auth.login.config
    type: string
  - key: storm.log.dir
    type: string
    doc: Directory of the log files; null means "logs" in the Storm home.
# Sentences about Storm's keys, in our words.
docs:
  blacklist.scheduler.resume.time.secs: Seconds after which a supervisor is removed from the blacklist.
  blacklist.scheduler.tolerance.count: Number of failures within blacklist.scheduler.tolerance.time.secs that a supervisor may have before it is blacklisted.
  blacklist.scheduler.tolerance.time.secs: Length in seconds of the window in which the blacklist scheduler counts failures.
  blobstore.dir: Directory of the blob store; relative to the Storm home; unset means the local dir.
  drpc.http.port: HTTP port of the DRPC server; -1 turns it off.
  drpc.invocations.port: Port on which topologies fetch DRPC requests.
  drpc.childopts: JVM options of Storm's daemon. gust applies only the -D options for logins and for ZooKeeper's TLS.
  drpc.port: Port on which DRPC clients call.
  drpc.max_buffer_size: Size in bytes of the largest DRPC message, which limits arguments and results.
  drpc.queue.size: Together with drpc.worker.threads, the number of requests of one function that may wait to be fetched.
  drpc.worker.threads: Added to drpc.queue.size, because a waiting request takes no thread in gust.
  drpc.request.timeout.secs: Seconds after which a DRPC request that nobody answered fails.
  drpc.servers: Hosts of the DRPC servers.
  isolation.scheduler.machines: Topology name to the number of machines that it has for itself.
  java.library.path: Where workers look for native libraries.
  logviewer.childopts: JVM options of Storm's daemon. gust applies only the -D options for logins and for ZooKeeper's TLS.
  logviewer.port: Port of the log viewer.
  nimbus.admins: Users who may do everything, except update another owner's topology.
  nimbus.authorizer: Who may call what on Nimbus, by Storm's class name.
  nimbus.blobstore.class: Blob store of Nimbus, by Storm's class name.
  nimbus.childopts: JVM options of Storm's daemon. gust applies only the -D options for logins and for ZooKeeper's TLS.
  nimbus.cleanup.inbox.freq.secs: Seconds between two rounds of deleting old uploads.
  nimbus.code.sync.freq.secs: Seconds between two checks of a standby Nimbus that it holds all blobs.
  nimbus.executors.perTopology: Maximum number of executors of a topology.
  nimbus.file.copy.expiration.secs: Seconds of inactivity after which a chunked upload or download is abandoned.
  nimbus.groups: Groups whose members may submit topologies.
  nimbus.even.rebalance.idle.supervisor.enabled: Whether Nimbus moves workers to a supervisor that has none. It applies to the default scheduler. See docs/operate/draining.md.
  nimbus.even.rebalance.idle.supervisor.min.stable.rounds: For how many times supervisor.monitor.frequency.secs a supervisor must have been available before workers move back to it.
  nimbus.even.rebalance.max.free.per.topology: Most workers of one topology that move to idle supervisors in one round, or 0 for an even share.
  nimbus.inbox.jar.expiration.secs: Age in seconds at which an uploaded JAR that no topology uses is deleted.
  nimbus.monitor.freq.secs: Seconds between two rounds of scheduling and cleaning up.
  nimbus.queue.size: How many connections may wait for Nimbus before further ones are refused.
  nimbus.seeds: Hosts that run Nimbus; clients and supervisors ask them for the leader.
  nimbus.slots.perTopology: Maximum number of workers that a topology may request.
  nimbus.supervisor.users: Users that the supervisors run as.
  nimbus.task.launch.secs: Seconds that a new executor has for its first heartbeat.
  nimbus.task.timeout.secs: Seconds without a heartbeat after which an executor is reassigned.
  nimbus.thrift.max_buffer_size: Largest Thrift frame in bytes that Nimbus accepts.
  nimbus.thrift.port: Port of Nimbus.
  nimbus.thrift.threads: How many calls Nimbus answers at the same time.
  nimbus.topology.blobstore.deletion.delay.ms: Milliseconds between the end of a topology and the deletion of its blobs.
  nimbus.topology.validator: Java class that checks each submitted topology. See docs/operate/plugins.md.
  nimbus.topology.action.notifier.plugin.class: Java class that is told of submits, kills and other actions. See docs/operate/plugins.md.
  storm.cluster.metrics.consumer.register: Java classes that receive the metrics of the cluster, each a map of class and argument. See docs/operate/plugins.md.
  storm.cluster.metrics.consumer.publish.interval.secs: Seconds between two reports to the cluster metrics consumers.
  nimbus.users: Users whom the authorizer lets submit topologies and see the cluster, beside nimbus.groups. If both are unset, everybody may.
  storm.cluster.mode: Must be distributed for the daemons; local belongs to in-process clusters of Storm's tests.
  storm.local.dir: Directory where a daemon keeps its state on disk; relative to the Storm home.
  storm.local.hostname: Name under which this machine is known to the cluster; unset means what the system says.
  storm.log4j2.conf.dir: Directory of worker.xml, which configures the logging of workers; relative to the Storm home.
  storm.zookeeper.ssl.hostnameVerification: Whether the certificate of a ZooKeeper server must name its host. With TLS, gust's default is true.
  storm.messaging.netty.tls.hostnameVerification: Whether Java workers of Storm 3.1 and later check the host name in each other's certificates. Go workers do not.
  topology.tracing.tracer: Class with which Java workers of Storm 3.2 and later trace tuples. A trace ends at a Go worker.
  topology.tuple.compression.enable: Whether Java workers compress large tuples. Go workers and gateways then read compressed tuples, but send theirs uncompressed.
  topology.tuple.compression.max.decompressed.bytes: Size to which a compressed tuple may expand. Go workers accept at most 64 MiB, and gateways 32 MiB.
  ui.enable.jsonp: Has the same effect as gust.ui.jsonp. Either key turns JSONP on.
  storm.scheduler: Class name of the scheduler; unset means the default one. One that gust does not have runs as a Java plug-in. See docs/operate/plugins.md.
  storm.thrift.transport: How Thrift connections are made and authenticated, by Storm's class name.
  storm.workers.artifacts.dir: Directory of the workers' logs and dumps; relative to the log directory.
  storm.zookeeper.auth.payload: The daemons' ZooKeeper credentials; keep them in storm-cluster-auth.yaml. Never shown.
  storm.zookeeper.auth.scheme: Scheme of the daemons' ZooKeeper credentials.
  storm.zookeeper.connection.timeout: Milliseconds to wait for a connection to ZooKeeper.
  storm.zookeeper.port: Port of the ZooKeeper servers.
  storm.zookeeper.retry.interval: Milliseconds to wait before a ZooKeeper request is retried; a new connection ends the wait early.
  storm.zookeeper.retry.intervalceiling.millis: Maximum wait between retries of a ZooKeeper request, in milliseconds.
  storm.zookeeper.retry.times: How often a ZooKeeper request is repeated after a lost connection.
  storm.zookeeper.root: Root znode of the cluster state.
  storm.zookeeper.servers: Hosts of the ZooKeeper ensemble that holds the cluster state.
  storm.zookeeper.session.timeout: Milliseconds of silence after which ZooKeeper ends a daemon's session and drops its ephemeral nodes.
  storm.zookeeper.ssl.enable: Whether connections to ZooKeeper use TLS, and gust's own server speaks only TLS.
  storm.zookeeper.superACL: The identity under which ZooKeeper knows the daemons, as scheme:id; a digest login needs none.
  storm.zookeeper.topology.auth.payload: The workers' ZooKeeper credentials; set by the submitting client. Never shown.
  storm.zookeeper.topology.auth.scheme: Scheme of the workers' ZooKeeper credentials.
  supervisor.blobstore.download.max_retries: How often a download is tried again.
  supervisor.blobstore.download.thread.count: How many blobs are downloaded at the same time.
  supervisor.childopts: JVM options of Storm's daemon. gust applies only the -D options for logins and for ZooKeeper's TLS.
  supervisor.cpu.capacity: CPU that the workers of this machine may use together; 100 is one core.
  supervisor.enable: Whether the supervisor starts workers.
  supervisor.heartbeat.frequency.secs: Seconds between two reports of a supervisor to the cluster state.
  supervisor.localizer.cache.target.size.mb: Size in MB that the cache of blobs is kept below, as far as blobs in use allow.
  supervisor.localizer.cleanup.interval.ms: Milliseconds between two cleanups of the supervisor's blob cache.
  supervisor.localizer.update.blob.interval.secs: Seconds between two checks for newer versions of blobs in use.
  supervisor.memory.capacity.mb: Memory in MB that the workers of this machine may use together.
  supervisor.monitor.frequency.secs: Seconds in one round of nimbus.even.rebalance.idle.supervisor.min.stable.rounds. A supervisor itself reacts to its workers at once.
  supervisor.run.worker.as.user: Whether a worker runs as the user who submitted its topology, see docs/operate/security.md.
  storm.principal.tolocal: With Storm's X509CertPrincipalToLocal, a topology belongs to the user that its submitter's certificate names.
  supervisor.scheduler.meta: Metadata about this machine that schedulers read, such as the name for the isolation scheduler.
  supervisor.slots.ports: Ports of the workers on this machine; one worker a port.
  supervisor.thrift.port: Port of the supervisor.
  supervisor.thrift.threads: How many calls a supervisor answers at the same time.
  supervisor.worker.shutdown.sleep.secs: Seconds between asking a worker to end and killing it.
  supervisor.worker.start.timeout.secs: Seconds that a new worker has for its first heartbeat.
  supervisor.worker.timeout.secs: Seconds without a heartbeat after which a worker is killed and restarted.
  topology.acker.executors: Number of acker executors; null means one a worker, 0 none.
  topology.debug: Java workers log each tuple, Go workers do not; pystorm logs at every level.
  topology.max.replication.wait.time.sec: Seconds to wait for topology.min.replication.count to be reached; -1 waits indefinitely.
  topology.max.task.parallelism: Maximum number of tasks of a component.
  topology.message.timeout.secs: Seconds in which a tuple tree must be done; also how long a kill waits.
  topology.min.replication.count: Number of Nimbus hosts that must have a topology's code before it starts.
  topology.multilang.serializer: Message format of child processes, as a Java class name. Any class but Storm's own keeps the component on Java unless gust.multilang.serializer is set. Only gust run, which has no Java, infers JSON or msgpack from the name.
  storm.cgroup.hierarchy.dir: Cgroup hierarchy in which workers' groups are created. If the default does not exist, the group delegated to the supervisor is used.
  storm.cgroup.memory.enforcement.enable: Whether the kernel kills a worker at its memory limit.
  storm.cgroup.memory.limit.tolerance.margin.mb: Memory in MB that is added to a worker's limit before the kernel enforces it.
  storm.cgroup.resources: Cgroup controllers that workers are subject to.
  storm.resource.isolation.plugin: How workers are limited; gust implements Storm's CgroupManager.
  storm.resource.isolation.plugin.enable: Whether each worker runs in a cgroup of its own. See docs/operate/resource-limits.md.
  storm.supervisor.cgroup.rootdir: Name of the cgroup that contains the groups of all workers.
  storm.supervisor.hard.memory.limit.multiplier: A worker is restarted if it exceeds both its memory limit times this factor, and its limit plus the overage.
  storm.supervisor.hard.memory.limit.overage.mb: A worker is restarted if it exceeds both its memory limit plus this many MB, and its limit times the multiplier.
  storm.supervisor.low.memory.threshold.mb: Free memory in MB at or below which a worker over its memory limit is restarted at once.
  storm.supervisor.medium.memory.grace.period.ms: How long a worker may stay over its memory limit while free memory is below the medium threshold.
  storm.supervisor.medium.memory.threshold.mb: Free memory in MB below which a worker over its memory limit is restarted after the grace period.
  storm.supervisor.memory.limit.tolerance.margin.mb: Memory in MB that is added to a worker's on-heap and off-heap memory to give its limit.
  storm.worker.cgroup.cpu.limit: CPU share of every worker's cgroup, in percent of a core, in place of what the scheduler assigns.
  storm.worker.cgroup.memory.mb.limit: Memory limit in MB of every worker's cgroup, in place of what the scheduler assigns.
  topology.scheduler.strategy: Strategy of the resource aware scheduler for this topology, by Storm's class name.
  topology.shellbolt.max.pending: Maximum number of tuples that may be queued for a bolt's child process.
  topology.subprocess.timeout.secs: Seconds after which a child process that has not answered is considered dead; unset means supervisor.worker.timeout.secs.
  topology.worker.max.heap.size.mb: Maximum heap in MB that a component may request.
  topology.workers: Number of workers of a topology.
  topology.groups: "Groups that may see and change this topology in the UI."
  topology.readonly.groups: "Groups that may only see this topology in the UI."
  topology.readonly.users: "Who may only see this topology in the UI."
  topology.users: "Who may see and change this topology in the UI, where that has an authorizer."
  ui.actions.enabled: "Whether the UI may kill, rebalance and otherwise change topologies."
  ui.childopts: JVM options of Storm's daemon. gust applies only the -D options for logins and for ZooKeeper's TLS.
  ui.disable.http.binding: "Whether ui.port stays closed where there is a ui.https.port."
  ui.disable.spout.lag.monitoring: "If false, the route lag asks the brokers that Kafka spouts name, see docs/reference/rest.md."
  ui.filter: "How the UI authenticates callers: Hadoop's AuthenticationFilter (Kerberos), gust.PasswordFile, gust.ProxyHeader or gust.ClientCertificate. See docs/reference/rest.md."
  ui.filter.params: "Settings of ui.filter."
  ui.header.buffer.bytes: Maximum size in bytes of the headers of a request to the UI.
  ui.https.keystore.path: "The UI's key and certificates, as JKS, PKCS12 or PEM."
  ui.https.need.client.auth: "Whether clients of the UI have to show a certificate."
  ui.https.port: "Port on which the UI speaks TLS."
  ui.https.truststore.path: Trust store with which the UI verifies client certificates.
  ui.https.want.client.auth: "Whether clients of the UI may show a certificate."
  ui.host: Address that the UI listens on.
  ui.port: Port of the UI.
  worker.childopts: "Java options of every worker on this machine; %ID%, %HEAP-MEM% and the like are replaced."
  worker.heap.memory.mb: Heap of a worker in MB where the topology does not say.
