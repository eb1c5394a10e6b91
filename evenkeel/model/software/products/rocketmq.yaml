title: RocketMQ
names: [rocketmq]
examples:
  matches: [rocketmq]
  does_not_match: [rocketmq-exporter]
