title: InfluxDB
names: [influxdb]
data_dirs:
  influxdb: /var/lib/influxdb
examples:
  matches: [influxdb]
  does_not_match: [telegraf]
