# The configuration of gust's daemons and of the storm command on this machine. It takes the keys of Apache Storm's storm.yaml.
# Restart the daemons after a change. "gust doctor" checks this file.

storm.zookeeper.servers: [localhost]
nimbus.seeds: [localhost]

storm.local.dir: /var/lib/storm
storm.log.dir: /var/log/storm

# With this line on Nimbus, stateful bolts keep their state in gust, on disk and replicated, unless their topology names another provider.
# topology.state.provider: io.github.guststream.state.KeyValueStateProvider
