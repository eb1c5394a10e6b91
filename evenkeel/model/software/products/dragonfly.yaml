title: Dragonfly
names: [dragonfly, dragonflydb]
examples:
  matches: [dragonfly]
  does_not_match: [dragonfly-exporter]
