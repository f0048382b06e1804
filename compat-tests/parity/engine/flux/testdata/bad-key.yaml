name: x
spouts:
  - id: words
    klass: y
