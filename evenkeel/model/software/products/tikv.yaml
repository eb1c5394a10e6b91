title: TiKV
names: [tikv]
examples:
  matches: [tikv]
  does_not_match: [tikv-exporter]
