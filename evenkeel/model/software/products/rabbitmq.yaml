title: RabbitMQ
names: [rabbitmq]
ports: [5672]
data_dirs:
  rabbitmq: /var/lib/rabbitmq
needs_majority: true
backing_service: true
control: LCM-16
elections:
  - name: rabbitmq  # the default is the longest that was measured with quorum queues
    timeout_setting: net_ticktime
    timeout_factors:
      - {default: 10, pattern: 'net_ticktime\s*=\s*(\d+)'}
    crash_detection_s: 1
    sharded: true
    example: {settings: [net_ticktime = 20], timeout_s: 20}
examples:
  matches: ['rabbitmq:4-management']
  does_not_match: ['kbudde/rabbitmq-exporter', 'bitnami/rabbitmq-cluster-operator']
