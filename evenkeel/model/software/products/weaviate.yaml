title: Weaviate
names: [weaviate]
single_copy_shards: true
examples:
  matches: ['semitechnologies/weaviate']
  does_not_match: [weaviate-exporter]
