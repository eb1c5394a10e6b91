title: Milvus
names: [milvus]
examples:
  matches: [milvus]
  does_not_match: [milvus-exporter]
