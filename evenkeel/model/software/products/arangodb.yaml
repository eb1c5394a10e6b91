title: ArangoDB
names: [arangodb]
examples:
  matches: [arangodb]
  does_not_match: [arangodb-exporter]
