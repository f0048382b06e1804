name: groupings
components:
  - id: key
    className: org.apache.storm.tuple.Fields
    constructorArgs:
      - [word]
spouts:
  - id: words
    className: org.apache.storm.flux.wrappers.spouts.FluxShellSpout
    constructorArgs:
      - [node, words.js]
    configMethods:
      - {name: setDefaultStream, args: [[word, n]]}
      - {name: setNamedStream, args: [more, [x]]}
      - {name: setEnv, args: [{LANG: C, EMPTY: ""}]}
    properties:
      - {name: defaultStream, value: [word, count]}
bolts:
  - &bolt
    id: all
    className: org.apache.storm.flux.wrappers.bolts.FluxShellBolt
    constructorArgs: [[python3, all.py], [a]]
  - <<: *bolt
    id: global
    configMethods:
      - {name: changeChildCWD, args: [false]}
  - {<<: *bolt, id: none}
  - {<<: *bolt, id: direct}
  - {<<: *bolt, id: local}
  - {<<: *bolt, id: fields, parallelism: 3}
  - {<<: *bolt, id: partial}
streams:
  - {from: words, to: all, grouping: {type: ALL}}
  - {from: words, to: all, grouping: {type: SHUFFLE, streamId: more}}
  - {from: words, to: global, grouping: {type: GLOBAL}}
  - {from: words, to: none, grouping: {type: NONE}}
  - {from: words, to: direct, grouping: {type: DIRECT}}
  - {from: words, to: local, grouping: {type: SHUFFLE}}
  - {from: words, to: local, grouping: {type: LOCAL_OR_SHUFFLE}}
  - {from: words, to: fields, grouping: {type: FIELDS, args: [n, word]}}
  - from: words
    to: partial
    grouping:
      type: CUSTOM
      customClass:
        className: org.apache.storm.grouping.PartialKeyGrouping
        constructorArgs:
          - ref: key
