title: RethinkDB
names: [rethinkdb]
examples:
  matches: [rethinkdb]
  does_not_match: [rethinkdb-exporter]
