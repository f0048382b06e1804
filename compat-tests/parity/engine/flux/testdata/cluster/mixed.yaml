name: mixed
config:
  topology.workers: 2
  topology.worker.childopts: -Xmx96m
  topology.enable.v2.metrics.tick: true
  topology.v2.metrics.tick.interval.seconds: 1
  topology.metrics.consumer.register: [{class: org.apache.storm.metric.LoggingMetricsConsumer, parallelism.hint: 1}]
spouts:
  - id: sentences
    className: org.apache.storm.flux.wrappers.spouts.FluxShellSpout
    constructorArgs:
      - [node, randomsentence.js]
      - [word]
bolts:
  - id: split
    className: org.apache.storm.flux.wrappers.bolts.FluxShellBolt
    constructorArgs:
      - [python3, splitsentence.py]
      - [word]
    parallelism: 2
  - id: count
    className: org.apache.storm.testing.TestWordCounter
  - id: log
    className: org.apache.storm.flux.wrappers.bolts.LogInfoBolt
streams:
  - {from: sentences, to: split, grouping: {type: SHUFFLE}}
  - {from: split, to: count, grouping: {type: FIELDS, args: [word]}}
  - {from: count, to: log, grouping: {type: SHUFFLE}}
