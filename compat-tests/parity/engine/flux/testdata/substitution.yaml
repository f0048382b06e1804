name: "${topology.name}"
config:
  topology.workers: ${workers}
  home: "${ENV-GUST_FLUX_TEST}"
  hosts: ${hosts}
  first: ${hosts[0]}
  odd: '${path with}'
  yes.it.is: yes
  octal: 010
  none: null
  nested: {a: [1.5, {b: ~}]}
  gone: "${nothing}"
includes:
  - resource: false
    file: testdata/included.yaml
    override: false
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
