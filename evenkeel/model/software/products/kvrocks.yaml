title: Kvrocks
names: [kvrocks]
examples:
  matches: [kvrocks]
  does_not_match: [kvrocks-exporter]
