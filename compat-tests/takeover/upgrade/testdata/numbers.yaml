name: numbers
spouts:
  - {id: stored, command: python3 -B -m upgrade_parts numbers, fields: [n]}
  - {id: sent, command: python3 -B -m upgrade_parts numbers, fields: [n]}
bolts:
  - {id: keep, command: python3 -B -m upgrade_parts keep, inputs: [{from: stored}]}
  - {id: sink, command: python3 -B -m upgrade_parts sink, inputs: [{from: sent}]}
