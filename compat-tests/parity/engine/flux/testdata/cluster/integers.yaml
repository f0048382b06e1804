name: integers
config:
  topology.workers: 2
  topology.worker.childopts: -Xmx96m
spouts:
  - id: integers
    className: org.apache.storm.flux.wrappers.spouts.FluxShellSpout
    constructorArgs:
      - [python3, integers.py]
      - [index, word]
bolts:
  - id: exclaim
    className: org.gust.compat.part.ExclaimBolt
    parallelism: 2
  - id: log
    className: org.apache.storm.flux.wrappers.bolts.LogInfoBolt
streams:
  - {from: integers, to: exclaim, grouping: {type: FIELDS, args: [index]}}
  - {from: exclaim, to: log, grouping: {type: SHUFFLE}}
