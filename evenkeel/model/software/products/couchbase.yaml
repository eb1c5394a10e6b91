title: Couchbase
names: [couchbase]
examples:
  matches: [couchbase]
  does_not_match: [couchbase-exporter]
