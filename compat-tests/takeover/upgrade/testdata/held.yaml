name: held
config:
  topology.message.timeout.secs: 600
  gust.topology.sites: {sent: south, hold: north}
spouts:
  - {id: sent, command: python3 -B -m upgrade_parts numbers, fields: [n]}
bolts:
  - {id: hold, command: python3 -B -m upgrade_parts hold, inputs: [{from: sent}]}
