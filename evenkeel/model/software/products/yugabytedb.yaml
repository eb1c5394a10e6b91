title: YugabyteDB
names: [yugabyte, yugabytedb]
examples:
  matches: [yugabyte]
  does_not_match: [yugabyte-exporter]
