name: project
config: {upgrade.prefix: python-}
spouts:
  - {id: stored, command: python3 parts.py numbers, fields: [n]}
bolts:
  - {id: keep, command: python3 parts.py keep, inputs: [{from: stored}]}
