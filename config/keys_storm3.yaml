# SPDX-License-Identifier: Apache-2.0

# The keys that Storm 3 has added to those in keys.yaml, with Storm's checks. The defaults here are for the reference page and for
# warnings. They reach a conf only from the JAR of a Storm 3 home.
keys:
  - key: storm.compression.gzip.max.decompressed.bytes
    class: Config
    checks: [{is: IsPositiveNumber}]
    default: 104857600
  - key: storm.compression.zstd.level
    class: Config
    type: integer
    checks: [{is: CustomValidator, validatorClass: ZstdLevelValidator}]
    default: 3
  - key: storm.compression.zstd.max.decompressed.bytes
    class: Config
    checks: [{is: IsPositiveNumber}]
    default: 104857600
  - key: storm.messaging.netty.tls.hostnameVerification
    class: Config
    field: STORM_MESSAGING_NETTY_TLS_HOSTNAME_VERIFICATION
    checks: [{is: IsBoolean}]
    default: true
    doc: Whether Java workers of Storm 3.1 and later check the host name in each other's certificates. Go workers do not.
  - key: topology.eventlogger.max.retained.files
    class: Config
    checks: [{is: IsInteger}, {is: IsPositiveNumber}]
  - key: topology.eventlogger.rotation.size.mb
    class: Config
    checks: [{is: IsInteger}, {is: IsPositiveNumber}]
  - key: topology.producer.batch.dynamic
    class: Config
    checks: [{is: IsBoolean}]
    default: false
  - key: topology.stats.ewma.enable
    class: Config
    checks: [{is: IsBoolean}]
    default: false
  - key: topology.stats.ewma.smoothing.factor
    class: Config
    type: number
    checks: [{is: CustomValidator, validatorClass: ZeroOneOpenIntervalValidator}]
    default: 0.0625
  - key: topology.tracing.tracer
    class: Config
    checks: [{is: IsString}]
    doc: Class with which Java workers of Storm 3.2 and later trace tuples. A trace ends at a Go worker.
  - key: topology.tuple.compression.enable
    class: Config
    checks: [{is: IsBoolean}]
    default: false
    doc: Whether Java workers compress large tuples. Go workers and gateways then read compressed tuples, but send theirs uncompressed.
  - key: topology.tuple.compression.max.decompressed.bytes
    class: Config
    checks: [{is: IsPositiveNumber}]
    default: 10485760
    doc: Size to which a compressed tuple may expand. Go workers accept at most 64 MiB, and gateways 32 MiB.
  - key: topology.tuple.compression.threshold
    class: Config
    checks: [{is: IsPositiveNumber, includeZero: true}]
    default: 1460
  - key: topology.upstream.feedback.enable
    class: Config
    checks: [{is: IsBoolean}]
    default: false
  - key: topology.upstream.feedback.freq.secs
    class: Config
    checks: [{is: IsInteger}, {is: IsPositiveNumber}]
    default: 10
  - key: nimbus.even.rebalance.idle.supervisor.enabled
    class: DaemonConfig
    field: NIMBUS_EVEN_REBALANCE_ON_IDLE_SUPERVISOR_ENABLED
    checks: [{is: IsBoolean}]
    default: false
  - key: nimbus.even.rebalance.idle.supervisor.min.stable.rounds
    class: DaemonConfig
    checks: [{is: IsInteger}]
    default: 3
  - key: nimbus.even.rebalance.max.free.per.topology
    class: DaemonConfig
    checks: [{is: IsInteger}]
    default: 0
