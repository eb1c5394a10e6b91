title: Meilisearch
names: [meilisearch]
examples:
  matches: [meilisearch]
  does_not_match: [meilisearch-exporter]
