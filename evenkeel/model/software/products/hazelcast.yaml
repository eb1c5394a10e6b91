title: Hazelcast
names: [hazelcast]
examples:
  matches: [hazelcast]
  does_not_match: [hazelcast-exporter]
