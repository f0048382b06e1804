name: never
config:
  topology.workers: 9
  more: ${workers}
spouts:
  - id: words
    className: org.apache.storm.flux.wrappers.spouts.FluxShellSpout
    constructorArgs:
      - ["never"]
      - ["word"]
bolts:
  - id: split
    className: org.apache.storm.flux.wrappers.bolts.FluxShellBolt
    constructorArgs:
      - ["python3", "-u", "split.py"]
      - ["word"]
