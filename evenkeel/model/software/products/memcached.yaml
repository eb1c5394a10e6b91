title: Memcached
names: [memcached]
ports: [11211]
keeps_data: false
backing_service: true
control: LCM-17
examples:
  matches: ['memcached:1.6']
  does_not_match: ['prom/memcached-exporter']
