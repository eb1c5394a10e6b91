title: Dgraph
names: [dgraph]
examples:
  matches: [dgraph]
  does_not_match: [dgraph-exporter]
