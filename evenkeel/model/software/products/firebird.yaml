title: Firebird
names: [firebird]
examples:
  matches: [firebird]
  does_not_match: [firebird-exporter]
