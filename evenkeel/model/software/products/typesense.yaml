title: Typesense
names: [typesense]
examples:
  matches: [typesense]
  does_not_match: [typesense-exporter]
