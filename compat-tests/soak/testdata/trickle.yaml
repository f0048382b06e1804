# One number a second, from one Python process to a bolt that is built into the Go worker.
name: trickle
config: {topology.workers: 1, topology.min.replication.count: 2}
spouts:
  - id: numbers
    command: python3 trickle.py
    fields: [number]
bolts:
  - id: log
    className: org.apache.storm.flux.wrappers.bolts.LogInfoBolt
streams:
  - {from: numbers, to: log, grouping: {type: SHUFFLE}}
