title: ClickHouse
names: [clickhouse]
images: [clickhouse-server]
data_dirs:
  clickhouse-server: /var/lib/clickhouse
single_copy_shards: true
examples:
  matches: ['clickhouse/clickhouse-server', 'bitnami/clickhouse']
  does_not_match: ['clickhouse/clickhouse-keeper', 'altinity/clickhouse-operator']
