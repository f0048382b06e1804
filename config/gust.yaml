# SPDX-License-Identifier: Apache-2.0

# gust's own keys, and one sentence for each Storm key that gust's daemons read. "go run ./config/gen" makes
# keys_gen.go and docs/reference/config.md of this file and keys.yaml. A key is listed with its checks (the names Storm uses), its default,
# and whether a running daemon takes a change of it without a restart.
keys:
  - key: gust.unenforced.keys
    checks: [{is: IsStringOrStringList}]
    default: []
    doc: Storm keys that ask for a protection which gust lacks, and without which a daemon may start nevertheless, see docs/start/migrate-from-storm.md. Each is logged as a warning.
  - key: gust.worker.twin.enabled
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: false
    doc: Whether a started, idle JVM stands by for each worker and takes its place when it dies, see docs/operate/warm-standby-jvm.md. A topology may set it too.
  - key: gust.worker.cds.enabled
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: true
    doc: Whether workers start from an archive of loaded classes (class data sharing), made once per Storm home and JDK.
  - key: gust.nimbus.detection.timeout.secs
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 5
    doc: Seconds of silence after which Nimbus takes a supervisor for lost and moves its executors.
  - key: gust.nimbus.history.secs
    checks: [{is: IsInteger}, {is: IsPositiveNumber, includeZero: true}, {is: NotNull}]
    default: 3600
    doc: Seconds that Nimbus's history of rates covers, always in 360 points, see docs/operate/monitoring.md. With 0 it keeps none, and looks at rates only while somebody asks.
  - key: gust.straggler.policy
    type: string
    checks: [{is: NotNull}]
    default: report
    doc: "What is done about executors that are slower than their siblings: report, move, or off, see docs/operate/moving-tasks.md. A topology may set it too."
  - key: gust.ui.jsonp
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: false
    doc: Whether Storm's routes of the REST API heed the parameter callback. Any web page that a user opens can then read what he may, see docs/reference/rest.md.
  - key: gust.ui.lag.stores
    checks: [{is: IsListEntryType, type: java.lang.String}]
    doc: "The key stores and trust stores on this machine that a Kafka spout may name, for asking its lag. Every topology may use them, see docs/reference/rest.md."
  - key: gust.logviewer.secret
    checks: [{is: IsString}]
    doc: At least 16 characters that the UI and all logviewers share. With a login, the UI needs it to fetch logs in its caller's name, see docs/operate/logs.md.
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
    doc: Number of rotated files of captured output that are kept for each worker, beside the current one.
  - key: gust.site.name
    checks: [{is: IsString}]
    doc: Name of this cluster as a site, of a-z, 0-9 and -; unset means that it is none. See docs/multi-site/setup.md.
  - key: gust.site.certificate
    checks: [{is: IsString}]
    doc: PEM file with the site's certificate, which has its name as a DNS name, and then the chain. gust site init makes one.
  - key: gust.site.key
    checks: [{is: IsString}]
    doc: PEM file with the key of that certificate. Only the gateway reads it.
  - key: gust.federation.peers
    checks: [{is: IsListEntryType, type: java.util.Map}]
    doc: "The other sites, each a map of name, address (host:port), certificate (PEM file, its own or its authority's), may (of run, steer and relay), workers (most that it gets here), mb (most MB of its JARs and blobs here) and compress (zstd for what it is sent)."
  - key: gust.federation.port
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 6629
    doc: Port on which the gateway takes calls of other sites.
  - key: gust.gateway.host
    checks: [{is: IsString}]
    doc: Host at which this site's workers reach its gateway; unset means that of Nimbus. A topology keeps the one of its submit.
  - key: gust.gateway.streams.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 0
    doc: Port on which the gateway serves named streams to this site's workers and commands, who find it in the cluster state; 0 takes any. See docs/multi-site/named-streams.md.
  - key: gust.gateway.states.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 0
    doc: Port on which the gateway passes keyed states between this site's supervisors and other sites, open once a topology needs it; 0 takes any.
  - key: gust.gateway.states.max.mb
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 16384
    doc: MB that the tables of all keyed states which the gateway keeps for other sites may take; its disk needs up to three times that.
  - key: gust.metrics.host
    type: string
    checks: [{is: NotNull}]
    default: 127.0.0.1
    doc: Address on which a daemon without --bind answers /metrics and /health; 0.0.0.0 is every one. See docs/reference/metrics.md.
  - key: gust.metrics.bearer.file
    checks: [{is: IsString}]
    doc: File with the token that /metrics asks for. It is read at each scrape.
  - key: gust.metrics.open
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: false
    doc: Whether /metrics answers without a token although the UI asks who calls. It shows names and numbers of all users' topologies.
  - key: gust.metrics.dev.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 6680
    doc: Port of /metrics and /health of gust dev; 0 takes a free one, -1 is none.
  - key: gust.metrics.zookeeper.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 6681
    doc: Port of /metrics and /health of gust zookeeper; 0 takes a free one, -1 is none.
  - key: gust.metrics.nimbus.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 6682
    doc: Port of /metrics and /health of gust nimbus; 0 takes a free one, -1 is none.
  - key: gust.metrics.supervisor.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 6683
    doc: Port of /metrics and /health of gust supervisor; 0 takes a free one, -1 is none.
  - key: gust.metrics.gateway.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 6684
    doc: Port of /metrics and /health of gust gateway; 0 takes a free one, -1 is none.
  - key: gust.metrics.ui.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 6685
    doc: Port of /metrics and /health of gust ui; 0 takes a free one, -1 is none.
  - key: gust.metrics.logviewer.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 6686
    doc: Port of /metrics and /health of gust logviewer; 0 takes a free one, -1 is none.
  - key: gust.gateway.ports
    checks: [{is: IsListEntryType, type: java.lang.Number}, {is: NotNull}]
    default: [6900, 6999]
    doc: First and last of the gateway's ports for this site's workers. A topology takes one for each other site that it spans.
  - key: gust.gateway.buffer.mb
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 1024
    doc: MB of tuples that wait on the gateway's disk, for each bolt and other site, before their senders are held back.
  - key: gust.topology.sites
    checks: [{is: IsType, type: java.util.Map}]
    doc: 'Where components run: component id, or "*" for all others, to a site or a list of sites. What is not named stays where it is submitted.'
  - key: gust.topology.site.workers
    checks: [{is: IsMapEntryType, keyType: java.lang.String, valueType: java.lang.Number}]
    doc: Workers of a topology by site; a site that is not named gets topology.workers.
  - key: gust.topology.border.pending
    checks: [{is: IsInteger}, {is: IsPositiveNumber}]
    doc: Tuples from other sites that a task may have unacked; unset begins with 256 and follows how fast they are acked.
  - key: gust.topology.border.failures
    checks: [{is: IsInteger}, {is: IsPositiveNumber}]
    doc: Times (up to 65535) that bolts may fail a tuple from another site before it is given up and counted; unset delivers it for ever.
  - key: gust.topology.trusted.sites
    checks: [{is: IsListEntryType, type: java.lang.String}]
    doc: The other sites that get a topology's credentials. One that spans sites and has credentials is refused while this is unset.
  - key: gust.topology.lease.secs
    checks: [{is: IsInteger}, {is: IsPositiveNumber}]
    doc: Seconds without its home after which a site ends its part of a topology, until the home is back; unset goes on for ever.
  - key: gust.topology.split.headroom
    checks: [{is: IsInteger}, {is: IsPositiveNumber}]
    doc: Factor on the tasks of each bolt at the submit, with the executors as they are, so that gust slide --tasks has something to split.
  - key: gust.topology.copies
    checks: [{is: IsMapEntryType, keyType: java.lang.String, valueType: java.util.Map}]
    doc: 'Bolts on Go workers that may be copied behind a router, as {count: {merge: sum, key: [word], value: total, most: 3, auto: true}}. See docs/develop/hot-keys.md.'
  - key: gust.shed
    checks: [{is: IsMapEntryType, keyType: java.lang.String, valueType: java.lang.String}]
    doc: 'Streams that lose tuples at a full border and hold nobody back: component or component/stream to newest, oldest, random or window.'
  - key: gust.federation.labels
    checks: [{is: IsType, type: java.util.Map}]
    doc: 'Lists of sites by label, such as those that have a data source. gust.topology.sites takes "@label" for one.'
  - key: gust.site.standby
    checks: [{is: IsString}]
    doc: The peer that takes over this site's tasks of spanning topologies when two other sites miss it; unset leaves that to an operator.
  - key: gust.site.failover.secs
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 5
    doc: Seconds for which another site must be away or silent before this one gives its tasks to its standby.
  - key: gust.balance.cores
    checks: [{is: IsPositiveNumber}]
    doc: Cores of work in bolts above which this site offers some to its neighbours; it accepts theirs up to four fifths of that. See docs/multi-site/slides-and-failover.md.
  - key: gust.balance.contracts
    checks: [{is: IsType, type: java.util.Map}]
    doc: By peer, a map of cores and price (what this site accepts of its work), pay (the highest price paid to it) and mbits (most that a move adds to the link).
  - key: gust.balance.auto
    checks: [{is: IsBoolean}]
    default: false
    doc: Whether the gateway moves work by itself; else gust site balance does.
  - key: gust.topology.engines
    checks: [{is: IsMapEntryType, keyType: java.lang.String, valueType: java.lang.String}]
    doc: Which components run on Go workers, component id to "go". Nimbus sets it when a topology is submitted, whatever the submitter says.
  - key: gust.topology.worker.engine
    checks: [{is: IsString}]
    default: auto
    doc: "Which workers run a topology: auto, java or go; auto puts on Go workers what needs no Java. One component's conf may set it too. See docs/develop/worker-engines.md."
  - key: gust.topology.go.binary
    checks: [{is: IsString}]
    doc: Program below the JAR's resources that Go workers of the topology run, one with linked Go components; unset means gust itself.
  - key: gust.multilang.serializer
    checks: [{is: IsString, acceptedValues: [json, msgpack]}]
    doc: How children of Go workers write messages, json or msgpack; unset means json, and that a class of the user's in topology.multilang.serializer keeps the component on Java. A serializer in streamparse's command goes first.
  - key: gust.multilang.task.ids
    checks: [{is: IsString, acceptedValues: [auto, exact, ignored]}]
    default: auto
    doc: "When children of Go workers are told the tasks of their emits: exact after each, as in Storm; auto tells Storm's storm.py and pystorm ahead where the tuple's values do not decide; ignored is for components that do not look at them, and tells these two ahead of none."
  - key: gust.multilang.stray.output
    checks: [{is: IsString, acceptedValues: [fail, log]}]
    default: fail
    doc: "What a Go worker does about output of a child that is no message, such as a print statement's: fail ends the child as in Storm, log logs it."
  - key: gust.multilang.log.handler
    checks: [{is: IsListEntryType, type: java.lang.String}]
    doc: Command that Go workers start beside each child. It reads the child's log messages as lines of JSON; what it prints goes to the worker's log.
  - key: gust.multilang.log.level
    checks: [{is: IsString, acceptedValues: [trace, debug, info, warn, error]}]
    default: trace
    doc: Lowest level of children's log messages that Go workers write, trace, debug, info, warn or error.
  - key: gust.multilang.child.memory.mb
    checks: [{is: IsInteger}, {is: IsPositiveNumber}]
    doc: Memory in MB that a child of a Go worker and its own children may use together before they are killed; unset means no bound.
  - key: gust.multilang.message.max.bytes
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 67108864
    doc: Largest message in bytes between a Go worker and a child, in either direction.
  - key: gust.multilang.start.timeout.secs
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 300
    doc: Seconds that a child of a Go worker has until its first answer; from then on topology.subprocess.timeout.secs counts.
  - key: gust.state.enabled
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: true
    doc: Whether a supervisor keeps keyed state for the tasks of its workers, see docs/develop/keyed-state.md.
  - key: gust.state.dir
    checks: [{is: IsString}]
    doc: Folder on a tmpfs with the keyed states in memory and the state server's socket; unset means one in /dev/shm that belongs to storm.local.dir.
  - key: gust.state.memory.max.mb
    checks: [{is: IsInteger}, {is: IsPositiveNumber}]
    doc: Memory in MB that all keyed states of a machine may take together; unset means as much as the tmpfs has.
  - key: gust.state.compress.min.bytes
    checks: [{is: IsInteger}, {is: IsPositiveNumber}]
    doc: Length from which a supervisor deflates the values of keyed states, where that saves an eighth or more; unset means never.
  - key: gust.state.retain.secs
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 604800
    doc: Seconds after which a keyed state that no task has had open is removed.
  - key: gust.state.shards
    checks: [{is: IsInteger}, {is: IsPositiveNumber}, {is: NotNull}]
    default: 32
    doc: Parts into which a task's keyed state is cut, a power of two up to 64; fixed when the state comes into being. A topology may set it.
  - key: gust.state.copies
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 1
    doc: "Copies of each keyed state on other machines, beside the one on the machine that runs its task; 0: the loss of a machine loses its states. A topology may set it."
  - key: gust.state.standby
    checks: [{is: IsString}]
    default: none
    doc: "A copy of each keyed state in gust.site.standby, for topologies that span sites: none; wait, where no commit is answered without it; or lag, where commits go on when it falls behind. A topology may set it."
  - key: gust.state.erasure
    type: string
    checks: [{is: NotNull}]
    default: none
    doc: "An erasure code such as 4-of-6 in the place of whole copies: 6 other machines keep a quarter of each snapshot, and any 4 bring it back, see docs/develop/keyed-state.md. A topology may set it."
  - key: gust.state.copy.mb.per.sec
    checks: [{is: IsInteger}, {is: IsPositiveNumber, includeZero: true}]
    default: 60
    doc: MB a second that a supervisor sends at most when it makes copies anew, so that streams do not suffer. The default is half of a link of 1 Gbit/s; 0 means no bound. Bringing a lost state back is not bounded.
  - key: gust.state.spread.mb
    checks: [{is: IsInteger}, {is: IsPositiveNumber, includeZero: true}]
    default: 256
    doc: MB of a lost machine's keyed states that one new worker fetches before tasks are spread over more workers than topology.workers; 0 means never.
  - key: gust.state.failure.domain
    checks: [{is: IsString}]
    doc: What a supervisor's machine fails together with, such as the name of its rack; copies of keyed states go to other domains. Unset means its host.
  - key: gust.state.peers.port
    checks: [{is: IsInteger}, {is: NotNull}]
    default: 0
    doc: Port on which a supervisor takes in copies of keyed states of other supervisors; 0 takes any free one.
  - key: gust.state.replay.early
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: true
    doc: Whether a Java worker with keyed state that takes another's place has the checkpoint and the tuples that were lost with that one time out at once. A topology may set it.
  - key: gust.state.on.change
    checks: [{is: IsString}]
    default: refuse
    doc: "What becomes of keyed states of a component that is submitted with another number of tasks: refuse refuses the topology, drop begins anew."
  - key: gust.state.take.stale
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: false
    doc: Whether a topology may begin from stale keyed states, or from none, although an earlier one of its name has left newer states in another site.
  - key: gust.state.provider.override
    checks: [{is: IsBoolean}, {is: NotNull}]
    default: false
    doc: Whether Nimbus's own topology.state.provider takes the place of one that a topology with stateful bolts names itself.
  - key: gust.state.drop
    checks: [{is: IsStringList}]
    doc: "Components whose keyed states begin anew, each with the number of its tasks: component=4. Nimbus sets it when a topology is submitted, whatever the submitter says."
# Keys that Storm reads but does not declare.
also:
  - key: topology.tuple.serializer.blowfish.key
    type: string
  - key: x509.cert.principal.to.local.regex
    type: string
  - key: java.security.auth.login.config
    type: string
  - key: storm.log.dir
    type: string
    doc: Folder of the log files; null means "logs" in the Storm home.
# Sentences about Storm's keys, in our words.
docs:
  blacklist.scheduler.resume.time.secs: Seconds after which a supervisor that was left out gets another chance.
  blacklist.scheduler.tolerance.count: How often a supervisor may fail in that time before it is left out.
  blacklist.scheduler.tolerance.time.secs: Seconds that the blacklist scheduler looks back.
  blobstore.dir: Folder of the blob store; relative to the Storm home; unset means the local dir.
  drpc.http.port: HTTP port of DRPC.
  drpc.invocations.port: Port on which topologies fetch DRPC requests.
  drpc.port: Port on which DRPC clients call.
  drpc.request.timeout.secs: Seconds after which a DRPC request that nobody answered fails.
  drpc.servers: Hosts of the DRPC servers.
  isolation.scheduler.machines: Topology name to the number of machines that it has for itself.
  java.library.path: Where workers look for native libraries.
  logviewer.port: Port of the log viewer.
  nimbus.admins: Users who may do everything.
  nimbus.authorizer: Who may call what on Nimbus, by Storm's class name.
  nimbus.blobstore.class: Blob store of Nimbus, by Storm's class name.
  nimbus.cleanup.inbox.freq.secs: Seconds between two rounds of deleting old uploads.
  nimbus.code.sync.freq.secs: Seconds between two checks of a standby Nimbus that it holds all blobs.
  nimbus.executors.perTopology: Most executors that a topology may have.
  nimbus.file.copy.expiration.secs: Seconds of rest after which an upload or download in parts is given up.
  nimbus.groups: Groups whose members may submit topologies.
  nimbus.inbox.jar.expiration.secs: Age in seconds at which an uploaded JAR that no topology uses is deleted.
  nimbus.monitor.freq.secs: Seconds between two rounds of scheduling and cleaning up.
  nimbus.queue.size: How many connections may wait for Nimbus before further ones are refused.
  nimbus.seeds: Hosts that run Nimbus; clients and supervisors ask them for the leader.
  nimbus.slots.perTopology: Most workers that a topology may ask for.
  nimbus.supervisor.users: Users that the supervisors run as.
  nimbus.task.launch.secs: Seconds that a new executor has for its first heartbeat.
  nimbus.task.timeout.secs: Seconds without a heartbeat after which an executor is placed anew.
  nimbus.thrift.max_buffer_size: Largest Thrift frame in bytes that Nimbus accepts.
  nimbus.thrift.port: Port of Nimbus.
  nimbus.thrift.threads: How many calls Nimbus answers at the same time.
  nimbus.topology.blobstore.deletion.delay.ms: Milliseconds between the end of a topology and the deletion of its blobs.
  nimbus.topology.validator: Check of topologies at submit, by Storm's class name.
  nimbus.users: Users whom the authorizer of the UI lets see the cluster; unset means everybody. Nimbus does not restrict submits by it.
  storm.cluster.mode: Must be distributed for the daemons; local belongs to in-process clusters of Storm's tests.
  storm.local.dir: Folder where a daemon keeps its state on disk; relative to the Storm home.
  storm.local.hostname: Name under which this machine is known to the cluster; unset means what the system says.
  storm.log4j2.conf.dir: Folder of worker.xml, which configures the logging of workers; relative to the Storm home.
  storm.scheduler: Scheduler, by Storm's class name; unset means the default one. Only names that gust has code for are accepted.
  storm.thrift.transport: How Thrift connections are made and authenticated, by Storm's class name.
  storm.workers.artifacts.dir: Folder of the workers' logs and dumps; relative to the log folder.
  storm.zookeeper.auth.payload: The daemons' ZooKeeper credentials; keep them in storm-cluster-auth.yaml. Never shown.
  storm.zookeeper.auth.scheme: Scheme of the daemons' ZooKeeper credentials.
  storm.zookeeper.connection.timeout: Milliseconds to wait for a connection to ZooKeeper.
  storm.zookeeper.port: Port of the ZooKeeper servers.
  storm.zookeeper.retry.interval: Milliseconds to pause before such a retry; a new connection ends the pause early.
  storm.zookeeper.retry.intervalceiling.millis: Longest pause between such retries, in milliseconds.
  storm.zookeeper.retry.times: How often a ZooKeeper request is repeated after a lost connection.
  storm.zookeeper.root: Node under which the whole cluster state lies.
  storm.zookeeper.servers: Hosts of the ZooKeeper ensemble that holds the cluster state.
  storm.zookeeper.session.timeout: Milliseconds of silence after which ZooKeeper ends a daemon's session and drops its ephemeral nodes.
  storm.zookeeper.topology.auth.payload: The workers' ZooKeeper credentials; set by the submitting client. Never shown.
  storm.zookeeper.topology.auth.scheme: Scheme of the workers' ZooKeeper credentials.
  supervisor.blobstore.download.max_retries: How often a download is tried again.
  supervisor.blobstore.download.thread.count: How many blobs are downloaded at the same time.
  supervisor.cpu.capacity: CPU that the workers of this machine may use together; 100 is one core.
  supervisor.enable: Whether the supervisor starts workers.
  supervisor.heartbeat.frequency.secs: Seconds between two reports of a supervisor to the cluster state.
  supervisor.localizer.cache.target.size.mb: Size in MB that the cache of blobs is kept below, as far as blobs in use allow.
  supervisor.localizer.cleanup.interval.ms: Milliseconds between two rounds of cleaning that cache.
  supervisor.localizer.update.blob.interval.secs: Seconds between two looks for newer versions of blobs in use.
  supervisor.memory.capacity.mb: Memory in MB that the workers of this machine may use together.
  supervisor.monitor.frequency.secs: Seconds between two looks of a supervisor at its workers.
  supervisor.run.worker.as.user: Whether a worker runs as the user who submitted its topology, see docs/operate/security.md.
  storm.principal.tolocal: With Storm's X509CertPrincipalToLocal, a topology belongs to the user that its submitter's certificate names.
  supervisor.scheduler.meta: Facts about this machine that schedulers read, such as the name for the isolation scheduler.
  supervisor.slots.ports: Ports of the workers on this machine; one worker a port.
  supervisor.thrift.port: Port of the supervisor.
  supervisor.thrift.threads: How many calls a supervisor answers at the same time.
  supervisor.worker.shutdown.sleep.secs: Seconds between asking a worker to end and killing it.
  supervisor.worker.start.timeout.secs: Seconds that a new worker has for its first heartbeat.
  supervisor.worker.timeout.secs: Seconds without a heartbeat after which a worker is killed and started anew.
  topology.acker.executors: Number of acker executors; null means one a worker, 0 none.
  topology.debug: Java workers log each tuple, Go workers do not; pystorm logs at every level.
  topology.max.replication.wait.time.sec: Seconds to wait for that; -1 waits without end.
  topology.max.task.parallelism: Most tasks of a component.
  topology.message.timeout.secs: Seconds in which a tuple tree must be done; also how long a kill waits.
  topology.min.replication.count: On how many Nimbus hosts the code of a topology must lie before it starts.
  topology.multilang.serializer: How children write messages, by Storm's class name; any but Storm's own keeps the component on Java unless gust.multilang.serializer is set. Only gust run, which has no Java, takes JSON or msgpack from the name.
  topology.scheduler.strategy: Strategy of the resource aware scheduler for this topology, by Storm's class name.
  topology.shellbolt.max.pending: Tuples that may wait for a child of a bolt to take them.
  topology.subprocess.timeout.secs: Seconds of silence after which a child that owes an answer is taken for dead; unset means supervisor.worker.timeout.secs.
  topology.worker.max.heap.size.mb: Most heap in MB that a component may ask for.
  topology.workers: Number of workers of a topology.
  topology.groups: "Groups that may see and change this topology in the UI."
  topology.readonly.groups: "Groups that may only see this topology in the UI."
  topology.readonly.users: "Who may only see this topology in the UI."
  topology.users: "Who may see and change this topology in the UI, where that has an authorizer."
  ui.actions.enabled: "Whether the UI may kill, rebalance and otherwise change topologies."
  ui.disable.http.binding: "Whether ui.port stays closed where there is a ui.https.port."
  ui.disable.spout.lag.monitoring: "If false, the route lag asks the brokers that Kafka spouts name, see docs/reference/rest.md."
  ui.filter: "How the UI finds out who calls: gust.PasswordFile, gust.ProxyHeader or gust.ClientCertificate, see docs/reference/rest.md."
  ui.filter.params: "Settings of ui.filter."
  ui.header.buffer.bytes: "Most bytes in the head of a request to the UI."
  ui.https.keystore.path: "The UI's key and certificates, as JKS, PKCS12 or PEM."
  ui.https.need.client.auth: "Whether clients of the UI have to show a certificate."
  ui.https.port: "Port on which the UI speaks TLS."
  ui.https.truststore.path: "Certificates that vouch for clients of the UI."
  ui.https.want.client.auth: "Whether clients of the UI may show a certificate."
  ui.host: Address that the UI listens on.
  ui.port: Port of the UI.
  worker.childopts: "Java options of every worker on this machine; %ID%, %HEAP-MEM% and the like are replaced."
  worker.heap.memory.mb: Heap of a worker in MB where the topology does not say.
