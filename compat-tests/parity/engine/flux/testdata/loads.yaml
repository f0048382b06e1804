name: "shell-topology"
config:
  topology.workers: 1
  a.float: 1.5
  a.list: [1, x, true]
spouts:
  - id: "sentence-spout"
    className: "org.apache.storm.flux.wrappers.spouts.FluxShellSpout"
    constructorArgs:
      - ["node", "randomsentence.js"]
      - ["word"]
    configMethods:
      - name: "addComponentConfig"
        args: ["rabbitmq.configfile", "etc/rabbit.yml"]
      - name: "addComponentConfig"
        args:
        - "publisher.data_paths"
        - ["actions"]
      - name: addComponentConfig
        args: ["n", 5]
    parallelism: 2
    numTasks: 4
    onHeapMemoryLoad: 100
    offHeapMemoryLoad: 50
    cpuLoad: 20
bolts:
  - id: "splitsentence"
    className: "org.apache.storm.flux.wrappers.bolts.FluxShellBolt"
    constructorArgs:
      - ["python3", "-u", "splitsentence.py"]
    configMethods:
      - name: setDefaultStream
        args: [[word, count]]
      - name: setNamedStream
        args: [errors, [message]]
    parallelism: 1
    onHeapMemoryLoad: 100
    numTasks: 3
  - id: lost
    className: "org.apache.storm.flux.wrappers.bolts.FluxShellBolt"
    constructorArgs:
      - ["python3", "-u", "splitsentence.py"]
  - id: "count"
    className: "org.apache.storm.flux.wrappers.bolts.FluxShellBolt"
    constructorArgs:
      - ["python3", "count.py"]
streams:
  - from: "sentence-spout"
    to: "splitsentence"
    grouping:
      type: SHUFFLE
  - from: "splitsentence"
    to: "count"
    grouping:
      type: FIELDS
      args: ["word"]
  - from: "splitsentence"
    to: "count"
    grouping:
      type: GLOBAL
      streamId: errors
  - from: "sentence-spout"
    to: "count"
    grouping:
      type: LOCAL_OR_SHUFFLE
