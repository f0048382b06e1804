name: x
spouts:
  - id: words
    className: org.apache.storm.flux.wrappers.spouts.FluxShellSpout
    constructorArgs:
      - [node, words.js]
      - [word]
    configMethods:
      - {name: addComponentConfig, args: [a, b, c]}
