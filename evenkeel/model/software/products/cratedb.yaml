title: CrateDB
names: [cratedb]
examples:
  matches: [cratedb]
  does_not_match: [cratedb-exporter]
