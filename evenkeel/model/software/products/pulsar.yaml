title: Pulsar
names: [pulsar]
ports: [6650]
examples:
  matches: ['apachepulsar/pulsar']
  does_not_match: ['apachepulsar/pulsar-manager']
