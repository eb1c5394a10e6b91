title: QuestDB
names: [questdb]
examples:
  matches: [questdb]
  does_not_match: [questdb-exporter]
