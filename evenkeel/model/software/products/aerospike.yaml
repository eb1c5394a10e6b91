title: Aerospike
names: [aerospike]
examples:
  matches: [aerospike]
  does_not_match: [aerospike-exporter]
