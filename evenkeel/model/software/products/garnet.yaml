title: Garnet
names: [garnet]
examples:
  matches: [garnet]
  does_not_match: [garnet-exporter]
