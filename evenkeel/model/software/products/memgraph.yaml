title: Memgraph
names: [memgraph]
examples:
  matches: [memgraph]
  does_not_match: [memgraph-exporter]
