# SPDX-License-Identifier: Apache-2.0
#
# gust reads this file if the home is named, as with STORM_HOME, or lies beside the gust binary.
#
# One machine. Whatever is not named here has the default of this Storm version.
nimbus.seeds: ["localhost"]
storm.zookeeper.servers: ["localhost"]

# Uncomment this line to keep the state of stateful bolts in gust's supervisors, where it outlives a worker.
# topology.state.provider: io.github.guststream.state.KeyValueStateProvider
