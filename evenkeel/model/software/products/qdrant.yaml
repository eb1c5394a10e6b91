title: Qdrant
names: [qdrant]
ports: [6333]
single_copy_shards: true
examples:
  matches: ['qdrant/qdrant']
  does_not_match: [qdrant-exporter]
