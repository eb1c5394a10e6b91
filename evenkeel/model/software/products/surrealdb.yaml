title: SurrealDB
names: [surrealdb]
examples:
  matches: [surrealdb]
  does_not_match: [surrealdb-exporter]
