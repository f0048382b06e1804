name: mine
config:
  topology.workers: 1
includes:
  - resource: false
    file: testdata/included.yaml
    override: true
spouts:
  - id: words
    className: org.apache.storm.flux.wrappers.spouts.FluxShellSpout
    constructorArgs:
      - ["node", "words.js"]
      - ["word"]
streams:
  - from: words
    to: split
    grouping: {type: SHUFFLE}
