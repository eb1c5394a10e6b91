title: RavenDB
names: [ravendb]
examples:
  matches: [ravendb]
  does_not_match: [ravendb-exporter]
