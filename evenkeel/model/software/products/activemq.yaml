title: ActiveMQ
names: [activemq, artemis]
images: ['activemq-(artemis|classic)']
ports: [61616]
examples:
  matches: ['apache/activemq-artemis', 'apache/activemq-classic']
  does_not_match: [activemq-exporter]
