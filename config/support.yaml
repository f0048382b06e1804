# SPDX-License-Identifier: Apache-2.0

# What gust does with each of Storm's keys. Every key is in exactly one of the lists "honoured", "implied", "workers" and
# "without_effect", or else has a rule that refuses it; "go run ./config/gen" fails otherwise. A key that protects something is
# honoured or refused.

# Rules for values that gust does not support. A rule applies to a key that is set and not switched off (null, false or empty).
#   key:        the key that the rule is about
#   by:         the daemons concerned; the others say nothing
#   action:     "refuse" stops the daemon; "protect" does so unless gust.unenforced.keys lists the key; "warn" only logs;
#               "enforce" marks a protection that gust has, and warns if gust.unenforced.keys switches it off
#   except:     the supported values
#   fallback:   a key whose value counts where this one is not set
#   containing: the rule applies only to a value that contains one of these texts
#   with:       the rule applies only where one of these other keys has the given value; "*" stands for any value that is not in except
rules:
  - &unknown-transport
    key: nimbus.thrift.transport
    fallback: storm.thrift.transport
    by: [nimbus]
    action: protect
    except:
      - org.apache.storm.security.auth.SimpleTransportPlugin
      - org.apache.storm.security.auth.kerberos.KerberosSaslTransportPlugin
      - org.apache.storm.security.auth.digest.DigestSaslTransportPlugin
      - org.apache.storm.security.auth.plain.PlainSaslTransportPlugin
      - org.apache.storm.security.auth.tls.TlsTransportPlugin
      - io.github.guststream.security.TlsTransportPlugin
    reason: gust cannot run a Java class as a Thrift transport
  - &unenforced-transport
    key: nimbus.thrift.transport
    fallback: storm.thrift.transport
    by: [nimbus]
    action: enforce
    containing: [.KerberosSaslTransportPlugin, .DigestSaslTransportPlugin, .TlsTransportPlugin]
    reason: the port is open to all clients; gust supports this transport, so remove the key from that list
  - &plain-transport
    key: nimbus.thrift.transport
    fallback: storm.thrift.transport
    by: [nimbus]
    action: warn
    containing: [.PlainSaslTransportPlugin]
    reason: the PLAIN transport proves nothing, and any client can claim to be any user
  - {<<: *unknown-transport, key: supervisor.thrift.transport, by: [supervisor]}
  - {<<: *unenforced-transport, key: supervisor.thrift.transport, by: [supervisor]}
  - {<<: *plain-transport, key: supervisor.thrift.transport, by: [supervisor]}
  - {<<: *unknown-transport, key: drpc.thrift.transport, by: [drpc]}
  - {<<: *unenforced-transport, key: drpc.thrift.transport, by: [drpc]}
  - {<<: *plain-transport, key: drpc.thrift.transport, by: [drpc]}
  - {<<: *unknown-transport, key: drpc.invocations.thrift.transport, by: [drpc]}
  - {<<: *unenforced-transport, key: drpc.invocations.thrift.transport, by: [drpc]}
  - {<<: *plain-transport, key: drpc.invocations.thrift.transport, by: [drpc]}
  - key: supervisor.thrift.client.use.tls
    by: [supervisor]
    action: enforce
    reason: supervisor.thrift.port is not encrypted; gust supports TLS there, so remove the key from that list
  - &unenforced-authorizer
    key: nimbus.authorizer
    by: [nimbus]
    action: enforce
    except: [org.apache.storm.security.auth.authorizer.NoopAuthorizer]
    reason: the authorizer is not asked about Thrift calls; gust can enforce it, so remove the key from that list
  - {<<: *unenforced-authorizer, key: supervisor.authorizer, by: [supervisor]}
  - {<<: *unenforced-authorizer, key: drpc.authorizer, by: [drpc]}
  - {<<: *unenforced-authorizer, key: nimbus.impersonation.authorizer, by: [nimbus]}
  - key: storm.zookeeper.ssl.enable
    by: [nimbus, supervisor, zookeeper, gateway, ui, client]
    action: enforce
    reason: connections to ZooKeeper are not encrypted; gust supports TLS there, so remove the key from that list
  - key: nimbus.childopts
    containing: [-Djava.security.auth.login.config=, -Dzookeeper.client.secure=true]
    by: [nimbus]
    action: enforce
    reason: the daemon uses neither SASL nor TLS with ZooKeeper; gust supports these options, so remove the key from that list
  - key: supervisor.childopts
    containing: [-Djava.security.auth.login.config=, -Dzookeeper.client.secure=true]
    by: [supervisor]
    action: enforce
    reason: the daemon uses neither SASL nor TLS with ZooKeeper; gust supports these options, so remove the key from that list
  - key: storm.resource.isolation.plugin.enable
    by: [supervisor]
    action: protect
    with:
      storm.resource.isolation.plugin: "*"
    except: [org.apache.storm.container.cgroup.CgroupManager, org.apache.storm.container.DefaultResourceIsolationManager]
    reason: gust limits workers with cgroups only, and does not run them in containers
  - key: drpc.http.creds.plugin
    by: [drpc]
    action: protect
    except: [org.apache.storm.security.auth.DefaultHttpCredentialsPlugin]
    reason: only drpc.http.filter determines who a caller is
  - key: ui.http.creds.plugin
    by: [ui, logviewer]
    action: protect
    except: [org.apache.storm.security.auth.DefaultHttpCredentialsPlugin]
    reason: only ui.filter determines who a caller is
  - key: storm.meta.serialization.delegate
    by: [nimbus, supervisor]
    action: protect
    except:
      - org.apache.storm.serialization.GzipThriftSerializationDelegate
      - org.apache.storm.serialization.GzipBridgeThriftSerializationDelegate
      - org.apache.storm.serialization.ZstdBridgeThriftSerializationDelegate
      - org.apache.storm.serialization.ZstdThriftSerializationDelegate
      - org.apache.storm.serialization.ThriftSerializationDelegate
    reason: gust keeps the cluster state as Thrift in gzip, in Zstd or uncompressed, and Java workers with this delegate cannot read it
  - key: nimbus.blobstore.class
    by: [nimbus]
    action: refuse
    except: [org.apache.storm.blobstore.LocalFsBlobStore]
    reason: Nimbus keeps blobs on its local disk
  - key: supervisor.blobstore.class
    by: [supervisor]
    action: refuse
    except: [org.apache.storm.blobstore.NimbusBlobStore]
    reason: supervisors download blobs from Nimbus
  - key: storm.cluster.state.store
    by: [nimbus, supervisor]
    action: refuse
    except: [org.apache.storm.cluster.ZKStateStorageFactory]
    reason: gust keeps the cluster state and heartbeats in ZooKeeper

# Keys that a daemon, a command or the Go worker reads and obeys.
honoured:
  - blacklist.scheduler.assume.supervisor.bad.based.on.bad.slot
  - blacklist.scheduler.resume.time.secs
  - blacklist.scheduler.tolerance.count
  - blacklist.scheduler.tolerance.time.secs
  - blobstore.dir
  - dev.zookeeper.path
  - drpc.authorizer
  - drpc.authorizer.acl
  - drpc.authorizer.acl.filename
  - drpc.authorizer.acl.strict
  - drpc.childopts
  - drpc.disable.http.binding
  - drpc.http.filter
  - drpc.http.filter.params
  - drpc.http.port
  - drpc.https.key.password
  - drpc.https.keystore.password
  - drpc.https.keystore.path
  - drpc.https.need.client.auth
  - drpc.https.port
  - drpc.https.truststore.password
  - drpc.https.truststore.path
  - drpc.https.want.client.auth
  - drpc.invocations.port
  - drpc.invocations.thrift.transport
  - drpc.max_buffer_size
  - drpc.port
  - drpc.queue.size
  - drpc.request.timeout.secs
  - drpc.servers
  - drpc.thrift.transport
  - drpc.worker.threads
  - executor.metrics.frequency.secs
  - java.library.path
  - java.security.auth.login.config
  - logs.groups
  - logs.users
  - logviewer.childopts
  - logviewer.cleanup.age.mins
  - logviewer.cleanup.interval.secs
  - logviewer.disable.http.binding
  - logviewer.filter
  - logviewer.filter.params
  - logviewer.https.key.password
  - logviewer.https.keystore.password
  - logviewer.https.keystore.path
  - logviewer.https.need.client.auth
  - logviewer.https.port
  - logviewer.https.truststore.password
  - logviewer.https.truststore.path
  - logviewer.https.want.client.auth
  - logviewer.max.per.worker.logs.size.mb
  - logviewer.max.sum.worker.logs.size.mb
  - logviewer.port
  - nimbus.admins
  - nimbus.admins.groups
  - nimbus.authorizer
  - nimbus.autocredential.plugins.classes
  - nimbus.childopts
  - nimbus.cleanup.inbox.freq.secs
  - nimbus.code.sync.freq.secs
  - nimbus.credential.renewers.classes
  - nimbus.credential.renewers.freq.secs
  - nimbus.daemon.users
  - nimbus.even.rebalance.idle.supervisor.enabled
  - nimbus.even.rebalance.idle.supervisor.min.stable.rounds
  - nimbus.even.rebalance.max.free.per.topology
  - nimbus.executors.perTopology
  - nimbus.file.copy.expiration.secs
  - nimbus.groups
  - nimbus.impersonation.acl
  - nimbus.impersonation.authorizer
  - nimbus.inbox.jar.expiration.secs
  - nimbus.monitor.freq.secs
  - nimbus.queue.size
  - nimbus.scheduler.strategy.class.whitelist
  - nimbus.seeds
  - nimbus.slots.perTopology
  - nimbus.supervisor.users
  - nimbus.task.launch.secs
  - nimbus.task.timeout.secs
  - nimbus.thrift.client.use.tls
  - nimbus.thrift.max_buffer_size
  - nimbus.thrift.port
  - nimbus.thrift.threads
  - nimbus.thrift.tls.client.auth.required
  - nimbus.thrift.tls.client.cert.path
  - nimbus.thrift.tls.client.key.path
  - nimbus.thrift.tls.client.keystore.password
  - nimbus.thrift.tls.client.keystore.path
  - nimbus.thrift.tls.client.truststore.password
  - nimbus.thrift.tls.client.truststore.path
  - nimbus.thrift.tls.max_buffer_size
  - nimbus.thrift.tls.port
  - nimbus.thrift.tls.server.keystore.password
  - nimbus.thrift.tls.server.keystore.path
  - nimbus.thrift.tls.server.only
  - nimbus.thrift.tls.server.truststore.password
  - nimbus.thrift.tls.server.truststore.path
  - nimbus.thrift.tls.threads
  - nimbus.thrift.tls.transport
  - nimbus.thrift.transport
  - nimbus.topology.action.notifier.plugin.class
  - nimbus.topology.blobstore.deletion.delay.ms
  - nimbus.topology.validator
  - nimbus.users
  - num.stat.buckets
  - resource.aware.scheduler.constraint.max.state.search
  - resource.aware.scheduler.max.topology.scheduling.attempts
  - resource.aware.scheduler.priority.strategy
  - resource.aware.scheduler.user.pools
  - scheduler.config.cache.expiration.secs
  - scheduler.config.loader.uri
  - scheduler.display.resource
  - scheduling.timeout.seconds.per.topology
  - storm.auth.simple-white-list.users
  - storm.blobstore.acl.validation.enabled
  - storm.cgroup.hierarchy.dir
  - storm.cgroup.memory.enforcement.enable
  - storm.cgroup.memory.limit.tolerance.margin.mb
  - storm.cgroup.resources
  - storm.cluster.metrics.consumer.publish.interval.secs
  - storm.cluster.metrics.consumer.register
  - storm.daemon.metrics.reporter.csv.log.dir
  - storm.daemon.metrics.reporter.interval.secs
  - storm.daemon.metrics.reporter.plugin.duration.unit
  - storm.daemon.metrics.reporter.plugin.rate.unit
  - storm.daemon.metrics.reporter.plugins
  - storm.disable.symlinks
  - storm.doAsUser
  - storm.group.mapping.service
  - storm.group.mapping.service.cache.duration.secs
  - storm.group.mapping.service.params
  - storm.health.check.dir
  - storm.health.check.fail.on.timeouts
  - storm.health.check.timeout.ms
  - storm.id
  - storm.local.dir
  - storm.local.hostname
  - storm.log.dir
  - storm.log4j2.conf.dir
  - storm.messaging.netty.authentication
  - storm.messaging.netty.max_wait_ms
  - storm.messaging.netty.tls.ciphers
  - storm.messaging.netty.tls.client.keystore.password
  - storm.messaging.netty.tls.client.keystore.path
  - storm.messaging.netty.tls.client.truststore.password
  - storm.messaging.netty.tls.client.truststore.path
  - storm.messaging.netty.tls.enable
  - storm.messaging.netty.tls.keystore.password
  - storm.messaging.netty.tls.keystore.path
  - storm.messaging.netty.tls.ssl.protocols
  - storm.messaging.netty.tls.truststore.password
  - storm.messaging.netty.tls.truststore.path
  - storm.messaging.transport
  - storm.meta.serialization.delegate
  - storm.metrics.reporters
  - storm.network.topography.plugin
  - storm.nimbus.zookeeper.acls.check
  - storm.nimbus.zookeeper.acls.fixup
  - storm.principal.tolocal
  - storm.resource.isolation.plugin
  - storm.resource.isolation.plugin.enable
  - storm.scheduler
  - storm.supervisor.cgroup.rootdir
  - storm.supervisor.hard.memory.limit.multiplier
  - storm.supervisor.hard.memory.limit.overage.mb
  - storm.supervisor.low.memory.threshold.mb
  - storm.supervisor.medium.memory.grace.period.ms
  - storm.supervisor.medium.memory.threshold.mb
  - storm.supervisor.memory.limit.tolerance.margin.mb
  - storm.thrift.transport
  - storm.topology.classpath.beginning.enabled
  - storm.topology.metrics.system.reporters
  - storm.worker.cgroup.cpu.limit
  - storm.worker.cgroup.memory.mb.limit
  - storm.worker.min.cpu.pcore.percent
  - storm.workers.artifacts.dir
  - storm.zookeeper.auth.payload
  - storm.zookeeper.auth.scheme
  - storm.zookeeper.connection.timeout
  - storm.zookeeper.drpcACL
  - storm.zookeeper.port
  - storm.zookeeper.retry.interval
  - storm.zookeeper.retry.intervalceiling.millis
  - storm.zookeeper.retry.times
  - storm.zookeeper.root
  - storm.zookeeper.servers
  - storm.zookeeper.session.timeout
  - storm.zookeeper.ssl.enable
  - storm.zookeeper.ssl.hostnameVerification
  - storm.zookeeper.ssl.keystore.password
  - storm.zookeeper.ssl.keystore.path
  - storm.zookeeper.ssl.truststore.password
  - storm.zookeeper.ssl.truststore.path
  - storm.zookeeper.superACL
  - storm.zookeeper.topology.auth.payload
  - storm.zookeeper.topology.auth.scheme
  - supervisor.authorizer
  - supervisor.blobstore.download.max_retries
  - supervisor.blobstore.download.thread.count
  - supervisor.childopts
  - supervisor.cpu.capacity
  - supervisor.enable
  - supervisor.heartbeat.frequency.secs
  - supervisor.localizer.cache.target.size.mb
  - supervisor.localizer.cleanup.interval.ms
  - supervisor.localizer.update.blob.interval.secs
  - supervisor.memory.capacity.mb
  - supervisor.monitor.frequency.secs
  - supervisor.resources.map
  - supervisor.run.worker.as.user
  - supervisor.scheduler.meta
  - supervisor.slots.ports
  - supervisor.thrift.client.use.tls
  - supervisor.thrift.max_buffer_size
  - supervisor.thrift.port
  - supervisor.thrift.threads
  - supervisor.thrift.tls.client.auth.required
  - supervisor.thrift.tls.client.cert.path
  - supervisor.thrift.tls.client.key.path
  - supervisor.thrift.tls.client.keystore.password
  - supervisor.thrift.tls.client.keystore.path
  - supervisor.thrift.tls.client.truststore.password
  - supervisor.thrift.tls.client.truststore.path
  - supervisor.thrift.tls.server.keystore.password
  - supervisor.thrift.tls.server.keystore.path
  - supervisor.thrift.tls.server.truststore.password
  - supervisor.thrift.tls.server.truststore.path
  - supervisor.thrift.transport
  - supervisor.worker.default.version
  - supervisor.worker.heartbeats.max.timeout.secs
  - supervisor.worker.launcher
  - supervisor.worker.shutdown.sleep.secs
  - supervisor.worker.start.timeout.secs
  - supervisor.worker.timeout.secs
  - supervisor.worker.version.classpath.map
  - supervisor.worker.version.main.map
  - task.refresh.poll.secs
  - topology.acker.cpu.pcore.percent
  - topology.acker.executors
  - topology.acker.resources.offheap.memory.mb
  - topology.acker.resources.onheap.memory.mb
  - topology.auto.task.hooks
  - topology.blobstore.map
  - topology.builtin.metrics.bucket.size.secs
  - topology.classpath
  - topology.classpath.beginning
  - topology.component.cpu.pcore.percent
  - topology.component.resources.map
  - topology.component.resources.offheap.memory.mb
  - topology.component.resources.onheap.memory.mb
  - topology.debug
  - topology.disable.loadaware.messaging
  - topology.enable.message.timeouts
  - topology.enable.v2.metrics.tick
  - topology.environment
  - topology.error.throttle.interval.secs
  - topology.event.logger.register
  - topology.eventlogger.executors
  - topology.executor.overflow.limit
  - topology.executor.receive.buffer.size
  - topology.fall.back.on.java.serialization
  - topology.groups
  - topology.isolate.machines
  - topology.kryo.decorators
  - topology.kryo.factory
  - topology.kryo.register
  - topology.localityaware.higher.bound
  - topology.localityaware.lower.bound
  - topology.logging.config
  - topology.logging.sensitivity
  - topology.max.error.report.per.interval
  - topology.max.replication.wait.time.sec
  - topology.max.spout.pending
  - topology.max.task.parallelism
  - topology.message.timeout.secs
  - topology.metrics.consumer.cpu.pcore.percent
  - topology.metrics.consumer.register
  - topology.metrics.consumer.resources.offheap.memory.mb
  - topology.metrics.consumer.resources.onheap.memory.mb
  - topology.metrics.reporters
  - topology.min.replication.count
  - topology.multilang.log.handler
  - topology.multilang.serializer
  - topology.name
  - topology.priority
  - topology.ras.acker.executors.per.worker
  - topology.ras.constraint.max.state.search
  - topology.ras.constraint.max.time.secs
  - topology.ras.constraints
  - topology.ras.one.component.per.worker
  - topology.ras.one.executor.per.worker
  - topology.ras.order.executors.by.proximity.needs
  - topology.readonly.groups
  - topology.readonly.users
  - topology.scheduler.favored.nodes
  - topology.scheduler.strategy
  - topology.scheduler.unfavored.nodes
  - topology.shellbolt.max.pending
  - topology.spread.components
  - topology.state.provider
  - topology.stats.sample.rate
  - topology.submitter.principal
  - topology.submitter.user
  - topology.subprocess.timeout.secs
  - topology.tasks
  - topology.tick.tuple.freq.secs
  - topology.tuple.compression.enable
  - topology.tuple.compression.max.decompressed.bytes
  - topology.tuple.serializer
  - topology.users
  - topology.v2.metrics.tick.interval.seconds
  - topology.version
  - topology.worker.childopts
  - topology.worker.gc.childopts
  - topology.worker.max.heap.size.mb
  - topology.worker.nimbus.thrift.client.use.tls
  - topology.worker.timeout.secs
  - topology.workers
  - ui.actions.enabled
  - ui.central.logging.url
  - ui.childopts
  - ui.disable.http.binding
  - ui.disable.spout.lag.monitoring
  - ui.enable.jsonp
  - ui.filter
  - ui.filter.params
  - ui.header.buffer.bytes
  - ui.host
  - ui.https.key.password
  - ui.https.keystore.password
  - ui.https.keystore.path
  - ui.https.need.client.auth
  - ui.https.port
  - ui.https.truststore.password
  - ui.https.truststore.path
  - ui.https.want.client.auth
  - ui.port
  - ui.project.bugtracker.url
  - ui.title
  - worker.childopts
  - worker.gc.childopts
  - worker.heap.memory.mb
  - worker.heartbeat.frequency.secs
  - worker.max.timeout.secs
  - worker.metrics
  - worker.profiler.childopts
  - worker.profiler.command
  - worker.profiler.enabled
  - x509.cert.principal.to.local.regex

# Keys that gust need not read, because it always does what they ask for: it detects the type of a key store and reloads a renewed one.
implied:
  - drpc.https.enable.ssl.reload
  - drpc.https.keystore.type
  - drpc.https.truststore.type
  - logviewer.https.enable.ssl.reload
  - logviewer.https.keystore.type
  - logviewer.https.truststore.type
  - ui.https.enable.ssl.reload
  - ui.https.keystore.type
  - ui.https.truststore.type

# Keys that only Storm's own Java code reads, in workers, clients or Nimbus's plug-ins. They reach that code unchanged.
workers:
  - client.blobstore.class
  - isolation.scheduler.machines
  - multitenant.scheduler.user.pools
  - scheduler.config.loader.artifactory.base.directory
  - scheduler.config.loader.polltime.secs
  - scheduler.config.loader.timeout.secs
  - storm.blobstore.dependency.jar.upload.chunk.size.bytes
  - storm.blobstore.inputstream.buffer.size.bytes
  - storm.cluster.mode
  - storm.compression.gzip.max.decompressed.bytes
  - storm.compression.zstd.level
  - storm.compression.zstd.max.decompressed.bytes
  - storm.hdfs.login.keytab
  - storm.hdfs.login.principal
  - storm.messaging.netty.buffer.high.watermark
  - storm.messaging.netty.buffer.low.watermark
  - storm.messaging.netty.buffer_size
  - storm.messaging.netty.client_worker_threads
  - storm.messaging.netty.flush_timeout_ms
  - storm.messaging.netty.min_wait_ms
  - storm.messaging.netty.server_worker_threads
  - storm.messaging.netty.socket.backlog
  - storm.messaging.netty.tls.hostnameVerification
  - storm.messaging.netty.tls.require.open.ssl
  - storm.messaging.netty.transfer.batch.size
  - storm.virtual.threads.enabled
  - storm.nimbus.retry.interval.millis
  - storm.nimbus.retry.intervalceiling.millis
  - storm.nimbus.retry.times
  - storm.thrift.socket.timeout.ms
  - storm.thrift.tls.socket.timeout.ms
  - storm.topology.submission.notifier.plugin.class
  - task.credentials.poll.secs
  - task.heartbeat.frequency.secs
  - topology.auto-credentials
  - topology.backpressure.check.millis
  - topology.backpressure.wait.park.microsec
  - topology.backpressure.wait.progressive.level1.count
  - topology.backpressure.wait.progressive.level2.count
  - topology.backpressure.wait.progressive.level3.sleep.millis
  - topology.backpressure.wait.strategy
  - topology.batch.flush.interval.millis
  - topology.bolt.wait.park.microsec
  - topology.bolt.wait.progressive.level1.count
  - topology.bolt.wait.progressive.level2.count
  - topology.bolt.wait.progressive.level3.sleep.millis
  - topology.bolt.wait.strategy
  - topology.bolts.late.tuple.stream
  - topology.bolts.message.id.field.name
  - topology.bolts.tuple.timestamp.max.lag.ms
  - topology.bolts.watermark.event.interval.ms
  - topology.bolts.window.length.count
  - topology.bolts.window.length.duration.ms
  - topology.bolts.window.sliding.interval.count
  - topology.bolts.window.sliding.interval.duration.ms
  - topology.enable.send.iconnection.metrics
  - topology.eventlogger.max.retained.files
  - topology.eventlogger.rotation.size.mb
  - topology.executor.receive.control.buffer.size
  - topology.executor.receive.control.queue.enable
  - topology.fall.back.on.java.serialization.filter
  - topology.producer.batch.dynamic
  - topology.producer.batch.size
  - topology.serialized.message.size.metrics
  - topology.skip.missing.kryo.registrations
  - topology.sleep.spout.wait.strategy.time.ms
  - topology.spout.recvq.skips
  - topology.spout.wait.park.microsec
  - topology.spout.wait.progressive.level1.count
  - topology.spout.wait.progressive.level2.count
  - topology.spout.wait.progressive.level3.sleep.millis
  - topology.spout.wait.strategy
  - topology.state.checkpoint.interval.ms
  - topology.state.kryo.register
  - topology.state.provider.config
  - topology.stats.ewma.enable
  - topology.stats.ewma.smoothing.factor
  - topology.testing.always.try.serialize
  - topology.tracing.tracer
  - topology.transactional.id
  - topology.transfer.batch.size
  - topology.transfer.buffer.size
  - topology.trident.batch.emit.interval.millis
  - topology.trident.windowing.cache.tuple.limit
  - topology.tuple.compression.threshold
  - topology.tuple.deserialization.strict.enable
  - topology.tuple.serializer.blowfish.key
  - topology.upstream.feedback.enable
  - topology.upstream.feedback.freq.secs
  - topology.worker.metrics
  - topology.worker.shared.thread.pool.size
  - transactional.zookeeper.port
  - transactional.zookeeper.root
  - transactional.zookeeper.servers
  - worker.blob.update.poll.interval.secs
  - worker.log.level.reset.poll.secs

# Keys that have no effect. A daemon warns once, at its start, about those that differ from their default.
without_effect:
  - reason: gust's daemons have no JMX reporter
    keys:
      - storm.daemon.metrics.reporter.plugin.domain
  - reason: metrics reporters write numbers and dates as in English
    keys:
      - storm.daemon.metrics.reporter.plugin.locale
  - reason: Nimbus has its own blacklist, which follows the other blacklist.scheduler keys
    keys:
      - blacklist.scheduler.enable.send.assignment.failures
      - blacklist.scheduler.reporter
      - blacklist.scheduler.strategy
  - reason: Nimbus keeps blobs on its local disk, and always removes unfinished uploads
    keys:
      - blobstore.cleanup.enable
      - blobstore.hdfs.keytab
      - blobstore.hdfs.principal
  - reason: transfers of blobs expire after nimbus.file.copy.expiration.secs
    keys:
      - nimbus.blobstore.expiration.secs
  - reason: back-pressure is always on, as in Storm 2
    keys:
      - topology.backpressure.enable
  - reason: gust's daemons do not use Log4j, and log to storm.log.dir
    keys:
      - logviewer.appender.name
  - reason: Nimbus keeps assignments in memory, and has a queue of its own for each supervisor
    keys:
      - nimbus.assignments.service.thread.queue.size
      - nimbus.assignments.service.threads
      - nimbus.local.assignments.backend.class
  - reason: supervisors take the users of Nimbus from nimbus.daemon.users
    keys:
      - nimbus.daemon.user
  - reason: Nimbus detects failures by gust.nimbus.detection.timeout.secs, and waits for each supervisor separately after a fail-over
    keys:
      - nimbus.supervisor.timeout.secs
      - nimbus.worker.heartbeats.recovery.strategy.class
  - reason: a supervisor reacts to its workers at once, and has fixed limits on its Thrift port
    keys:
      - supervisor.queue.size
      - supervisor.thrift.socket.timeout.ms
  - reason: a supervisor starts workers without a log writer process
    keys:
      - supervisor.worker.version.logwriter.map
      - topology.worker.logwriter.childopts
  - reason: gust's web UI always shows 50 rows on a page
    keys:
      - ui.pagination
  - reason: Storm 2 does not use this key either
    keys:
      - storm.codedistributor.class
      - storm.local.mode.zmq
      - storm.messaging.netty.flush.check.interval.ms
      - storm.zookeeper.auth.password
      - storm.zookeeper.auth.user
      - supervisor.supervisors
      - supervisor.supervisors.commands
      - topology.state.synchronization.timeout.secs
      - topology.worker.receiver.thread.count
      - ui.users
  - reason: the DRPC server has no pool of threads
    keys:
      - drpc.invocations.threads
  - reason: a supervisor does not divide its machine into NUMA zones
    keys:
      - supervisor.numa.meta
  - reason: every Nimbus keeps a replica of each blob, as with Storm's local blob store; topology.min.replication.count sets how many a write waits for
    keys:
      - storm.blobstore.replication.factor
  - reason: Nimbus has no store for workers' metrics
    keys:
      - storm.metricprocessor.class
      - storm.metricstore.class
      - storm.metricstore.rocksdb.create_if_missing
      - storm.metricstore.rocksdb.deletion_period_hours
      - storm.metricstore.rocksdb.location
      - storm.metricstore.rocksdb.metadata_string_cache_capacity
      - storm.metricstore.rocksdb.retention_hours
  - reason: gust does not use Pacemaker, because supervisors report the heartbeats of workers to Nimbus
    keys:
      - pacemaker.auth.method
      - pacemaker.base.threads
      - pacemaker.childopts
      - pacemaker.client.max.threads
      - pacemaker.kerberos.users
      - pacemaker.max.threads
      - pacemaker.port
      - pacemaker.servers
      - pacemaker.thread.timeout
      - pacemaker.thrift.message.size.max
  - reason: the supervisor moves workers into their cgroups itself, and mounts no hierarchy
    keys:
      - storm.cgroup.cgexec.cmd
      - storm.cgroup.hierarchy.name
  - reason: a worker's cgroup always inherits the cpuset of its parent
    keys:
      - storm.cgroup.inherit.cpuset.configs
  - reason: workers do not run in containers
    keys:
      - storm.oci.cgroup.parent
      - storm.oci.cgroup.root
      - storm.oci.image.tag.to.manifest.plugin
      - storm.oci.layer.mounts.to.keep
      - storm.oci.manifest.to.resources.plugin
      - storm.oci.nscd.dir
      - storm.oci.resources.local.dir
      - storm.oci.resources.localizer
