title: Chroma
names: [chroma, chromadb]
examples:
  matches: [chroma]
  does_not_match: [chroma-exporter]
