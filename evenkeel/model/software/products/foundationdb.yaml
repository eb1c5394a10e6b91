title: FoundationDB
names: [foundationdb]
examples:
  matches: [foundationdb]
  does_not_match: [foundationdb-exporter]
