title: BookKeeper
names: [bookkeeper]
examples:
  matches: [bookkeeper]
  does_not_match: [bookkeeper-exporter]
